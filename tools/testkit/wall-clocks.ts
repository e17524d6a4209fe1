import { existsSync, readdirSync, renameSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { OperatorError } from '../../src/base/errors.js';

/** Returns the path of libfaketime, which Debian keeps in a folder named after the architecture. */
export function findFaketime(): string | undefined {
  const folders = ['', ...readdirSync('/usr/lib')];
  const paths = folders.map((folder) => join('/usr/lib', folder, 'faketime/libfaketimeMT.so.1'));
  return paths.find((path) => existsSync(path));
}

/** Gives processes wall clocks of their own, as on separate hosts. Their monotonic clocks stay real. */
export class WallClocks {
  readonly #directory: string;

  /** `directory` gets a file for each host. */
  constructor(directory: string) {
    this.#directory = directory;
  }

  /** Sets the clock of a host to the real time, and returns the variables for its processes. @throws OperatorError without libfaketime */
  addHost(host: string): Record<string, string> {
    const library = findFaketime();
    if (library === undefined)
      throw new OperatorError('libfaketime is missing', ['install the package faketime']);
    this.set(host, 0);
    return {
      LD_PRELOAD: library,
      FAKETIME_TIMESTAMP_FILE: this.#getPath(host),
      FAKETIME_CACHE_DURATION: '1',
      FAKETIME_DONT_FAKE_MONOTONIC: '1',
      FAKETIME_FORCE_MONOTONIC_FIX: '0',
      NO_FAKE_STAT: '1',
    };
  }

  /** The processes of the host see the step within two seconds. */
  set(host: string, aheadSeconds: number): void {
    const path = this.#getPath(host);
    writeFileSync(`${path}~`, aheadSeconds < 0 ? `${aheadSeconds}\n` : `+${aheadSeconds}\n`);
    renameSync(`${path}~`, path);
  }

  #getPath(host: string): string {
    return join(this.#directory, `${host}.clock`);
  }
}
