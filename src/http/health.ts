import type { FastifyInstance, FastifyRequest } from 'fastify';
import type { Clock } from '../base/clock.js';
import type { LeadershipState, NodeView, ReplicaSetView } from '../replicaset/view.js';
import { countServedBuckets, nodesOf, type ObservedShards, viewsOf } from '../shards/observed-shards.js';
import { firstShard } from '../shards/shards.js';

export const healthPaths = ['/livez', '/startupz', '/readyz', '/readyz/accepting'] as const;

interface HealthOptions {
  readonly shards: ObservedShards;
  readonly clock: Clock;
  readonly isStopping: () => boolean;
  /** How long a request waits for a leader. */
  readonly requestTimeoutMs: number;
  /** True if the response may have the leader and the term. */
  readonly seesCluster: (request: FastifyRequest) => Promise<boolean>;
}

/**
 * Health checks. They read memory only: no probe waits for a node.
 *
 * | path | 200 when |
 * | --- | --- |
 * | `/livez` | the process responds |
 * | `/startupz` | the state of every node is known, which takes 1 s at most |
 * | `/readyz` | there is a writable leader, in every shard that has buckets |
 * | `/readyz/accepting` | the gateway is not starting or stopping, and has not been cut off from all shards for as long as a request waits |
 *
 * Load balancers must use the last one. Without a leader no gateway is ready, and a balancer that checks `/readyz` would reject
 * requests that a gateway would have queued, read from a replica, or failed with a typed error. Problems of the declared spaces
 * stop nothing else, so they are only listed. A shard that is down is down for all gateways, which still serve the others.
 */
export function addHealthRoutes(app: FastifyInstance, options: HealthOptions): void {
  const { shards, isStopping, seesCluster } = options;

  app.get('/livez', async () => ({ status: 'alive' }));

  app.get('/startupz', async (_request, reply) =>
    nodesOf(shards).every(isKnown) ? { status: 'started' } : reply.code(503).send({ status: 'starting' }),
  );

  app.get('/readyz', async (request, reply) => {
    if (isStopping()) return reply.code(503).send({ status: 'stopping' });
    const hasDetails = await seesCluster(request);
    const status = readinessOf(shards);
    return reply.code(status === 'ready' ? 200 : 503).send({ status, ...(hasDetails && detailsOf(shards)) });
  });

  app.get('/readyz/accepting', async (_request, reply) => {
    const status = isStopping() ? 'stopping' : acceptanceOf(options);
    return reply.code(status === 'accepting' ? 200 : 503).send({ status });
  });
}

function readinessOf(shards: ObservedShards): 'ready' | LeadershipState {
  const leaderless = viewsOf(shards).find(({ leader }) => leader === null);
  return leaderless === undefined || countServedBuckets(shards) === shards.bucketCount
    ? 'ready'
    : leaderless.state;
}

function detailsOf(shards: ObservedShards): object {
  if (shards.bucketCount === null) return leadershipIn(firstShard(shards).replicaSet.view);
  return {
    shards: shards.all.map(({ name, replicaSet: { view } }) => ({
      name,
      state: view.state,
      ...leadershipIn(view),
    })),
  };
}

const leadershipIn = ({ leader, term, declarationProblems }: ReplicaSetView): object =>
  leader === null ? { term } : { leader, term, declarationProblems };

function acceptanceOf({
  shards,
  clock,
  requestTimeoutMs,
}: HealthOptions): 'accepting' | 'starting' | LeadershipState {
  const nodes = nodesOf(shards);
  // After the first leader, an unknown node is a new member, which all gateways get at the same time.
  const hadLeader = viewsOf(shards).some((view) => (view.leader ?? view.previousLeader) !== null);
  if (!hadLeader && (!nodes.every(isKnown) || isLockedOut(nodes))) return 'starting';
  const isCutOff = shards.all.every(
    ({ replicaSet: { cutOffSince } }) =>
      cutOffSince !== null && clock.now() - cutOffSince >= requestTimeoutMs,
  );
  return isCutOff ? firstShard(shards).replicaSet.view.state : 'accepting';
}

const isKnown = ({ reach }: NodeView): boolean => reach !== 'unknown';

/** A gateway that starts with a wrong password exits after some seconds. */
const isLockedOut = (nodes: readonly NodeView[]): boolean =>
  nodes.every(({ reach }) => reach === 'unreachable') && nodes.some(({ refusesPassword }) => refusesPassword);
