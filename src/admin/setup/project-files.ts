import { createHash } from 'node:crypto';
import { appendFile, mkdir, readFile, rm, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { getErrorMessage, OperatorError } from '../../base/errors.js';
import { asObject } from '../../base/json.js';
import { packageRoot } from '../../base/package-root.js';

/** A file that `setup` generates. Its path is relative to the project. */
export interface GeneratedFile {
  readonly path: string;
  readonly text: string;
  /** True if the text has all edits of the user, and so can replace the edited file. */
  readonly includesEdits?: boolean;
}

/**
 * What has happened to a file.
 * - `kept`: the user has edited the file, and `setup` has no change for it.
 * - `conflict`: the user has edited the file, and the change of `setup` is in a `.new` file beside it.
 */
export type FileOutcome = 'written' | 'unchanged' | 'kept' | 'conflict';

export const computeChecksum = (text: string): string => createHash('sha256').update(text).digest('hex');

/** Reads a file of this package, which a project gets at the same path. */
export async function readShippedFile(path: string): Promise<GeneratedFile> {
  return { path, text: await readFile(join(packageRoot, path), 'utf8') };
}

/** Reads and writes files by their path in a project. All methods reject with OperatorError. */
export class ProjectFiles {
  readonly #folder: string;

  constructor(folder: string) {
    this.#folder = folder;
  }

  /** Resolves to null if the file does not exist. */
  async read(path: string): Promise<string | null> {
    try {
      return await readFile(join(this.#folder, path), 'utf8');
    } catch (cause) {
      if (asObject(cause)['code'] === 'ENOENT') return null;
      throw new OperatorError(`Cannot read ${path}`, [getErrorMessage(cause)], { cause });
    }
  }

  /**
   * Writes a file, unless it has this content already. The file is written in place: a container that mounts a single file would not
   * see a replacement.
   */
  async write({ path, text }: GeneratedFile): Promise<FileOutcome> {
    const current = await this.read(path);
    if (current === text) return 'unchanged';

    const fullPath = join(this.#folder, path);
    try {
      await mkdir(dirname(fullPath), { recursive: true });
      // deploy.sh runs `setup`, and its shell would go on reading in the middle of the new text.
      if (path.endsWith('.sh')) await rm(fullPath, { force: true });
      // Git has no copy of a secret. Appending cannot lose the former content, even on a full disk.
      const extendsSecret = path.endsWith('.env') && current !== null && text.startsWith(current);
      if (extendsSecret) await appendFile(fullPath, text.slice(current.length));
      else await writeFile(fullPath, text, { mode: chooseMode(path) });
      return 'written';
    } catch (cause) {
      throw new OperatorError(`Cannot write ${path}`, [getErrorMessage(cause)], { cause });
    }
  }

  /** Writes a file that belongs to the user from then on. */
  async create(file: GeneratedFile): Promise<FileOutcome> {
    const exists = (await this.read(file.path)) !== null;
    return exists ? 'unchanged' : this.write(file);
  }

  /** Brings a file up to date, unless the user has edited it. `lastChecksum` is that of the text which the previous run has generated. */
  async update(file: GeneratedFile, lastChecksum: string | undefined): Promise<FileOutcome> {
    const newPath = `${file.path}.new`;
    const current = await this.read(file.path);
    const isEdited = current !== null && current !== file.text && computeChecksum(current) !== lastChecksum;
    if (!isEdited || file.includesEdits === true) {
      await rm(join(this.#folder, newPath), { force: true });
      return this.write(file);
    }

    if (computeChecksum(file.text) !== lastChecksum) await this.write({ path: newPath, text: file.text });
    // The user ends a conflict by deleting the `.new` file.
    return (await this.read(newPath)) === null ? 'kept' : 'conflict';
  }
}

function chooseMode(path: string): number {
  if (path.endsWith('.env')) return 0o600;
  return path.endsWith('.sh') ? 0o755 : 0o644;
}
