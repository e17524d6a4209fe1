import { createHash, randomUUID } from 'node:crypto';
import { FirstAttemptFailedError } from '../../records/model/errors.js';
import type { Input } from '../../records/query/inputs.js';
import { KeyUnusedError, type CodeWrite, type Write } from '../../records/query/write.js';
import { parseWithLongNumbersAsStrings } from '../../records/values/json-numbers.js';
import {
  callWithDeadline,
  createCallContext,
  createPublicCaller,
  type CustomCallContext,
  type CustomOperationContext,
} from '../call.js';
import { OperationError } from '../api.js';
import { commitCall, type Attempt } from '../commit.js';
import { UnitOfWork } from '../database/database.js';
import {
  encodeStoredResponse,
  hasOtherSignatures,
  parseStoredResponse,
  readResponse,
  type RouteResponse,
} from './responses.js';
import type { RouteMatch } from './route-table.js';
import { isSafeMethod } from './route.js';
import { hashCredentials, hashSignatures } from './senders.js';

/*
 * Calls the handler of a route, and commits its writes as those of a custom mutation. The leader stores the response with the outcome,
 * and a retry gets that response, whatever the handler returns when it sees the writes of the first request.
 */

/** A complete HTTP request. */
export interface RouteRequest {
  readonly method: string;
  readonly url: URL;
  readonly headers: Headers;
  readonly body: Buffer;
  /** Aborts when the request has ended, or its client has disconnected. */
  readonly signal: AbortSignal;
}

interface RouteCall extends RouteMatch, Pick<CallOptions, 'decideErrorStatus'> {
  readonly request: RouteRequest;
  readonly context: CustomCallContext;
}

interface CallOptions {
  readonly context: CustomOperationContext;
  /** Returns the status that the client would get for an error of the handler. */
  readonly decideErrorStatus: (error: unknown) => number;
}

const isFailure = ({ status }: RouteResponse): boolean => status >= 400;

/** True for a status that asks the client to send the same request again. */
const isTemporaryFailure = (status: number): boolean => status === 429 || status >= 500;

/** True for a status by which a handler refuses the sender. */
const isRefusal = (status: number): boolean => status === 401 || status === 403;

/** True for a status by which a handler can refuse a signature. A conflict is about rows, such as those of the first request. */
const canRefuseSignature = (status: number): boolean => status >= 400 && status !== 409;

const hash = (data: Buffer | string): string => createHash('sha256').update(data).digest('base64');

/** Resolves to the response once the writes have committed. Rejects with the errors of a custom mutation. */
export async function callRoute(
  match: RouteMatch,
  request: RouteRequest,
  options: CallOptions,
): Promise<RouteResponse> {
  const { route } = match;
  const { decideErrorStatus } = options;
  const isGet = isSafeMethod(request.method);
  const operation = { ...route, root: isGet ? 'GetRoute' : 'Route', args: {} } as const;
  // In select-only mode, a route can declare no writes, and the nodes store no outcomes.
  if (isGet || options.context.store.isSelectOnly) {
    return options.context.store.readAtOneMoment(async (store) => {
      const context = createCallContext(route, { ...options.context, store });
      const work = new UnitOfWork({ ...operation, writes: [] }, {}, context);
      const response = await runHandler({ ...match, request, context, decideErrorStatus }, work.db);
      work.finish();
      return response;
    });
  }

  const context = createCallContext(route, options.context);
  const call = { ...match, request, context, decideErrorStatus };
  const idempotencyKey = context.idempotencyKeys.next(null, route.name);
  const run = (db: object) => runHandler(call, db);
  const apply = (attempt: Attempt<RouteResponse>) => applyAttempt(attempt, call, idempotencyKey);
  return commitCall(
    { operation, args: describeRequest(call), context, idempotencyKey, run, isFailure },
    apply,
  );
}

/** Returns what a retry must have in common with the first request. For the other headers of a public route, see senders.ts. */
function describeRequest({ route, request, context }: RouteCall): Input {
  const { method, url, headers, body } = request;
  const callerValues = route.callerHeaders.map((name) => headers.get(name));
  return {
    method,
    target: url.pathname + url.search,
    bodyHash: hash(body),
    // A response can be personal, even if its rows are not. The subject of a public route is only a network address.
    subject: route.isPublic ? null : context.identity.subject,
    // The values are secrets. Without them the key is absent, as it is in the stored fingerprints of such requests.
    ...(callerValues.length > 0 && { callerHash: hash(JSON.stringify(callerValues)) }),
  };
}

/** Like `JSON.parse`, but rounds no id and no decimal on its way to `db`. */
function parseJsonBody(text: string): unknown {
  const value: unknown = JSON.parse(text);
  return parseWithLongNumbersAsStrings(text) ?? value;
}

/** Makes a request and its clones report a body that cannot be parsed as a mistake of the client. Returns the request. */
function blameClientForBody(request: Request): Request {
  const guard = (parse: () => Promise<unknown>, message: string) => () => {
    // Reading a body twice is a mistake of the handler.
    if (request.bodyUsed || request.body?.locked === true) return parse();
    return parse().catch(() => {
      throw new OperationError('BAD_REQUEST', message);
    });
  };
  const readText = request.text.bind(request);
  const clone = request.clone.bind(request);
  return Object.assign(request, {
    json: guard(async () => parseJsonBody(await readText()), 'The body is not JSON'),
    formData: guard(
      request.formData.bind(request),
      'The body is not a form: send application/x-www-form-urlencoded or multipart/form-data',
    ),
    clone: () => blameClientForBody(clone()),
  });
}

async function runHandler(
  { route, params, request, context }: RouteCall,
  db: object,
): Promise<RouteResponse> {
  const { method, url, headers, body, signal } = request;
  const freshRequest = new Request(url, { method, headers, signal, body: body.length > 0 ? body : null });
  const caller = createPublicCaller(context.identity);
  const run = async () =>
    readResponse(await route.run(blameClientForBody(freshRequest), db, caller, { ...params }), route, signal);
  return callWithDeadline(run, route, context);
}

/** Sends the write of an attempt to the leader, and resolves to the response of the first request with the idempotency key. */
async function applyAttempt(
  { result, write }: Attempt<RouteResponse>,
  { route, request, context, decideErrorStatus }: RouteCall,
  idempotencyKey: string,
): Promise<RouteResponse> {
  const response = 'value' in result ? result.value : null;
  const status = 'value' in result ? result.value.status : decideErrorStatus(result.error);
  // A refused sender must neither get a stored response nor use up a key. With a fresh key, the leader only checks the reads.
  const key = isRefusal(status) ? randomUUID() : idempotencyKey;
  const canBeRetry = !isRefusal(status) && request.headers.has('idempotency-key');
  if (!canBeRetry && isEmpty(write)) return unwrap(result);

  const signatures = route.isPublic ? hashSignatures(request.headers, idempotencyKey) : undefined;
  const run = { runId: randomUUID(), signatures };
  const ownResponse = response === null ? undefined : encodeStoredResponse(response, run);
  const fullWrite: Write = {
    ...write,
    replay: { kind: 'response', encoded: ownResponse, isPublic: route.isPublic },
    ...(route.isPublic && { issuer: hashCredentials(request.headers, idempotencyKey) }),
    // A temporary failure is not stored, so that a retry can succeed.
    mode: isRefusal(status) || isTemporaryFailure(status) ? 'probe' : 'code',
  };
  let storedResponse: string | undefined;
  try {
    const outcome = await context.store.write(fullWrite, key, route.name);
    storedResponse = outcome.response;
  } catch (error) {
    if (error instanceof KeyUnusedError) return unwrap(result);
    throw error;
  }

  if (storedResponse === ownResponse) return unwrap(result);
  // The first request has thrown an error, and this request has not. As with a mutation, the client needs a new key.
  if (storedResponse === undefined) throw new FirstAttemptFailedError(idempotencyKey);
  if (canRefuseSignature(status) && hasOtherSignatures(storedResponse, signatures)) return unwrap(result);
  return parseStoredResponse(storedResponse);
}

/** True if the leader would have nothing to apply and no reads to check. */
function isEmpty({ steps, enqueued = [], reads }: CodeWrite): boolean {
  return steps.length === 0 && enqueued.length === 0 && reads.length === 0;
}

function unwrap(result: Attempt<RouteResponse>['result']): RouteResponse {
  if ('error' in result) throw result.error;
  return result.value;
}
