import type { FastifyInstance, FastifyRequest } from 'fastify';
import type { Clock } from '../base/clock.js';
import type { LeadershipState, NodeView, ReplicaSetView } from '../replicaset/view.js';
import {
  countServedBuckets,
  decideWritableShare,
  findLeaderStatus,
  listAllNodes,
  type ObservedShards,
  listReplicaSetViews,
} from '../shards/observed-shards.js';
import { getFirstShard } from '../shards/shards.js';

export const healthPaths = ['/livez', '/startupz', '/readyz', '/readyz/accepting'] as const;

interface HealthOptions {
  readonly shards: ObservedShards;
  readonly clock: Clock;
  readonly isStopping: () => boolean;
  /** True if the nodes refuse this gateway, because it has missed a release. */
  readonly isOutdated: () => boolean;
  /** How long a request waits for a leader. */
  readonly requestTimeoutMs: number;
  /** True if the client may see details of the cluster, such as the leader and the election term. */
  readonly seesCluster: (request: FastifyRequest) => Promise<boolean>;
}

/**
 * Adds the health checks. They read memory only: no probe waits for a node.
 *
 * | path | 200 when |
 * | --- | --- |
 * | `/livez` | the process responds |
 * | `/startupz` | the state of every node is known, which takes 1 s at most |
 * | `/readyz` | there is a writable leader with the spaces, in every shard that has buckets, and the gateway is not outdated |
 * | `/readyz/accepting` | always, unless the gateway is starting, stopping, outdated, or cut off from all shards for `requestTimeoutMs` or longer |
 *
 * Load balancers must use `/readyz/accepting`. Without a leader no gateway is ready, so a balancer that checks `/readyz`
 * would reject requests that a gateway would have queued, read from a replica, or failed with a typed error.
 */
export function addHealthRoutes(app: FastifyInstance, options: HealthOptions): void {
  const { shards, isStopping, isOutdated, seesCluster } = options;

  app.get('/livez', async () => ({ status: 'alive' }));

  app.get('/startupz', async (_request, reply) => {
    if (listAllNodes(shards).every(hasKnownState)) return { status: 'started' };
    return reply.code(503).send({ status: 'starting' });
  });

  app.get('/readyz', async (request, reply) => {
    if (isStopping()) return reply.code(503).send({ status: 'stopping' });

    const maySeeDetails = await seesCluster(request);
    const status = isOutdated() ? 'outdated' : decideReadiness(shards);
    const details = maySeeDetails ? describeCluster(shards) : {};
    return reply.code(status === 'ready' ? 200 : 503).send({ status, ...details });
  });

  app.get('/readyz/accepting', async (_request, reply) => {
    const status = isStopping() ? 'stopping' : decideAcceptance(options);
    return reply.code(status === 'accepting' ? 200 : 503).send({ status });
  });
}

/** Returns `ready`, `starting`, or the state of the first shard without a leader. */
function decideReadiness(shards: ObservedShards): 'ready' | 'starting' | LeadershipState {
  const views = listReplicaSetViews(shards);
  const leaderlessShard = views.find(({ leader }) => leader === null);
  if (leaderlessShard !== undefined && decideWritableShare(shards) !== 'all') return leaderlessShard.state;

  // A new shard gets no requests while the others have all buckets.
  const areBucketsServed = countServedBuckets(shards) === shards.bucketCount;
  const leaders = views.flatMap((view) => findLeaderStatus(view) ?? []);
  const neededLeaders = leaders.filter(({ buckets }) => !areBucketsServed || buckets?.active !== 0);
  return neededLeaders.some((leader) => leader.isStarting === true) ? 'starting' : 'ready';
}

function describeCluster(shards: ObservedShards): object {
  const isSharded = shards.bucketCount !== null;
  if (!isSharded) return describeLeadership(getFirstShard(shards).replicaSet.view);

  const descriptions = shards.all.map(({ name, replicaSet }) => {
    const { view } = replicaSet;
    return { name, state: view.state, ...describeLeadership(view) };
  });
  return { shards: descriptions };
}

function describeLeadership({ leader, term, declarationProblems }: ReplicaSetView): object {
  if (leader === null) return { term };
  // A problem with one declared space does not affect other spaces, so it is listed but fails no check.
  return { leader, term, declarationProblems };
}

/** Returns `accepting`, or the reason why a load balancer should prefer another gateway. */
function decideAcceptance(options: HealthOptions): 'accepting' | 'starting' | 'outdated' | LeadershipState {
  const { shards, clock, requestTimeoutMs } = options;
  if (isStarting(shards)) return 'starting';
  if (options.isOutdated()) return 'outdated';

  // If only some shards are unreachable, they are probably down for every gateway. Failing this check would then take all
  // gateways out of the load balancer, although they can still serve the other shards.
  const isCutOffFromAllShards = shards.all.every(({ replicaSet }) => {
    const { cutOffSince } = replicaSet;
    return cutOffSince !== null && clock.now() - cutOffSince >= requestTimeoutMs;
  });
  return isCutOffFromAllShards ? getFirstShard(shards).replicaSet.view.state : 'accepting';
}

function isStarting(shards: ObservedShards): boolean {
  // Once the gateway has seen a leader, its start is over, and a node of unknown state is a new member of the cluster.
  // All gateways learn of a new member at the same time, and must not all stop accepting requests because of it.
  const hasSeenLeader = listReplicaSetViews(shards).some(
    (view) => view.leader !== null || view.previousLeader !== null,
  );
  if (hasSeenLeader) return false;

  const nodes = listAllNodes(shards);
  return !nodes.every(hasKnownState) || isLockedOut(nodes);
}

const hasKnownState = ({ reach }: NodeView): boolean => reach !== 'unknown';

/** True if no node is reachable and a node refuses the password. A gateway that starts like this exits within seconds. */
function isLockedOut(nodes: readonly NodeView[]): boolean {
  const reachesNoNode = nodes.every(({ reach }) => reach === 'unreachable');
  return reachesNoNode && nodes.some(({ refusesPassword }) => refusesPassword);
}
