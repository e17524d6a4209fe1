import { namesOf } from '../config/instances.js';
import type { OwnOperation } from './declaration.js';

/** Such a mutation works until the first bucket leaves, so the warning does not wait for a second shard. */
export const warnOfMixedWrites = (
  operations: readonly Pick<OwnOperation, 'name' | 'writes'>[],
): readonly string[] =>
  operations.flatMap(({ name, writes }) => {
    const home = namesOf(writes.filter(({ shardingKey }) => shardingKey === null));
    const spread = namesOf(writes.filter(({ shardingKey }) => shardingKey !== null));
    if (home === '' || spread === '') return [];
    return `${name} writes spaces with a sharding_key (${spread}) and without (${home}): its new ids are all on the home shard, and rows of other shards can fail with SEVERAL_SHARDS (docs/sharding.md)`;
  });
