import { findKeyConflict, sameConfigAdvice } from '../../records/store/sharded/sharding-conflict.js';
import { type BucketReport, reportBuckets } from '../../shards/bucket-report.js';
import type { BucketSet } from '../../shards/bucket-set.js';
import type { Right } from '../../tarantool/node-diagnosis.js';
import {
  type ClusterFacts,
  diagnosedNodes,
  factsByShard,
  groupBy,
  leadershipOf,
  namesOf,
  reachableNodes,
} from './cluster-facts.js';
import { type Check, type Finding, error, ok, warning } from './findings.js';

/** Of all shards together. A cluster without vshard has no finding. */
export const shardingChecks: Readonly<Record<string, Check<ClusterFacts>>> = {
  sharding: {
    rule: 'Nodes and gateway have the same `sharding.bucket_count`, or none.',
    run: (facts) => {
      const own = describeCount(facts.cluster.bucketCount);
      return [...groupBy(reachableNodes(facts), ({ status }) => describeCount(status.buckets?.count ?? null))]
        .filter(([count]) => count !== own)
        .map(([count, nodes]) =>
          error(`${count} on ${namesOf(nodes)}, but ${own} in CLUSTER_CONFIG`, sameConfigAdvice),
        );
    },
  },
  'sharding-keys': {
    rule: 'Nodes and gateway have the same `sharding_key` for each space.',
    run: (facts) => {
      const conflicts = reachableNodes(facts).flatMap(({ status: { buckets } }) =>
        facts.cluster.spaces.flatMap((space) => (buckets && findKeyConflict(space, buckets)) ?? []),
      );
      return [...new Set(conflicts)].map((conflict) => error(conflict, sameConfigAdvice));
    },
  },
  buckets: {
    rule: 'Every bucket is on exactly one shard, and every shard has its share.',
    run: (facts) => {
      const { bucketCount } = facts.cluster;
      if (bucketCount === null) return [];
      const shards = [...factsByShard(facts)].map(([name, own]) => {
        const { leader, views } = leadershipOf(own);
        return { name, view: { leader, nodes: views } };
      });
      const conflicts = diagnosedNodes(facts).flatMap(({ diagnosis }) => diagnosis.shardingConflict ?? []);
      return checkBuckets(reportBuckets(bucketCount, shards), conflicts);
    },
  },
  'vshard-rights': {
    rule: 'The user of the gateway cannot call the functions of vshard, which run as `admin`.',
    run: (facts) => {
      const nodes = diagnosedNodes(facts).filter(({ diagnosis: { rights, publicRights } }) =>
        [...rights, ...publicRights].some(isOfVshard),
      );
      if (nodes.length === 0) return [];
      const { user } = facts.login;
      return error(
        `${user} can call vshard.storage on ${namesOf(nodes)}: its functions have the privileges of admin`,
        `revoke them and the role sharding from ${user} and public, also in config.yaml; give iproto.advertise.sharding its own user`,
      );
    },
  },
};

const describeCount = (count: number | null): string => (count === null ? 'no sharding' : `${count} buckets`);

const isOfVshard = ({ name, privileges }: Right): boolean =>
  name.startsWith('vshard.storage.') && privileges.split(',').includes('execute');

const ifStuck = 'wait; without progress, see BucketMoveStuck in docs/runbook.md';

/** At least one finding. `topology` prints them, too. `conflicts` are reasons for preparing that only an operator can end. */
export function checkBuckets(report: BucketReport, conflicts: readonly string[] = []): readonly Finding[] {
  const { count, shards, missing, duplicated, toMove, isMoving } = report;
  if (shards.every(({ lacksSharding }) => lacksSharding))
    return [
      warning(
        `the nodes of ${namesOf(shards)} report no buckets, as before their restart with sharding`,
        sameConfigAdvice,
      ),
    ];
  const misplaced = (buckets: BucketSet, where: string, alert: string): readonly Finding[] => {
    if (buckets.isEmpty) return [];
    const text = `${buckets.size} of ${count} buckets on ${where}: ${abbreviate(buckets.toString())}`;
    const fix = `see ${alert} in docs/runbook.md`;
    return [
      isMoving
        ? warning(`${text} (they can be moving)`, `check again; if they are the same, ${fix}`)
        : error(text, fix),
    ];
  };
  const found = [
    ...misplaced(missing, 'no reachable shard', 'BucketsMissing'),
    ...misplaced(duplicated, 'several shards', 'BucketsDuplicated'),
    ...shards.flatMap(({ name, buckets }) =>
      buckets?.preparing == null ? [] : describePreparing(name, buckets.preparing, conflicts),
    ),
  ];
  // vshard starts no move while buckets are missing.
  if (toMove > 0 && (isMoving || missing.isEmpty)) found.push(describeMove(report));
  else if (isMoving) found.push(warning('the last moves of buckets are not finished', ifStuck));
  return found.length > 0 ? found : [ok(`${count} buckets, each on one shard`)];
}

const describePreparing = (shard: string, reason: string, conflicts: readonly string[]): Finding =>
  conflicts.includes(reason)
    ? error(
        `${shard} moves no buckets: ${reason}`,
        'set sharding.shard_index to a name that no index has, and restart the nodes; docs/sharding.md has other ways',
      )
    : warning(`${shard} is preparing: ${reason}`, 'if this lasts, see BucketMoveStuck in docs/runbook.md');

function describeMove({ count, shards, toMove }: BucketReport): Finding {
  const left = `${toMove} of ${count} buckets left to move`;
  const absent = shards.flatMap(({ unreachable }) => unreachable).join(', ');
  if (absent !== '') return warning(`${left}: paused while ${absent} cannot be reached`, 'start every node');
  // Each target is rounded, and the home shard keeps one bucket.
  const wanted = shards.reduce((sum, { buckets }) => sum + (buckets?.target ?? 0), 0);
  if (wanted <= count + shards.length) return warning(left, ifStuck);
  return warning(
    `${left}: the shards have different replica sets or weights in their configuration`,
    "run require('config'):reload() on every node, with the same config.yaml",
  );
}

const abbreviate = (ranges: string): string => ranges.replace(/^((?:[^,]+,){10}).+/, '$1...');
