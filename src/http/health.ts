import type { FastifyInstance, FastifyRequest } from 'fastify';
import type { Clock } from '../clock.js';
import type { ReplicaSetObserver } from '../replicaset/replica-set.js';

export const healthPaths = ['/livez', '/startupz', '/readyz', '/readyz/accepting'] as const;

interface HealthOptions {
  readonly observer: ReplicaSetObserver;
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
 * | `/readyz` | there is a writable leader |
 * | `/readyz/accepting` | the gateway is not starting or stopping, and has not been cut off from the nodes for as long as a request waits |
 *
 * Load balancers must use the last one. Without a leader no gateway is ready, and a balancer that checks `/readyz` would reject
 * requests that a gateway would have queued, read from a replica, or failed with a typed error. Problems of the declared spaces
 * stop nothing else, so they are only listed.
 */
export function addHealthRoutes(app: FastifyInstance, options: HealthOptions): void {
  const { observer, clock, isStopping, requestTimeoutMs, seesCluster } = options;
  const knowsAllNodes = () => observer.view.nodes.every(({ reach }) => reach !== 'unknown');

  app.get('/livez', async () => ({ status: 'alive' }));

  app.get('/startupz', async (_request, reply) =>
    knowsAllNodes() ? { status: 'started' } : reply.code(503).send({ status: 'starting' }),
  );

  app.get('/readyz', async (request, reply) => {
    const { leader, term, state, declarationProblems } = observer.view;
    if (isStopping()) return reply.code(503).send({ status: 'stopping' });
    const details = await seesCluster(request);
    if (leader !== null) return { status: 'ready', ...(details && { leader, term, declarationProblems }) };
    return reply.code(503).send({ status: state, ...(details && { term }) });
  });

  app.get('/readyz/accepting', async (_request, reply) => {
    if (isStopping()) return reply.code(503).send({ status: 'stopping' });
    const { view, cutOffSince } = observer;
    // After the first leader, an unknown node is a new member, which all gateways get at the same time.
    const isStarting =
      (view.leader ?? view.previousLeader) === null && (!knowsAllNodes() || isLockedOut(view));
    if (isStarting) return reply.code(503).send({ status: 'starting' });
    if (cutOffSince === null || clock.now() - cutOffSince < requestTimeoutMs) return { status: 'accepting' };
    return reply.code(503).send({ status: view.state });
  });
}

/** A gateway that starts with a wrong password exits after some seconds. */
const isLockedOut = ({ nodes }: ReplicaSetObserver['view']): boolean =>
  nodes.every(({ reach }) => reach === 'unreachable') && nodes.some(({ refusesPassword }) => refusesPassword);
