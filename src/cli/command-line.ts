import { Command, CommanderError } from 'commander';
import { packageRoot, readPackageVersion } from '../base/package-root.js';
import type { CommandArguments } from './command-arguments.js';
import { CommandParser } from './command-parser.js';
import type { CommandDefinition } from './command.js';
import { commandGroups, commandsByName } from './commands.js';

/** A valid command line that names a command. */
export interface CommandInvocation {
  readonly kind: 'run';
  readonly command: string;
  readonly load: CommandDefinition['load'];
  readonly args: CommandArguments;
}

/** The help, the version, or the explanation of an invalid command line. The text ends with a newline. */
interface CommandLineReply {
  readonly kind: 'information' | 'invalid';
  readonly text: string;
}

interface ParserListeners {
  readonly onOutput: (text: string) => void;
  readonly onInvocation: (invocation: CommandInvocation) => void;
}

const overviewFooter = `
Run employee-gateway help <command> for its options and an example.
Settings are environment variables. start, token, types and schema also read
.env. Commands that work on nodes or backups read it only while start runs.
Without CLUSTER_CONFIG, config.yaml is in this folder or above, or an example.
Documentation: ${packageRoot}docs`;

/** Parses the words after the program's name. Prints nothing, and runs nothing. */
export function parseCommandLine(words: readonly string[]): CommandInvocation | CommandLineReply {
  let text = '';
  let invocation: CommandInvocation | undefined;
  const program = createProgram({
    onOutput(output) {
      text += output;
    },
    onInvocation(parsed) {
      invocation = parsed;
    },
  });

  try {
    program.parse(normalizeWords(words), { from: 'user' });
  } catch (error) {
    // Commander throws wherever it would exit, also after the help and the version.
    if (!(error instanceof CommanderError)) throw error;
    if (error.exitCode === 0) return { kind: 'information', text };
  }
  return invocation ?? { kind: 'invalid', text };
}

/** Rewrites the spellings that commander would refuse, or answer with another exit code than scripts expect. */
function normalizeWords(words: readonly string[]): readonly string[] {
  const [first = '', second = ''] = words;
  if (first === 'help') return commandsByName.has(second) ? [second, '--help'] : ['--help'];

  // If the first word is not a command, the other words are dropped. An unknown command is then an error even if --help follows.
  if (!commandsByName.has(first)) return words.slice(0, 1);

  // `npm run gateway -- --check` arrives as `serve --check`.
  if (first === 'serve' && second === '--check') return normalizeWords(['check', ...words.slice(2)]);

  // --help wins even where an option expects its value: a request for help must never run the command.
  const optionWords = words.includes('--') ? words.slice(0, words.indexOf('--')) : words;
  return optionWords.includes('--help') ? [first, '--help'] : words;
}

function createProgram({ onOutput, onInvocation }: ParserListeners): Command {
  const version = readPackageVersion();
  const program = new Command('employee-gateway')
    .usage('<command> [options]')
    .description(`employee-gateway ${version}: a GraphQL gateway for a Tarantool replica set`)
    .version(version, '--version', 'Show the version')
    .helpOption('-h, --help', 'Show this help')
    .helpCommand(false)
    .addHelpText('after', overviewFooter)
    .configureHelp({ subcommandTerm: (command) => command.name() })
    .showHelpAfterError('See employee-gateway --help')
    .enablePositionalOptions()
    .configureOutput({ writeOut: onOutput, writeErr: onOutput })
    .exitOverride();

  for (const { heading, commands } of commandGroups) {
    program.commandsGroup(heading);
    for (const [name, definition] of Object.entries(commands)) {
      const parser = new CommandParser(name, definition, (args) =>
        onInvocation({ kind: 'run', command: name, load: definition.load, args }),
      );
      parser.copyInheritedSettings(program);
      parser.showHelpAfterError(`See employee-gateway ${name} --help`);
      program.addCommand(parser);
    }
  }
  return program;
}
