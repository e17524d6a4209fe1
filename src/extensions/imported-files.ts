import { statSync } from 'node:fs';

/**
 * Records each path at which the code of a project has looked for a file, whether the file exists or not. The development
 * server polls these paths, and reloads the project when a file changes.
 */
export class ImportedFiles {
  /** The change time that each file had at its first import. Undefined for a file that was missing. */
  readonly #initialChangeTimes = new Map<string, number | undefined>();

  /** Records a path. Call this before reading the file, so that a change during the read is noticed. */
  add(path: string): void {
    if (!this.#initialChangeTimes.has(path)) this.#initialChangeTimes.set(path, readChangeTime(path));
  }

  /** Returns the paths of the files that were written, created or removed since their first import. */
  findChanged(): readonly string[] {
    const paths = [...this.#initialChangeTimes.keys()];
    return paths.filter((path) => readChangeTime(path) !== this.#initialChangeTimes.get(path));
  }
}

/** Returns the ctime of a file in milliseconds. Undefined if the path is missing, inaccessible, or no regular file. */
function readChangeTime(path: string): number | undefined {
  try {
    const file = statSync(path, { throwIfNoEntry: false });
    return file?.isFile() ? file.ctimeMs : undefined;
  } catch {
    return undefined;
  }
}
