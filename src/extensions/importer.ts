import { createHash } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { createRequire, type Module } from 'node:module';
import { dirname, join, relative, resolve, sep } from 'node:path';
import { compileFunction } from 'node:vm';
import type { Jiti, JitiOptions, TransformOptions } from 'jiti';
import { decodeText } from '../base/text-file.js';
import * as api from './api.js';
import { CompileError, compileModule } from './compile.js';
import type { ImportedFiles } from './imported-files.js';
import type { SourcePaths } from './sources.js';

/*
 * Imports the code of a user's project so that it can be reloaded. Node cannot reload a module, so it loads only the
 * installed packages. The library jiti compiles and runs the "project files": all files outside node_modules, including
 * those of linked packages.
 *
 * Decorators work as with `experimentalDecorators`. If a TypeScript file has a compiled copy beside it, an import that ends in `.js`
 * loads the copy, as in Node. A reload does not close the timers and sockets of the earlier version.
 */

interface CachedModule {
  readonly exports: unknown;
  /** False while the module runs, and after it has failed. */
  readonly loaded: boolean;
}

/** The hooks through which jiti uses Node's module system. They are undocumented, so the version of jiti is pinned. */
interface JitiHooks {
  readonly parentCache: Record<string, CachedModule>;
  readonly createRequire: (file: string) => (path: string) => unknown;
  readonly nativeImport: (path: string) => Promise<unknown>;
  readonly onError: (error: unknown) => never;
}

const nodeRequire = createRequire(import.meta.url);
const resolveJitiFile = (name: string): string => join(nodeRequire.resolve('jiti'), '../../dist', name);

type JitiFactory = (id: string, options: JitiOptions, hooks: JitiHooks) => Jiti;

/** The compiled CommonJS module of jiti, which each reload runs again. */
let runJitiModule: ReturnType<typeof compileFunction> | undefined;

/** Loads a new copy of jiti. A used copy remembers each missing package.json, and would not find a newly installed package. */
function loadFreshJiti(): JitiFactory {
  const filename = resolveJitiFile('jiti.cjs');
  runJitiModule ??= compileFunction(readFileSync(filename, 'utf8'), ['module', 'require'], { filename });
  const module: Pick<Module, 'exports'> = { exports: {} };
  runJitiModule(module, createRequire(filename));
  return module.exports;
}

/** True for the extensions .js, .cjs and .mjs. */
const isJavaScript = (path: string): boolean => /\.[cm]?js$/.test(path);

/** The options for jiti. Even default values are explicit, because environment variables such as JITI_FS_CACHE would otherwise apply. */
const jitiOptions: JitiOptions = {
  // These two options would write code to the temporary folder, where other users could replace it.
  fsCache: false,
  esmEvalTempFile: false,
  moduleCache: false,
  tryNative: false,
  // jiti's interop between CommonJS and ES modules keeps the first value of each export, and misses later assignments.
  // Babel's interop is used instead.
  interopDefault: false,
  extensions: ['.ts', '.js', '.tsx', '.jsx', '.mts', '.mjs', '.cts', '.cjs'],
  virtualModules: { 'employee-gateway': api },
};

/** As long as the hash of a declaration. */
const digestLength = 12;
const digestText = (text: string): string => createHash('sha256').update(text).digest('hex');

/** Imports one version of a project. To reload the project, create a new importer. */
export class ProjectImporter {
  readonly #projectFolder: string;
  /** Maps the real path of a file in operations/ to the path, possibly a symbolic link, at which it was found. */
  readonly #sourcePaths: SourcePaths;
  /** Collects the paths whose change should cause a reload. Undefined if the project is not watched. */
  readonly #watchedFiles: ImportedFiles | undefined;
  /** The module cache by path, which jiti fills. */
  readonly #modules: Record<string, CachedModule> = {};
  readonly #compiledProjectFiles = new Set<string>();
  /** A digest of the text of each project file that has been read, by its path. */
  readonly #fileDigests = new Map<string, string>();
  readonly #jiti: Jiti;

  /** `projectFolder` must be a real path, without symbolic links. */
  constructor(projectFolder: string, sourcePaths: SourcePaths, watchedFiles?: ImportedFiles) {
    this.#projectFolder = projectFolder;
    this.#sourcePaths = sourcePaths;
    this.#watchedFiles = watchedFiles;

    const options: JitiOptions = { ...jitiOptions, transform: (file) => this.#compile(file) };
    const hooks: JitiHooks = {
      parentCache: new Proxy(this.#modules, { get: (_, path: string) => this.#handleCacheLookup(path) }),
      createRequire: (file) => this.#createRequire(file),
      nativeImport: (path) => this.#importNatively(path),
      onError: (error) => {
        throw error;
      },
    };
    const createJiti = loadFreshJiti();
    this.#jiti = createJiti(projectFolder, options, hooks);
  }

  /** Resolves to the exports of a file. Each file runs only once, unless it fails. */
  async import(path: string): Promise<unknown> {
    try {
      return await this.#jiti.import(path);
    } finally {
      // Failed modules leave the cache, so that their next import gets the error again, and not partial exports.
      for (const [file, { loaded }] of Object.entries(this.#modules)) {
        if (!loaded) delete this.#modules[file];
      }
    }
  }

  /** Identifies the project files that have been imported so far. It ignores their paths, which can differ between hosts. */
  computeDigest(): string {
    const digests = [...this.#fileDigests.values()].toSorted();
    return digestText(digests.join()).slice(0, digestLength);
  }

  /** Returns `file:line` for the innermost project file in the stack of an error. Without such a file, names `fallbackFile`. */
  locateError(error: Error, fallbackFile: string): string {
    if (error instanceof CompileError) return this.#formatLocation(error.file, error.line);

    const frames = error.stack?.split('\n') ?? [];
    for (const frame of frames) {
      const file = [...this.#compiledProjectFiles].find((path) => frame.includes(`${path}:`));
      if (file === undefined) continue;
      const lineAndColumn = frame.split(`${file}:`)[1] ?? '';
      return this.#formatLocation(file, Number.parseInt(lineAndColumn, 10));
    }
    return this.#formatLocation(fallbackFile);
  }

  #formatLocation(file: string, line?: number): string {
    const relativePath = relative(this.#projectFolder, file);
    return line ? `${relativePath}:${line}` : relativePath;
  }

  #isProjectFile(path: string): boolean {
    // Built-in modules such as `node:fs` have no absolute path.
    if (!path.startsWith(sep)) return false;
    const segments = relative(this.#projectFolder, path).split(sep);
    return !segments.includes('node_modules');
  }

  #compile(file: TransformOptions) {
    const { filename = '' } = file;
    if (this.#isProjectFile(filename)) this.#compiledProjectFiles.add(filename);
    const babel = nodeRequire(resolveJitiFile('babel.cjs'));
    // The file is read again, because jiti assumes UTF-8, and the file can be UTF-16.
    return compileModule(babel, { ...file, source: this.#read(filename) });
  }

  #read(path: string): string {
    const text = decodeText(readFileSync(path));
    // A checkout on Windows has other line ends.
    if (this.#isProjectFile(path)) this.#fileDigests.set(path, digestText(text.replaceAll('\r\n', '\n')));
    return text;
  }

  /**
   * Called when jiti looks up a resolved import in its cache. A project file is added to the watched files. An installed
   * package is loaded with Node and returned as a cache hit. Otherwise jiti would compile every package whose source
   * looks like an ES module, even if only in a comment.
   */
  #handleCacheLookup(path: string): CachedModule | undefined {
    if (this.#isProjectFile(path)) {
      this.#watchedFiles?.add(path);
    } else if (!(path in this.#modules) && isJavaScript(path)) {
      try {
        return { exports: nodeRequire(path), loaded: true };
      } catch {
        // `require` fails for a package with top-level await, for example. After a cache miss, jiti tries `import()`.
      }
    }
    return this.#modules[path];
  }

  /** jiti offers each JavaScript file to Node first. Throwing for a project file makes jiti compile that file itself. */
  #refuseProjectJavaScript(path: string): void {
    if (this.#isProjectFile(path) && isJavaScript(path)) throw new Error(`Node could not reload ${path}`);
  }

  /** Imports a module with Node, and adds the `__esModule` flag by which compiled code recognizes an ES module. */
  async #importNatively(path: string): Promise<unknown> {
    this.#refuseProjectJavaScript(path);
    const namespace: object = await import(path);
    return new Proxy(namespace, {
      get: (_, key) => (key === '__esModule' ? true : Reflect.get(namespace, key)),
    });
  }

  /** Creates the `require` and `require.resolve` for one file. jiti calls them for those imports of the file that it leaves to Node. */
  #createRequire(file: string): (path: string) => unknown {
    const nativeRequire = createRequire(file);
    const load = (path: string): unknown => {
      this.#refuseProjectJavaScript(path);
      const isProjectJson = this.#isProjectFile(path) && path.endsWith('.json');
      return isProjectJson ? this.#loadJson(path) : nativeRequire(path);
    };

    // jiti calls `resolve` for an import that it has not found.
    const resolveMissing = (specifier: string): string => {
      if (specifier.startsWith('.')) {
        // The missing file is watched, so that creating it causes a reload.
        for (const suffix of ['', '.js', '/index.js']) {
          this.#watchedFiles?.add(resolve(dirname(file), specifier + suffix));
        }
      }
      // If a symbolic link leads to the importing file, the imported file can be beside that link.
      const linkPath = this.#sourcePaths.get(file) ?? file;
      return nativeRequire.resolve(specifier, { paths: [dirname(file), dirname(linkPath)] });
    };
    return Object.assign(load, { resolve: resolveMissing });
  }

  /** Reads and watches a JSON file, without Node's cache. */
  #loadJson(path: string): unknown {
    this.#watchedFiles?.add(path);
    const value: unknown = JSON.parse(this.#read(path));
    if (!value || typeof value === 'object') return value;
    // jiti fails on a truthy primitive, such as a number or a string. `Object.assign` boxes the value into an object.
    return Object.assign(value, { __esModule: true, default: value });
  }
}
