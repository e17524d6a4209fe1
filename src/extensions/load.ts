import { realpath } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';
import type { AccessSource } from '../auth/access-policy.js';
import { runWithTimeout } from '../base/clock.js';
import { asError, OperatorError } from '../base/errors.js';
import type { Operation } from './api.js';
import { checkCustomPermissions } from './custom-permissions.js';
import {
  copyFieldsToRenamedTypes,
  parseCustomOperation,
  type CodeSettings,
  type CustomOperation,
} from './declaration.js';
import { findExportedOperations } from './exported-operations.js';
import type { ImportedFiles } from './imported-files.js';
import { ProjectImporter } from './importer.js';
import { assertOwnApolloVersion, watchApolloImports } from './apollo-version.js';
import { findPluginFiles, findPluginProblem, parsePlugins } from './plugins.js';
import { findRouteConflicts, parseRoute, type Route } from './routes/route.js';
import { shareGraphQL } from './shared-graphql.js';
import { findSources } from './sources.js';
import { findTasksWithoutAs } from './tasks/missing-as.js';
import { findTaskConflicts, parseTaskKind, type TaskKind } from './tasks/task-kind.js';
import { findNameConflicts } from './type-defs.js';

/*
 * Loads the code with which a project extends the gateway. That code is beside the project's config.yaml: custom GraphQL
 * operations in the folder operations/, and Apollo Server plugins in plugins.ts.
 */

export interface ProjectConfig extends AccessSource, CodeSettings {
  /** The absolute path of config.yaml. */
  readonly path: string;
  readonly isChangeLogOff?: boolean | undefined;
}

export const getOperationsFolder = ({ path }: Pick<ProjectConfig, 'path'>): string =>
  join(dirname(path), 'operations');

type Warn = (warning: string) => void;

interface LoadOptions {
  /** Collects the paths that the project imports, so that they can be watched. */
  readonly imported?: ImportedFiles;
  /** Called for each file, operation or plugin that has no effect, but does not fail the load. */
  readonly warn?: Warn;
  /** Gets the problem of each task that must not run, which then does not fail the load. Only for a command that runs no task. */
  readonly reportUnsafeTask?: Warn;
}

interface LoadContext {
  readonly importer: ProjectImporter;
  readonly warn: Warn;
  readonly reportUnsafeTask: Warn | undefined;
}

/** An operation in the exports of a file, before its validation. */
interface ExportedOperation extends Operation {
  /** The name of the export. For an operation inside an exported object, this is a path with dots. */
  readonly name: string;
  /** An object that is unique to the declaration. All exports of one operation have the same origin. */
  readonly origin: Error;
  /** The file and line of the declaration. */
  readonly place: string;
}

/** What the code of a project declares. */
interface ProjectCode {
  readonly operations: readonly CustomOperation[];
  readonly tasks: readonly TaskKind[];
  readonly routes: readonly Route[];
  readonly plugins: readonly object[];
  /** Identifies the files of the operations and plugins, with the files that they import, except for installed packages. */
  readonly codeDigest: string;
}

/** The digest of a project without custom code. */
export const noCodeDigest = 'none';

const maxMessageLength = 4_000;

/** The time limit for the top-level `await`s of a file: enough to connect to another service. */
const loadTimeoutMs = 30_000;
const createLoadTimeoutError = () => new Error(`an await has not ended within ${loadTimeoutMs / 1000} s`);

/**
 * Runs the project's files, again with each call, and resolves to what they export. Writes nothing to disk. Rejects with
 * OperatorError, which lists every mistake with its file and line.
 */
export async function loadProject(
  project: ProjectConfig,
  { imported, warn = () => {}, reportUnsafeTask }: LoadOptions = {},
): Promise<ProjectCode> {
  const sources = await findSources(getOperationsFolder(project));
  const folder = await realpath(dirname(project.path));
  // Only the first plugin file counts: a plugins.js can be the compiled form of plugins.ts.
  const [pluginFile] = findPluginFiles(folder, imported);
  const hasPlugins = pluginFile !== undefined;
  if (sources.size === 0 && !hasPlugins) {
    checkCustomPermissions([], project);
    return { operations: [], tasks: [], routes: [], plugins: [], codeDigest: noCodeDigest };
  }

  // Plugins import their own copies of graphql and Apollo Server.
  if (hasPlugins) {
    shareGraphQL();
    watchApolloImports();
  }
  const context = { importer: new ProjectImporter(folder, sources, imported), warn, reportUnsafeTask };
  const { operations, tasks, routes } = await loadOperations([...sources.keys()], project, context);
  checkCustomPermissions([...operations, ...routes], project);
  const plugins = hasPlugins ? await loadPlugins(pluginFile, context) : [];
  return { operations, tasks, routes, plugins, codeDigest: context.importer.computeDigest() };
}

async function loadPlugins(file: string, { importer, warn }: LoadContext): Promise<readonly object[]> {
  const result = await loadFile(file, importer, parsePlugins);
  // Comes first, because another version can be the cause of the problem.
  assertOwnApolloVersion();
  if ('problem' in result) throw new OperatorError('Invalid plugins', [result.problem]);

  const plugins = result.parsed;
  if (plugins === null) {
    warn(`${basename(file)} is not used: for Apollo Server, export default [plugin]`);
    return [];
  }

  for (const [index, plugin] of plugins.entries()) {
    const problem = findPluginProblem(plugin);
    if (problem !== null) warn(`${basename(file)}: plugin ${index + 1} ${problem}`);
  }
  return plugins;
}

async function loadOperations(
  files: readonly string[],
  project: ProjectConfig,
  context: LoadContext,
): Promise<Omit<ProjectCode, 'plugins' | 'codeDigest'>> {
  const { exported, problems } = await importOperations(files, context);
  warnOfNestedOperations(exported, context.warn);

  function collect<Valid extends object>(validOrProblems: Valid | string[], valid: Valid[]): void {
    if (Array.isArray(validOrProblems)) problems.push(...validOrProblems);
    else valid.push(validOrProblems);
  }

  const validOperations: CustomOperation[] = [];
  const tasks: TaskKind[] = [];
  const routes: Route[] = [];
  for (const candidate of exported.filter(isDirectExport)) {
    const { root } = candidate;
    if (candidate.name === 'default') {
      problems.push(`${candidate.place}: an operation needs a name: export const name = …`);
    } else if (root === 'Task' || root === 'Schedule') {
      collect(parseTaskKind({ ...candidate, root }, project), tasks);
    } else if (root === 'Route') {
      collect(parseRoute(candidate, project), routes);
    } else {
      collect(parseCustomOperation({ ...candidate, root }, project), validOperations);
    }
  }

  const operations = copyFieldsToRenamedTypes(validOperations, project.spaces);
  problems.push(...findNameConflicts(operations, project.spaces), ...findTaskConflicts(tasks));
  problems.push(...findRouteConflicts(routes));
  const { reportUnsafeTask = (problem) => problems.push(problem) } = context;
  for (const problem of findTasksWithoutAs(tasks, project.spaces)) reportUnsafeTask(problem);
  if (problems.length > 0) throw new OperatorError('Invalid operations', [...new Set(problems)]);
  return { operations, tasks, routes };
}

/** Runs the files. Resolves to the operations that they export, and to a problem for each file that fails. */
async function importOperations(
  files: readonly string[],
  { importer, warn }: LoadContext,
): Promise<{ exported: ExportedOperation[]; problems: string[] }> {
  const exported: ExportedOperation[] = [];
  const problems: string[] = [];
  for (const file of files) {
    const listOperations = (moduleExports: unknown): ExportedOperation[] =>
      [...findExportedOperations(moduleExports)].map(({ path, operation }) => ({
        ...operation,
        // The path is empty for `module.exports = operation`, which counts as a default export.
        name: path.join('.') || 'default',
        place: importer.locateError(operation.origin, file),
      }));

    const isJsxOrTsx = file.endsWith('x');
    const result = await loadFile(file, importer, listOperations);
    if ('parsed' in result) {
      exported.push(...result.parsed);
    } else if (isJsxOrTsx) {
      // A JSX file can be a component for a browser, which only a bundler can load, so its failure is no mistake.
      warn(`${result.problem}; the file is skipped`);
    } else {
      problems.push(result.problem);
    }
  }
  return { exported: dropDuplicateExports(exported), problems };
}

/** Keeps only the first export of an operation that other files re-export under the same name. */
function dropDuplicateExports(exported: readonly ExportedOperation[]): ExportedOperation[] {
  return exported.filter((operation) => {
    const firstExport = exported.find(
      ({ name, origin }) => name === operation.name && origin === operation.origin,
    );
    return operation === firstExport;
  });
}

const isDirectExport = ({ name }: ExportedOperation): boolean => !name.includes('.');

/** Warns about each operation that is only inside an exported object. The gateway serves only direct exports. */
function warnOfNestedOperations(exported: readonly ExportedOperation[], warn: Warn): void {
  const servedOrigins = new Set(exported.filter(isDirectExport).map(({ origin }) => origin));
  for (const { name, place, origin } of exported) {
    if (servedOrigins.has(origin)) continue;
    warn(`${place}: ${name} is not served: export the operation itself, not an object that has it`);
  }
}

/** Runs a file, and parses its exports. If either step fails, resolves to a problem with the file and line. */
async function loadFile<T>(
  file: string,
  importer: ProjectImporter,
  parse: (moduleExports: unknown) => T,
): Promise<{ readonly parsed: T } | { readonly problem: string }> {
  try {
    const moduleExports = await runWithTimeout(
      () => importer.import(file),
      loadTimeoutMs,
      createLoadTimeoutError,
    );
    return { parsed: parse(moduleExports) };
  } catch (thrown) {
    const error = asError(thrown);
    return { problem: `${importer.locateError(error, file)}: ${formatLoadError(error)}` };
  }
}

/** Returns a message without Node's list of importing files. Other lines can have details, so they are kept and indented. */
function formatLoadError({ message }: Error): string {
  const withoutRequireStack = message.replace(/\nRequire stack:.*/s, '');
  const shortMessage = withoutRequireStack.slice(0, maxMessageLength).trim();
  return shortMessage.replaceAll('\n', '\n    ');
}
