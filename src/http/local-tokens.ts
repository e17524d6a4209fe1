import type { FastifyInstance, FastifyRequest } from 'fastify';
import type { DevelopmentTokens } from '../auth/development-tokens.js';
import { ForbiddenError, UnauthenticatedError } from '../auth/errors.js';
import type { Authenticator } from '../auth/identity.js';
import { isLocalRequest } from '../auth/loopback.js';
import { viewerSchema } from '../auth/viewer.js';
import { OperatorError } from '../base/errors.js';
import { credentialsOf } from './authentication.js';
import { isOwnPage } from './local-nodes.js';
import { badRequest } from './operation-request.js';

const path = '/local/token';

/**
 * For "View as" of the pages under `start`, which have the header `x-view-as` then. GET lists the roles and permissions of the
 * project; POST signs a token for a viewer. They are guarded like the actions of local-nodes.ts. Only an unrestricted client can use
 * them, because the clients of a proxy on this machine can look like its own programs.
 */
export function addLocalTokens(
  app: FastifyInstance,
  tokens: DevelopmentTokens,
  authenticator: Authenticator,
): void {
  async function preHandler(request: FastifyRequest): Promise<void> {
    const { claims } = await authenticator.identify(credentialsOf(request));
    if (claims !== null)
      throw new UnauthenticatedError('Send a token of employee-gateway token --unrestricted');
  }

  app.addHook('onRequest', (request, reply, done) => {
    const { url } = request.routeOptions;
    if ((url === '/' || url === '/graphiql') && isLocal(request)) void reply.header('x-view-as', '1');
    if (url !== path) return done();
    void reply.header('cache-control', 'no-store');
    if (isLocal(request) && isOwnPage(request.headers)) return done();
    done(new ForbiddenError('Only the pages of this gateway on this machine may do this'));
  });

  app.get(path, { preHandler }, async () => tokens.choices);

  app.post(path, { preHandler }, async ({ body }) => {
    const { data: viewer } = viewerSchema.safeParse(body);
    if (viewer === undefined) throw badRequest('The body is no viewer: reload the page');
    try {
      return { token: await tokens.sign(viewer) };
    } catch (error) {
      throw error instanceof OperatorError ? badRequest(error.message) : error;
    }
  });
}

const isLocal = (request: FastifyRequest): boolean => isLocalRequest(credentialsOf(request));
