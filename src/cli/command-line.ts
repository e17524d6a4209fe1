import { alignColumns } from '../terminal.js';
import type { Shutdown } from './run-command.js';

interface Command {
  readonly summary: string;
  readonly options: Readonly<Record<string, string>>;
  /** Resolves to the exit code. Each command is loaded only when it runs. */
  readonly run: (shutdown: Shutdown, options: readonly string[]) => Promise<number>;
}

/** The commands of `employee-gateway`, in the order of `--help`. */
export const commands = {
  serve: {
    summary: 'Run the gateway until SIGTERM or Ctrl-C',
    options: {},
    run: async (shutdown) => (await import('./serve.js')).serve(shutdown),
  },
  check: {
    summary: 'Check the nodes and the settings. Exit code 1: errors found; 2: invalid settings',
    options: {
      '--settings': 'Check only the settings, without connecting to the nodes',
      '--json': 'Print JSON',
    },
    run: async (_, options) => (await import('./check.js')).check(options),
  },
  topology: {
    summary: 'Show the nodes, the leader and replication. Exit code 1: no writable leader',
    options: { '--json': 'Print JSON' },
    run: async ({ signal }, options) => (await import('./topology.js')).topology(signal, options),
  },
  schema: {
    summary: 'Print the GraphQL schema',
    options: {},
    run: async () => {
      const { buildGatewaySchema, printGatewaySchema } = await import('../graphql/build-schema.js');
      const { readConfiguration } = await import('../config/configuration.js');
      const { cluster } = await readConfiguration(process.env);
      process.stdout.write(printGatewaySchema(buildGatewaySchema(cluster.spaces)));
      return 0;
    },
  },
} as const satisfies Record<string, Command>;

type CommandName = keyof typeof commands;

type CommandLine =
  | { readonly kind: 'run'; readonly command: CommandName; readonly options: readonly string[] }
  | { readonly kind: 'help' }
  | { readonly kind: 'version' }
  | { readonly kind: 'invalid'; readonly problem: string };

/** Parses the arguments after the program's name. */
export function parseCommandLine([name, ...options]: readonly string[]): CommandLine {
  if (name === undefined) return { kind: 'invalid', problem: 'Missing command' };
  if (name === '--version') return { kind: 'version' };
  if (name === '--help' || name === '-h' || name === 'help') return { kind: 'help' };
  if (!isCommand(name)) return { kind: 'invalid', problem: `Unknown command ${JSON.stringify(name)}` };
  if (options.includes('--help')) return { kind: 'help' };
  // `npm run gateway -- --check`
  if (name === 'serve' && options[0] === '--check') return parseCommandLine(['check', ...options.slice(1)]);
  const unknown = options.find((option) => !Object.hasOwn(commands[name].options, option));
  if (unknown === undefined) return { kind: 'run', command: name, options };
  return { kind: 'invalid', problem: `Unknown option ${JSON.stringify(unknown)} of ${name}` };
}

const isCommand = (name: string): name is CommandName => Object.hasOwn(commands, name);

export function renderHelp(version: string): string {
  const rows = Object.entries<Command>(commands).flatMap(([name, { summary, options }]) => [
    [`  ${name}`, summary],
    ...Object.entries(options).map(([option, meaning]) => [`    ${option}`, meaning]),
  ]);
  return [
    `employee-gateway ${version}: a GraphQL gateway for a Tarantool replica set`,
    '',
    'Usage: employee-gateway <command>',
    '',
    ...alignColumns([...rows, ['  --help', 'Show this help'], ['  --version', 'Show the version']]),
    '',
    'Settings are environment variables, such as CLUSTER_CONFIG, the path of the config.yaml of the nodes.',
  ].join('\n');
}
