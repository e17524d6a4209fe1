import { dirname } from 'node:path';
import { pathToFileURL } from 'node:url';
import type { TransformOptions, TransformResult } from 'jiti';

/** The parts of Babel's `NodePath` that this file uses. */
interface SyntaxPath<Node = unknown> {
  readonly node: Node;
  traverse(visitor: object): void;
  replaceWithSourceString(source: string): void;
}

type Program = SyntaxPath<{ readonly body: readonly { readonly source?: object; loc: object | null }[] }>;
type Compiler = (options: TransformOptions) => TransformResult;

/** A file is not valid JavaScript or TypeScript. */
export class CompileError extends Error {
  readonly file: string;
  readonly line: number | undefined;

  constructor(file: string, { message, loc }: Error & { readonly loc?: { readonly line: number } }) {
    super(message.replace(/^.*?: /, '').replace(/ \(\d+:\d+\)\n.*|\n.*/s, ''));
    this.file = file;
    this.line = loc?.line;
  }
}

/** Compiles a file with jiti's Babel, with its lines unchanged. @throws CompileError */
export function compile(babel: Compiler, options: TransformOptions): TransformResult {
  const { filename = '' } = options;
  const { code, error } = babel({
    ...options,
    interopDefault: true,
    jsx: filename.endsWith('x') && { runtime: 'automatic' },
    babel: {
      sourceType: 'unambiguous',
      highlightCode: false,
      parserOpts: { allowReturnOutsideFunction: true },
      plugins: [keepLines, separateImports, (program: Program) => defineMeta(program, filename)].map(
        (Program) => ({ visitor: { Program } }),
      ),
    },
  });
  if (error !== undefined) throw new CompileError(filename, error);
  return { code };
}

/** Babel moves imports to the top. With their lines, late ones would push down the statements that stood before them. */
function keepLines({ node: { body } }: Program): void {
  let isLate = false;
  for (const statement of body) {
    if (statement.source == null) isLate = true;
    else if (isLate) statement.loc = null;
  }
}

/** jiti gives a concurrent `import()` the exports of a file that has not run yet. So each gets its own turn of the event loop. */
function separateImports(program: Program): void {
  const keywords: SyntaxPath[] = [];
  program.traverse({ Import: (path: SyntaxPath) => void keywords.push(path) });
  for (const path of keywords)
    path.replaceWithSourceString('(id) => new Promise(globalThis.setImmediate).then(() => import(id))');
}

/** jiti itself replaces only some properties of `import.meta`, and not the object. */
function defineMeta(program: Program, filename: string): void {
  const meta = JSON.stringify({ url: pathToFileURL(filename).href, filename, dirname: dirname(filename) });
  program.traverse({
    MetaProperty(path: SyntaxPath<{ readonly meta: { readonly name: string } }>) {
      if (path.node.meta.name === 'import')
        path.replaceWithSourceString(`{ ...${meta}, resolve: jitiESMResolve }`);
    },
  });
}
