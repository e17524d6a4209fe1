import { statSync } from 'node:fs';

/** The paths at which the code of a project has looked for a file, found or not, so that `start` can watch them. */
export class ImportedFiles {
  readonly #firstChangedAt = new Map<string, number | undefined>();

  /** Call this before reading the file. */
  add(path: string): void {
    if (!this.#firstChangedAt.has(path)) this.#firstChangedAt.set(path, changedAt(path));
  }

  /** Those that were written, created or removed since their first import. A new import alone is no change. */
  findChanged(): readonly string[] {
    return [...this.#firstChangedAt].flatMap(([path, first]) => (changedAt(path) === first ? [] : [path]));
  }
}

function changedAt(path: string): number | undefined {
  try {
    const file = statSync(path, { throwIfNoEntry: false });
    return file?.isFile() ? file.ctimeMs : undefined;
  } catch {
    return undefined;
  }
}
