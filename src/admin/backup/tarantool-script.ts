import { execFile } from 'node:child_process';
import { totalmem } from 'node:os';
import { join, resolve } from 'node:path';
import { createInterface } from 'node:readline';
import { promisify } from 'node:util';
import { OperatorError } from '../../base/errors.js';
import type { ReportProgress } from '../../base/terminal.js';
import { buildLuaPath, bundledApplicationDir, toNodeEnvironment } from '../../node-setup/node-command.js';
import type { TarantoolBinary } from '../../node-setup/tarantool-binary.js';
import { measureLocalLoad } from '../load-progress.js';
import { describeTimeout, runWhileProgressing } from '../waits.js';

/** How long a script may make no visible progress, unless it has much data. Sorting and comparing rows are invisible. */
export const loadTimeoutMs = 600_000;
const maxOutputBytes = 2 ** 26;
/** The share of this machine's memory that Tarantool may use. This is only a limit: Tarantool uses what the rows need. */
const memoryShare = 0.9;
/** The number of lines from the end of Tarantool's output that an error shows. */
const shownErrorLines = 5;

export const getMemoryLimit = (): number => Math.floor(totalmem() * memoryShare);

export const takeLastLines = (output: string): string[] => output.trim().split('\n').slice(-shownErrorLines);

/** A constraint of a space, or the function of an index, can call the Lua modules of the project, as it does on the nodes. */
export const buildScriptEnvironment = (project: string): NodeJS.ProcessEnv => ({
  ...toNodeEnvironment(process.env),
  LUA_PATH: buildLuaPath(resolve(project), process.env),
});

export interface ScriptOptions {
  readonly tarantool: TarantoolBinary;
  /** The folder with the project's Lua modules. */
  readonly project: string;
  readonly signal: AbortSignal;
  readonly onProgress?: ReportProgress;
}

/** A Lua script that opens a copy of data in a Tarantool process of its own. */
interface TarantoolScript {
  /** The path of the script in the Lua application. */
  readonly name: string;
  /** The folder with the data files. */
  readonly folder: string;
  /** The input of the script, which is sent as JSON. */
  readonly request: object;
  /** What an error calls the data, such as "the archive". */
  readonly subject: string;
  readonly onOutputLine?: (line: string) => void;
}

/** Resolves to the output of the script. Rejects with OperatorError. */
export async function runScript(
  { name, folder, request, subject, onOutputLine }: TarantoolScript,
  { tarantool, project, signal, onProgress }: ScriptOptions,
): Promise<string> {
  const running = promisify(execFile)(resolve(tarantool.path), [join(bundledApplicationDir, name)], {
    cwd: folder,
    env: buildScriptEnvironment(project),
    signal,
    killSignal: 'SIGKILL',
    maxBuffer: maxOutputBytes,
  });
  const { stdin, stdout: output } = running.child;
  // The write fails if the process exits early. The exit is reported below.
  stdin?.on('error', () => {});
  stdin?.end(JSON.stringify(request));
  if (output !== null && onOutputLine !== undefined)
    createInterface({ input: output }).on('line', onOutputLine);

  const exited = running.catch((cause: Error & { stderr?: string }) => {
    signal.throwIfAborted();
    const errorText = cause.stderr || cause.message;
    throw new OperatorError(`Tarantool cannot open ${subject}`, takeLastLines(errorText), { cause });
  });
  try {
    const { stdout } = await runWhileProgressing(() => exited, {
      measure: () => measureLocalLoad([running.child.pid], { timeoutMs: loadTimeoutMs, onProgress }),
      createError: (wait) =>
        new OperatorError(`Tarantool has not opened ${subject} after ${describeTimeout(wait)}`, [
          'check the disk and the free memory of this machine, and repeat the command',
        ]),
    });
    return stdout;
  } finally {
    running.child.kill('SIGKILL');
  }
}
