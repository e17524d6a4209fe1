import { readdir } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { messageOf, OperatorError } from '../errors.js';
import type { Space } from '../records/space.js';
import type { Operation } from './api.js';
import { parseOperation, type OwnOperation } from './declaration.js';
import type { ImportedFiles } from './imported-files.js';
import type { ProjectModules } from './modules.js';
import { findNameConflicts } from './type-defs.js';

/** The absolute path of a config.yaml, and its spaces. */
export interface Project {
  readonly path: string;
  readonly spaces: readonly Space[];
}

export const operationsFolderOf = ({ path }: Pick<Project, 'path'>): string =>
  join(dirname(path), 'operations');

/**
 * Runs the files in operations/ beside config.yaml, again with each call, and resolves to the operations that they export. Writes
 * nothing. Rejects with OperatorError, which has every mistake with its file and line.
 */
export async function loadOperations(
  project: Project,
  imported?: ImportedFiles,
): Promise<readonly OwnOperation[]> {
  const files = await findSources(operationsFolderOf(project));
  if (files.length === 0) return [];
  // Only a project with operations loads the compiler.
  const modules = new (await import('./modules.js')).ProjectModules(dirname(project.path), imported);
  const results = files.flatMap((file) => loadFile(file, modules, project.spaces));
  const valid = results.filter((each) => typeof each !== 'string');
  // A file can export an operation of another file again.
  const operations = valid.filter(
    (one) => one === valid.find(({ name, origin }) => name === one.name && origin === one.origin),
  );
  const problems = new Set([
    ...results.filter((each) => typeof each === 'string'),
    ...findNameConflicts(operations, project.spaces),
  ]);
  if (problems.size > 0) throw new OperatorError('Invalid operations', [...problems]);
  return operations;
}

/** Hidden files, which editors create beside an open one, packages, declarations and tests. */
const ignored = /^[.#]|^node_modules$|\.(d|test|spec)\.[cm]?[jt]s$/;

async function findSources(folder: string): Promise<string[]> {
  const entries = await readdir(folder, { withFileTypes: true }).catch((cause: unknown) => {
    if (Object(cause).code === 'ENOENT') return [];
    throw new OperatorError('Cannot read the operations', [messageOf(cause)], { cause });
  });
  const files: string[] = [];
  for (const entry of entries.filter(({ name }) => !ignored.test(name))) {
    const path = join(folder, entry.name);
    if (entry.isDirectory()) files.push(...(await findSources(path)));
    else if (/\.[cm]?[jt]s$/.test(path)) files.push(path);
  }
  return files.toSorted();
}

const isOperation = (value: unknown): value is Operation & { readonly origin: Error } =>
  Object(value).origin instanceof Error;

/** The operations of a file, and its problems. Other exports are left to the files that import them. */
function loadFile(
  file: string,
  modules: ProjectModules,
  spaces: readonly Space[],
): (OwnOperation | string)[] {
  try {
    const exported = modules.load(file);
    const entries = Object.entries(isOperation(exported) ? { default: exported } : Object(exported));
    return entries.flatMap<OwnOperation | string>(([name, value]) => {
      if (!isOperation(value)) return [];
      const place = modules.placeOf(value.origin, file);
      if (name === 'default') return `${place}: an operation needs a name: export const name = …`;
      return parseOperation({ ...value, name, place }, spaces);
    });
  } catch (error) {
    return [messageOf(error)];
  }
}
