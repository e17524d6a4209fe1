import { dirname, join, resolve } from 'node:path';
import { z } from 'zod';
import { bareHostOf, parseAddress } from '../base/address.js';
import { algorithms } from '../auth/algorithms.js';
import { isLoopbackHost } from '../auth/loopback.js';
import { isNetwork } from '../auth/proxies.js';
import { parseRolePermissions } from '../auth/roles.js';
import { ConfigError } from '../base/errors.js';
import { defaultLimits } from '../graphql/limits/limits.js';
import { pageNames, type PageName } from '../http/pages/page-names.js';
import { defaultClusterConfigIn } from '../base/package-root.js';
import { type Environment, findSettings, bareValueOf } from './environment.js';
import { validateJwtSettings } from './jwt-settings.js';

const logLevels = ['trace', 'debug', 'info', 'warn', 'error', 'fatal', 'silent'] as const;

/** Directories that relative paths and defaults start from. */
interface Directories {
  readonly cwd: string;
  readonly packageRoot: string;
  /** The config.yaml of the project that `cwd` is in, if there is one. */
  readonly projectConfig?: string | undefined;
}

/**
 * Every setting: the environment variable, what it accepts, and its default with the reason for it. `Settings` follows from
 * this. Without a default a setting is null: off, or decided by access-mode.ts.
 */
const variables = ({ cwd, packageRoot, projectConfig }: Directories) => ({
  // Only clients on this machine: by default they need no token.
  HOST: z
    .string()
    .regex(/^[^\s/]+$/, { error: 'use a host name or an address, such as 0.0.0.0' })
    .transform(bareHostOf)
    .default('127.0.0.1'),
  // As in the examples of Apollo Server.
  PORT: integer({ min: 0, max: 65_535, note: ' (0: any free port)' }).default(4000),
  CLUSTER_CONFIG: path(cwd).default(projectConfig ?? defaultClusterConfigIn(packageRoot)),
  // In the default config.yaml this user can only call the functions that the gateway needs.
  TARANTOOL_USER: z.string().default('gateway'),
  // Without it: the password in CLUSTER_CONFIG.
  TARANTOOL_PASSWORD: optional(z.string()),
  TARANTOOL_PASSWORD_FILE: optional(path(cwd)),
  // Tried when a node refuses the password. The file can be missing or empty until a rotation begins.
  TARANTOOL_NEXT_PASSWORD_FILE: optional(path(cwd)),
  // Data and logs of the nodes that `start` runs. Never in node_modules, which an upgrade replaces.
  DATA_DIR: path(cwd).default(
    join(
      (projectConfig === undefined ? cwd : dirname(projectConfig)).replace(/\/node_modules(?:\/.*)?$/, '/'),
      '.data',
    ),
  ),
  // The binary for these nodes. A name without a slash is searched on the PATH.
  TARANTOOL: optional(z.string().transform((value) => (value.includes('/') ? resolve(cwd, value) : value))),
  // Adds a tenth to the second that replacing a frozen leader takes, and costs a node 10 small calls a second.
  POLL_INTERVAL_MS: integer({ min: 10, max: 10_000 }).default(100),
  // The whole time of an operation, including the wait for a leader. Twice the 5 s that two elections with a split vote take with the default timeouts.
  REQUEST_TIMEOUT_MS: integer({ min: 100, max: 600_000 }).default(10_000),
  // Requests that wait for a leader: 5 s at 2,000 requests a second; about 10 kB each.
  MAX_WAITING_REQUESTS: integer({ min: 1, max: 1_000_000 }).default(10_000),
  // The arguments of 10,000 usual requests take 3 MB; of 10,000 requests of the maximum size, 1 GB.
  MAX_WAITING_BYTES: integer({ min: 131_072, max: 2 ** 34, note: ' (the largest request must fit)' }).default(
    64 * 2 ** 20,
  ),
  // Nesting of fields, and the cost of an operation: src/graphql/limits has the reasons.
  MAX_DEPTH: integer({ min: 1, max: 100 }).default(defaultLimits.depth),
  MAX_COST: integer({ min: 100, max: 1_000_000_000 }).default(defaultLimits.cost),
  // 100 rows of 40 kB. The largest row that a node takes has 1 MiB.
  MAX_REQUEST_BYTES: integer({ min: 1_024, max: 2 ** 27 }).default(4 * 2 ** 20),
  // Operations per second of one subject.
  RATE_LIMIT: optional(integer({ min: 0, max: 1_000_000, note: ' (0: no limit)' })),
  MAX_CONNECTIONS_PER_SUBJECT: optional(integer({ min: 0, max: 1_000_000, note: ' (0: no limit)' })),
  // The web UIs send documents that are in no manifest.
  TRUSTED_DOCUMENTS: word(z.enum(['off', 'log', 'enforce'], { error: 'use off, log or enforce' })).default(
    'off',
  ),
  TRUSTED_DOCUMENTS_MANIFEST: optional(path(cwd)),
  // Faster, but without Apollo Server and its plugins.
  DIRECT_EXECUTION: onOrOff.default(false),
  // Adds `_service` and `_entities`, which only a router needs.
  FEDERATION: onOrOff.default(false),
  // Off where a proxy in front compresses.
  RESPONSE_COMPRESSION: optional(onOrOff),

  JWT_JWKS_URL: optional(
    z.string().refine(isKeyUrl, {
      error: 'use an https URL without a password (http is accepted for this machine only)',
    }),
  ),
  JWT_KEY_FILE: optional(path(cwd)),
  // Accepted values of the claims `iss` and `aud`.
  JWT_ISSUER: list.default([]),
  JWT_AUDIENCE: list.default([]),
  // What large identity providers sign with; none of them uses a shared secret.
  JWT_ALGORITHMS: list
    .pipe(z.array(z.enum(algorithms, { error: `use some of ${algorithms.join(', ')}` })))
    .default(['RS256', 'ES256', 'EdDSA']),
  // Clocks that NTP sets differ by far less, and tokens are valid for minutes.
  JWT_CLOCK_TOLERANCE_MS: integer({ min: 0, max: 60_000 }).default(5_000),
  JWT_ROLES_CLAIM: z.string().default('roles'),
  // Such as `hr=employees:read,salaries:read`.
  JWT_ROLE_PERMISSIONS: z
    .string()
    .transform((text, context) => {
      const parsed = parseRolePermissions(text);
      if ('map' in parsed) return parsed.map;
      for (const problem of parsed.problems) context.addIssue({ code: 'custom', message: problem });
      return z.NEVER;
    })
    .default(new Map()),
  // Of requests without a token. An empty variable counts as unset, so the empty list has a name.
  ANONYMOUS_PERMISSIONS: optional(list.transform((names) => (names.join() === 'none' ? [] : names))),
  // Only these can report the address of a client.
  TRUSTED_PROXIES: list
    .refine((networks) => networks.every(isNetwork), {
      error: 'use the addresses of your proxies, or networks such as 10.0.0.0/8, separated by commas',
    })
    .default([]),

  CORS_ORIGINS: list
    .refine((origins) => origins.every(isOrigin), {
      error: 'use origins such as https://staff.example, without a path, separated by commas',
    })
    .default([]),
  INTROSPECTION: optional(onOrOffText),
  WEB_UIS: optional(
    z
      .string()
      .transform((text) => (text === 'on' ? pageNames : text === 'off' ? [] : splitList(text)))
      .refine((names) => names.every(isPageName), {
        error: `use on, off, or some of ${pageNames.join(', ')}`,
      })
      .transform((names) => names.filter(isPageName)),
  ),
  // A long name, so that it is not set by accident.
  DANGEROUSLY_ALLOW_UNAUTHENTICATED: z
    .literal('true', { error: 'use true, or unset it' })
    .transform(() => true)
    .default(false),

  // How long an idle connection stays open. Longer than the balancers that reuse connections for a minute, such as HAProxy and nginx.
  KEEP_ALIVE_TIMEOUT_MS: integer({ min: 1_000, max: 3_600_000 }).default(72_000),
  // How long to serve new requests after SIGTERM. Behind a load balancer: two of its health checks, in Kubernetes some seconds.
  STOP_DELAY_MS: integer({ min: 0, max: 60_000 }).default(0),
  // How long to wait for requests in flight after that. As REQUEST_TIMEOUT_MS.
  STOP_TIMEOUT_MS: integer({ min: 0, max: 600_000 }).default(10_000),

  // A port of its own, so that a firewall can keep clients away from it.
  METRICS_ADDRESS: optional(
    z.string().transform((text, context) => {
      const address = parseAddress(text);
      if (typeof address !== 'string' && address.host !== '*') return address;
      context.addIssue({ code: 'custom', message: 'use host:port, such as 127.0.0.1:9464' });
      return z.NEVER;
    }),
  ),
  // OpenTelemetry defines these names; its packages read its other settings.
  OTEL_EXPORTER_OTLP_ENDPOINT: optional(httpUrl),
  OTEL_EXPORTER_OTLP_TRACES_ENDPOINT: optional(httpUrl),
  OTEL_SDK_DISABLED: optional(z.string()),
  // Operations that succeed quickly are logged at `debug`.
  LOG_LEVEL: word(z.enum(logLevels, { error: `use one of ${logLevels.join(', ')}` })).default('info'),
  // Slower operations are logged. A read takes a millisecond, a failover usually less than a second.
  SLOW_OPERATION_MS: integer({ min: 0, max: 600_000, note: ' (0: log none)' }).default(1_000),
});

type Variables = z.output<z.ZodObject<ReturnType<typeof variables>>>;

type CamelCase<Name extends string> = Name extends `${infer Word}_${infer Rest}`
  ? `${Lowercase<Word>}${Capitalize<CamelCase<Rest>>}`
  : Lowercase<Name>;

/** The value of each variable: `pollIntervalMs` comes from `POLL_INTERVAL_MS`. Paths are absolute. */
export type Settings = { readonly [Name in keyof Variables as CamelCase<Name>]: Variables[Name] };

/** Where spans are sent; null for nowhere. */
export function tracesUrlOf(settings: Settings): string | null {
  const { otelExporterOtlpEndpoint: base, otelExporterOtlpTracesEndpoint: exact } = settings;
  if (settings.otelSdkDisabled?.toLowerCase() === 'true') return null;
  return exact ?? (base === null ? null : `${base.replace(/\/$/, '')}/v1/traces`);
}

/**
 * Parses the settings in an environment. Empty variables count as unset.
 * @throws ConfigError with all problems; it never contains a password.
 */
export function parseSettings(environment: Environment, directories: Directories): Settings {
  const { values: given, ...found } = findSettings(environment, settingNames());
  const parsed = schema(directories).safeParse(given);
  const problems = [
    ...(parsed.error?.issues ?? []).map((issue) => describe(issue, given)),
    ...validateJwtSettings(given),
    ...found.problems,
  ];
  // A setting that is required can be the misspelt one, and an invalid one can have its former name.
  if (!parsed.success || problems.length > 0)
    throw new ConfigError('Invalid settings', [...problems, ...found.misspelt, ...found.deprecated]);
  const entries = Object.entries(parsed.data).map(([name, value]) => [camelCase(name), value]);
  return Object.freeze<Settings>(Object.fromEntries(entries));
}

/** Warnings about names that are deprecated, or are likely to be misspelt settings. */
export function checkNames(environment: Environment): readonly string[] {
  const { misspelt, deprecated } = findSettings(environment, settingNames());
  return [...misspelt, ...deprecated];
}

/** True if the variable is a setting whose value is a path. */
export const isPathSetting = (name: string, value: string): boolean =>
  name === 'TARANTOOL'
    ? value.includes('/')
    : value !== '' && /_(?:CONFIG|DIR|FILE|MANIFEST)$/.test(name) && settingNames().includes(name);

const settingNames = (): readonly string[] => Object.keys(variables({ cwd: '/', packageRoot: '/' }));

const schema = (directories: Directories) =>
  z
    .object(variables(directories))
    // Checked whenever both are numbers, whatever else is wrong.
    .refine((value) => value.REQUEST_TIMEOUT_MS > value.POLL_INTERVAL_MS, {
      path: ['REQUEST_TIMEOUT_MS'],
      error: 'must be greater than POLL_INTERVAL_MS, or requests time out before a new leader is seen',
      when: ({ issues }) =>
        !issues.some(({ path: [name] = [] }) => name === 'REQUEST_TIMEOUT_MS' || name === 'POLL_INTERVAL_MS'),
    })
    .refine((value) => value.TARANTOOL_PASSWORD === null || value.TARANTOOL_PASSWORD_FILE === null, {
      path: ['TARANTOOL_PASSWORD_FILE'],
      error: 'TARANTOOL_PASSWORD is set, too: unset one of them',
      when: () => true,
    })
    .refine((value) => value.ANONYMOUS_PERMISSIONS === null || !value.DANGEROUSLY_ALLOW_UNAUTHENTICATED, {
      path: ['ANONYMOUS_PERMISSIONS'],
      error: 'DANGEROUSLY_ALLOW_UNAUTHENTICATED is set, too: unset one of them',
    });

const camelCase = (name: string): string =>
  name.toLowerCase().replace(/_(\w)/g, (_, letter: string) => letter.toUpperCase());

function describe(issue: z.core.$ZodIssue, given: Environment): string {
  const name = String(issue.path[0]);
  const value = given[name];
  return value === undefined
    ? `${name}: ${issue.message}`
    : `${name} is ${JSON.stringify(withoutPassword(value))}: ${issue.message}`;
}

const withoutPassword = (value: string): string => value.replace(/\/\/[^/@]*@/, '//...@');

function integer({ min, max, note = '' }: { min: number; max: number; note?: string }) {
  return z
    .string()
    .refine((text) => /^\d+$/.test(text) && Number(text) >= min && Number(text) <= max, {
      error: `use an integer from ${min} to ${max}${note}`,
    })
    .transform(Number);
}

/** Accepts upper case, too: `LOG_LEVEL=INFO`. */
const word = <Value extends string>(type: z.ZodType<Value, Value>) => z.string().toLowerCase().pipe(type);

const onOrOffText = word(z.enum(['on', 'off'], { error: 'use on or off' }));
const onOrOff = onOrOffText.transform((text) => text === 'on');

const optional = <Schema extends z.ZodType>(type: Schema) => z.nullable(type).default(null);

const path = (cwd: string) => z.string().transform((value) => resolve(cwd, value));

const splitList = (text: string): readonly string[] => text.split(',').map(bareValueOf);

const list = z
  .string()
  .transform(splitList)
  .refine((parts) => parts.every((part) => part !== ''), {
    error: 'use one value, or several separated by commas',
  });

const httpUrl = z.string().refine((text) => /^https?:/.test(text) && URL.canParse(text), {
  error: 'use a URL such as http://127.0.0.1:4318',
});

const isOrigin = (text: string): boolean =>
  URL.canParse(text) && /^https?:$/.test(new URL(text).protocol) && new URL(text).origin === text;

const isPageName = (text: string): text is PageName => pageNames.some((known) => known === text);

/** An attacker who can change the keys on their way can sign tokens, so they are encrypted or never leave this machine. */
function isKeyUrl(text: string): boolean {
  if (!URL.canParse(text)) return false;
  const { protocol, hostname, username, password } = new URL(text);
  if (username !== '' || password !== '') return false;
  return protocol === 'https:' || (protocol === 'http:' && isLoopbackHost(hostname));
}
