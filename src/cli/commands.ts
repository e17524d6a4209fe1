import { backupCommands } from './backup/commands.js';
import { restoreOptions } from './backup/restore-options.js';
import {
  type CommandDefinition,
  type CommandDefinitions,
  environmentOption,
  operatorOptions,
} from './command.js';
import { historyCommands } from './history/commands.js';
import { fileCommands, readingOptions } from './import-export/commands.js';
import { nodeCommands } from './nodes/commands.js';
import { defineTimeoutOption } from './nodes/timeout.js';
import { taskCommands } from './tasks/commands.js';

const confirmTypeOption = {
  '--confirm-type': {
    placeholder: 'space.field',
    description: 'Confirm that custom code is ready for another type of this field. Repeatable',
  },
};

const developmentCommands: CommandDefinitions = {
  init: {
    summary: 'Create a project in this folder',
    details: 'Writes config.yaml, a README, an example operation and its test. Overwrites nothing.',
    options: {
      '--from': {
        placeholder: 'folder',
        description: 'Declare a space for each file of this folder, in place of the example',
      },
      '--from-config': {
        placeholder: 'file',
        description: 'Create it in a new folder, with the nodes and passwords of this Tarantool config.yaml',
      },
      '--devcontainer': { description: 'Also write a dev container, for macOS or Windows' },
      ...readingOptions,
    },
    example: 'init --from data',
    projectSettings: 'never',
    load: async () => (await import('./init.js')).runInitCommand,
  },
  adopt: {
    summary: 'Print a config.yaml for an existing cluster, or for files',
    details: 'For a cluster, also reports which features work with its nodes. Changes nothing.',
    operands: { '[host:port...]': 'The address of each node' },
    options: {
      '--user': { placeholder: 'name', description: 'Log in as this user', default: 'TARANTOOL_USER' },
      '--password-file': {
        placeholder: 'file',
        description: 'Read the password from this file',
        default: 'TARANTOOL_PASSWORD_FILE or TARANTOOL_PASSWORD',
      },
      ...environmentOption,
      '--files': { placeholder: 'folder', description: 'Declare a space for each file of this folder' },
      ...readingOptions,
    },
    example: 'adopt db1:3301 db2:3301 --user reader --password-file secret',
    projectSettings: 'never',
    load: async () => (await import('./adopt.js')).runAdoptCommand,
  },
  start: {
    summary: 'Run the nodes and the gateway on this machine',
    details:
      'For development. Settings come from the environment and the .env of the project, such as PORT (default: 4000), and TARANTOOL, the program that runs the nodes.',
    options: {
      '--from': {
        placeholder: 'backup',
        description: 'Start from the backup or the archive in this folder. DATA_DIR must not contain data',
      },
      ...restoreOptions,
      ...confirmTypeOption,
    },
    example: 'start --from backups/monday',
    // `start` loads .env itself, and takes no settings from another `start`.
    projectSettings: 'never',
    load: async () => (await import('./start.js')).runStartCommand,
  },
  token: {
    summary: 'Print a token for development',
    details: 'The token is valid only with the start command in this project, never with serve.',
    options: {
      '--sub': { placeholder: 'subject', description: 'The user, such as ann' },
      '--role': {
        placeholder: 'role',
        description: 'A role of the project. Repeatable',
      },
      '--permission': {
        placeholder: 'permission',
        description:
          'A permission. Repeatable. If config.yaml has no key "access", a token without permissions gets the set "default", which reads and writes all spaces',
      },
      '--claim': {
        placeholder: 'name=value',
        description: 'A claim, whose value is JSON or a string. A repeated name makes a list',
      },
      '--unrestricted': {
        description: 'Print a token that has all permissions and bypasses row-level rules',
      },
    },
    example: 'token --sub ann --claim tenant=acme',
    load: async () => (await import('./token.js')).runTokenCommand,
  },
  types: {
    summary: 'Write the TypeScript types of the spaces',
    details: 'The file is operations/spaces.d.ts.',
    options: environmentOption,
    example: 'types',
    projectSettings: 'always',
    load: async () => (await import('./types.js')).runTypesCommand,
  },
  schema: {
    summary: 'Print the GraphQL schema',
    options: environmentOption,
    example: 'schema',
    projectSettings: 'always',
    load: async () => (await import('./schema.js')).runSchemaCommand,
  },
};

const deploymentCommands: CommandDefinitions = {
  setup: {
    summary: 'Write the files for production into deploy/',
    details:
      'A repetition remembers the hosts and options, keeps the passwords, and overwrites no edit. Exit code 1: a file that you have edited needs a change. Merge <file>.new into it.',
    operands: { '[host...]': 'For systemd: one server, or the host of each node in config.yaml' },
    options: {
      '--gateway': {
        placeholder: 'host',
        description: 'Run a gateway on this host. Repeatable',
        default: 'the first two hosts',
      },
      '--proxy': {
        placeholder: 'host',
        description: 'Run HAProxy on this host. Repeatable',
        default: 'the hosts of the gateways',
      },
      '--archive': {
        placeholder: 'host',
        description: 'Keep the archive on this host, or none',
        default: 'the last host',
      },
      '--certificate': {
        placeholder: 'path',
        description: 'Serve HTTPS with this PEM file, which is on the hosts of the proxies',
        default: 'none',
      },
      '--expose': {
        placeholder: 'path',
        description:
          'Forward this path besides /graphql and /routes, or / for all. Repeatable. Replaces the earlier paths',
        default: 'none',
      },
      '--staff': {
        placeholder: 'network',
        description: 'Forward all paths for this network. Repeatable. Replaces the earlier networks',
        default: 'none',
      },
      '--platform': {
        placeholder: 'name',
        description: 'systemd, compose or kubernetes',
        default: 'systemd',
      },
      '--new-passwords': { description: 'Generate passwords again if their file is missing' },
      '--quiet': { description: 'Print only the written files and the problems' },
    },
    example: 'setup db1 --certificate /etc/ssl/private/api.pem',
    projectSettings: 'never',
    load: async () => (await import('./setup.js')).runSetupCommand,
  },
  serve: {
    summary: 'Run only the gateway, until SIGTERM or Ctrl-C',
    details: 'Settings come from environment variables: see docs/configuration.md.',
    options: {},
    example: 'serve',
    projectSettings: 'never',
    load: async () => (await import('./serve.js')).runServeCommand,
  },
  check: {
    summary: 'Check the nodes and the settings',
    details: 'Exit code 1: errors found; 2: invalid settings.',
    options: {
      '--settings': { description: 'Check only the settings, without connecting to the nodes' },
      '--rows': { description: 'Also compare the contents of all rows on the nodes of each replica set' },
      '--json': { description: 'Print JSON' },
      ...environmentOption,
    },
    example: 'check --environment-file gateway.env',
    load: async () => (await import('./check.js')).runCheckCommand,
  },
  plan: {
    summary: 'Show what a release would change',
    details: 'Changes nothing. Exit code 1: something prevents the release.',
    options: {
      '--all-constraints': { description: 'Test the stored rows against all constraints, not only new ones' },
      '--positions': { description: 'Show only the stored names and positions of the fields' },
      ...confirmTypeOption,
      ...operatorOptions,
    },
    example: 'plan --password-file secret',
    load: async () => (await import('./release.js')).runPlanCommand,
  },
  release: {
    summary: 'Apply changed files without a restart',
    details: 'Each gateway loads the files from its own host. The nodes get the spaces from this command.',
    options: { ...confirmTypeOption, ...defineTimeoutOption('release'), ...operatorOptions },
    example: 'release --timeout 120',
    load: async () => (await import('./release.js')).runReleaseCommand,
  },
  upgrade: {
    summary: 'Prepare the cluster for the nodes of this version',
    details: 'Run it before you restart the nodes with a new package. It changes no space and no row.',
    options: operatorOptions,
    example: 'upgrade --password-file secret',
    load: async () => (await import('./upgrade.js')).runUpgradeCommand,
  },
  topology: {
    summary: 'Show the nodes, the leader and replication',
    details: 'Exit code 1: no writable leader.',
    options: { '--json': { description: 'Print JSON' }, ...environmentOption },
    example: 'topology --json',
    load: async () => (await import('./topology.js')).runTopologyCommand,
  },
};

/** All commands of `employee-gateway`, under the headings of `--help`. */
export const commandGroups = [
  { heading: 'Develop:', commands: developmentCommands },
  { heading: 'Operate:', commands: { ...deploymentCommands, ...taskCommands, ...nodeCommands } },
  { heading: 'Manage data:', commands: { ...fileCommands, ...historyCommands, ...backupCommands } },
];

export const commandsByName: ReadonlyMap<string, CommandDefinition> = new Map(
  commandGroups.flatMap(({ commands }) => Object.entries(commands)),
);
