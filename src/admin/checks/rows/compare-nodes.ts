/*
 * Compares the rows of the nodes of one replica set, while clients write.
 *
 * 1. Each node is asked for its numbers of rows, and then for the checksum of one range of a space after another. Equal results
 *    need nothing more.
 * 2. Unequal results prove nothing, because a write can have reached one node and not yet another. So the leader logs a mark, and
 *    each node counts again, or lists the rows of that range, at the moment when the mark reaches it. These results must be equal.
 * 3. A node reads vinyl only some time after the mark. A difference there is proven if a second mark shows that no write has come
 *    between the two marks.
 */
import { setTimeout as delay } from 'node:timers/promises';
import { systemClock } from '../../../base/clock.js';
import { describeUnreachable } from '../../../replicaset/view.js';
import { NodeError } from '../../../tarantool/errors.js';
import { isCutOffFromLeader } from '../cluster-checks.js';
import {
  type ClusterFacts,
  connectToNodeOnce,
  deriveLeadership,
  listReachableNodes,
  type NodeFacts,
  toNodeView,
} from '../cluster-facts.js';
import { type ByNode, ComparedNodes, type SkippedNode } from './compared-nodes.js';
import {
  checksumSchema,
  ComparisonRefusedError,
  type CountedSpace,
  countsSchema,
  type RowList,
  rowListSchema,
  type RowRange,
} from './comparison-calls.js';
import { findRowDifferences, groupNodes, type NodeGroup, type RowDifference } from './differences.js';

/** `counts` compares the numbers of rows, and `contents` also their checksums. */
export type ComparisonDepth = 'counts' | 'contents';

export interface ComparisonOptions {
  readonly depth: ComparisonDepth;
  /** Is told the name of a space, and how many of its rows are compared. */
  readonly onProgress?: (space: string, rowCount: number) => void;
}

export interface ComparedSpace {
  readonly title: string;
  /** Null for vinyl at the depth `counts`, and for the vinyl spaces of other programs. */
  depth: ComparisonDepth | null;
  rowCount: number;
  /** Empty unless the numbers of rows differ. Null stands for a node that lacks the space. */
  counts: readonly NodeGroup<number | null>[];
  /** At most `maxNamedRows` of each kind, and one more if there are more. */
  rows: RowDifference[];
  /** Why the space, or a part of it, was not compared. */
  problem: string | null;
}

export interface NodeComparison {
  readonly depth: ComparisonDepth;
  /** The nodes that have taken part until the end. */
  readonly nodes: readonly string[];
  readonly skippedNodes: readonly SkippedNode[];
  readonly spaces: readonly ComparedSpace[];
  /** Empty at the depth `counts`, and if a node is too old to compare them. */
  readonly systemSpaces: readonly ComparedSpace[];
}

/** The system spaces with the schema, functions, users, privileges and members. */
const systemSpaceNames = '_schema _space _index _sequence _space_sequence _func _user _priv _cluster'.split(
  ' ',
);

/** Enough keys to find out which node is right. A node is repaired as a whole. */
export const maxNamedRows = 5;

/** How often a range is listed before the comparison gives it up. */
const maxAttempts = 3;

/** A range that takes longer than this has waited for the network or for a lagging node, and not for the CPU. */
const maxPauseMs = 50;

/** `facts` has the nodes of one replica set. Always resolves. */
export async function compareNodes(facts: ClusterFacts, options: ComparisonOptions): Promise<NodeComparison> {
  const { leader } = deriveLeadership(facts);
  const unfit = facts.nodes.flatMap((node) => {
    const reason = findObstacle(node, leader);
    return reason === null ? [] : [{ name: node.name, reason }];
  });
  const fitNames = facts.nodes
    .map(({ name }) => name)
    .filter((name) => !unfit.some((node) => node.name === name));
  // The first node is asked first for a mark, and its rows decide where a range ends.
  const ordered = fitNames.toSorted((one, other) => Number(other === leader) - Number(one === leader));

  const connections = await connect(facts, ordered);
  try {
    const writableCount = listReachableNodes(facts).filter(({ status }) => status.writable).length;
    const nodes = new ComparedNodes(connections, { writableCount });
    const spaces = nodes.names.length > 1 ? await compareSpaces(nodes, options) : [];
    const comparesSchema = options.depth === 'contents';
    const systemSpaces = comparesSchema ? await compareSystemSpaces(nodes, options) : [];
    const skippedNodes = [...unfit, ...nodes.skipped];
    return { depth: options.depth, nodes: nodes.names, skippedNodes, spaces, systemSpaces };
  } finally {
    for (const connection of connections) connection.stop();
  }
}

/** Returns why a node cannot be compared, or null. */
function findObstacle(node: NodeFacts, leader: string | null): string | null {
  const { name, result } = node;
  if (result.kind === 'failure') return describeUnreachable(toNodeView(node));
  if (result.diagnosis instanceof NodeError) return 'records.diagnosis cannot be called';
  return isCutOffFromLeader({ name, ...result }, leader) ? 'no replication from the leader' : null;
}

/** A failed connection is returned too: its first call fails with the reason. */
async function connect({ cluster, login }: ClusterFacts, names: readonly string[]) {
  const addresses = names.flatMap((name) => cluster.nodes.filter((node) => node.name === name));
  const attempts = addresses.map(({ name, host, port }) =>
    connectToNodeOnce({ name, host, port }, { login, clock: systemClock }),
  );
  return (await Promise.all(attempts)).map(({ node }) => node);
}

async function compareSpaces(nodes: ComparedNodes, options: ComparisonOptions): Promise<ComparedSpace[]> {
  const { counts, problem } = await countRows(nodes);
  const spaces: ComparedSpace[] = [];
  for (const counted of listSpaces(counts)) {
    const space = compareCounts(counted, counts, problem);
    spaces.push(space);
    if (options.depth === 'counts' || !counted.isReadable) continue;

    // Equal contents have equal counts, even if these could not be compared.
    space.problem = null;
    space.depth = 'contents';
    await compareContents(nodes, { name: counted.name, space }, options);
  }
  return spaces;
}

/** Their numbers of rows are not compared: each node also has the definitions of its own temporary spaces. */
async function compareSystemSpaces(
  nodes: ComparedNodes,
  options: ComparisonOptions,
): Promise<ComparedSpace[]> {
  const spaces: ComparedSpace[] = [];
  for (const name of systemSpaceNames) {
    const space: ComparedSpace = {
      title: name,
      depth: 'contents',
      rowCount: 0,
      counts: [],
      rows: [],
      problem: null,
    };
    spaces.push(space);
    await compareContents(nodes, { name, space }, options);
  }
  return spaces;
}

type Counts = ByNode<readonly CountedSpace[]>;

/** `problem` is set if the counts differ, and are not from one position of the log. */
async function countRows(nodes: ComparedNodes): Promise<{ counts: Counts; problem: string | null }> {
  let counts: Counts = new Map();
  try {
    counts = await nodes.askNow({ compare: 'count' }, countsSchema);
    const summaries = [...counts.values()].map((spaces) =>
      spaces.map(({ name, count }) => [name, count]).join(),
    );
    if (new Set(summaries).size > 1) counts = await nodes.askAtMark(undefined, countsSchema);
    return { counts, problem: null };
  } catch (error) {
    if (!(error instanceof ComparisonRefusedError)) throw error;
    return { counts, problem: error.message };
  }
}

/** Returns each space of any node once. During a release, nodes can disagree on whether a space is declared. */
function listSpaces(counts: Counts): readonly CountedSpace[] {
  const byName = new Map<string, CountedSpace>();
  for (const space of [...counts.values()].flat()) {
    const known = byName.get(space.name) ?? space;
    byName.set(space.name, { ...known, isReadable: known.isReadable && space.isReadable });
  }
  return [...byName.values()];
}

function compareCounts(counted: CountedSpace, counts: Counts, problem: string | null): ComparedSpace {
  const { title, isVinyl, count = 0 } = counted;
  const space: ComparedSpace = { title, depth: null, rowCount: count, counts: [], rows: [], problem: null };
  if (isVinyl) return space;

  const countByNode = new Map<string, number | null>();
  for (const [node, spaces] of counts) {
    const found = spaces.find(({ name }) => name === counted.name);
    if (found !== undefined && found.count === undefined)
      return { ...space, problem: `${node} is busy with a large transaction` };
    countByNode.set(node, found?.count ?? null);
  }

  const groups = groupNodes(countByNode);
  if (groups.length <= 1) return { ...space, depth: 'counts' };
  return problem === null ? { ...space, depth: 'counts', counts: groups } : { ...space, problem };
}

interface StoredSpace {
  readonly name: string;
  /** Gets the results. */
  readonly space: ComparedSpace;
}

async function compareContents(
  nodes: ComparedNodes,
  stored: StoredSpace,
  options: ComparisonOptions,
): Promise<void> {
  try {
    await compareRanges(nodes, stored, options);
  } catch (error) {
    if (!(error instanceof ComparisonRefusedError)) throw error;
    stored.space.problem = error.message;
  }
}

/** Rejects with ComparisonRefusedError if the rest of the space cannot be compared. */
async function compareRanges(
  nodes: ComparedNodes,
  { name, space }: StoredSpace,
  { onProgress }: ComparisonOptions,
): Promise<void> {
  space.rowCount = 0;
  let after: string | undefined;
  let attempt = 1;
  while (nodes.names.length > 1) {
    const startedAt = systemClock.now();
    const sums = await nodes.askNow({ compare: 'checksum', range: { space: name, after } }, checksumSchema);
    const [first] = sums.values();
    if (first === undefined) return;

    const range = { space: name, after, last: first.last };
    const areEqual = [...sums.values()].every(
      (sum) => sum.checksum === first.checksum && sum.last === first.last,
    );
    const differences = areEqual ? [] : await findProvenDifferences(nodes, range);
    if (differences === null && attempt < maxAttempts) {
      attempt += 1;
      continue;
    }
    if (differences === null) space.problem = 'some rows seem to differ, but writes keep changing the space';
    for (const difference of differences ?? []) {
      const namedCount = space.rows.filter(({ kind }) => kind === difference.kind).length;
      if (namedCount <= maxNamedRows) space.rows.push(difference);
    }

    space.rowCount += first.count;
    onProgress?.(space.title, space.rowCount);
    if (first.last === undefined) return;
    if (first.last === after) throw new ComparisonRefusedError('its primary key cannot be read in ranges');
    after = first.last;
    attempt = 1;
    // The nodes get at least half of the time for their clients.
    await delay(Math.min(systemClock.now() - startedAt, maxPauseMs));
  }
}

/** Resolves to null if writes have prevented the proof. */
async function findProvenDifferences(
  nodes: ComparedNodes,
  range: RowRange,
): Promise<readonly RowDifference[] | null> {
  const lists = await nodes.askAtMark(range, rowListSchema);
  const differences = findRowDifferences(lists);
  if (differences.length === 0) return [...lists.values()].some(({ isCut }) => isCut) ? null : [];

  const isVinyl = [...lists.values()].some(({ writeCount }) => writeCount !== undefined);
  if (!isVinyl) return differences;
  return hasNoWritesBetween(lists, await nodes.askAtMark(range, rowListSchema)) ? differences : null;
}

const hasNoWritesBetween = (earlier: ByNode<RowList>, later: ByNode<RowList>): boolean =>
  [...earlier].every(([node, { writeCount }]) => later.get(node)?.writeCount === writeCount);
