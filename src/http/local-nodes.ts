import type { IncomingHttpHeaders } from 'node:http';
import type { FastifyInstance, FastifyReply, FastifyRequest } from 'fastify';
import { isLoopbackAddress, isLoopbackAuthority } from '../auth/loopback.js';
import { isSameOrigin } from './cross-origin.js';

const localActions = ['kill', 'freeze', 'resume', 'start'] as const;
export type LocalAction = (typeof localActions)[number];

export interface LocalNode {
  readonly name: string;
  readonly state: 'running' | 'frozen' | 'ended';
}

/** The processes of the nodes under `npm start`. `act` resolves when the process has the new state, or to the reason why not. */
export interface LocalNodeControl {
  list(): Promise<readonly LocalNode[]>;
  act(name: string, action: LocalAction): Promise<'done' | { readonly refusal: string }>;
}

const path = '/local/nodes';
const actionPath = `${path}/:name/:action`;
/** As Fastify routes. */
export const localNodePaths = [path, actionPath];

interface ActionRoute {
  readonly Params: { readonly name: string; readonly action: string };
}

/**
 * `GET /local/nodes`, `POST /local/nodes/<name>/<action>`: for the console under `npm start`, whose page has the header
 * `x-local-nodes` then. A gateway without local nodes has no such routes.
 *
 * Only users of this machine may kill a node: requests must come from loopback, under a host name of loopback (DNS rebinding),
 * and an action needs a header that pages of other origins cannot send.
 */
export function addLocalNodes(app: FastifyInstance, control: LocalNodeControl): void {
  app.addHook('onRequest', async (request, reply) => {
    if (request.routeOptions.url === '/' && isLocal(request)) void reply.header('x-local-nodes', '1');
  });

  app.get(path, async (request, reply) => {
    if (!isLocal(request)) return reject(reply, 403, 'Only this machine may do this');
    if (!canManage(request)) return reject(reply, 403, missingPermission);
    return sendNodes(reply, control);
  });

  app.post<ActionRoute>(actionPath, async (request, reply) => {
    if (!isLocal(request) || !isOwnPage(request.headers)) {
      return reject(reply, 403, 'Only the console of this machine may do this');
    }
    if (!canManage(request)) return reject(reply, 403, missingPermission);
    const action = localActions.find((known) => known === request.params.action);
    if (action === undefined) return reject(reply, 404, `The actions are ${localActions.join(', ')}`);
    const result = await control.act(request.params.name, action);
    return result === 'done' ? sendNodes(reply, control) : reject(reply, 409, result.refusal);
  });
}

async function sendNodes(reply: FastifyReply, control: LocalNodeControl): Promise<FastifyReply> {
  return reply.header('cache-control', 'no-store').send({ nodes: await control.list() });
}

const missingPermission = 'It needs the permission cluster:manage';

const canManage = ({ identity }: FastifyRequest): boolean => identity.permissions.has('cluster:manage');

const reject = (reply: FastifyReply, status: number, problem: string): FastifyReply =>
  reply.code(status).header('cache-control', 'no-store').send({ problem });

function isLocal({ socket, headers }: FastifyRequest): boolean {
  return isLoopbackAddress(socket.remoteAddress ?? '') && isLoopbackAuthority(headers.host ?? '');
}

/** Browsers send `x-local-control` to another origin only after a CORS preflight, which fails. */
export function isOwnPage(headers: IncomingHttpHeaders): boolean {
  const site = headers['sec-fetch-site'];
  return (
    headers['x-local-control'] === '1' &&
    isSameOrigin(headers) &&
    (site === undefined || site === 'same-origin')
  );
}
