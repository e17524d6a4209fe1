import type { CommandArguments } from './command-arguments.js';
import type { Shutdown } from './run-command.js';

export interface OptionDefinition {
  /** The name of the option's value in the help, such as `file`. An option without a placeholder takes no value. */
  readonly placeholder?: string;
  readonly description: string;
  /** What applies without the option. Only the help uses this: the command applies its defaults itself. */
  readonly default?: string | number;
}

/** Options by their name, such as `--json`. */
export type OptionDefinitions = Readonly<Record<string, OptionDefinition>>;

/** The syntax, help and implementation of one command of `employee-gateway`. */
export interface CommandDefinition {
  /** The command's line in the list of all commands. */
  readonly summary: string;
  /** Sentences that follow the summary in the command's own help. */
  readonly details?: string;
  /** Descriptions of the positional arguments, by their syntax: `<required>`, `[optional]` or `<several...>`. */
  readonly operands?: Readonly<Record<string, string>>;
  readonly options: OptionDefinitions;
  /** A typical command line, without the name of the program. */
  readonly example: string;
  /**
   * When the command gets the settings of `start`, including `.env`, unless the user gives explicit settings. Default: while `start`
   * runs, so that a leftover `.env` cannot change a command in production.
   */
  readonly projectSettings?: 'always' | 'while start runs' | 'never';
  /** Imports the implementation, so that no command pays for loading the others. */
  readonly load: () => Promise<CommandHandler>;
}

/** Runs a command, and resolves to its exit code. */
type CommandHandler = (args: CommandArguments, shutdown: Shutdown) => Promise<number>;

/** Commands by their name, in the order of the help. */
export type CommandDefinitions = Readonly<Record<string, CommandDefinition>>;

/** The name is not --env-file, because Node.js takes that for its own option, even after the name of the script. */
export const environmentOption: OptionDefinitions = {
  '--environment-file': {
    placeholder: 'file',
    description: 'Read the settings from this file, in the format of a systemd EnvironmentFile',
  },
};

export const defaultOperatorUser = 'admin';

/** The options of commands that need more privileges on the nodes than the gateway's Tarantool user has. */
export const operatorOptions: OptionDefinitions = {
  '--user': {
    placeholder: 'name',
    description: 'Log in as this user, who needs the role super',
    default: defaultOperatorUser,
  },
  '--password-file': {
    placeholder: 'file',
    description: 'Read the password from this file',
    default: 'the password in config.yaml',
  },
  ...environmentOption,
};
