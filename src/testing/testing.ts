/*
 * The public module `employee-gateway/testing` (docs/testing.md), with which a project's tests start a real gateway and its
 * Tarantool nodes. The type declarations of this file are published alone, so its exports must not use imported types.
 */
import { assertSupportedNode } from '../base/node-version.js';
import type { GatewayProcess } from './gateway-process.js';

declare global {
  // Declares `Symbol.asyncDispose` for projects without Node's types. A reference to TypeScript's library
  // `esnext.disposable` would also change the types of their iterators.
  interface SymbolConstructor {
    readonly asyncDispose: unique symbol;
  }
}

/** The options of {@link startTestGateway}. */
export interface TestGatewayOptions {
  /** A folder of the project. Default: the working directory. */
  readonly project?: string;
  /**
   * Environment variables for the gateway. They override the inherited environment and `.env`. A test gateway ignores
   * `HOST`, `PORT`, `DATA_DIR`, `TRUSTED_PROXIES`, `METRICS_ADDRESS` and `LOG_LEVEL`.
   */
  readonly env?: Readonly<Record<string, string>>;
}

/** A user, as for `employee-gateway token`. Without roles and permissions, the user reads and writes all spaces (tables). */
export interface TestUser {
  /** The subject of the token, which identifies the user. */
  readonly sub: string | number;
  /** The roles in the token, to which `access` of config.yaml gives permissions. */
  readonly roles?: readonly string[];
  /** Permissions that the user gets directly, such as `employees:read`. */
  readonly permissions?: readonly string[];
  /** Further claims of the token, such as `{ tenant: 'acme' }`. */
  readonly claims?: Readonly<Record<string, unknown>>;
}

/** Sends GraphQL requests as one user. */
export interface TestClient {
  /** Resolves to the data. Rejects with {@link RequestError} if the response has any error. */
  request<Data = Record<string, unknown>>(
    query: string,
    variables?: object,
    options?: {
      /** Further HTTP headers of the request. */
      readonly headers?: Readonly<Record<string, string>>;
    },
  ): Promise<Data>;
  /** Resolves to the headers that identify this user, for use with another HTTP client. */
  headers(): Promise<Record<string, string>>;
}

/** A running gateway with its own nodes and data. */
export interface TestGateway {
  /** The URL of the GraphQL endpoint. */
  readonly url: string;
  /** Returns a client that acts as a user, as an anonymous `visitor`, or with `unrestricted` access. */
  as(user: TestUser | 'visitor' | 'unrestricted'): TestClient;
  /**
   * Restores the rows, the id sequences and the clock to their state after the start. Forgets the history, tasks and idempotency keys,
   * and invalidates bookmarks. Subscriptions stay open, and the variables of the project's code keep their values.
   */
  reset(): Promise<void>;
  /**
   * Runs all tasks that are due, including those that they cause, and resolves to the attempts. Tasks never run without this call.
   * If any attempt fails, rejects with {@link TaskError} after all due tasks have run.
   */
  runTasks(): Promise<readonly TaskAttempt[]>;
  /**
   * Moves the clock of tasks, schedules, `expires`, timestamps and `Date` in the project's code ahead, and removes the rows that have
   * expired. Runs no task. Tokens and deadlines keep the real time.
   */
  advanceClock(milliseconds: number): Promise<void>;
  /** Resolves to the time of the clock that `advanceClock` moves. `Date` in the process of the test keeps the real time. */
  now(): Promise<Date>;
  /**
   * Kills and restarts the leader of a shard, by default of the first shard. Resolves to the name of the killed node when
   * that node follows the new leader.
   */
  killLeader(shard?: string): Promise<string>;
  /** Resolves when the processes and their data are gone. Idempotent. */
  stop(): Promise<void>;
  /** Calls `stop()` at the end of a block with `await using`. */
  [Symbol.asyncDispose](): Promise<void>;
}

/** One call of the function of a task or a schedule. */
export interface TaskAttempt {
  /** The name under which the project exports the task. */
  readonly name: string;
  /** The id of the task, which all its attempts share. */
  readonly id: string;
  /** 1 for the first attempt at this task. */
  readonly attempt: number;
  /** Null if the attempt has succeeded. */
  readonly error: {
    /** The `code` of the error, or else its name. */
    readonly code: string;
    /** The message of the error. */
    readonly message: string;
    /** The lines of the stack trace that are in the project's files. */
    readonly stack: string;
    /** True if the task runs again when the clock has passed its backoff. */
    readonly willRetry: boolean;
  } | null;
}

/** Attempts at tasks have failed. The message has their errors. */
export class TaskError extends Error {
  /** The name of this class. */
  override readonly name = 'TaskError';
  /** All attempts of the run. */
  readonly attempts: readonly TaskAttempt[];
  /** The attempts that have an error. */
  readonly failures: readonly TaskAttempt[];

  constructor(attempts: readonly TaskAttempt[]) {
    super(attempts.flatMap(describeTaskFailure).join('\n'));
    this.attempts = attempts;
    this.failures = attempts.filter(({ error }) => error !== null);
  }
}

function describeTaskFailure({ name, attempt, error }: TaskAttempt): readonly string[] {
  if (error === null) return [];
  const stackLines = error.stack.split('\n').filter((line) => line !== '');
  const headline = `${name} has failed at attempt ${attempt}: ${error.code}: ${error.message}`;
  return [headline, ...stackLines.map((line) => `  ${line}`)];
}

/** One entry of `errors` in a GraphQL response. */
export interface ResponseError {
  /** The explanation for people. Its wording can change, so test `extensions.code` instead. */
  readonly message: string;
  /** The path of the failed field in the response. */
  readonly path?: readonly (string | number)[];
  /** The code and the details of the error. */
  readonly extensions: {
    /** A code of docs/errors.md, or the code of an `OperationError`. */
    readonly code: string;
    readonly [key: string]: unknown;
  };
}

/** A response with errors. The message also has the logged causes of unexpected errors. */
export class RequestError extends Error {
  /** The name of this class. */
  override readonly name = 'RequestError';
  /** The code of the first error. */
  readonly code: string | undefined;
  /** All errors of the response. */
  readonly errors: readonly ResponseError[];
  /** The part of the result that has not failed. */
  readonly data: unknown;

  constructor(message: string, { errors, data }: Pick<RequestError, 'errors' | 'data'>) {
    super(message);
    this.code = errors[0]?.extensions.code;
    this.errors = errors;
    this.data = data;
  }
}

/**
 * Starts the nodes and the gateway of a project, on free ports and with new data. The nodes ignore their configured hosts,
 * `log`, `process` and `replication.peers`, and do not flush their log. A failed start or migration cleans up, and rejects.
 */
export async function startTestGateway({ project, env }: TestGatewayOptions = {}): Promise<TestGateway> {
  assertSupportedNode();
  // An old Node.js can fail to load this module, and would not reach the check above.
  const processes = await import('./gateway-process.js');

  // A rate limit would also count the requests of earlier tests.
  const baseEnv: NodeJS.ProcessEnv = { ...process.env, RATE_LIMIT: '0' };
  // An inherited path of a config.yaml would override the chosen project.
  if (project !== undefined) delete baseEnv['CLUSTER_CONFIG'];
  const child = await processes.GatewayProcess.start(project ?? '.', { ...baseEnv, ...env });

  const stop = () => child.stop();
  return {
    url: child.url,
    as: (user) => createClient(child, user),
    reset: async () => {
      await child.call({ kind: 'reset' });
    },
    runTasks: () => runTasks(child),
    advanceClock: (milliseconds) => advanceClock(child, milliseconds),
    now: async () => new Date(Number(await child.call({ kind: 'now' }))),
    killLeader: (shard) => child.call({ kind: 'killLeader', shard }),
    stop,
    [Symbol.asyncDispose]: stop,
  };
}

async function runTasks(child: GatewayProcess): Promise<readonly TaskAttempt[]> {
  const attempts: readonly TaskAttempt[] = JSON.parse(await child.call({ kind: 'runTasks' }));
  if (attempts.some(({ error }) => error !== null)) throw new TaskError(attempts);
  return attempts;
}

/** A century. The times of tasks must stay within the range of `Date`. */
const maxClockStepMs = 100 * 366 * 86_400_000;

async function advanceClock(child: GatewayProcess, ms: number): Promise<void> {
  const isValid = typeof ms === 'number' && ms >= 0 && ms <= maxClockStepMs;
  if (!isValid) throw new TypeError('advanceClock() needs a number of milliseconds, from 0 to 100 years');
  await child.call({ kind: 'advanceClock', ms: Math.ceil(ms) });
}

type ClientIdentity = TestUser | 'visitor' | 'unrestricted';

function createClient(child: GatewayProcess, user: ClientIdentity): TestClient {
  let cachedToken: Promise<string> | undefined;
  const getAuthHeaders = async () => {
    cachedToken ??= child.call({ kind: 'sign', viewer: toViewer(user) });
    const token = await cachedToken;
    // The token is empty for a visitor that needs no token.
    return token === '' ? {} : { authorization: `Bearer ${token}` };
  };

  return {
    headers: getAuthHeaders,
    async request(query, variables, options) {
      const authHeaders = await getAuthHeaders();
      const headers = new Headers({ 'content-type': 'application/json', ...authHeaders });
      for (const [name, value] of Object.entries(options?.headers ?? {})) headers.set(name, value);

      const response = await postToGateway(child, headers, JSON.stringify({ query, variables }));
      const { data, errors } = JSON.parse(await response.text());
      if (errors === undefined) return data;

      const message = await describeErrors(errors, child);
      throw new RequestError(message, { errors, data });
    },
  };
}

async function postToGateway(child: GatewayProcess, headers: Headers, body: string): Promise<Response> {
  // Mocks of the global timers do not reach this signal.
  const signal = AbortSignal.timeout(child.responseTimeoutMs);
  try {
    return await fetch(child.url, { method: 'POST', headers, body, signal });
  } catch (cause) {
    throw new Error('The test gateway does not respond: it has stopped, or an operation blocks it', {
      cause,
    });
  }
}

async function describeErrors(errors: readonly ResponseError[], child: GatewayProcess): Promise<string> {
  const lines = errors.map(({ message, extensions }) => `${extensions.code}: ${message}`);
  // A response masks an unexpected error, but has the request id under which the gateway has logged the cause.
  const requestId = errors.map(({ extensions }) => extensions['requestId']).find(Boolean);
  if (typeof requestId === 'string') {
    const loggedCauses = await child.call({ kind: 'explain', requestId });
    lines.push(loggedCauses);
  }
  return lines.join('\n');
}

/** Converts a user to a viewer: the description from which the gateway signs a token, with each claim as `name=json`. */
function toViewer(user: ClientIdentity) {
  if (user === 'visitor' || user === 'unrestricted') return { kind: user };
  if (typeof user !== 'object' || user === null)
    throw new TypeError("as() needs a user such as { sub: 'ann' }, or 'visitor', or 'unrestricted'");

  const { sub, roles = [], permissions = [], claims = {} } = user;
  const definedClaims = Object.entries(claims).filter(([, value]) => value !== undefined);
  const encodedClaims = definedClaims.map(([name, value]) => `${name}=${JSON.stringify(value)}`);
  return { kind: 'user', sub: String(sub ?? ''), roles, permissions, claims: encodedClaims } as const;
}
