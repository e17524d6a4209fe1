/* The module `employee-gateway/testing`: docs/testing.md. Its declarations are published alone, so they must import nothing. */
import { timeoutSignal } from '../base/clock.js';
import { GatewayProcess } from './gateway-process.js';

declare global {
  // For projects without Node's types. TypeScript's own library for it would also change their types of iterators.
  interface SymbolConstructor {
    readonly asyncDispose: unique symbol;
  }
}

export interface TestGatewayOptions {
  /** A folder of the project. Default: the working directory. */
  readonly project?: string;
  /** Settings and other variables. They win over the environment and `.env`. */
  readonly env?: Readonly<Record<string, string>>;
}

/** As for `employee-gateway token`. Without roles and permissions, a user reads and writes all spaces. */
export interface TestUser {
  readonly sub: string | number;
  readonly roles?: readonly string[];
  readonly permissions?: readonly string[];
  readonly claims?: Readonly<Record<string, unknown>>;
}

export interface TestClient {
  /** Resolves to the data. Rejects with {@link RequestError} if the response has any error. */
  request<Data = Record<string, unknown>>(
    query: string,
    variables?: object,
    options?: { readonly headers?: Readonly<Record<string, string>> },
  ): Promise<Data>;
  /** The headers that identify this user, for another client. */
  headers(): Promise<Record<string, string>>;
}

export interface TestGateway {
  /** Of the GraphQL endpoint. */
  readonly url: string;
  as(user: TestUser | 'visitor' | 'unrestricted'): TestClient;
  /** Restores the rows and the next ids of the start, and forgets idempotency keys. */
  reset(): Promise<void>;
  /** Resolves to the name of the killed node when another node leads, and the killed one follows it. Default: the first shard. */
  killLeader(shard?: string): Promise<string>;
  /** Resolves when the processes and their data are gone. Idempotent. */
  stop(): Promise<void>;
  [Symbol.asyncDispose](): Promise<void>;
}

export interface ResponseError {
  readonly message: string;
  readonly path?: readonly (string | number)[];
  readonly extensions: { readonly code: string; readonly [key: string]: unknown };
}

/** A response with errors. The message also has the causes of unexpected ones. */
export class RequestError extends Error {
  override readonly name = 'RequestError';
  /** Of the first error. */
  readonly code: string | undefined;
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

/** Starts the nodes and the gateway of a project, on free ports and with new data. Rejects with the reason, and cleans up. */
export async function startTestGateway({ project, env }: TestGatewayOptions = {}): Promise<TestGateway> {
  const child = await GatewayProcess.start(project ?? '.', {
    ...process.env,
    ...(project !== undefined && { CLUSTER_CONFIG: undefined }),
    // A limit would count the requests of earlier tests.
    RATE_LIMIT: '0',
    ...env,
  });
  const stop = () => child.stop();
  return {
    url: child.url,
    as: (user) => clientOf(child, user),
    reset: async () => void (await child.call({ kind: 'reset' })),
    killLeader: (shard) => child.call({ kind: 'killLeader', shard }),
    stop,
    [Symbol.asyncDispose]: stop,
  };
}

function clientOf(child: GatewayProcess, user: Parameters<TestGateway['as']>[0]): TestClient {
  let token: Promise<string> | undefined;
  const headers = async () => {
    const signed = await (token ??= child.call({ kind: 'sign', viewer: viewerOf(user) }));
    return signed === '' ? {} : { authorization: `Bearer ${signed}` };
  };
  return {
    headers,
    async request(query, variables, options) {
      const all = new Headers({ 'content-type': 'application/json', ...(await headers()) });
      for (const [name, value] of Object.entries(options?.headers ?? {})) all.set(name, value);
      const body = JSON.stringify({ query, variables });
      const signal = timeoutSignal(child.responseTimeoutMs);
      const response = await fetch(child.url, { method: 'POST', headers: all, body, signal }).catch(
        (cause: unknown) => {
          throw new Error('The test gateway does not respond: it has stopped, or an operation blocks it', {
            cause,
          });
        },
      );
      const { data, errors } = JSON.parse(await response.text());
      if (errors === undefined) return data;
      throw new RequestError(await explain(errors, child), { errors, data });
    },
  };
}

async function explain(errors: readonly ResponseError[], child: GatewayProcess): Promise<string> {
  const lines = errors.map(({ message, extensions }) => `${extensions.code}: ${message}`);
  const requestId = errors.map(({ extensions }) => extensions['requestId']).find(Boolean);
  if (typeof requestId === 'string') lines.push(await child.call({ kind: 'explain', requestId }));
  return lines.join('\n');
}

function viewerOf(user: Parameters<TestGateway['as']>[0]) {
  if (user === 'visitor' || user === 'unrestricted') return { kind: user };
  if (typeof user !== 'object' || user === null)
    throw new TypeError("as() needs a user such as { sub: 'ann' }, or 'visitor', or 'unrestricted'");
  const { sub, roles = [], permissions = [], claims = {} } = user;
  const given = Object.entries(claims).filter(([, value]) => value !== undefined);
  const entries = given.map(([name, value]) => `${name}=${JSON.stringify(value)}`);
  return { kind: 'user', sub: String(sub ?? ''), roles, permissions, claims: entries } as const;
}
