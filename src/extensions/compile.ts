import { dirname } from 'node:path';
import { pathToFileURL } from 'node:url';
import type { TransformOptions, TransformResult } from 'jiti';
import { LRUCache } from 'lru-cache';

/** The parts of Babel's `NodePath` that this file uses. */
interface SyntaxPath<Node = unknown> {
  readonly node: Node;
  traverse(visitor: object): void;
  replaceWithSourceString(source: string): void;
}

interface Statement {
  /** The module that an `import` or an `export … from` names. Other statements have no source. */
  readonly source?: object;
  /** The position in the file. Babel prints the statement on the same line. */
  loc: object | null;
}

type Program = SyntaxPath<{ readonly body: readonly Statement[] }>;
type Compiler = (options: TransformOptions) => TransformResult;

/** Matches the file name and the colon at the start of Babel's messages. */
const fileNamePrefix = /^.*?: /;
/** Matches the code frame after the first line of Babel's messages, and a `(line:column)` directly before it. */
const codeFrameSuffix = / \(\d+:\d+\)\n.*|\n.*/s;

/** A file is not valid JavaScript or TypeScript. */
export class CompileError extends Error {
  readonly file: string;
  readonly line: number | undefined;

  constructor(file: string, { message, loc }: Error & { readonly loc?: { readonly line: number } }) {
    super(message.replace(fileNamePrefix, '').replace(codeFrameSuffix, ''));
    this.file = file;
    this.line = loc?.line;
  }
}

/** Compiled code by its source and options, so that a reload compiles only the changed files. The limit is in characters. */
const compiledModules = new LRUCache<string, TransformResult>({
  maxSize: 10_000_000,
  sizeCalculation: ({ code }, key) => key.length + code.length,
});

/**
 * Compiles a file for the module loader jiti, with the Babel that jiti includes. Line numbers stay unchanged, so that stack
 * traces match the source.
 * @throws CompileError
 */
export function compileModule(babel: Compiler, options: TransformOptions): TransformResult {
  const key = JSON.stringify(options);
  const compiled = compiledModules.get(key) ?? runBabel(babel, options);
  compiledModules.set(key, compiled);
  return compiled;
}

function runBabel(babel: Compiler, options: TransformOptions): TransformResult {
  const { filename = '' } = options;
  // Only the extensions .jsx and .tsx end with an x.
  const isJsx = filename.endsWith('x');
  const transforms = [
    keepLineNumbers,
    deferDynamicImports,
    (program: Program) => replaceImportMeta(program, filename),
  ];

  const { code, error } = babel({
    ...options,
    interopDefault: true,
    jsx: isJsx ? { runtime: 'automatic' } : false,
    babel: {
      // A file can be an ES module or CommonJS, which allows `return` at its top level.
      sourceType: 'unambiguous',
      highlightCode: false,
      parserOpts: { allowReturnOutsideFunction: true },
      plugins: transforms.map((transform) => ({ visitor: { Program: transform } })),
    },
  });
  if (error !== undefined) throw new CompileError(filename, error);
  return { code };
}

/**
 * Removes the position of each import that follows other code. Babel moves such an import before that code. If the import
 * kept its line number, it would push the code down to later lines.
 */
function keepLineNumbers(program: Program): void {
  let hasSeenOtherCode = false;
  for (const statement of program.node.body) {
    const isImport = statement.source != null;
    if (!isImport) hasSeenOtherCode = true;
    else if (hasSeenOtherCode) statement.loc = null;
  }
}

/**
 * Makes each `import()` start in its own iteration of the event loop. Otherwise jiti would give a concurrent `import()` the
 * exports of a file that has not run yet.
 */
function deferDynamicImports(program: Program): void {
  // The keywords are collected first, because their replacement contains an `import()` too.
  const keywords: SyntaxPath[] = [];
  program.traverse({
    Import(path: SyntaxPath) {
      keywords.push(path);
    },
  });
  for (const path of keywords)
    path.replaceWithSourceString('(id) => new Promise(globalThis.setImmediate).then(() => import(id))');
}

/** Replaces `import.meta` with an object literal. jiti itself replaces only some of its properties, and not the object. */
function replaceImportMeta(program: Program, filename: string): void {
  const meta = JSON.stringify({ url: pathToFileURL(filename).href, filename, dirname: dirname(filename) });
  // jiti defines `jitiESMResolve` in the scope of each module.
  const replacement = `{ ...${meta}, resolve: jitiESMResolve }`;
  program.traverse({
    MetaProperty(path: SyntaxPath<{ readonly meta: { readonly name: string } }>) {
      if (path.node.meta.name === 'import') path.replaceWithSourceString(replacement);
    },
  });
}
