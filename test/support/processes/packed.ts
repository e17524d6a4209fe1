import { execFile } from 'node:child_process';
import { mkdir, mkdtemp, readFile, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { packageRoot } from '../../../src/base/package-root.js';

const run = promisify(execFile);

let tarball: Promise<string> | undefined;

async function pack(): Promise<string> {
  const folder = join(packageRoot, 'dist/.packed');
  await mkdir(folder, { recursive: true });
  const { stdout } = await run('npm', ['pack', '--silent', '--pack-destination', folder], {
    cwd: packageRoot,
  });
  return join(folder, stdout.trim().split('\n').at(-1) ?? '');
}

/** Resolves to the path of the tarball of `npm pack`, which the test files of a process share. */
export function packOnce(): Promise<string> {
  tarball ??= pack();
  return tarball;
}

/** The package as `npm pack` makes it, unpacked in a place of its own. */
export class PackedGateway {
  readonly #place: string;
  /** Paths of the files in it. */
  readonly files: readonly string[];

  private constructor(place: string, files: readonly string[]) {
    this.#place = place;
    this.files = files;
  }

  static async make(): Promise<PackedGateway> {
    const place = await mkdtemp(join(tmpdir(), 'packed-'));
    const archive = await packOnce();
    const listed = await run('tar', ['-xvzf', archive, '-C', place]);
    const files = listed.stdout.trim().split('\n');
    return new PackedGateway(
      place,
      files.map((file) => file.replace(/^package\//, '')),
    );
  }

  get directory(): string {
    return join(this.#place, 'package');
  }

  /** What npm runs of it. */
  get program(): string {
    return join(this.directory, 'dist/bundled/employee-gateway.js');
  }

  /** `npx employee-gateway ...`: resolves to what it prints; never asks a registry. */
  async npx(...args: readonly string[]): Promise<string> {
    const { stdout } = await run('npx', ['--no', '--', 'employee-gateway', ...args], { cwd: this.directory });
    return stdout;
  }

  /** What the program prints, without npm in between. */
  async run(...args: readonly string[]): Promise<string> {
    return (await run(process.execPath, [this.program, ...args])).stdout;
  }

  read(file: string): Promise<string> {
    return readFile(join(this.directory, file), 'utf8');
  }

  remove(): Promise<void> {
    return rm(this.#place, { recursive: true });
  }
}
