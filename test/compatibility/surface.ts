import { readFileSync } from 'node:fs';
import { vi } from 'vitest';
import { WebSocket } from 'ws';
import { runCheckCommand } from '../../src/cli/check.js';
import { CommandArguments } from '../../src/cli/command-arguments.js';
import { commandsByName } from '../../src/cli/commands.js';
import { runTopologyCommand } from '../../src/cli/topology.js';
import { packageRoot } from '../../src/base/package-root.js';
import { exportedNames } from '../support/exported-names.js';

/** The routes of the gateway. Only ever add to this list. */
const routes = [
  ...['/', '/graphiql', '/playground', '/schema.graphql', '/livez', '/startupz', '/readyz'].map(get),
  ...['/readyz/accepting', '/graphql', '/graphql/stream'].map(get),
  'POST /graphql',
  'POST /graphql/stream',
];

function get(path: string): string {
  return `GET ${path}`;
}

const never = new AbortController().signal;
const jsonArguments = new CommandArguments([], [{ name: '--json' }]);

/** What programs and operators can name, beside the GraphQL schema: one sorted line for each name. */
export async function readSurface(gateway: {
  readonly url: string;
  readonly metricsUrl: string;
  readonly environment: Readonly<Record<string, string>>;
}): Promise<readonly string[]> {
  const lines = [
    ...[...commandsByName].flatMap(([name, { options }]) =>
      ['', ...Object.keys(options)].map((option) => `command ${name} ${option}`.trim()),
    ),
    ...tableIn('docs/errors.md').map(([code]) => `error code ${code}`),
    ...settingLines(),
    ...exportedNames.map((name) => `export ${name}`),
    ...(await keyLines('check', gateway.environment, () => runCheckCommand(jsonArguments))),
    ...(await keyLines('topology', gateway.environment, () =>
      runTopologyCommand(jsonArguments, { signal: never }),
    )),
    ...(await metricLines(gateway.metricsUrl)),
    ...(await routeLines(gateway.url)),
  ];
  return [...new Set(lines)].toSorted();
}

/** Settings and their defaults, as documented. */
function settingLines(): readonly string[] {
  const rows = tableIn('docs/configuration.md');
  return [
    ...rows.map(([name]) => `setting ${name}`),
    ...rows.flatMap(([name, value]) =>
      /^(`[^`]*`|none)$/.test(value) ? [`default of ${name}: ${value}`] : [],
    ),
  ];
}

/** The names that begin the rows of the tables in a document, with the next column. Other tests compare them with the code. */
function tableIn(path: string): readonly (readonly [name: string, next: string])[] {
  const text = readFileSync(`${packageRoot}${path}`, 'utf8');
  const rows = text.matchAll(/^\| `([A-Z][A-Z_]+)` *\| ([^|]*?) *\|/gm);
  return [...rows].map(([, name = '', next = '']) => [name, next]);
}

/** The keys of the JSON that a command prints. */
async function keyLines(
  command: string,
  environment: Readonly<Record<string, string>>,
  run: () => Promise<unknown>,
): Promise<readonly string[]> {
  let text = '';
  for (const [name, value] of Object.entries(environment)) vi.stubEnv(name, value);
  const output = vi.spyOn(process.stdout, 'write').mockImplementation((part) => {
    text += String(part);
    return true;
  });
  try {
    await run();
  } finally {
    output.mockRestore();
    vi.unstubAllEnvs();
  }
  return keysOf(JSON.parse(text)).map((key) => `${command} --json ${key}`);
}

function keysOf(value: unknown, path = ''): readonly string[] {
  if (Array.isArray(value)) return value.flatMap((item) => keysOf(item, `${path}[]`));
  if (typeof value !== 'object' || value === null) return [path];
  return Object.entries(value).flatMap(([key, item]) => keysOf(item, `${path}.${key}`));
}

/** The metrics with their labels; a metric without samples has none. */
async function metricLines(url: string): Promise<readonly string[]> {
  const text = await (await fetch(url)).text();
  const types = [...text.matchAll(/^# TYPE (\S+) (\S+)$/gm)];
  const samples = [...text.matchAll(/^(employee_gateway_\w+)\{(.*)\} /gm)];
  return [
    ...types.map(([, name, type]) => `metric ${name}: ${type}`),
    ...samples.flatMap(([, name, labels = '']) =>
      [...labels.matchAll(/(\w+)="/g)].map(([, label]) => `metric ${name}{${label}}`),
    ),
  ];
}

async function routeLines(url: string): Promise<readonly string[]> {
  const found = await Promise.all(
    routes.map(async (route) => {
      const [method = '', path = ''] = route.split(' ');
      const { status, body } = await fetch(`${url}${path}`, { method, headers: { connection: 'close' } });
      // Node throws an uncaught error if the connection closes while a large body is unread.
      await body?.cancel();
      return status === 404 || status === 405 ? [] : [`route ${route}`];
    }),
  );
  const protocols = ['graphql-transport-ws', 'graphql-ws'].map((name) => socketLines(url, name));
  return [...found, ...(await Promise.all(protocols))].flat();
}

/** Resolves to a line if the gateway speaks the protocol. */
function socketLines(url: string, protocol: string): Promise<readonly string[]> {
  return new Promise((resolve) => {
    const socket = new WebSocket(`${url.replace('http', 'ws')}/graphql`, protocol);
    socket.once('error', () => resolve([]));
    socket.once('open', () => {
      socket.close();
      resolve([`WebSocket protocol ${protocol}`]);
    });
  });
}
