import { spawnSync } from 'node:child_process';
import { readFileSync, statSync } from 'node:fs';
import { createRequire } from 'node:module';
import { dirname, relative, resolve } from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { compileFunction } from 'node:vm';
import { transform } from 'sucrase';
import { asError } from '../errors.js';
import { decodeText } from '../text-file.js';
import * as api from './api.js';
import type { ImportedFiles } from './imported-files.js';

/** The message begins with the file and the line. */
class ModuleError extends Error {}

/**
 * Runs the files of a project as CommonJS, compiled in memory and with their lines unchanged. `import()` cannot do this: it
 * never forgets a module, and Node 20 runs no TypeScript. Packages are left to Node.
 */
export class ProjectModules {
  readonly #project: string;
  readonly #imported: ImportedFiles | undefined;
  readonly #modules = new Map<string, { exports: unknown } | ModuleError>();

  constructor(project: string, imported?: ImportedFiles) {
    this.#project = project;
    this.#imported = imported;
  }

  /** The exports of a file, which runs once. @throws Error whose message begins with the place of the mistake */
  load(path: string): unknown {
    const known = this.#modules.get(path);
    if (known instanceof ModuleError) throw known;
    if (known !== undefined) return known.exports;
    const module = { exports: {} };
    this.#modules.set(path, module);
    try {
      this.#run(path, module);
      return module.exports;
    } catch (thrown) {
      const cause = asError(thrown);
      const error =
        cause instanceof ModuleError
          ? cause
          : new ModuleError(`${this.placeOf(cause, path)}: ${explain(cause)}`);
      this.#modules.set(path, error);
      throw error;
    }
  }

  /** The innermost file and line of the project in an error that `path` has caused. */
  placeOf(error: Error, path: string): string {
    const name = relative(this.#project, path);
    if ('loc' in error) return `${name}:${Object(error.loc).line}`;
    for (const frame of error.stack?.split('\n') ?? []) {
      const file = [...this.#modules.keys()].find((each) => frame.includes(`${each}:`));
      if (file === undefined) continue;
      return `${relative(this.#project, file)}:${Number.parseInt(frame.split(`${file}:`)[1] ?? '', 10)}`;
    }
    return name;
  }

  #run(path: string, module: { exports: unknown }): void {
    const text = decodeText(readFileSync(path));
    if (path.endsWith('.json')) {
      module.exports = JSON.parse(text);
      return;
    }
    const { code } = transform(text, {
      transforms: path.endsWith('ts') ? ['typescript', 'imports'] : ['imports'],
      disableESTransforms: true,
    });
    const scope = {
      module,
      exports: module.exports,
      require: (specifier: string) => this.#require(specifier, path),
      __filename: path,
      __dirname: dirname(path),
      __meta: { url: pathToFileURL(path).href, filename: path, dirname: dirname(path) },
    };
    const body = code.replaceAll(/\bimport\.meta(?=\.(url|filename|dirname)\b)/g, '__meta');
    // Not as parameters: an ES module can declare its own `__dirname`.
    compileFunction(body, [], { filename: path, contextExtensions: [scope] })();
  }

  #require(specifier: string, from: string): unknown {
    if (specifier === 'employee-gateway') return api;
    if (!specifier.startsWith('.')) return requirePackage(specifier, from);
    const path = resolve(dirname(from), specifier);
    const candidates = [
      path.replace(/\.([cm]?)js$/, '.$1ts'),
      ...['', '.ts', '.js', '/index.ts', '/index.js'].map((end) => path + end),
    ];
    for (const each of candidates) this.#imported?.add(each);
    const found = candidates.find((each) => statSync(each, { throwIfNoEntry: false })?.isFile());
    if (found === undefined) throw new Error(`Cannot find module '${specifier}'`);
    return this.load(found);
  }
}

function requirePackage(specifier: string, from: string): unknown {
  try {
    return createRequire(from)(resolvePackage(specifier, from));
  } catch (cause) {
    // The frames of Node fill the stack of the cause, which then lacks the line of the import.
    throw new Error(asError(cause).message, { cause });
  }
}

function resolvePackage(specifier: string, from: string): string {
  try {
    return createRequire(from).resolve(specifier);
  } catch (error) {
    if (!['ERR_PACKAGE_PATH_NOT_EXPORTED', 'MODULE_NOT_FOUND'].includes(Object(error).code)) throw error;
    // The package can have exports for `import` only. Node resolves these only for the folder of the calling module.
    // Or it was installed after a failed import: this process remembers that its package.json was missing.
    const args = [
      '--input-type=module',
      '-e',
      `console.log(import.meta.resolve(${JSON.stringify(specifier)}))`,
    ];
    const { status, stdout } = spawnSync(process.execPath, args, { cwd: dirname(from), timeout: 10_000 });
    if (status !== 0) throw error;
    return fileURLToPath(String(stdout).trim());
  }
}

function explain({ message }: Error): string {
  if (message.startsWith('await is only valid')) return 'await must be inside an async function';
  return message.replace(/\n.*| \(\d+:\d+\)$/s, '');
}
