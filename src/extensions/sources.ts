import { readdir, realpath, stat } from 'node:fs/promises';
import { join } from 'node:path';
import { getErrorMessage, OperatorError } from '../base/errors.js';

/** Maps the real path of each source file to the path at which it was found. The two differ behind a symbolic link. */
export type SourcePaths = ReadonlyMap<string, string>;

/** Matches hidden files, the `#` files that editors create, node_modules, type declarations and tests. */
const ignoredNamePattern = /^[.#]|^node_modules$|\.(d|test|spec)\.[cm]?[jt]sx?$/;
/** Matches the extensions of JavaScript and TypeScript, including those with JSX. */
const sourceExtensionPattern = /\.([cm]?[jt]s|[jt]sx)$/;

/**
 * Finds the source files in a folder and its subfolders, sorted by name. Follows symbolic links, and lists each file once.
 * A broken link is listed like a file, so that loading it reports the problem. Rejects with OperatorError.
 */
export async function findSources(root: string): Promise<SourcePaths> {
  const sources = new Map<string, string>();
  const visitedFolders = new Set<string>();

  const visit = async (path: string): Promise<void> => {
    const status = await stat(path).catch(() => null);
    const realPath = status === null ? path : await realpath(path);

    if (status?.isDirectory() && !visitedFolders.has(realPath)) {
      visitedFolders.add(realPath);
      const names = await readdir(path);
      for (const name of names.toSorted()) {
        if (!ignoredNamePattern.test(name)) await visit(join(path, name));
      }
    } else if (sourceExtensionPattern.test(path) && !sources.has(realPath)) {
      sources.set(realPath, path);
    }
  };

  await visit(root).catch((cause: unknown) => {
    throw new OperatorError('Cannot read the operations', [getErrorMessage(cause)], { cause });
  });
  return sources;
}
