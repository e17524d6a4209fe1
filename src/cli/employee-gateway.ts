#!/usr/bin/env node
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { packageRoot } from '../base/package-root.js';
import { commands, parseCommandLine, renderHelp } from './command-line.js';
import { runCommand } from './run-command.js';

// Stack traces have the lines of the TypeScript sources.
process.setSourceMapsEnabled(true);

const line = parseCommandLine(process.argv.slice(2));
switch (line.kind) {
  case 'run':
    await runCommand((shutdown) => commands[line.command].run(shutdown, line));
    // `serve` has flushed its log, for a limited time: its reader can be stalled.
    if (line.command !== 'serve') await Promise.all([process.stdout, process.stderr].map(flush));
    // A pending DNS lookup, or a timer or socket of the project's operations, would keep the process alive.
    process.exit();
  case 'help':
    process.stdout.write(`${renderHelp(await readVersion())}\n`);
    break;
  case 'version':
    process.stdout.write(`${await readVersion()}\n`);
    break;
  case 'invalid':
    process.stderr.write(`${line.problem}. See employee-gateway --help\n`);
    process.exitCode = 2;
    break;
  default:
    line satisfies never;
}

/** `process.exit` drops what a pipe has not taken yet. */
function flush(stream: NodeJS.WriteStream): Promise<unknown> {
  return new Promise((resolve) => stream.write('', resolve));
}

async function readVersion(): Promise<string> {
  const { version }: { version: string } = JSON.parse(
    await readFile(join(packageRoot, 'package.json'), 'utf8'),
  );
  return version;
}
