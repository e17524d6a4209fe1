import type { Answer } from '../../../shards/scatter.js';
import { beginning, type Position, type Positions } from '../../query/position.js';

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
