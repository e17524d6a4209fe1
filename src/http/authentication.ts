import type { FastifyInstance, FastifyRequest } from 'fastify';
import {
  getLimitKey,
  type Authenticator,
  unauthenticatedIdentity,
  type Credentials,
  type Identity,
} from '../auth/identity.js';
import { asError } from '../base/errors.js';
import { AuthenticationUnavailableError, UnauthenticatedError } from '../auth/errors.js';
import { createRateLimitError, type RateLimiter } from '../graphql/limits/rate-limiter.js';
import type { ServedApi } from '../graphql/served-api.js';

declare module 'fastify' {
  interface FastifyRequest {
    /** The client's identity. On a path that needs no authentication, it is a placeholder without permissions. */
    identity: Identity;
    /** All permissions of the client: those of `identity`, and those that the served config.yaml grants. */
    readonly permissions: Identity['permissions'];
  }
}

interface AuthenticationOptions {
  readonly authenticator: Authenticator;
  readonly api: Pick<ServedApi, 'current'>;
}

/** Authenticates requests to these paths before the body is read. Unauthenticated requests get 401. */
export function addAuthentication(
  app: FastifyInstance,
  { paths, authenticator, api }: AuthenticationOptions & { readonly paths: readonly string[] },
): void {
  const protectedPaths = new Set<string | undefined>(paths);
  app.decorateRequest('identity');
  app.decorateRequest('permissions', {
    getter() {
      return api.current.pipeline.extendIdentity(this.identity).permissions;
    },
  });
  app.addHook('onRequest', (request, _reply, proceed) => {
    request.identity = unauthenticatedIdentity;
    if (!protectedPaths.has(request.routeOptions.url)) return proceed();

    let identity: Identity | Promise<Identity>;
    try {
      identity = authenticator.identify(readCredentials(request));
    } catch (error) {
      return proceed(asError(error));
    }

    // The identity is nearly always available at once. A promise for each request would cost more than the whole hook.
    if (!(identity instanceof Promise)) {
      request.identity = identity;
      return proceed();
    }

    const storeIdentity = async (): Promise<void> => {
      request.identity = await identity;
    };
    storeIdentity().then(() => proceed(), proceed);
  });
}

/**
 * Rejects POST requests to these paths from clients over the rate limit. The check runs before the body is read, because parsing is
 * most of the work of a rejected request. Must be called after `addAuthentication`.
 */
export function addRateLimit(
  app: FastifyInstance,
  { paths, rateLimiter }: { readonly paths: readonly string[]; readonly rateLimiter: RateLimiter },
): void {
  const limitedPaths = new Set<string | undefined>(paths);
  app.addHook('onRequest', ({ method, routeOptions, identity }, _reply, done) => {
    if (method !== 'POST' || !limitedPaths.has(routeOptions.url)) return done();
    const waitMs = rateLimiter.peekWaitMs(getLimitKey(identity));
    return waitMs > 0 ? done(createRateLimitError(waitMs)) : done();
  });
}

/**
 * True if the client has a permission, on a path where authentication is optional. False if authentication fails, or if
 * tokens cannot be verified at the moment.
 */
export async function hasPermission(
  request: FastifyRequest,
  permission: string,
  { authenticator, api }: AuthenticationOptions,
): Promise<boolean> {
  try {
    const identity = await authenticator.identify(readCredentials(request));
    return api.current.pipeline.extendIdentity(identity).permissions.has(permission);
  } catch (error) {
    if (error instanceof UnauthenticatedError || error instanceof AuthenticationUnavailableError)
      return false;
    throw error;
  }
}

export function readCredentials({
  headers,
  socket,
}: Pick<FastifyRequest, 'headers' | 'socket'>): Credentials {
  return {
    authorization: headers.authorization ?? null,
    address: socket.remoteAddress ?? '',
    headers,
  };
}
