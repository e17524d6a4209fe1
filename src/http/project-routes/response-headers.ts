import type { FastifyReply } from 'fastify';
import type { RouteResponse } from '../../extensions/routes/responses.js';
import type { Route } from '../../extensions/routes/route.js';
import { addVary } from '../compression.js';
import type { PageOrigins } from '../cross-origin.js';

/*
 * Routes share their origin with the console, whose storage can hold the token of an operator. A handler can return what a user has
 * uploaded, or what another server has sent. So no response of a route may run a script in that origin, or change its state.
 */

const pageLimits = "default-src 'none'; style-src 'unsafe-inline'; img-src data:; frame-ancestors 'none'";
/** `sandbox` gives a document an origin of its own, and allows no scripts. This covers HTML, SVG and XML. */
const policyWithoutForms = `sandbox allow-downloads; ${pageLimits}`;
/** Chromium also applies `form-action` to a redirect that follows the form, such as back to the application. */
const buildPolicyWithForms = ({ policySources }: PageOrigins): string =>
  `sandbox allow-downloads allow-forms; form-action ${policySources.join(' ')}; ${pageLimits}`;

/**
 * Matches each content type that a browser would run as a script or a worker, because the console allows those of its own origin.
 * The match can be anywhere, because a browser uses the last of several types. The parts of `x-mixed-replace` have their own headers.
 */
const executableType = /(java|ecma|live|j)script|wasm|x-mixed-replace/i;

/** The headers that describe the connection, or that the server computes. */
const transportHeader =
  /^(connection|content-length|date|keep-alive|proxy-connection|te|trailer|transfer-encoding|upgrade|x-request-id)$/;

/** The headers that would weaken the isolation of a response, or that act on the whole origin or on a proxy. */
const reservedHeaders = [
  /^(content-security-policy|x-content-type-options|service-worker-allowed|access-control-.*)$/,
  /^(set-cookie2?|clear-site-data|refresh|speculation-rules|use-as-dictionary|origin-agent-cluster)$/,
  /^(alt-svc|strict-transport-security|nel|report-to|reporting-endpoints)$/,
  /^(x-accel-.*|x-sendfile|idempotent-replayed)$/,
];

export const isReservedHeader = (name: string): boolean =>
  reservedHeaders.some((pattern) => pattern.test(name));

/** Sets the headers of a handler's response, except those that are reserved. The server's hooks have set `nosniff` and CORS. */
export function setResponseHeaders(
  reply: FastifyReply,
  response: RouteResponse,
  { route, origins }: { readonly route: Route; readonly origins: PageOrigins },
): void {
  const headers = response.headers.filter(([name]) => !transportHeader.test(name) && !isReservedHeader(name));
  if (response.isReplayed) headers.push(['idempotent-replayed', 'true']);

  for (const [name, value] of headers) {
    if (name === 'vary') addVary(reply, value);
    else if (name === 'content-type' && executableType.test(value))
      void reply.type('text/plain; charset=utf-8');
    else void reply.header(name, value);
    // A shared cache must not give the response to other users.
    if (name === 'cache-control' && !route.isPublic) addVary(reply, 'authorization');
  }
  void reply.header(
    'content-security-policy',
    route.forms ? buildPolicyWithForms(origins) : policyWithoutForms,
  );

  // The hook for CORS has set this header if a page of an allowed origin has sent the request.
  const exposedNames = reply.getHeader('access-control-expose-headers');
  if (exposedNames === undefined) return;
  const allNames = [exposedNames, ...headers.map(([name]) => name)];
  void reply.header('access-control-expose-headers', allNames.join(', '));
}
