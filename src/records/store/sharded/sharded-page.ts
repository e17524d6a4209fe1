import type { ScatterReply } from '../../../shards/scatter.js';
import type { Shard } from '../../../shards/shards.js';
import { Row } from '../../model/row.js';
import type { PageReply } from '../../protocol/read-replies.js';
import {
  logBeginning,
  lostPosition,
  type ChangeLogPosition,
  type ChangeLogPositions,
} from '../../query/position.js';
import type { Read, ReadResults } from '../../query/read.js';
import { concatLists, mergePages, type ListPart, type SortedRun } from '../lists.js';
import type { ReadStep } from '../read-step.js';
import { MergeOrder } from './merge-order.js';

/** The reply of one shard to the request for a page. */
type ShardPage = ListPart<'page'> & ScatterReply<PageReply>;

interface PageSenders {
  /** Sends a request to the shards that can have matching rows. */
  readonly sendToMatching: () => Promise<readonly ShardPage[]>;
  readonly sendToAll: (step: ReadStep) => Promise<readonly ShardPage[]>;
  /** Sends a request that does not depend on which rows the shard has. */
  readonly sendToOne: (shard: Shard, step: ReadStep) => Promise<PageReply>;
}

/**
 * Reads a page of a sharded space: reads a page from each shard that can have matching rows, and merges these
 * pages.
 */
export async function readShardedPage(
  read: Read<'page'>,
  senders: PageSenders,
): Promise<ReadResults['page']> {
  const pages = await senders.sendToMatching();
  const [firstPage, ...otherPages] = pages;
  if (firstPage === undefined) throw new TypeError('A list without a reply');

  const mergeOptions: MergeOptions = {
    order: new MergeOrder(read),
    isCollated: pages.some(({ result }) => result.is_collated),
    mergeOnNode: (keysByRun) => {
      // Besides its rows, each run has at most one marker of a stopped scan.
      const limit = read.limit + keysByRun.length;
      return senders.sendToOne(firstPage.shard, { omitsBudget: true, limit, merge: keysByRun });
    },
  };
  const { rows } = await mergePages([firstPage, ...otherPages], read.limit, (runs) =>
    mergeRuns(runs, mergeOptions),
  );

  // The positions in the change logs are computed on demand. If the page was read from a single bucket, the other shards
  // must first be asked for their positions.
  const readPositions = async () => {
    if (firstPage.isWholeShard) return collectShardPositions(pages);
    const laterPages = await senders.sendToAll({ omitsBudget: true, limit: 1 });
    return completePositions(firstPage, laterPages);
  };

  const nodeNames = new Set(pages.map(({ result }) => result.answeredBy));
  return { rows, answeredBy: [...nodeNames].toSorted().join(', '), position: readPositions };
}

interface MergeOptions {
  readonly order: MergeOrder;
  /** True if the keys are sorted by a collation, which only a node can apply. */
  readonly isCollated: boolean;
  readonly mergeOnNode: (keysByRun: NonNullable<ReadStep['merge']>) => Promise<PageReply>;
}

/**
 * Merges sorted runs into one. An entry of a run is a row, or a marker of the key at which a shard has stopped its
 * scan. If the gateway cannot compare the keys, a node sorts them.
 */
async function mergeRuns(
  runs: readonly SortedRun[],
  { order, isCollated, mergeOnNode }: MergeOptions,
): Promise<SortedRun> {
  const getSortKey = (entry: SortedRun[number]) =>
    entry instanceof Row ? order.readSortKey(entry) : order.parseKey(entry.result.scanned_to);
  const keysByRun = runs.map((run) => run.map(getSortKey));

  let sortedIndexes = isCollated ? null : order.sortIndexes(concatLists(keysByRun));
  if (sortedIndexes === null) {
    const { merged } = await mergeOnNode(keysByRun);
    if (merged === undefined) throw new TypeError('A reply without an order');
    sortedIndexes = merged;
  }

  const entries = concatLists(runs);
  return sortedIndexes.flatMap((index) => entries[index] ?? []);
}

type ReplyWithPosition = ScatterReply<{ readonly position: ChangeLogPosition | null }>;

/**
 * Returns the end of each shard's change log at the start of a read, from where a subscription misses no change.
 * Returns null if a shard has not reported its position.
 */
export function collectShardPositions(replies: readonly ReplyWithPosition[]): ChangeLogPositions | null {
  const positions = new Map<string, ChangeLogPosition>(
    replies.map(({ shard }) => [shard.name, logBeginning]),
  );

  // Only the first round of requests, which asks for whole shards, has safe positions. Later rounds ask for buckets that have
  // moved. By then, a bucket that was already read elsewhere can have arrived on the shard and changed, and a subscription from
  // the later position would miss that change. A shard without a safe position keeps `logBeginning`.
  const firstRound = replies.filter(({ isWholeShard }) => isWholeShard);
  for (const { shard, result } of firstRound) {
    if (result.position === null) return null;
    positions.set(shard.name, result.position);
  }
  return positions;
}

/**
 * Returns the positions of all shards for a page that was read from a single bucket. The other shards were asked after the
 * page was read (`laterReplies`). Such a later position skips no change of the page's rows, unless the bucket has meanwhile
 * moved to that shard. The cursor must then expire: the whole log of that shard would reveal changes from before the page.
 */
function completePositions(
  page: ReplyWithPosition,
  laterReplies: readonly ReplyWithPosition[],
): ChangeLogPositions | null {
  const replies = laterReplies.map((reply) => {
    const hasBucket = !reply.buckets.intersection(page.buckets).isEmpty;
    return hasBucket ? { ...reply, isWholeShard: true, result: { position: lostPosition } } : reply;
  });
  // The position of the page replaces the later one of its own shard.
  replies.push({ ...page, isWholeShard: true });
  return collectShardPositions(replies);
}
