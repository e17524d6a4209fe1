import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { createClient } from 'graphql-ws';
import { WebSocket } from 'ws';
import { parse, stringify } from 'yaml';
import { listAllPermissions } from '../../src/auth/field-permissions.js';
import { readClusterConfig } from '../../src/config/cluster-config.js';
import { withOpenSpaces } from '../../tools/testkit/open-spaces.js';
import type { TestCluster } from './cluster.js';
import { audience, issuer, TokenIssuer } from './fakes/token-issuer.js';
import { type TestGateway, startGateway } from './gateway.js';

export interface Response<Data = Readonly<Record<string, unknown>>> {
  readonly data?: Data | null;
  readonly errors?: readonly {
    readonly message: string;
    readonly extensions: { readonly code: string; readonly [detail: string]: unknown };
  }[];
}

export interface Subscription {
  /** The value of the root field of each event, or the code of its first error. */
  readonly events: readonly unknown[];
  stop(): Promise<void>;
}

/** A client with a token. */
export interface Caller {
  readonly url: string;
  readonly headers: Readonly<Record<string, string>>;
  post<Data = Readonly<Record<string, unknown>>>(query: string, variables?: object): Promise<Response<Data>>;
  /** The codes of the errors. */
  codesOf(query: string): Promise<readonly string[]>;
  subscribe(query: string, variables?: Record<string, unknown>): Subscription;
}

export interface GatewayWithTokens {
  /** The token can read and write every space, and has these claims and further permissions. */
  as(claims: Readonly<Record<string, unknown>>, ...permissions: readonly string[]): Promise<Caller>;
  stop(): Promise<void>;
}

type StartGateway = (
  cluster: TestCluster,
  environment: Readonly<Record<string, string>>,
) => Promise<Pick<TestGateway, 'url' | 'stop'>>;

export async function startWithTokens(
  cluster: TestCluster,
  environment: Readonly<Record<string, string>> = {},
  start: StartGateway = startGateway,
): Promise<GatewayWithTokens> {
  await using tokens = await TokenIssuer.start();
  const keyFile = join(cluster.directory, `key-${crypto.randomUUID()}.json`);
  await writeFile(keyFile, JSON.stringify(tokens.newest.publicJwk));
  const { spaces } = await readClusterConfig(environment['CLUSTER_CONFIG'] ?? cluster.definition.path);
  const gateway = await start(cluster, {
    JWT_KEY_FILE: keyFile,
    JWT_ISSUER: issuer,
    JWT_AUDIENCE: audience,
    JWT_ROLE_PERMISSIONS: listAllPermissions(spaces)
      .map((each) => `${each}=${each}`)
      .join(';'),
    RATE_LIMIT: '0',
    ...environment,
  });
  const usual = spaces.flatMap(({ name }) => [`${name}:read`, `${name}:write`]);
  return {
    as: async (claims, ...permissions) =>
      callerOf(gateway.url, await tokens.token({ claims: { ...claims, roles: [...usual, ...permissions] } })),
    stop: () => gateway.stop(),
  };
}

/** Writes a config.yaml for a gateway whose declaration differs from that of the nodes. Resolves to its path. */
export async function configWith(cluster: TestCluster, spaces: object): Promise<string> {
  const config = parse(await readFile(cluster.definition.path, 'utf8'));
  config.roles_cfg['roles.records'].spaces = withOpenSpaces(spaces);
  const path = join(cluster.directory, `${crypto.randomUUID()}.yaml`);
  await writeFile(path, stringify(config));
  return path;
}

/** Without a token, a visitor. */
export function callerOf(origin: string, token?: string): Caller {
  const authorization = token === undefined ? {} : { authorization: `Bearer ${token}` };
  const [url, headers] = [`${origin}/graphql`, { 'content-type': 'application/json', ...authorization }];
  const post: Caller['post'] = async (query, variables) => {
    const response = await fetch(url, {
      method: 'POST',
      headers: { ...headers, connection: 'close' },
      body: JSON.stringify({ query, variables }),
    });
    return JSON.parse(await response.text());
  };
  return {
    url,
    headers,
    post,
    codesOf: async (query) => (await post(query)).errors?.map(({ extensions }) => extensions.code) ?? [],
    subscribe(query, variables = {}) {
      const events: unknown[] = [];
      const client = createClient({
        url: url.replace('http', 'ws'),
        webSocketImpl: WebSocket,
        connectionParams: authorization,
        retryAttempts: 0,
      });
      client.subscribe(
        { query, variables },
        {
          next: ({ data, errors }) =>
            events.push(errors?.[0]?.extensions?.['code'] ?? Object.values(data ?? {})[0]),
          error: (error) => events.push(Array.isArray(error) ? error[0].extensions.code : error),
          complete: () => undefined,
        },
      );
      return { events, stop: async () => client.dispose() };
    },
  };
}
