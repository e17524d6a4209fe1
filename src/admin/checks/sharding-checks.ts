import { joinItemNames } from '../../config/instances.js';
import { findKeyConflict, sameConfigAdvice } from '../../records/store/sharded/sharding-conflict.js';
import { type BucketReport, reportBuckets } from '../../shards/bucket-report.js';
import type { BucketSet } from '../../shards/bucket-set.js';
import type { PrivilegeGrant } from '../../tarantool/node-diagnosis.js';
import {
  type ClusterFacts,
  listDiagnosedNodes,
  splitFactsByShard,
  deriveLeadership,
  listReachableNodes,
} from './cluster-facts.js';
import { type DeploymentCheck, type CheckVerdict, error, ok, warning } from './findings.js';

/**
 * The checks of the command `check` that concern all shards together. Tarantool's module vshard keeps rows in a
 * fixed number of buckets, and moves buckets until each shard has its share. For a cluster without vshard, the checks report nothing.
 */
export const shardingChecks: Readonly<Record<string, DeploymentCheck<ClusterFacts>>> = {
  sharding: {
    rule: 'Nodes and gateway have the same `sharding.bucket_count`, or none.',
    run: (facts) => {
      const configuredCount = describeBucketCount(facts.cluster.bucketCount);
      const nodesByCount = Map.groupBy(listReachableNodes(facts), ({ status }) =>
        describeBucketCount(status.buckets?.count ?? null),
      );
      return [...nodesByCount]
        .filter(([count]) => count !== configuredCount)
        .map(([count, nodes]) =>
          error(
            `${count} on ${joinItemNames(nodes)}, but ${configuredCount} in CLUSTER_CONFIG`,
            sameConfigAdvice,
          ),
        );
    },
  },
  'sharding-keys': {
    rule: 'Nodes and gateway have the same `sharding_key` for each space.',
    run: (facts) => {
      const bucketStatuses = listReachableNodes(facts).flatMap(({ status }) => status.buckets ?? []);
      const conflicts = bucketStatuses.flatMap((buckets) =>
        facts.cluster.spaces.flatMap((space) => findKeyConflict(space, buckets) ?? []),
      );
      return [...new Set(conflicts)].map((conflict) => error(conflict, sameConfigAdvice));
    },
  },
  buckets: {
    rule: 'Every bucket is on exactly one shard, and every shard has its share.',
    run: (facts) => {
      const { bucketCount } = facts.cluster;
      if (bucketCount === null) return [];
      const shards = [...splitFactsByShard(facts)].map(([name, shardFacts]) => {
        const { leader, views } = deriveLeadership(shardFacts);
        return { name, view: { leader, nodes: views } };
      });
      const conflicts = listDiagnosedNodes(facts).flatMap(
        ({ diagnosis }) => diagnosis.shardingConflict ?? [],
      );
      return checkBuckets(reportBuckets(bucketCount, shards), conflicts);
    },
  },
  'vshard-rights': {
    rule: 'The user of the gateway cannot call the functions of vshard.',
    run: (facts) => {
      const nodes = listDiagnosedNodes(facts).filter(({ diagnosis: { rights, publicRights } }) =>
        [...rights, ...publicRights].some(allowsVshardCall),
      );
      if (nodes.length === 0) return [];
      const { user } = facts.login;
      return error(
        `${user} can call vshard.storage on ${joinItemNames(nodes)}: its functions have the privileges of admin`,
        `revoke them and the role sharding from ${user} and public, also in config.yaml; give iproto.advertise.sharding its own user`,
      );
    },
  },
};

const describeBucketCount = (count: number | null): string =>
  count === null ? 'no sharding' : `${count} buckets`;

const allowsVshardCall = ({ name, privileges }: PrivilegeGrant): boolean =>
  name.startsWith('vshard.storage.') && privileges.split(',').includes('execute');

const waitAdvice = 'wait; without progress, see BucketMoveStuck in docs/runbook.md';

/**
 * Judges where the buckets are, for the commands `check` and `topology`. Returns at least one finding.
 *
 * A shard is "preparing" while it must finish some work before buckets can move. It reports the reason in `buckets.preparing`.
 * `conflicts` are those of the reported reasons that only an operator can resolve, so they are errors rather than warnings.
 */
export function checkBuckets(
  report: BucketReport,
  conflicts: readonly string[] = [],
): readonly CheckVerdict[] {
  const { count, shards, missing, duplicated, toMove, isMoving } = report;
  if (shards.every(({ lacksSharding }) => lacksSharding)) {
    const text = `the nodes of ${joinItemNames(shards)} report no buckets, as before their restart with sharding`;
    return [warning(text, sameConfigAdvice)];
  }

  const problems = [
    ...describeMisplacedBuckets(report, {
      buckets: missing,
      where: 'no reachable shard',
      alert: 'BucketsMissing',
    }),
    ...describeMisplacedBuckets(report, {
      buckets: duplicated,
      where: 'several shards',
      alert: 'BucketsDuplicated',
    }),
  ];
  for (const { name, buckets } of shards) {
    if (buckets?.preparing != null) problems.push(describePreparing(name, buckets.preparing, conflicts));
  }

  // vshard starts no move while buckets are missing.
  const canRebalance = isMoving || missing.isEmpty;
  if (toMove > 0 && canRebalance) problems.push(describeRebalancing(report));
  else if (isMoving) problems.push(warning('the last moves of buckets are not finished', waitAdvice));

  return problems.length > 0 ? problems : [ok(`${count} buckets, each on one shard`)];
}

function describeMisplacedBuckets(
  report: BucketReport,
  { buckets, where, alert }: { buckets: BucketSet; where: string; alert: string },
): readonly CheckVerdict[] {
  if (buckets.isEmpty) return [];

  const text = `${buckets.size} of ${report.count} buckets on ${where}: ${abbreviateRanges(buckets)}`;
  const fix = `see ${alert} in docs/runbook.md`;
  if (!report.isMoving) return [error(text, fix)];
  // Shards report at different moments, so a moving bucket can appear to be missing or duplicated.
  return [warning(`${text} (they can be moving)`, `check again; if they are the same, ${fix}`)];
}

function describePreparing(shard: string, reason: string, conflicts: readonly string[]): CheckVerdict {
  if (conflicts.includes(reason)) {
    return error(
      `${shard} moves no buckets: ${reason}`,
      'set sharding.shard_index to a name that no index has, and restart the nodes; docs/sharding.md has other ways',
    );
  }
  return warning(`${shard} is preparing: ${reason}`, 'if this lasts, see BucketMoveStuck in docs/runbook.md');
}

/** Tells how many buckets must still move, and what holds them up. */
function describeRebalancing({ count, shards, toMove }: BucketReport): CheckVerdict {
  const progress = `${toMove} of ${count} buckets left to move`;
  const unreachableNames = shards.flatMap(({ unreachable }) => unreachable).join(', ');
  if (unreachableNames !== '')
    return warning(`${progress}: paused while ${unreachableNames} cannot be reached`, 'start every node');

  // Each shard computes its `target`, the number of buckets that it should have, from the weights in its own configuration. The targets
  // should add up to `count`. Each target can be one higher, by rounding or because of the bucket that is pinned to the shard with
  // the unsharded spaces. A greater sum means that the shards have different configurations.
  const sumOfTargets = shards.reduce((sum, { buckets }) => sum + (buckets?.target ?? 0), 0);
  const doShardsAgree = sumOfTargets <= count + shards.length;
  if (doShardsAgree) return warning(progress, waitAdvice);
  return warning(
    `${progress}: the shards have different replica sets or weights in their configuration`,
    "run require('config'):reload() on every node, with the same config.yaml",
  );
}

const maxListedRanges = 10;

/** Formats buckets as ranges such as `1-5,9`, and cuts a long list short. */
function abbreviateRanges(buckets: BucketSet): string {
  const ranges = buckets.toString().split(',');
  const firstRanges = ranges.slice(0, maxListedRanges).join(',');
  return ranges.length > maxListedRanges ? `${firstRanges},...` : firstRanges;
}
