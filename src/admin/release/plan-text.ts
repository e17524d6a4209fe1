import { formatQuantity } from '../../base/quantities.js';
import { mergeRepeatedWarnings } from '../../base/repeated-warnings.js';
import { alignColumns, type Paint } from '../../base/terminal.js';
import type { Space } from '../../records/model/space.js';
import type { PlannedStep, StoredSpaceLayout } from '../steps/step-results.js';
import { releaseStages, type ReleasePlan } from './plan.js';

/* Formats the plan of a release for the terminal: what a changed config.yaml would do to a running cluster. */

/** The kinds of work of a step, each with its time per row, including replication, as test/long/releases/kinds.test.ts measures it. */
const workKinds = {
  scan: { microseconds: 10, text: 'reads all rows' },
  pause: { microseconds: 7, text: 'writes wait' },
  rewrite: { microseconds: 50, text: 'rewrites rows' },
  erase: { microseconds: 95, text: 'ERASES values' },
  // Measured with ten words in a row: test/long/reads/search/cost.test.ts.
  words: { microseconds: 100, text: 'adds all rows to the full-text index' },
};

/** The time per row of a rebuild with seven indexes: docs/performance.md#large-spaces. */
const copyMicroseconds = 70;

const stageTitles = {
  [releaseStages.atOnce]: 'At once',
  [releaseStages.allAgree]: 'When all gateways have the file',
};

/** An estimate is for one node. Writes wait twice as long: first for the leader, and then for the followers. */
const replicationFactor = 2;
/** A shorter estimate would be printed as "about 0.0 s". */
const minShownSeconds = 0.1;

const formatMegabytes = (bytes: number): string => `${Math.ceil(bytes / 1e6).toLocaleString('en')} MB`;

/** Describes what a new `expires` does to the stored rows whose time has passed. */
export const describeExpiry = (dueRows: number): string =>
  dueRows === 0 ? 'no row is due now' : `REMOVES ${formatQuantity(dueRows, 'row')} now`;

function describeEstimate(estimate: NonNullable<PlannedStep['estimate']>): string {
  const seconds = Math.max(minShownSeconds, replicationFactor * estimate.seconds);
  const parts = [`about ${seconds.toFixed(1)} s`];
  if (estimate.index_bytes !== undefined)
    parts.push(`${formatMegabytes(estimate.index_bytes)} of memtx.memory`);
  if (estimate.temporary_bytes > 0)
    parts.push(`temporarily ${formatMegabytes(estimate.temporary_bytes)} outside of memtx.memory`);
  return parts.join(', ');
}

/** Describes the cost of a step, by the leader's estimate or else by the typical time per row. Empty if the step touches no rows. */
function describeWork({ work, rows, estimate, copy_bytes }: PlannedStep): string {
  if (copy_bytes !== undefined) return describeCopy(rows, copy_bytes);
  if (work === 'expire') return describeExpiry(rows);
  if (work === 'drop') return `ERASES ${formatQuantity(rows, 'row')}`;
  if (work === undefined || rows === 0) return '';

  const { text, microseconds } = workKinds[work];
  const rowCount = formatQuantity(rows, 'row');
  if (estimate !== undefined) return `${text}: ${rowCount}, ${describeEstimate(estimate)}`;

  return `${text}: ${rowCount}, ${describeDuration(rows * microseconds)}`;
}

function describeCopy(rows: number, bytes: number): string {
  const duration = describeDuration(rows * copyMicroseconds);
  const memory = `temporarily ${formatMegabytes(bytes)} of memtx.memory`;
  return `writes go on: ${formatQuantity(rows, 'row')}, ${duration}, ${memory}`;
}

function describeDuration(microseconds: number): string {
  const seconds = Math.round(microseconds / 1e6);
  return seconds < 1 ? 'under 1 s' : `about ${seconds} s`;
}

/** A plan cannot see whether another program keeps the id of a space, so the operator must decide. */
function describeRebuilds(steps: readonly PlannedStep[]): readonly string[] {
  return steps
    .filter((step) => step.copy_bytes !== undefined)
    .map(
      ({ subject }) =>
        `${subject} gets another id in Tarantool. If another program uses the space, see docs/releases.md#large-spaces`,
    );
}

/** Returns the title, the indented lines and a blank line; or nothing if there are no lines. */
function renderSection(title: string, lines: readonly string[]): readonly string[] {
  if (lines.length === 0) return [];
  return [title, ...lines.map((line) => line.replaceAll(/^/gm, '  ')), ''];
}

/** Warns of requests that can fail while nodes and gateways have different files. */
function describeOrder({ steps, spacesWithFirstRule }: ReleasePlan): readonly string[] {
  const restrictingSteps = steps.filter((step) => step.refuses_older_gateways);
  const restrictedSubjects = new Set(restrictingSteps.map(({ subject }) => subject));
  const lines = [...restrictedSubjects].map(
    (subject) =>
      `${subject}: until all gateways have the file, clients must write only what fits both files.`,
  );
  if (spacesWithFirstRule.length === 0) return lines;

  let rulesLine = `${spacesWithFirstRule.join(', ')}: nodes with the rules refuse gateways without them, so release switches the gateways first.`;
  const hasImmediateSteps = steps.some(({ stage }) => stage === releaseStages.atOnce);
  if (hasImmediateSteps)
    rulesLine +=
      ' Requests that use new spaces or fields fail until the nodes have them: release those additions first, and the rules afterwards.';
  return [...lines, rulesLine];
}

/** Returns a section for each stage that has steps. A step is one change to the stored spaces, and its stage says when it may run. */
function renderSteps(steps: readonly PlannedStep[], paint: Paint): readonly string[] {
  const lines = Object.entries(stageTitles).flatMap(([stage, title]) => {
    const stageSteps = steps.filter((step) => step.stage === Number(stage));
    const table = stageSteps.map((step) => [step.subject, step.text, describeWork(step)]);
    return renderSection(paint('bold', title), alignColumns(table));
  });
  return lines.length > 0 ? lines : ['Nothing that is stored changes.', ''];
}

/** Returns the text of a plan. `breaks` are the changes of the GraphQL schema that can break a client. */
export function renderPlan(
  plan: ReleasePlan,
  { breaks, spaces = [], paint }: { breaks: readonly string[]; spaces?: readonly Space[]; paint: Paint },
): string {
  const merge = (lines: readonly string[]) => mergeRepeatedWarnings(lines, spaces);
  return [
    ...renderSection(paint('red', 'In the way'), merge(plan.obstacles)),
    ...renderSteps(plan.steps, paint),
    ...renderSection(paint('bold', 'Rebuilds'), merge(describeRebuilds(plan.steps))),
    ...renderSection(paint('bold', 'Derived fields'), plan.derivedChanges),
    ...renderSection(paint('yellow', 'More users can read or write'), merge(plan.widenings)),
    ...renderSection(paint('yellow', 'Permissions'), merge(plan.grantChanges)),
    ...renderSection(paint('yellow', 'Order'), merge(describeOrder(plan))),
    ...renderSection(paint('yellow', 'Breaks in the GraphQL schema'), merge(breaks)),
    ...renderSection(paint('yellow', 'Warnings'), merge(plan.warnings)),
  ].join('\n');
}

/** Lists the stored position of each field, for programs that write tuples directly. */
export function renderLayouts({ layouts }: ReleasePlan): string {
  return layouts.flatMap(renderLayout).join('\n');
}

function renderLayout(layout: StoredSpaceLayout): readonly string[] {
  const table = layout.fields.map((field, index) => [
    String(index + 1),
    field.stored_name,
    field.type,
    describeDifference(field),
  ]);
  return renderSection(`${layout.name}: box.space.${layout.stored_name}`, alignColumns(table));
}

/** Describes how the declared field differs from the stored field. Empty if they agree. */
function describeDifference(field: StoredSpaceLayout['fields'][number]): string {
  if (field.is_new) return 'new';
  if (field.name === field.stored_name) return '';
  if (field.name === undefined) return 'not declared';
  return `declared as ${field.name}`;
}
