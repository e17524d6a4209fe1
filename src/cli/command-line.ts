import { packageRoot } from '../base/package-root.js';
import { alignColumns } from '../base/terminal.js';
import { backupCommands } from './backup/commands.js';
import { restoreOptions } from './backup/restore-options.js';
import {
  environmentFileOf,
  environmentOption,
  operatorOptions,
  type Arguments,
  type Command,
  type Commands,
} from './command.js';
import { fileCommands } from './import-export/commands.js';
import { historyCommands } from './history/commands.js';
import { nodeCommands } from './nodes/commands.js';
import { timeoutOption } from './nodes/timeout.js';

/** The commands of `employee-gateway`, in the order of `--help`. */
export const commands = {
  init: {
    summary: 'Write config.yaml, an example operation and its test into this folder. Overwrites nothing',
    options: {},
    run: async () => (await import('./init.js')).init(),
  },
  adopt: {
    summary: 'Print a config.yaml for these running nodes, and what works. Changes nothing',
    operands: ['[HOST:PORT...]'],
    options: {
      '--user': ['Log in as the user that follows, instead of TARANTOOL_USER', 'a name'],
      '--password-file': [
        'Read the password from the file that follows, instead of TARANTOOL_PASSWORD',
        'a path',
      ],
      ...environmentOption,
    },
    run: async (_, args) => (await import('./adopt.js')).adopt(args),
  },
  start: {
    summary: 'Run the nodes and the gateway on this machine, for development',
    options: {
      '--from': [
        'Begin with the data of the backup that follows. DATA_DIR must have none',
        'the folder of a backup',
      ],
      ...restoreOptions,
    },
    run: async (shutdown, args) => (await import('./start.js')).start(shutdown, args),
  },
  token: {
    summary: 'Print a token that start accepts in this project, and serve never',
    options: {
      '--sub': ['The subject that follows, such as ann', 'a subject'],
      '--role': ['A role of JWT_ROLE_PERMISSIONS. Repeatable', 'a role'],
      '--permission': [
        'A permission. Repeatable. Without any: default, which reads and writes all spaces',
        'a permission',
      ],
      '--claim': [
        'A claim, such as tenant=acme; the value is JSON or text. A repeated name makes a list',
        'name=value',
      ],
      '--unrestricted': 'All permissions and no rules by row, instead of a user',
    },
    run: async (_, args) => (await import('./token.js')).token(args),
  },
  serve: {
    summary: 'Run the gateway alone, until SIGTERM or Ctrl-C',
    options: {},
    run: async (shutdown) => (await import('./serve.js')).serve(shutdown),
  },
  check: {
    summary: 'Check the nodes and the settings. Exit code 1: errors found; 2: invalid settings',
    options: {
      '--settings': 'Check only the settings, without connecting to the nodes',
      '--json': 'Print JSON',
      ...environmentOption,
    },
    run: async (_, args) => (await import('./check.js')).check(args.options, environmentFileOf(args)),
  },
  plan: {
    summary:
      'Show what a release of these files would do. Changes nothing. Exit code 1: something is in the way',
    options: { '--positions': 'Show only the stored names and positions of the fields', ...operatorOptions },
    run: async ({ signal }, args) => (await import('./release.js')).plan(signal, args),
  },
  release: {
    summary: 'Have the nodes and the gateways serve the files on their hosts, without a restart',
    options: { ...timeoutOption('release'), ...operatorOptions },
    run: async ({ signal }, args) => (await import('./release.js')).release(signal, args),
  },
  topology: {
    summary: 'Show the nodes, the leader and replication. Exit code 1: no writable leader',
    options: { '--json': 'Print JSON', ...environmentOption },
    run: async ({ signal }, args) =>
      (await import('./topology.js')).topology(signal, args.options, environmentFileOf(args)),
  },
  ...nodeCommands,
  ...fileCommands,
  ...historyCommands,
  ...backupCommands,
  types: {
    summary: 'Write operations/spaces.d.ts, the types of the spaces for tsc',
    options: environmentOption,
    run: async (_, args) => (await import('./types.js')).types(args),
  },
  schema: {
    summary: 'Print the GraphQL schema',
    options: environmentOption,
    run: async (_, args) => {
      const { buildGatewaySchema, printGatewaySchema, printSubgraph } =
        await import('../graphql/build-schema.js');
      const { printWarnings, readCommandConfiguration } = await import('./command-configuration.js');
      const { loadProject } = await import('../extensions/load.js');
      const configuration = await readCommandConfiguration(environmentFileOf(args));
      printWarnings(configuration);
      const { cluster, settings } = configuration;
      const { operations } = await loadProject(cluster, {
        warn: (text) => process.stderr.write(`${text}\n`),
      });
      const schema = buildGatewaySchema(cluster.spaces, undefined, operations);
      process.stdout.write(
        settings.federation ? printSubgraph(schema, cluster.spaces) : printGatewaySchema(schema),
      );
      return 0;
    },
  },
} satisfies Commands;

type CommandName = keyof typeof commands;

type CommandLine =
  | ({ readonly kind: 'run'; readonly command: CommandName } & Arguments)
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
  return parseArguments(name, options);
}

function parseArguments(command: CommandName, args: readonly string[]): CommandLine {
  const { operands: names = [], options: known }: Command = commands[command];
  const words = args.flatMap((word) => word.split(/(?<=^--[a-z-]+)=/));
  const [operands, options, values]: [string[], string[], [string, string][]] = [[], [], []];
  for (let word = words.shift(); word !== undefined; word = words.shift()) {
    if (!Object.hasOwn(known, word)) {
      if (names.length === 0 || /^-\D/.test(word))
        return { kind: 'invalid', problem: `Unknown option ${JSON.stringify(word)} of ${command}` };
      operands.push(word);
      continue;
    }
    options.push(word);
    const option = known[word];
    if (typeof option !== 'object') continue;
    const value = words.shift();
    if (value === undefined || Object.hasOwn(known, value))
      return { kind: 'invalid', problem: `${word} needs ${option[1]}` };
    values.push([word, value]);
  }
  const fewest = names.filter((name) => !name.startsWith('[')).length;
  const most = names.at(-1)?.includes('...') ? Infinity : names.length;
  if (operands.length < fewest || operands.length > most)
    return { kind: 'invalid', problem: `${command} needs ${names.join(' ')}` };
  return { kind: 'run', command, operands, options, values };
}

const isCommand = (name: string): name is CommandName => Object.hasOwn(commands, name);

export function renderHelp(version: string): string {
  const rows = Object.entries<Command>(commands).flatMap(([name, { summary, operands = [], options }]) => [
    [`  ${[name, ...operands].join(' ')}`, summary],
    ...Object.entries(options).map(([option, meaning]) => [
      `    ${option}`,
      typeof meaning === 'string' ? meaning : meaning[0],
    ]),
  ]);
  return [
    `employee-gateway ${version}: a GraphQL gateway for a Tarantool replica set`,
    '',
    'Usage: employee-gateway <command>',
    '',
    ...alignColumns([...rows, ['  --help', 'Show this help'], ['  --version', 'Show the version']]),
    '',
    'Settings are environment variables, such as CLUSTER_CONFIG, the path of the config.yaml of the nodes.',
    'Without it, the commands use the config.yaml in this folder or above, or else an example.',
    'Only start and token also read the .env of the project.',
    `Documentation: ${packageRoot}docs`,
  ].join('\n');
}
