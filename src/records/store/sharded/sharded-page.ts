import type { Answer } from '../../../shards/scatter.js';
import type { Shard } from '../../../shards/shards.js';
import { Row } from '../../model/row.js';
import { pageRequestOf, type PageReply, type PageRequest } from '../../protocol/reads.js';
import { beginning, type Position, type Positions } from '../../query/position.js';
import type { Read, Results } from '../../query/read.js';
import { concat, mergePages, type Part, type Run } from '../lists.js';
import { MergeOrder } from './merge-order.js';

type Ask = (request: PageRequest) => Promise<readonly (Part<'page'> & Answer<PageReply>)[]>;

interface Shards {
  /** Those that can have matching rows. */
  readonly ask: Ask;
  readonly askAll: Ask;
  /** For a request that needs no rows of the shard. */
  readonly askOne: (shard: Shard, request: PageRequest) => Promise<PageReply>;
}

/** A page of a sharded space. */
export async function readShardedPage(read: Read<'page'>, shards: Shards): Promise<Results['page']> {
  const [request, order] = [pageRequestOf(read), new MergeOrder(read)];
  const { budget: _, ...unlimited } = request;
  const first = await shards.ask(request);
  const [one, ...others] = first;
  if (one === undefined) throw new TypeError('A list without a reply');
  const keyOf = (entry: Run[number]) =>
    entry instanceof Row ? order.keyOf(entry) : order.parseKey(entry.result.scanned_to);

  const merge = async (runs: readonly Run[]): Promise<Run> => {
    const [entries, keys] = [concat(runs), runs.map((run) => run.map(keyOf))];
    const sorted = first.some(({ result }) => result.is_collated) ? null : order.placesOf(concat(keys));
    // Each run has at most one entry that is no row.
    const limit = read.limit + runs.length;
    const places = sorted ?? (await shards.askOne(one.shard, { ...unlimited, limit, merge: keys })).merged;
    if (places === undefined) throw new TypeError('A reply without an order');
    return places.flatMap((place) => entries[place] ?? []);
  };
  const position = async () =>
    one.isWholeShard
      ? positionsOf(first)
      : positionsAround(one, await shards.askAll({ ...unlimited, limit: 1 }));
  const answeredBy = [...new Set(first.map(({ result }) => result.answeredBy))].toSorted().join(', ');
  return { rows: (await mergePages([one, ...others], read.limit, merge)).rows, answeredBy, position };
}

type Positioned = Answer<{ readonly position: Position | null }>;

/** Where the change logs ended when a list was begun. Null if a shard does not know it. */
export function positionsOf(answers: readonly Positioned[]): Positions | null {
  const positions = new Map<string, Position>(answers.map(({ shard }) => [shard.name, beginning]));
  // Only the first round counts. Afterwards, a bucket that was read elsewhere can have arrived and changed.
  for (const { shard, result } of answers.filter(({ isWholeShard }) => isWholeShard)) {
    if (result.position === null) return null;
    positions.set(shard.name, result.position);
  }
  return positions;
}

/** For a list that only one shard has answered. Positions from `later` miss nothing on the shards that its bucket has not reached. */
export function positionsAround(answer: Positioned, later: readonly Positioned[]): Positions | null {
  const others = later.map((other) =>
    other.buckets.intersection(answer.buckets).isEmpty ? other : { ...other, isWholeShard: false },
  );
  return positionsOf([...others, { ...answer, isWholeShard: true }]);
}
