import type { FastifyInstance, FastifyRequest } from 'fastify';
import type { DevelopmentTokens } from '../auth/development-tokens.js';
import { ForbiddenError, UnauthenticatedError } from '../auth/errors.js';
import type { Authenticator } from '../auth/identity.js';
import { isLocalRequest } from '../auth/local-request.js';
import { viewerSchema } from '../auth/viewer.js';
import { OperatorError } from '../base/errors.js';
import { readSampleSubjects } from '../records/api/sample-subjects.js';
import { readCredentials } from './authentication.js';
import { isFromGatewayPage } from './local-nodes.js';
import { createBadRequestError } from './operation-request.js';
import { createPageContext, type PageContextOptions } from './pages/page-context.js';
import type { RefusedSaveOptions } from './pages/refused-save.js';

const tokenPath = '/local/token';
const refusedSavePath = '/local/refused-save';

/**
 * Adds the routes behind "View as", with which a developer uses the web pages as another identity (a viewer). GET lists
 * the roles, permissions and some users of the project; POST signs a token for a viewer. The response header `x-view-as` tells a
 * page that these routes exist. A further route tells the same developer why a saved file was refused.
 *
 * Only the gateway's pages on this machine may call them. The client must also have all permissions already, because
 * remote clients behind a proxy on this machine can look like local programs.
 */
export function addLocalTokenRoutes(
  app: FastifyInstance,
  tokens: DevelopmentTokens,
  options: PageContextOptions & RefusedSaveOptions & { readonly authenticator: Authenticator },
): void {
  async function requireUnrestrictedClient(request: FastifyRequest): Promise<void> {
    request.identity = await options.authenticator.identify(readCredentials(request));
    // Null claims mean that no row-level rules apply. A restricted client has claims, even if they are empty.
    const isUnrestricted = request.identity.claims === null;
    if (!isUnrestricted)
      throw new UnauthenticatedError('Send a token of employee-gateway token --unrestricted');
  }

  app.addHook('onRequest', (request, reply, done) => {
    const { url } = request.routeOptions;
    const isPage = url === '/' || url === '/graphiql' || url === '/playground';
    if (isPage && isLocal(request)) void reply.header('x-view-as', '1');
    if (url !== tokenPath && url !== refusedSavePath) return done();

    void reply.header('cache-control', 'no-store');
    if (isLocal(request) && isFromGatewayPage(request.headers)) return done();
    done(new ForbiddenError('Only the pages of this gateway on this machine may do this'));
  });

  app.get(tokenPath, { preHandler: requireUnrestrictedClient }, async (request, reply) => {
    const samples = await readSampleSubjects(createPageContext(request, reply, options));
    return { ...tokens.choices, ...samples };
  });

  app.get(refusedSavePath, { preHandler: requireUnrestrictedClient }, () => ({
    reason: options.getRefusedSave?.()?.reason,
  }));

  app.post(tokenPath, { preHandler: requireUnrestrictedClient }, async ({ body }) => {
    const { data: viewer } = viewerSchema.safeParse(body);
    if (viewer === undefined)
      throw createBadRequestError('The body does not describe an identity: reload the page');

    try {
      return { token: await tokens.sign(viewer) };
    } catch (error) {
      throw error instanceof OperatorError ? createBadRequestError(error.message) : error;
    }
  });
}

const isLocal = (request: FastifyRequest): boolean => isLocalRequest(readCredentials(request));
