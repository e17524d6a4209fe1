import type { Shutdown } from './run-command.js';

/** What follows the name of a command. */
export interface Arguments {
  readonly operands: readonly string[];
  /** The names of all given options. */
  readonly options: readonly string[];
  /** Each use of an option that has a value. */
  readonly values: readonly (readonly [option: string, value: string])[];
}

/** Its line of `--help`; for one with a value, also what that must be. */
type Option = string | readonly [meaning: string, value: string];

export interface Command {
  readonly summary: string;
  /** The names of its words. `[ID]` is optional, and `[NAME...]` stands for any number. */
  readonly operands?: readonly string[];
  readonly options: Readonly<Record<string, Option>>;
  /** Resolves to the exit code. Each command is loaded only when it runs. */
  readonly run: (shutdown: Shutdown, args: Arguments) => Promise<number>;
}

export type Commands = Readonly<Record<string, Command>>;

/** That of its last use. */
export const valueOf = ({ values }: Arguments, option: string): string | undefined =>
  values.findLast(([name]) => name === option)?.[1];

export const environmentFileOf = (args: Arguments): string | undefined => valueOf(args, '--environment-file');

/** Not --env-file, which Node.js takes for its own option, even after the name of the script. */
export const environmentOption = {
  '--environment-file': ['Take the settings from the file that follows, as a systemd service does', 'a path'],
} as const;

export const operatorOptions = {
  '--user': ['Log in as the user that follows, who has the role super, instead of admin', 'a name'],
  '--password-file': ['Read its password from the file that follows, instead of config.yaml', 'a path'],
  ...environmentOption,
} as const;
