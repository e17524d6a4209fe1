import { realpath } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';
import { within } from '../base/clock.js';
import { asError, OperatorError } from '../base/errors.js';
import type { Space } from '../records/model/space.js';
import type { Operation } from './api.js';
import { parseOperation, withFieldsOfOtherTypes, type Isolation, type OwnOperation } from './declaration.js';
import type { ImportedFiles } from './imported-files.js';
import { ProjectImporter } from './importer.js';
import { findPluginFiles, parsePlugins, problemWithPlugin } from './plugins.js';
import { shareGraphQL } from './shared-graphql.js';
import { findSources } from './sources.js';
import { findNameConflicts } from './type-defs.js';

/** The absolute path of a config.yaml, and its spaces. */
export interface Project {
  readonly path: string;
  readonly spaces: readonly Space[];
  /** Of the mutations that declare none. */
  readonly isolation?: Isolation | undefined;
}

export const operationsFolderOf = ({ path }: Pick<Project, 'path'>): string =>
  join(dirname(path), 'operations');

interface LoadOptions {
  readonly imported?: ImportedFiles;
  /** Called for each thing that is not served, and does not prevent the others. */
  readonly warn?: (warning: string) => void;
}

type Declared = Operation & { readonly origin: Error };

/** An operation in the exports of a file. `name` has dots if it is inside of an exported object. */
type Found = Declared & { readonly name: string; readonly place: string };

const maxMessageLength = 4_000;

/** For top-level `await`: enough to connect to another service. */
const loadTimeoutMs = 30_000;
const timeout = () => new Error(`an await has not ended within ${loadTimeoutMs / 1000} s`);

/** What the code of a project declares. */
interface ProjectCode {
  readonly operations: readonly OwnOperation[];
  readonly plugins: readonly object[];
}

/**
 * Runs plugins.ts and the files in operations/ beside config.yaml, again with each call, and resolves to what they export. Writes
 * nothing. Rejects with OperatorError, which has every mistake with its file and line.
 */
export async function loadProject(
  project: Project,
  { imported, warn = () => {} }: LoadOptions = {},
): Promise<ProjectCode> {
  const sources = await findSources(operationsFolderOf(project));
  const folder = await realpath(dirname(project.path));
  const pluginFiles = findPluginFiles(folder, imported);
  if (sources.size === 0 && pluginFiles.length === 0) return { operations: [], plugins: [] };
  if (pluginFiles.length > 0) shareGraphQL();
  const loading = { importer: new ProjectImporter(folder, sources, imported), warn };
  return {
    operations: await loadOperations([...sources.keys()], project, loading),
    plugins: await loadPlugins(pluginFiles, loading),
  };
}

interface Loading {
  readonly importer: ProjectImporter;
  readonly warn: (warning: string) => void;
}

/** Only the first file counts: the others can be compiled from it. */
async function loadPlugins(
  [file]: readonly string[],
  { importer, warn }: Loading,
): Promise<readonly object[]> {
  if (file === undefined) return [];
  const result = await loadFile(file, importer, parsePlugins);
  if (typeof result === 'string') throw new OperatorError('Invalid plugins', [result]);
  if (result === null) warn(`${basename(file)} is not used: for Apollo Server, export default [plugin]`);
  for (const [at, problem] of (result ?? []).map(problemWithPlugin).entries())
    if (problem !== null) warn(`${basename(file)}: plugin ${at + 1} ${problem}`);
  return result ?? [];
}

async function loadOperations(
  files: readonly string[],
  project: Project,
  { importer, warn }: Loading,
): Promise<readonly OwnOperation[]> {
  const found: Found[] = [];
  const problems: string[] = [];
  for (const file of files) {
    // Other exports are left to the files that import them.
    const result = await loadFile(file, importer, (exported) =>
      [...operationsIn(exported)].map(([path, operation]) => ({
        ...operation,
        name: path.join('.') || 'default',
        place: importer.placeOf(operation.origin, file),
      })),
    );
    if (typeof result !== 'string') found.push(...result);
    // It can be a component for a browser, which only a bundler can load.
    else if (file.endsWith('x')) warn(`${result}; the file is skipped`);
    else problems.push(result);
  }
  const served = found.filter(({ name }) => !name.includes('.'));
  for (const { name, place, origin } of distinct(found))
    if (!served.some((each) => each.origin === origin))
      warn(`${place}: ${name} is not served: export the operation itself, not an object that has it`);

  const results = distinct(served).flatMap<OwnOperation | string>((each) =>
    each.name === 'default'
      ? `${each.place}: an operation needs a name: export const name = …`
      : parseOperation(each, project),
  );
  const declared = results.filter((each) => typeof each !== 'string');
  const operations = withFieldsOfOtherTypes(declared, project.spaces);
  problems.push(
    ...results.filter((each) => typeof each === 'string'),
    ...findNameConflicts(operations, project.spaces),
  );
  if (problems.length > 0) throw new OperatorError('Invalid operations', [...new Set(problems)]);
  return operations;
}

/** A file can export an operation of another file again. */
const distinct = (all: readonly Found[]): Found[] =>
  all.filter((one) => one === all.find(({ name, origin }) => name === one.name && origin === one.origin));

/** Resolves to the parsed exports of a file, or to its mistake. */
async function loadFile<T>(
  file: string,
  importer: ProjectImporter,
  parse: (exported: unknown) => T,
): Promise<T | string> {
  try {
    return parse(await within(() => importer.import(file), loadTimeoutMs, timeout));
  } catch (thrown) {
    const error = asError(thrown);
    return `${importer.placeOf(error, file)}: ${describe(error)}`;
  }
}

/** A message can list what is missing on its later lines. Node's own add the files that have imported this one. */
const describe = ({ message }: Error): string =>
  message
    .replace(/\nRequire stack:.*/s, '')
    .slice(0, maxMessageLength)
    .trim()
    .replaceAll('\n', '\n    ');

const isOperation = (value: object): value is Declared =>
  Object.getOwnPropertyDescriptor(value, 'origin')?.value instanceof Error;

/** An export can be a client of another service, with a large graph of objects behind it. */
const maxDepth = 4;

function* operationsIn(
  value: unknown,
  path: readonly string[] = [],
): Iterable<[readonly string[], Declared]> {
  if (typeof value !== 'function' && (typeof value !== 'object' || value === null)) return;
  if (isOperation(value)) yield [path, value];
  else if (path.length < maxDepth && !ArrayBuffer.isView(value))
    for (const [key, inner] of entriesOf(value, path)) yield* operationsIn(inner, [...path, String(key)]);
}

/** Calls only the getters of modules: those of other objects can throw, or have effects. */
function entriesOf(value: object, path: readonly string[]): Iterable<readonly [unknown, unknown]> {
  if (value instanceof Map || value instanceof Set) return [...value.values()].entries();
  if (path.length === 0 || '__esModule' in value) return Object.entries(value);
  return Object.keys(value).map((key) => [key, Object.getOwnPropertyDescriptor(value, key)?.value]);
}
