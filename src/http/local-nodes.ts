import type { IncomingHttpHeaders } from 'node:http';
import type { FastifyInstance, FastifyReply, FastifyRequest } from 'fastify';
import { isLocalRequest } from '../auth/local-request.js';
import { readCredentials } from './authentication.js';
import { isSameOrigin } from './cross-origin.js';

const localActions = ['kill', 'freeze', 'resume', 'start'] as const;
export type LocalProcessAction = (typeof localActions)[number];

export interface LocalProcessStatus {
  readonly name: string;
  readonly state: 'running' | 'frozen' | 'ended';
}

/** Controls the processes of the nodes that `npm start` runs on this machine. */
export interface LocalNodeControl {
  list(): Promise<readonly LocalProcessStatus[]>;
  /** Resolves to `done` when the process has its new state, or to the reason why the action was refused. */
  act(name: string, action: LocalProcessAction): Promise<'done' | { readonly refusal: string }>;
}

const listPath = '/local/nodes';
const actionPath = `${listPath}/:name/:action`;
/** The Fastify route patterns for local nodes. */
export const localNodePaths = [listPath, actionPath];

interface ActionRoute {
  readonly Params: { readonly name: string; readonly action: string };
}

/**
 * Adds `GET /local/nodes` and `POST /local/nodes/<name>/<action>`, with which the web console lists, kills and starts
 * local nodes to try out failover. The response header `x-local-nodes` tells the console that these routes exist.
 *
 * Only users of this machine may kill a node. An action also needs a header that pages of other origins cannot send.
 */
export function addLocalNodeRoutes(
  app: FastifyInstance,
  control: LocalNodeControl,
  { trustedProxies }: { readonly trustedProxies: readonly string[] },
): void {
  const isLocal = (request: FastifyRequest): boolean =>
    trustedProxies.length === 0 && isLocalRequest(readCredentials(request));

  app.addHook('onRequest', async (request, reply) => {
    if (request.routeOptions.url === '/' && isLocal(request)) void reply.header('x-local-nodes', '1');
  });

  app.get(listPath, async (request, reply) => {
    if (!isLocal(request)) return sendProblem(reply, 403, 'Only this machine may do this');
    if (!canManage(request)) return sendProblem(reply, 403, missingPermissionMessage);
    return sendNodes(reply, control);
  });

  app.post<ActionRoute>(actionPath, async (request, reply) => {
    if (!isLocal(request) || !isFromGatewayPage(request.headers)) {
      return sendProblem(reply, 403, 'Only the console of this machine may do this');
    }
    if (!canManage(request)) return sendProblem(reply, 403, missingPermissionMessage);

    const action = localActions.find((known) => known === request.params.action);
    if (action === undefined) return sendProblem(reply, 404, `The actions are ${localActions.join(', ')}`);

    const result = await control.act(request.params.name, action);
    return result === 'done' ? sendNodes(reply, control) : sendProblem(reply, 409, result.refusal);
  });
}

async function sendNodes(reply: FastifyReply, control: LocalNodeControl): Promise<FastifyReply> {
  return reply.header('cache-control', 'no-store').send({ nodes: await control.list() });
}

const missingPermissionMessage = 'Controlling local nodes needs the permission cluster:manage';

const canManage = ({ permissions }: FastifyRequest): boolean => permissions.has('cluster:manage');

const sendProblem = (reply: FastifyReply, status: number, problem: string): FastifyReply =>
  reply.code(status).header('cache-control', 'no-store').send({ problem });

/**
 * True if a request has the header that the gateway's pages send, and no sign of another origin. A page of another
 * origin could send `x-local-control` only after a CORS preflight, which never allows this header.
 */
export function isFromGatewayPage(headers: IncomingHttpHeaders): boolean {
  if (headers['x-local-control'] !== '1' || !isSameOrigin(headers)) return false;

  const site = headers['sec-fetch-site'];
  return site === undefined || site === 'same-origin';
}
