import { type IncomingMessage, request } from 'node:http';
import { text } from 'node:stream/consumers';
import { setTimeout as delay } from 'node:timers/promises';
import { extendForSpaces } from '../admin/waits.js';
import type { Space } from '../records/model/space.js';
import { findProblemsForRequest } from '../replicaset/declaration-problems.js';
import type { ReplicaSetView } from '../replicaset/view.js';
import { type ObservedShards, findLeaderStatus, listReplicaSetViews } from '../shards/observed-shards.js';

/** The leader creates new spaces within this time. After it, an error of a space is lasting, even if the leader reports no problem. */
const spaceCreationMs = 5_000;
/** The pause between two queries. It matters only after an immediate error: without a leader, the gateway itself holds the query. */
const retryDelayMs = 50;
/** A query for hundreds of spaces would exceed the limits of an operation. */
const spacesPerQuery = 50;
/** The codes of errors that concern a single space, and can last until the user corrects that space. */
const spaceErrorCodes = new Set<unknown>(['NODE_OUTDATED', 'NOT_AVAILABLE', 'INVALID_STORED_VALUE']);

interface ProbeOptions {
  readonly spaces: readonly Space[];
  readonly shards: ObservedShards;
  readonly signal: AbortSignal;
}

interface ResponseError {
  readonly path?: readonly unknown[];
  readonly extensions: { readonly code?: unknown };
}

interface ProbeResponse {
  readonly data?: unknown;
  readonly errors?: readonly ResponseError[];
}

/**
 * Queries a starting gateway for one row of each space until that succeeds: then all parts work, from HTTP to the rows on the leader.
 * Does not wait for a space that has a lasting problem. Rejects with the signal's reason.
 */
export async function waitForFirstResponse(url: string, options: ProbeOptions): Promise<void> {
  const { spaces } = options;
  const creationDeadlineAt = performance.now() + extendForSpaces(spaceCreationMs, spaces);
  for (let start = 0; start < spaces.length; start += spacesPerQuery) {
    const batch = spaces.slice(start, start + spacesPerQuery);
    await waitForSpaces(url, { ...options, spaces: batch }, creationDeadlineAt);
  }
}

async function waitForSpaces(url: string, options: ProbeOptions, creationDeadlineAt: number): Promise<void> {
  const { spaces, shards, signal } = options;
  // `names.many` is the query field that lists the rows of a space, such as `employees`.
  const listFields = spaces.map(({ names }) => `${names.many}(first: 1) { nodes { id } }`);
  const query = `{ topology { leader { name } } ${listFields.join(' ')} }`;

  function isLastingError(error: ResponseError): boolean {
    if (!spaceErrorCodes.has(error.extensions.code)) return false;
    return isReportedByLeader(error, options) || performance.now() > creationDeadlineAt;
  }

  for (;;) {
    const { data, errors = [] } = await postQuery(url, query, signal);
    // A gateway that requires a token, or accepts only trusted documents, refuses the query. It then counts as ready once each
    // replica set has a leader with a schema.
    const isRefused = data === undefined;
    const isReady = isRefused
      ? listReplicaSetViews(shards).every(hasLeaderWithSchema)
      : errors.every(isLastingError);
    if (isReady) return;
    await delay(retryDelayMs, undefined, { signal });
  }
}

/** Avoids `fetch`, whose first call loads a library and compiles its WebAssembly while the user waits for the start. */
async function postQuery(url: string, query: string, signal: AbortSignal): Promise<ProbeResponse> {
  const headers = { 'content-type': 'application/json', connection: 'close' };
  try {
    const response = await new Promise<IncomingMessage>((resolve, reject) => {
      const outgoing = request(`${url}/graphql`, { method: 'POST', headers, signal }, resolve);
      outgoing.on('error', reject);
      outgoing.end(JSON.stringify({ query }));
    });
    return JSON.parse(await text(response));
  } catch (error) {
    signal.throwIfAborted();
    throw error;
  }
}

/** True if a leader reports a problem with the space whose field has failed. */
function isReportedByLeader(error: ResponseError, { spaces, shards }: ProbeOptions): boolean {
  const failedField = error.path?.[0];
  const space = spaces.find(({ names }) => names.many === failedField);
  return listReplicaSetViews(shards).some((view) => {
    const problems = findProblemsForRequest(view.declarationProblems, [{ space: space?.name }]);
    return problems.length > 0;
  });
}

export function hasLeaderWithSchema(view: ReplicaSetView): boolean {
  return findLeaderStatus(view)?.schemaVersion != null;
}
