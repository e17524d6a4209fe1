import { Writable } from 'node:stream';
import { pino } from 'pino';
import type { Authenticator } from '../../../src/auth/identity.js';
import { systemClock, type Clock } from '../../../src/base/clock.js';
import type { LocalNodeControl } from '../../../src/http/local-nodes.js';
import { createHttpServer, type HttpServer, type HttpServerOptions } from '../../../src/http/server.js';
import type { HttpSettings } from '../../../src/http/settings.js';
import type { OperationObserver } from '../../../src/observability/operation-observer.js';
import type { Space } from '../../../src/records/model/space.js';
import type { FakeRecords, Row } from '../../support/fakes/fake-records.js';
import { FakeReplicaSet, unsharded } from '../../support/fakes/fake-replica-set.js';
import { spaces } from '../../support/spaces.js';

export interface GraphQLResponse {
  readonly status: number;
  readonly headers: Headers;
  readonly body: {
    readonly data?: Readonly<Record<string, unknown>> | null;
    readonly errors?: readonly {
      readonly message: string;
      readonly path?: readonly (string | number)[];
      readonly extensions: Readonly<Record<string, unknown>>;
    }[];
  };
}

/** The real server on a free port, over a replica set in memory. */
export interface GatewayUnderTest extends AsyncDisposable {
  readonly url: string;
  readonly socketUrl: string;
  readonly replicaSet: FakeReplicaSet;
  readonly server: HttpServer;
  /** Every line that was logged, as text. */
  readonly logged: () => string;
  post(
    query: string,
    variables?: object,
    headers?: Readonly<Record<string, string>>,
  ): Promise<GraphQLResponse>;
  stop(): Promise<void>;
}

export async function startGateway(
  options: {
    spaces?: readonly Space[];
    /** Employees, or any other records. */
    rows?: readonly Row[] | FakeRecords;
    settings?: Partial<HttpSettings>;
    localNodes?: LocalNodeControl;
    authenticator?: Authenticator;
    developmentTokens?: HttpServerOptions['developmentTokens'];
    clock?: Clock;
    observer?: OperationObserver;
    plugins?: HttpServerOptions['plugins'];
    routes?: HttpServerOptions['routes'];
  } = {},
): Promise<GatewayUnderTest> {
  const lines: string[] = [];
  const sink = new Writable({
    write(chunk, _encoding, done) {
      lines.push(String(chunk));
      done();
    },
  });
  const { clock = systemClock } = options;
  const replicaSet = new FakeReplicaSet(clock, options.rows);
  const server = createHttpServer({
    spaces: options.spaces ?? spaces,
    shards: unsharded(replicaSet),
    clock,
    logger: pino(sink),
    localNodes: options.localNodes ?? null,
    developmentTokens: options.developmentTokens ?? null,
    ...(options.authenticator && { authenticator: options.authenticator }),
    ...(options.observer && { observers: [options.observer] }),
    ...(options.plugins && { plugins: options.plugins }),
    routes: options.routes,
    settings: { host: '127.0.0.1', port: 0, requestTimeoutMs: 2_000, ...options.settings },
  });
  const { url } = await server.start();

  return {
    url,
    socketUrl: url.replace('http', 'ws') + '/graphql',
    replicaSet,
    server,
    logged: () => lines.join(''),
    async post(query, variables, headers) {
      const response = await fetch(`${url}/graphql`, {
        method: 'POST',
        headers: { 'content-type': 'application/json', ...headers },
        body: JSON.stringify({ query, ...(variables && { variables }) }),
      });
      const { status, headers: answered } = response;
      return { status, headers: answered, body: JSON.parse(await response.text()) };
    },
    stop: () => server.stop(),
    [Symbol.asyncDispose]: () => server.stop(),
  };
}
