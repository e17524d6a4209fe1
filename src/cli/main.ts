import { setSourceMapsSupport } from 'node:module';
import { type CommandInvocation, parseCommandLine } from './command-line.js';
import { exitCodes } from './exit-codes.js';
import { runCommand } from './run-command.js';
import { commandsByName } from './commands.js';

// Stack traces have the lines of the TypeScript sources. The package itself is in node_modules.
setSourceMapsSupport(true, { nodeModules: true, generatedCode: true });

const commandLine = parseCommandLine(process.argv.slice(2));
switch (commandLine.kind) {
  case 'run':
    await runAndExit(commandLine);
    break;
  case 'information':
    process.stdout.write(commandLine.text);
    break;
  case 'invalid':
    process.stderr.write(commandLine.text);
    process.exitCode = exitCodes.invalidUsage;
    break;
  default:
    commandLine satisfies never;
}

async function runAndExit({ command, load, args }: CommandInvocation): Promise<never> {
  await runCommand(async (shutdown) => {
    const { projectSettings = 'while start runs' } = commandsByName.get(command) ?? {};
    if (projectSettings !== 'never') {
      const { loadProjectSettings } = await import('./project-settings.js');
      await loadProjectSettings(projectSettings, args);
    }

    const handler = await load();
    return handler(args, shutdown);
  });

  // `serve` flushes its log itself, with a time limit, because the reader of the log can be stalled.
  if (command !== 'serve') await Promise.all([flush(process.stdout), flush(process.stderr)]);

  // A pending DNS lookup, or a timer or socket of the project's custom operations, would keep the process alive.
  process.exit();
}

/** Resolves when all earlier output is written. `process.exit` drops what a pipe has not taken yet. */
function flush(stream: NodeJS.WriteStream): Promise<unknown> {
  return new Promise((resolve) => stream.write('', resolve));
}
