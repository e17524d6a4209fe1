import { formatQuantity } from '../../../base/quantities.js';
import {
  type CheckFinding,
  type CheckVerdict,
  type DeploymentCheck,
  error,
  ok,
  unexamined,
  warning,
} from '../findings.js';
import { type ComparedSpace, maxNamedRows, type NodeComparison } from './compare-nodes.js';
import type { NodeGroup, RowDifference } from './differences.js';

const seeRunbook = 'see "A node has other rows" in docs/runbook.md';
/** A key can be a long string. */
const maxKeyLength = 80;

/** Judges the comparison of the nodes of one replica set. */
export const rowChecks = {
  rows: {
    rule: 'All nodes have the same number of rows in each space. With `--rows`, they have the same rows, schema, functions, users and privileges.',
    // Only a proven difference is an error. What could not be compared is a warning.
    run: checkRows,
  },
} satisfies Record<string, DeploymentCheck<NodeComparison>>;

/** The result of `--rows` in select-only mode. */
export const selectOnlyFinding: CheckFinding = {
  item: 'rows',
  ...warning(
    'nothing was compared: the nodes do not run roles.records',
    'add that role: docs/existing-data.md',
  ),
};

function checkRows(comparison: NodeComparison): readonly CheckVerdict[] {
  const { depth, nodes, skippedNodes } = comparison;
  const spaces = [...comparison.spaces, ...comparison.systemSpaces];
  const isAlone = nodes.length + skippedNodes.length === 1;
  if (isAlone)
    return depth === 'contents' ? [unexamined('the only node has no other to be compared with')] : [];

  const fix = depth === 'counts' ? `run check --rows for the keys, and ${seeRunbook}` : seeRunbook;
  const errors = spaces.flatMap((space) => describeDifferences(space) ?? []).map((text) => error(text, fix));
  const warnings = [...warnOfSkippedNodes(comparison), ...warnOfSkippedSpaces(spaces)];
  return errors.length > 0 ? [...errors, ...warnings] : [...reportAgreement(comparison), ...warnings];
}

/** Returns null if no difference is proven. */
function describeDifferences({ title, counts, rows }: ComparedSpace): string | null {
  const countDetails = counts.length === 0 ? [] : [counts.map(describeCount).join(', but ')];
  const details = [...countDetails, ...describeRows(rows)];
  return details.length === 0 ? null : `the nodes differ in the space ${title}: ${details.join('; ')}`;
}

function describeCount({ value, nodes }: NodeGroup<number | null>): string {
  const amount = value === null ? 'no such space' : formatQuantity(value, 'row');
  return `${amount} on ${nodes.join(', ')}`;
}

function describeRows(rows: readonly RowDifference[]): readonly string[] {
  return [...Map.groupBy(rows, ({ kind }) => kind)].map(([kind, ofKind]) => {
    const keys = ofKind.slice(0, maxNamedRows).map(formatKey).join(', ');
    return ofKind.length > maxNamedRows ? `${kind}: ${keys} and more` : `${kind}: ${keys}`;
  });
}

const formatKey = ({ key }: RowDifference): string =>
  key.length > maxKeyLength ? `${key.slice(0, maxKeyLength)}...` : key;

function warnOfSkippedNodes({ skippedNodes }: NodeComparison): readonly CheckVerdict[] {
  return [...Map.groupBy(skippedNodes, ({ reason }) => reason)].map(([reason, skipped]) =>
    warning(
      `not compared: ${skipped.map(({ name }) => name).join(', ')} (${reason})`,
      'correct that, and run check again',
    ),
  );
}

function warnOfSkippedSpaces(spaces: readonly ComparedSpace[]): readonly CheckVerdict[] {
  const skipped = spaces.filter(({ problem }) => problem !== null);
  return [...Map.groupBy(skipped, ({ problem }) => problem)].map(([problem, group]) =>
    warning(`not fully compared: ${joinTitles(group)} (${problem})`, 'if that can change, run check again'),
  );
}

function reportAgreement({ depth, nodes, spaces, systemSpaces }: NodeComparison): readonly CheckVerdict[] {
  const finished = spaces.filter(({ problem }) => problem === null);
  const compared = finished.filter((space) => space.depth === depth);
  if (nodes.length < 2 || compared.length === 0) return [];

  const rowCount = compared.reduce((sum, space) => sum + space.rowCount, 0);
  const amount = `${formatQuantity(rowCount, 'row')} in ${formatQuantity(compared.length, 'space')}`;
  const subject = depth === 'counts' ? 'the same numbers of rows' : 'the same rows';
  const notes = [`${nodes.length} nodes have ${subject}: ${amount}, including internal spaces`];
  if (depth === 'contents') notes.push(...describeSystemSpaces(systemSpaces));

  const onlyCounted = finished.filter((space) => space.depth === 'counts' && depth === 'contents');
  if (onlyCounted.length > 0) notes.push(`undeclared, so only counted: ${joinTitles(onlyCounted)}`);
  const uncounted = finished.filter((space) => space.depth === null);
  const vinylNote =
    depth === 'counts' ? 'vinyl, which only --rows compares' : 'undeclared vinyl, so not compared';
  if (uncounted.length > 0) notes.push(`${vinylNote}: ${joinTitles(uncounted)}`);
  return [ok(notes.join('; '))];
}

function describeSystemSpaces(systemSpaces: readonly ComparedSpace[]): readonly string[] {
  const areEqual = systemSpaces.length > 0 && systemSpaces.every(({ problem }) => problem === null);
  return areEqual ? ['also the same schema, functions, users and privileges'] : [];
}

const joinTitles = (spaces: readonly ComparedSpace[]): string => spaces.map(({ title }) => title).join(', ');
