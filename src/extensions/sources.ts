import { readdir, realpath, stat } from 'node:fs/promises';
import { join } from 'node:path';
import { messageOf, OperatorError } from '../base/errors.js';

/** The paths of files in operations/, sorted, by their real paths. */
export type Sources = ReadonlyMap<string, string>;

/** Hidden files, which editors create beside an open one, packages, declarations and tests. */
const ignored = /^[.#]|^node_modules$|\.(d|test|spec)\.[cm]?[jt]sx?$/;

/** Follows links. Each file is listed once, and a link to nothing like a file. Rejects with OperatorError. */
export async function findSources(root: string): Promise<Sources> {
  const sources = new Map<string, string>();
  const folders = new Set<string>();
  const visit = async (path: string): Promise<void> => {
    const status = await stat(path).catch(() => null);
    const real = status === null ? path : await realpath(path);
    if (status?.isDirectory() && !folders.has(real)) {
      folders.add(real);
      for (const name of (await readdir(path)).toSorted())
        if (!ignored.test(name)) await visit(join(path, name));
    } else if (/\.([cm]?[jt]s|[jt]sx)$/.test(path) && !sources.has(real)) sources.set(real, path);
  };
  await visit(root).catch((cause: unknown) => {
    throw new OperatorError('Cannot read the operations', [messageOf(cause)], { cause });
  });
  return sources;
}
