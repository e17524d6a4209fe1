import type { FastifyInstance, FastifyRequest } from 'fastify';
import { type Authenticator, unauthenticated, type Credentials, type Identity } from '../auth/identity.js';
import { asError } from '../base/errors.js';
import { AuthenticationUnavailableError, UnauthenticatedError } from '../auth/errors.js';
import { rateLimited, type RateLimiter } from '../graphql/limits/rate-limiter.js';

declare module 'fastify' {
  interface FastifyRequest {
    /** Without permissions on paths that need no authentication. */
    identity: Identity;
  }
}

/** Authenticates requests to these paths before the body is read. Unauthenticated requests get 401. */
export function addAuthentication(
  app: FastifyInstance,
  { paths, authenticator }: { readonly paths: readonly string[]; readonly authenticator: Authenticator },
): void {
  const authenticated = new Set<string | undefined>(paths);
  app.decorateRequest('identity');
  app.addHook('onRequest', (request, _reply, proceed) => {
    request.identity = unauthenticated;
    if (!authenticated.has(request.routeOptions.url)) return proceed();
    let identity: Identity | Promise<Identity>;
    try {
      identity = authenticator.identify(credentialsOf(request));
    } catch (error) {
      return proceed(asError(error));
    }
    // Nearly always available at once: a promise for each request would cost more than the hook.
    if (!(identity instanceof Promise)) {
      request.identity = identity;
      return proceed();
    }
    const identified = async (): Promise<void> => {
      request.identity = await identity;
    };
    identified().then(() => proceed(), proceed);
  });
}

/**
 * Rejects POST requests to these paths from subjects over the rate limit. It runs before the body is read, because parsing is
 * most of the work of a rejected request. Must be called after `addAuthentication`.
 */
export function addRateLimit(
  app: FastifyInstance,
  { paths, rateLimiter }: { readonly paths: readonly string[]; readonly rateLimiter: RateLimiter },
): void {
  const limited = new Set<string | undefined>(paths);
  app.addHook('onRequest', ({ method, routeOptions, identity }, _reply, done) => {
    if (method !== 'POST' || !limited.has(routeOptions.url)) return done();
    const waitMs = rateLimiter.waitMsOf(identity.subject);
    return waitMs > 0 ? done(rateLimited(waitMs)) : done();
  });
}

/** For paths that need no authentication. False also while tokens cannot be verified. */
export async function hasPermission(
  request: FastifyRequest,
  permission: string,
  authenticator: Authenticator,
): Promise<boolean> {
  try {
    return (await authenticator.identify(credentialsOf(request))).permissions.has(permission);
  } catch (error) {
    if (error instanceof UnauthenticatedError || error instanceof AuthenticationUnavailableError)
      return false;
    throw error;
  }
}

export const credentialsOf = ({
  headers,
  socket,
}: Pick<FastifyRequest, 'headers' | 'socket'>): Credentials => ({
  authorization: headers.authorization ?? null,
  address: socket.remoteAddress ?? '',
  headers,
});
