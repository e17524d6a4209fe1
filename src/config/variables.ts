/*
 * The environment variables of the gateway. docs/configuration.md is generated from the descriptions, and the comments give the
 * reasons for the defaults. A setting that is null by default either turns a feature off, or leaves the choice to access-mode.ts.
 * `defaultText` describes a default that its value does not explain.
 */
import { dirname, join, resolve } from 'node:path';
import { z } from 'zod';
import { normalizeHost } from '../base/address.js';
import { algorithms } from '../auth/algorithms.js';
import { isNetwork } from '../auth/proxies.js';
import { defaultLimits } from '../graphql/limits/limits.js';
import { getDefaultClusterConfigPath } from '../base/package-root.js';
import { consoleClient } from './console-client.js';
import {
  commaSeparatedList,
  hostAndPort,
  httpOriginList,
  httpUrl,
  ignoreCase,
  integerInRange,
  nullByDefault,
  onOrOff,
  onOrOffText,
  pageNameList,
  pathRelativeTo,
  rolePermissionMap,
  secureKeyUrl,
} from './setting-types.js';

const logLevels = ['trace', 'debug', 'info', 'warn', 'error', 'fatal', 'silent'] as const;

/** Directories that relative paths and defaults start from. */
export interface Directories {
  readonly cwd: string;
  readonly packageRoot: string;
  /** The config.yaml of the project that `cwd` is in; undefined outside a project. */
  readonly projectConfig?: string | undefined;
}

const serverVariables = {
  // By default clients need no token, so only this machine may connect.
  HOST: z
    .string()
    .regex(/^[^\s/]+$/, { error: 'use a host name or an address, such as 0.0.0.0' })
    .transform(normalizeHost)
    .default('127.0.0.1')
    .describe(
      'The address to listen on. Any address but loopback needs [authentication](security.md#network-exposure).',
    ),
  // The port in the examples of Apollo Server.
  PORT: integerInRange({ min: 0, max: 65_535, note: ' (0: any free port)' })
    .default(4000)
    .describe('The port to listen on. 0 takes any free port.'),
  CORS_ORIGINS: httpOriginList
    .default([])
    .describe(
      'The origins of web pages that may use the API, such as `https://staff.example`. In local mode, pages from this machine need no entry.',
    ),
  INTROSPECTION: nullByDefault(onOrOffText).meta({
    description: 'Whether clients can read the schema, by introspection or at `/schema.graphql`.',
    defaultText: '`on` in local mode, else `off`',
  }),
  WEB_UIS: nullByDefault(pageNameList).meta({
    description: 'The web pages to serve: `on`, `off`, or a list of `console`, `graphiql` and `playground`.',
    defaultText: 'as `INTROSPECTION`',
  }),
  PROJECT_NAME: nullByDefault(z.string()).meta({
    description: 'The title of the console.',
    defaultText: 'the name in `package.json`, or of its folder',
  }),
  RESPONSE_COMPRESSION: nullByDefault(onOrOff).meta({
    description:
      'Compresses exports, and responses of 8 KiB or more, with gzip. Set `off` behind a proxy that compresses.',
    defaultText: '`off` in local mode, else `on`',
  }),
  // Adds `_service` and `_entities`, which only an Apollo Federation router needs.
  FEDERATION: onOrOff
    .default(false)
    .describe('`on` makes the gateway an Apollo Federation [subgraph](apollo.md#federation).'),
  DIRECT_EXECUTION: onOrOff
    .default(false)
    .describe('`on` executes operations faster, without [Apollo Server and its plugins](apollo.md).'),
  // Longer than the minute for which load balancers such as HAProxy and nginx reuse a connection.
  KEEP_ALIVE_TIMEOUT_MS: integerInRange({ min: 1_000, max: 3_600_000 })
    .default(72_000)
    .describe(
      'How long an idle HTTP connection stays open. Must exceed the idle timeout of the load balancer: use 620000 on Google Cloud.',
    ),
  STOP_DELAY_MS: integerInRange({ min: 0, max: 60_000 })
    .default(0)
    .describe(
      'How long the gateway still accepts connections after SIGTERM. Set it to the time of two health checks.',
    ),
  // The default is that of REQUEST_TIMEOUT_MS.
  STOP_TIMEOUT_MS: integerInRange({ min: 0, max: 600_000 })
    .default(10_000)
    .describe('How long a stopping gateway waits for requests in flight, after `STOP_DELAY_MS`.'),
};

const defineClusterVariables = ({ cwd, packageRoot, projectConfig }: Directories) => ({
  CLUSTER_CONFIG: pathRelativeTo(cwd)
    .default(projectConfig ?? getDefaultClusterConfigPath(packageRoot))
    .describe(
      "The path of [`config.yaml`](#configyaml). In a [project](#command-line), the default is the project's file.",
    ),
  // In the default config.yaml this user can only call the functions that the gateway needs.
  TARANTOOL_USER: z
    .string()
    .default('gateway')
    .describe('The user as which the gateway logs in to the nodes.'),
  TARANTOOL_PASSWORD_FILE: nullByDefault(pathRelativeTo(cwd)).describe(
    'A file with the password of that user.',
  ),
  TARANTOOL_NEXT_PASSWORD_FILE: nullByDefault(pathRelativeTo(cwd)).describe(
    'A file with the next password, for [password rotation](operations.md#passwords).',
  ),
  TARANTOOL_PASSWORD: nullByDefault(z.string()).meta({
    description: 'The password itself, instead of a file.',
    defaultText: 'the password in `config.yaml`',
  }),
  // Twice the 5 s that a failover with a split vote takes with the default timeouts.
  REQUEST_TIMEOUT_MS: integerInRange({ min: 100, max: 600_000 })
    .default(10_000)
    .describe('The deadline of an operation, including any wait for a leader.'),
  // The nodes replace a frozen leader in about 1 s. With the default, the gateway notices the new leader at most 10 % later,
  // and each node answers 10 small calls a second. A release takes a gateway that is silent for 2 s as gone.
  POLL_INTERVAL_MS: integerInRange({ min: 10, max: 1_000 })
    .default(100)
    .describe('How often the gateway asks each node for its status.'),
  // Enough for a failover of 5 s at 2,000 requests a second. Each waiting request takes about 10 kB of memory.
  MAX_WAITING_REQUESTS: integerInRange({ min: 1, max: 1_000_000 })
    .default(10_000)
    .describe('How many requests can wait for a leader. Further requests fail with `OVERLOADED`.'),
  // 10,000 usual requests have 3 MB, but large requests could have gigabytes.
  MAX_WAITING_BYTES: integerInRange({
    min: 131_072,
    max: 2 ** 34,
    note: ' (the largest request must fit)',
  })
    .default(64 * 2 ** 20)
    .describe('The total size of the arguments of the waiting requests.'),
  DATA_DIR: pathRelativeTo(cwd)
    .default(chooseDefaultDataDir(cwd, projectConfig))
    .describe('The folder for the data and logs of a [local cluster](local-cluster.md).'),
  TARANTOOL: nullByDefault(
    z.string().transform((value) => (value.includes('/') ? resolve(cwd, value) : value)),
  ).meta({
    description: 'The Tarantool binary for `start`, backups and archives.',
    defaultText: '`tarantool` on the `PATH`',
  }),
});

const defineAuthenticationVariables = ({ cwd }: Directories) => ({
  JWT_JWKS_URL: nullByDefault(secureKeyUrl).describe(
    'The URL of the keys (JWKS) that verify tokens. Must be https, or http on loopback.',
  ),
  JWT_KEY_FILE: nullByDefault(pathRelativeTo(cwd)).describe(
    'A file with those keys: public keys or certificates (PEM), a JWK or a JWKS. The gateway reads the file at startup.',
  ),
  JWT_ISSUER: commaSeparatedList.default([]).describe('The accepted values of the claim `iss`.'),
  JWT_SHARED_KEYS: onOrOff
    .default(false)
    .describe('`on` lets a key without `iss` sign for [all issuers](security.md#several-issuers).'),
  JWT_SHARED_SUBJECTS: onOrOff
    .default(false)
    .describe('`on` says that a `sub` means the same user at [all issuers](security.md#several-issuers).'),
  JWT_AUDIENCE: commaSeparatedList
    .default([])
    .describe(
      'The accepted values of the claim `aud`. In a token without `aud`, `client_id` is compared instead.',
    ),
  // The algorithms of large identity providers; none of them uses a shared secret.
  JWT_ALGORITHMS: commaSeparatedList
    .pipe(z.array(z.enum(algorithms, { error: `use some of ${algorithms.join(', ')}` })))
    .default(['RS256', 'ES256', 'EdDSA'])
    .describe(
      'The accepted algorithms. Also possible: RS384, RS512, PS256 to PS512, ES384 and ES512. HS256 to HS512 need `JWT_KEY_FILE`.',
    ),
  // Clocks that NTP sets differ by far less, and tokens are valid for minutes.
  JWT_CLOCK_TOLERANCE_MS: integerInRange({ min: 0, max: 60_000 })
    .default(5_000)
    .describe('The accepted clock skew.'),
  JWT_ROLES_CLAIM: z
    .string()
    .default('roles')
    .describe("The claim that has the user's roles. Can be a path, such as `realm_access.roles`."),
  JWT_ROLE_PERMISSIONS: rolePermissionMap
    .default(new Map())
    .describe('[Adds permissions](security.md#permissions-in-the-environment) to roles.'),
  CONSOLE_CLIENT_ID: nullByDefault(consoleClient).describe(
    'The OIDC client for [signing in to the console](sign-in.md#the-console). Makes `console` the default of `WEB_UIS`.',
  ),
  // An empty variable counts as unset, so the empty list needs the word `none`.
  ANONYMOUS_PERMISSIONS: nullByDefault(
    commaSeparatedList.transform((names) => (names.join() === 'none' ? [] : names)),
  ).describe(
    'Serves [visitors](security.md#visitors), who send no token. Either `none`, or their permissions beyond `access.visitors`.',
  ),
  TRUSTED_PROXIES: commaSeparatedList
    .refine((networks) => networks.every(isNetwork), {
      error: 'use the addresses of your proxies, or networks such as 10.0.0.0/8, separated by commas',
    })
    .default([])
    .describe(
      "Addresses or networks of proxies, such as `10.0.0.0/8`. The gateway takes the client's address from their `X-Forwarded-For` header.",
    ),
  // A long name, so that it is not set by accident.
  DANGEROUSLY_ALLOW_UNAUTHENTICATED: z
    .literal('true', { error: 'use true, or unset it' })
    .transform(() => true)
    .default(false)
    .meta({
      description: '`true` serves other machines without asking for tokens.',
      defaultText: 'none',
    }),
});

const defineLimitVariables = ({ cwd }: Directories) => ({
  RATE_LIMIT: nullByDefault(integerInRange({ min: 0, max: 1_000_000, note: ' (0: no limit)' })).meta({
    description: 'Operations per second for each subject, on each gateway. 0 means no limit.',
    defaultText: '0 in local mode, else 100',
  }),
  MAX_CONNECTIONS_PER_SUBJECT: nullByDefault(
    integerInRange({ min: 0, max: 1_000_000, note: ' (0: no limit)' }),
  ).meta({
    description:
      'How many WebSockets and event streams a subject can have on each gateway, and how many of its HTTP connections are kept open. 0 means no limit.',
    defaultText: '0 in local mode, else 100',
  }),
  // src/graphql/limits explains the defaults of the depth and the cost.
  MAX_DEPTH: integerInRange({ min: 1, max: 100 })
    .default(defaultLimits.depth)
    .describe('How deeply the fields of an operation can be nested. Introspection needs 15.'),
  MAX_COST: integerInRange({ min: 100, max: 1_000_000_000 })
    .default(defaultLimits.cost)
    .describe('The highest [cost](limits.md#query-cost) of an operation.'),
  // Room for 100 rows of 40 kB. The largest row that a node takes has 1 MiB.
  MAX_REQUEST_BYTES: integerInRange({ min: 1_024, max: 2 ** 27 })
    .default(4 * 2 ** 20)
    .describe('The size of a WebSocket message or a request body, also for a route.'),
  // Off by default, because the web UIs send documents that are in no manifest.
  TRUSTED_DOCUMENTS: ignoreCase(z.enum(['off', 'log', 'enforce'], { error: 'use off, log or enforce' }))
    .default('off')
    .describe(
      '`enforce` rejects GraphQL documents that are not in the manifest. `log` runs such documents, and logs them.',
    ),
  TRUSTED_DOCUMENTS_MANIFEST: nullByDefault(pathRelativeTo(cwd)).describe(
    "The manifest: a file that graphql-codegen, Relay or Apollo's generator has written.",
  ),
});

const observabilityVariables = {
  // Operations that succeed quickly are logged at `debug`.
  LOG_LEVEL: ignoreCase(z.enum(logLevels, { error: `use one of ${logLevels.join(', ')}` }))
    .default('info')
    .describe('One of `trace`, `debug`, `info`, `warn`, `error`, `fatal` and `silent`.'),
  // A read takes a millisecond, a failover usually less than a second.
  SLOW_OPERATION_MS: integerInRange({ min: 0, max: 600_000, note: ' (0: log none)' })
    .default(1_000)
    .describe(
      'Operations and [reads](slow-requests.md) that take this long are logged. 0 turns off these lines, and the lines about large scans.',
    ),
  // Metrics have their own port, so that a firewall can keep clients away from them.
  METRICS_ADDRESS: nullByDefault(hostAndPort).describe(
    'The `host:port` at which the gateway serves `/metrics` for Prometheus.',
  ),
  // OpenTelemetry defines these names; its packages read its other settings.
  OTEL_EXPORTER_OTLP_ENDPOINT: nullByDefault(httpUrl).describe(
    'The URL of an OpenTelemetry collector (OTLP over HTTP) for traces, such as `http://127.0.0.1:4318`.',
  ),
  OTEL_EXPORTER_OTLP_TRACES_ENDPOINT: nullByDefault(httpUrl).describe(
    'Alternatively, the complete URL for traces, such as `http://127.0.0.1:4318/v1/traces`.',
  ),
  OTEL_SDK_DISABLED: nullByDefault(z.string()).describe('`true` turns off traces.'),
};

/** Returns the schemas of the variables, by the section of the manual that lists them. */
export const defineVariableGroups = (directories: Directories) => ({
  server: serverVariables,
  cluster: defineClusterVariables(directories),
  authentication: defineAuthenticationVariables(directories),
  limits: defineLimitVariables(directories),
  observability: observabilityVariables,
});

/** Returns the schema of every variable. */
export function defineVariables(directories: Directories) {
  const { server, cluster, authentication, limits, observability } = defineVariableGroups(directories);
  return { ...server, ...cluster, ...authentication, ...limits, ...observability };
}

/** Returns `.data` in the folder of the project, but never inside node_modules, which an upgrade replaces. */
export function chooseDefaultDataDir(cwd: string, projectConfig: string | undefined): string {
  const projectFolder = projectConfig === undefined ? cwd : dirname(projectConfig);
  const outsideNodeModules = projectFolder.replace(/\/node_modules(?:\/.*)?$/, '/');
  return join(outsideNodeModules, '.data');
}
