import type { FastifyRequest } from 'fastify';
import { GraphQLError } from 'graphql';
import { UnauthenticatedError } from '../../auth/errors.js';
import type { Authenticator, Identity } from '../../auth/identity.js';
import { createVisitorIdentity, isVisitorSubject } from '../../auth/visitors.js';
import { isSafeMethod, type Route } from '../../extensions/routes/route.js';
import { describeMissingPermission } from '../../records/model/permissions.js';
import { readCredentials } from '../authentication.js';
import type { PageOrigins } from '../cross-origin.js';

/* Decides who may call a route of the project. None of these checks needs the body. */

export interface AdmissionOptions {
  readonly authenticator: Authenticator;
  readonly origins: PageOrigins;
  /** Finds the address of a client behind trusted proxies. */
  readonly findAddress: (credentials: ReturnType<typeof readCredentials>) => string;
}

const noPermissions: ReadonlySet<string> = new Set();

/**
 * Refuses a page of an origin that may not use the API. A route accepts any content type, so such a page needs no CORS
 * preflight to reach it. A public GET is open to all pages, as the target of a link: it cannot write, and CORS hides its response.
 * So is a route with `forms`: its own page is in a sandbox, and cannot be told from a foreign one.
 * @throws HttpRequestError
 */
export function checkOrigin({ method, headers }: FastifyRequest, route: Route, origins: PageOrigins): void {
  const isOpenToAllPages = route.forms || (route.isPublic && isSafeMethod(method));
  if (!isOpenToAllPages && origins.refuses(headers)) throw origins.reportRefusal(headers);
}

/** Resolves to the client's identity. Rejects with UnauthenticatedError or AuthenticationUnavailableError. */
export async function identifyCaller(
  request: FastifyRequest,
  route: Route,
  { authenticator, findAddress }: AdmissionOptions,
): Promise<Identity> {
  const credentials = readCredentials(request);
  if (route.isPublic) {
    // Without a grantee, `access.visitors` adds nothing, so a handler acts the same on an open and on a closed gateway.
    const { grantee: _grantee, ...visitor } = createVisitorIdentity(findAddress(credentials), noPermissions);
    return visitor;
  }

  const identity = await authenticator.identify(credentials);
  if (isVisitorSubject(identity.subject))
    throw new UnauthenticatedError('This route needs a token: send the header Authorization: Bearer <token>');
  return identity;
}

/** @throws GraphQLError with the code FORBIDDEN */
export function checkPermissions({ name, permissions: required }: Route, { permissions }: Identity): void {
  const missing = required.find((permission) => !permissions.has(permission));
  if (missing === undefined) return;
  const { message, extensions } = describeMissingPermission(name, missing);
  throw new GraphQLError(message, { extensions });
}
