import { packageRoot } from '../package-root.js';
import { alignColumns } from '../terminal.js';
import type { AdoptArguments } from './adopt.js';
import type { Shutdown } from './run-command.js';
import type { TokenArguments } from './token.js';
import type { TransferArguments } from './transfer.js';

/** What follows the name of a command. */
interface Arguments extends AdoptArguments, TokenArguments, Pick<TransferArguments, 'operands'> {
  readonly options: readonly string[];
}

interface Command {
  readonly summary: string;
  /** The names of the words that it requires. */
  readonly operands?: readonly string[];
  readonly options: Readonly<Record<string, string>>;
  /** Resolves to the exit code. Each command is loaded only when it runs. */
  readonly run: (shutdown: Shutdown, args: Arguments) => Promise<number>;
}

const environmentOption = {
  '--environment-file': 'Take the settings from the file that follows, as a systemd service does',
};

const operatorOptions = {
  '--user': 'Log in as the user that follows, who has the role super, instead of admin',
  '--password-file': 'Read its password from the file that follows, instead of config.yaml',
  ...environmentOption,
};

/** The commands of `employee-gateway`, in the order of `--help`. */
export const commands = {
  init: {
    summary: 'Write config.yaml, an example operation and its test into this folder. Overwrites nothing',
    options: {},
    run: async () => (await import('./init.js')).init(),
  },
  adopt: {
    summary: 'Print a config.yaml for the running nodes at HOST:PORT..., and what works. Changes nothing',
    options: {
      '--user': 'Log in as the user that follows, instead of TARANTOOL_USER',
      '--password-file': 'Read the password from the file that follows, instead of TARANTOOL_PASSWORD',
      ...environmentOption,
    },
    run: async (_, args) => (await import('./adopt.js')).adopt(args),
  },
  start: {
    summary: 'Run the nodes and the gateway on this machine, for development',
    options: {},
    run: async (shutdown) => (await import('./start.js')).start(shutdown),
  },
  token: {
    summary: 'Print a token that start accepts in this project, and serve never',
    options: {
      '--sub': 'The subject that follows, such as ann',
      '--role': 'A role of JWT_ROLE_PERMISSIONS. Repeatable',
      '--permission': 'A permission. Repeatable. Without any: default, which reads and writes all spaces',
      '--claim': 'A claim, such as tenant=acme; the value is JSON or text. A repeated name makes a list',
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
    run: async (_, args) => (await import('./check.js')).check(args.options, args.environmentFile),
  },
  plan: {
    summary:
      'Show what a release of these files would do. Changes nothing. Exit code 1: something is in the way',
    options: { '--positions': 'Show only the stored names and positions of the fields', ...operatorOptions },
    run: async ({ signal }, args) => (await import('./release.js')).plan(signal, args),
  },
  release: {
    summary: 'Have the nodes and the gateways serve the files on their hosts, without a restart',
    options: operatorOptions,
    run: async ({ signal }, args) => (await import('./release.js')).release(signal, args),
  },
  topology: {
    summary: 'Show the nodes, the leader and replication. Exit code 1: no writable leader',
    options: { '--json': 'Print JSON', ...environmentOption },
    run: async ({ signal }, args) =>
      (await import('./topology.js')).topology(signal, args.options, args.environmentFile),
  },
  export: {
    summary: 'Print the rows of a space as CSV or JSON Lines',
    operands: ['SPACE'],
    options: {
      '--output': 'Write the file that follows instead. It has this name only when it is complete',
      '--format': 'csv or jsonl. The default is jsonl for a file with this ending, else csv',
      '--filter': 'The filter of the list as JSON, such as {"name":{"startsWith":"A"}}',
      '--order-by': 'Its order as JSON, such as {"field":"NAME","direction":"DESC"}',
      '--columns': 'Only these fields, such as id,name',
      '--delimiter': 'comma, semicolon or tab',
      '--decimal': 'point or comma',
      ...environmentOption,
    },
    run: async ({ signal }, args) => (await import('./export.js')).exportSpace(signal, args),
  },
  import: {
    summary: 'Add the rows of a CSV or JSON Lines file. Repeat it to go on. Exit code 1: problems found',
    operands: ['SPACE', 'FILE'],
    options: {
      '--dry-run': 'List all problems, and write nothing',
      '--upsert': 'Update the rows whose id is stored, and add the others',
      '--by': 'The same by another unique key, such as email or tenant,email',
      '--skip-invalid': 'Write the valid rows even if others have problems',
      '--format': 'csv or jsonl. The default is jsonl for a file with this ending, else csv',
      '--ignore': 'Skip these columns, such as notes,total',
      '--encoding': 'Such as utf-8 or windows-1252, if the file does not tell',
      '--delimiter': 'comma, semicolon, tab or pipe',
      '--decimal': 'point or comma, for numbers such as 1.234',
      '--dates': 'dmy, mdy or ymd, for dates such as 03/04/2025',
      '--century': 'The first of the hundred years that two digits can mean: 1900, 1930, 1970 or 2000',
      '--timezone': 'For times without an offset, such as UTC or Europe/Berlin',
      '--state': 'Record the progress in the file that follows, instead of FILE.SPACE.import',
      '--restart': 'Forget the recorded progress, and begin again',
      '--resume-at': 'Go on at this line, if the nodes no longer know about the last batch',
      ...environmentOption,
    },
    run: async ({ signal }, args) => (await import('./import.js')).importFile(signal, args),
  },
  schema: {
    summary: 'Print the GraphQL schema',
    options: environmentOption,
    run: async (_, { environmentFile }) => {
      const { buildGatewaySchema, printGatewaySchema, printSubgraph } =
        await import('../graphql/build-schema.js');
      const { printWarnings, readCommandConfiguration } = await import('./command-configuration.js');
      const { loadProject } = await import('../operations/load.js');
      const configuration = await readCommandConfiguration(environmentFile);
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
} as const satisfies Record<string, Command>;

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

/** What follows an option. Not --env-file, which Node.js takes for its own option, even after the name of the script. */
const optionValues = new Map([
  ['--environment-file', 'a path'],
  ['--password-file', 'a path'],
  ['--user', 'a name'],
  ['--output', 'a path'],
  ['--format', 'csv or jsonl'],
  ['--filter', 'JSON'],
  ['--order-by', 'JSON'],
  ['--columns', 'names of fields'],
  ['--delimiter', 'comma, semicolon or tab'],
  ['--decimal', 'point or comma'],
  ['--sub', 'a subject'],
  ['--role', 'a role'],
  ['--permission', 'a permission'],
  ['--claim', 'name=value'],
  ['--by', 'the fields of a unique key'],
  ['--ignore', 'names of columns'],
  ['--encoding', 'an encoding'],
  ['--dates', 'dmy, mdy or ymd'],
  ['--century', 'a year'],
  ['--timezone', 'a time zone'],
  ['--state', 'a path'],
  ['--resume-at', 'a line'],
]);

function parseArguments(command: CommandName, args: readonly string[]): CommandLine {
  const words = args.flatMap((word) => word.split(/(?<=^--[a-z-]+)=/));
  const valueOf = (option: string) => words.findLast((_, index) => words[index - 1] === option);
  const others = words.filter((_, index) => !optionValues.has(words[index - 1] ?? ''));
  const { operands: names }: Command = commands[command];
  const positional = others.filter((word) => !word.startsWith('-'));
  const addresses = command === 'adopt' ? positional : undefined;
  const operands = names && positional;
  const options = others.filter((word) => !(addresses ?? operands)?.includes(word));
  const unknown = options.find((option) => !Object.hasOwn(commands[command].options, option));
  if (unknown !== undefined)
    return { kind: 'invalid', problem: `Unknown option ${JSON.stringify(unknown)} of ${command}` };
  const given = words.flatMap((word, index) =>
    optionValues.has(word) ? [[word, words[index + 1]] as const] : [],
  );
  const [missing] = given.find(([, value]) => value === undefined || optionValues.has(value)) ?? [];
  if (missing !== undefined)
    return { kind: 'invalid', problem: `${missing} needs ${optionValues.get(missing)}` };
  if (names !== undefined && positional.length !== names.length)
    return { kind: 'invalid', problem: `${command} needs ${names.join(' ')}` };
  const [environmentFile, passwordFile, user] = [...optionValues.keys()].map(valueOf);
  const hasValues = command === 'token' || names !== undefined;
  const values = hasValues ? given.map(([option, value = '']) => [option, value] as const) : undefined;
  return { kind: 'run', command, options, addresses, operands, environmentFile, passwordFile, user, values };
}

const isCommand = (name: string): name is CommandName => Object.hasOwn(commands, name);

export function renderHelp(version: string): string {
  const rows = Object.entries<Command>(commands).flatMap(([name, { summary, operands = [], options }]) => [
    [`  ${[name, ...operands].join(' ')}`, summary],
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
    'Without it, the commands use the config.yaml in this folder or above, or else an example.',
    'Only start and token also read the .env of the project.',
    `Documentation: ${packageRoot}docs`,
  ].join('\n');
}
