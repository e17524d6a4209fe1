import { type ChildProcess, spawn } from 'node:child_process';
import { packageRoot } from '../../../src/base/package-root.js';
import { waitFor } from '../../../tools/testkit/wait-for.js';

/** A command of ours as a real process, with all that it has printed. */
export class Launched {
  readonly #child: ChildProcess;
  readonly #exit: Promise<number | NodeJS.Signals | null>;
  #output = '';

  constructor(command: readonly string[], environment: NodeJS.ProcessEnv, cwd = packageRoot) {
    const [program = '', ...args] = command;
    const child = spawn(program, args, {
      cwd,
      env: environment,
      stdio: ['ignore', 'pipe', 'pipe'],
    });
    const keep = (chunk: Buffer) => {
      this.#output += chunk.toString();
    };
    child.stdout.on('data', keep);
    child.stderr.on('data', keep);
    this.#child = child;
    // `close`, not `exit`: everything has been printed by then.
    this.#exit = new Promise((resolve) => child.once('close', (code, signal) => resolve(code ?? signal)));
  }

  get output(): string {
    return this.#output;
  }

  get pid(): number {
    return this.#child.pid ?? 0;
  }

  get hasEnded(): boolean {
    return this.#child.exitCode !== null || this.#child.signalCode !== null;
  }

  signal(signal: NodeJS.Signals): void {
    this.#child.kill(signal);
  }

  /** Resolves to the match once it is in the output; rejects with all of the output when the process ends without. */
  async waitForOutput(pattern: RegExp, timeoutMs = 30_000): Promise<RegExpExecArray> {
    const found = () => pattern.exec(this.#output) ?? (this.hasEnded ? 'ended' : null);
    const match = await waitFor(`${pattern} is printed`, found, { timeoutMs }).catch((error: unknown) => {
      throw new Error(`It printed only:\n${this.#output}`, { cause: error });
    });
    if (match === 'ended') throw new Error(`It ended without printing ${pattern}:\n${this.#output}`);
    return match;
  }

  /** Resolves to the exit code, or the signal, when the process is gone. */
  exit(): Promise<number | NodeJS.Signals | null> {
    return this.#exit;
  }
}
