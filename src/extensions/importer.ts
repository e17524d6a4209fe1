import { readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { dirname, join, relative, resolve, sep } from 'node:path';
import type { Jiti, JitiOptions, TransformOptions } from 'jiti';
import { decodeText } from '../base/text-file.js';
import * as api from './api.js';
import { compile, CompileError } from './compile.js';
import type { ImportedFiles } from './imported-files.js';
import type { Sources } from './sources.js';

type Modules = Record<string, { readonly exports: unknown; readonly loaded: boolean }>;

/** What jiti takes from Node. Its entry points set these hooks, and do not document them: the version is pinned. */
interface Hooks {
  readonly parentCache: Modules;
  readonly createRequire: (file: string) => (path: string) => unknown;
  readonly nativeImport: (path: string) => Promise<unknown>;
  readonly onError: (error: unknown) => never;
}

const ownRequire = createRequire(import.meta.url);
const fileOfJiti = (name: string): string => join(ownRequire.resolve('jiti'), '../../dist', name);

/** A new copy: jiti remembers each package.json, also one that is missing until its package is installed. */
function loadJiti(): (id: string, options: JitiOptions, hooks: Hooks) => Jiti {
  const path = fileOfJiti('jiti.cjs');
  delete ownRequire.cache[path];
  return createRequire(path)(path);
}

const isJavaScript = (path: string): boolean => /\.[cm]?js$/.test(path);

/** Each is given, because variables such as JITI_FS_CACHE would set it otherwise. */
const options: JitiOptions = {
  // Both are in the temporary folder by default, where other users could replace the code.
  fsCache: false,
  esmEvalTempFile: false,
  moduleCache: false,
  tryNative: false,
  // Its proxy keeps the first value of each export. Babel's interop does not.
  interopDefault: false,
  extensions: ['.ts', '.js', '.tsx', '.jsx', '.mts', '.mjs', '.cts', '.cjs'],
  virtualModules: { 'employee-gateway': api },
};

/**
 * Imports one version of a project with jiti. Node never forgets a module, so it gets only the installed packages; jiti compiles
 * all other files in memory, also those of linked packages.
 */
export class ProjectImporter {
  readonly #project: string;
  readonly #sources: Sources;
  readonly #imported: ImportedFiles | undefined;
  readonly #modules: Modules = {};
  readonly #compiled = new Set<string>();
  readonly #jiti: Jiti;

  /** `project` is the real path of its folder. */
  constructor(project: string, sources: Sources, imported?: ImportedFiles) {
    this.#sources = sources;
    this.#project = project;
    this.#imported = imported;
    const createJiti = loadJiti();
    this.#jiti = createJiti(
      project,
      { ...options, transform: (file) => this.#compile(file) },
      {
        parentCache: new Proxy(this.#modules, { get: (_, path: string) => this.#findModule(path) }),
        createRequire: (file) => this.#requireFor(file),
        nativeImport: (path) => this.#importNatively(path),
        onError: (error) => {
          throw error;
        },
      },
    );
  }

  /** Resolves to the exports of a file, which runs once. */
  async import(path: string): Promise<unknown> {
    try {
      return await this.#jiti.import(path);
    } finally {
      // The next file that imports a failed one gets its error, not a part of its exports.
      for (const [file, { loaded }] of Object.entries(this.#modules)) if (!loaded) delete this.#modules[file];
    }
  }

  /** The innermost file and line of the project in an error that `path` has caused. */
  placeOf(error: Error, path: string): string {
    const nameOf = (file: string, line?: number) => relative(this.#project, file) + (line ? `:${line}` : '');
    if (error instanceof CompileError) return nameOf(error.file, error.line);
    for (const frame of error.stack?.split('\n') ?? []) {
      const file = [...this.#compiled].find((each) => frame.includes(`${each}:`));
      if (file !== undefined) return nameOf(file, Number.parseInt(frame.split(`${file}:`)[1] ?? '', 10));
    }
    return nameOf(path);
  }

  #isOwn(path: string): boolean {
    return path.startsWith(sep) && !relative(this.#project, path).split(sep).includes('node_modules');
  }

  #compile(file: TransformOptions) {
    const { filename = '' } = file;
    if (this.#isOwn(filename)) this.#compiled.add(filename);
    return compile(ownRequire(fileOfJiti('babel.cjs')), {
      ...file,
      source: decodeText(readFileSync(filename)),
    });
  }

  /** jiti asks for each resolved import. It would compile a package whose text, or a comment in it, looks like an ES module. */
  #findModule(path: string): Modules[string] | undefined {
    if (this.#isOwn(path)) this.#imported?.add(path);
    else if (!(path in this.#modules) && isJavaScript(path)) {
      try {
        return { exports: ownRequire(path), loaded: true };
      } catch {
        // Such as a package with top-level await: jiti tries `import()` next.
      }
    }
    return this.#modules[path];
  }

  /** jiti offers JavaScript to Node first, and compiles it if that fails. */
  #refuseOwn(path: string): void {
    if (this.#isOwn(path) && isJavaScript(path)) throw new Error(`Node could not reload ${path}`);
  }

  async #importNatively(path: string): Promise<unknown> {
    this.#refuseOwn(path);
    const namespace: object = await import(path);
    return new Proxy(namespace, { get: (_, key) => key === '__esModule' || Reflect.get(namespace, key) });
  }

  #requireFor(file: string): (path: string) => unknown {
    const native = createRequire(file);
    const load = (path: string): unknown => {
      this.#refuseOwn(path);
      if (!this.#isOwn(path) || !path.endsWith('.json')) return native(path);
      this.#imported?.add(path);
      const value: unknown = JSON.parse(decodeText(readFileSync(path)));
      // jiti fails on a number or a text, unless it is boxed.
      return !value || typeof value === 'object'
        ? value
        : Object.assign(value, { __esModule: true, default: value });
    };
    const folders = [file, this.#sources.get(file) ?? file].map(dirname);
    // Called when jiti has not found a file. It can be beside the link to the importing one, or be created later.
    const resolveMissing = (id: string): string => {
      if (id.startsWith('.'))
        for (const end of ['', '.js', '/index.js']) this.#imported?.add(resolve(dirname(file), id + end));
      return native.resolve(id, { paths: folders });
    };
    return Object.assign(load, { resolve: resolveMissing });
  }
}
