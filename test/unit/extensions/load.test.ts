import { mkdirSync, mkdtempSync, readdirSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { afterEach, beforeEach, expect, onTestFinished, test, vi } from 'vitest';
import { buildGatewaySchema, printGatewaySchema } from '../../../src/graphql/build-schema.js';
import { ImportedFiles } from '../../../src/extensions/imported-files.js';
import { loadProject } from '../../../src/extensions/load.js';
import { writeSpaceTypes } from '../../../src/extensions/space-types.js';
import { declare, spaces } from '../../support/spaces.js';

// The first test loads the compiler.
vi.setConfig({ testTimeout: 30_000 });

let folder: string;
let imported: ImportedFiles;
let warnings: string[];
beforeEach(() => {
  [imported, warnings] = [new ImportedFiles(), []];
  folder = mkdtempSync(join(tmpdir(), 'project (1) ?#%41 '));
});
afterEach(() => rmSync(folder, { recursive: true }));

const project = () => ({ path: join(folder, 'config.yaml'), spaces });

const pathOf = (name: string): string => join(folder, 'operations', name);

function save(files: Readonly<Record<string, string | Buffer>>): void {
  for (const [name, text] of Object.entries(files)) {
    mkdirSync(dirname(pathOf(name)), { recursive: true });
    writeFileSync(pathOf(name), text);
  }
}

function link(name: string, target: string): void {
  mkdirSync(dirname(pathOf(name)), { recursive: true });
  symlinkSync(pathOf(target), pathOf(name));
}

/** Saves files in operations/, and resolves to the result of each query. */
async function load(files: Readonly<Record<string, string | Buffer>>): Promise<object> {
  save(files);
  const { operations } = await loadProject(project(), { imported, warn: (text) => warnings.push(text) });
  return Object.fromEntries(await Promise.all(operations.map(async ({ name, run }) => [name, await run()])));
}

const head = "import { mutation, query, t, type Row } from 'employee-gateway';\r\n";
const queryOf = (name: string, result = '1', declaration = 'returns: t.int') =>
  `${head}export const ${name} = query({ ${declaration} }, () => ${result});`;

test('all lines of the message of a failed file are reported, but not the files that have imported it', async () => {
  const failure = load({ 'a.ts': "throw new Error('Missing:\\n- KEY');", 'b.ts': "import 'absent';" });
  await expect(failure).rejects.toThrow(/a\.ts:1: Missing:\n +- KEY\n.*b\.ts:1: .*absent'$/);
});

test('files are found and import each other, in every module format', async () => {
  const results = await load({
    'a.ts': `\uFEFF${queryOf('a', '[x, y, z, json]')} import { x } from '../x.js'; import { x as y } from '../x.ts';
      import { x as z } from '../x'; import json from './data.json';`,
    '../x.ts': 'const __dirname = import.meta.dirname; export const x: string = typeof __dirname;',
    'data.json': '7',
    'deep/b.cjs':
      "const { query, t } = require('employee-gateway'); exports.b = query({ returns: t.int }, () => 2);",
    'c.mts': `${queryOf('c', '[old, modern]')} import old from 'old'; import modern from 'modern';`,
    '../node_modules/old/index.js': 'module.exports = 3;',
    '../node_modules/modern/package.json': '{ "exports": { "import": "./index.mjs" } }',
    '../node_modules/modern/index.mjs': 'export default 4;',
    'index.js': "export * from './a';",
    ...Object.fromEntries(['.a.ts.swp', '.#a.ts', 'a.ts~', 'a.test.ts'].map((name) => [name, '('])),
  });
  expect(results).toEqual({ a: ['string', 'string', 'string', 7], b: 2, c: [3, 4] });
});

test.each([
  ['x.ts', 'export default '],
  ['x.js', 'export default '],
  ['x.mjs', 'export default '],
  ['x.js', 'module.exports = '],
  ['x.cjs', 'module.exports = '],
  ['x.cts', 'export = '],
  ['x.json', ''],
])('%s with "%s" is watched and loaded again, also in a linked package', async (name, start) => {
  const version = (n: number) => ({ [`../${name}`]: start + n, [`../packages/shop/${name}`]: start + n });
  const type = start.startsWith('export default') ? 'module' : 'commonjs';
  link('../node_modules/shop', '../packages/shop');
  const first = await load({
    ...version(1),
    '../package.json': JSON.stringify({ type }),
    '../packages/shop/package.json': JSON.stringify({ type, main: name }),
    'a.ts': `${queryOf('a', '[x, y]')} import x from '../${name}'; import y from 'shop';`,
  });
  expect(first).toEqual({ a: [1, 1] });
  for (const file of Object.keys(version(1))) rmSync(pathOf(file));
  expect(imported.findChanged()).toEqual(expect.arrayContaining(Object.keys(version(1)).map(pathOf)));
  expect(await load(version(2))).toEqual({ a: [2, 2] });
});

test.each([
  [
    'its own require',
    "import { createRequire } from 'node:module'; const require = createRequire(import.meta.url); export default require('node:path').sep.length;",
  ],
  [
    'other names of CommonJS',
    'const module = 1, exports = 0, __filename = 0; export default module + exports + __filename;',
  ],
  [
    'import.meta as a value',
    "const { url, resolve } = import.meta; export default Number(resolve('./x.ts') === url);",
  ],
  ['a text that looks like code', "export default Number('import.meta.url'.length === 15);"],
  ['top-level await', 'export default await Promise.resolve(1);'],
  ['import attributes', "import one from './one.json' with { type: 'json' }; export default one;"],
  [
    'a decorator',
    'const one = (it) => { it.value = 1; }; @one class A { static value: number; } export default A.value;',
  ],
  ['a namespace and an enum', 'namespace A { export enum B { zero, one } } export default A.B.one;'],
  ['a cast in angle brackets', 'export default <number>1;'],
  [
    'import and require',
    "import { sep } from 'path'; import one = require('./one.json'); module.exports = one * sep.length;",
  ],
  ['sloppy CommonJS', 'with ({ one: 1 }) module.exports = one; return;'],
  ['UTF-16', Buffer.from('\uFEFFexport default 1;', 'utf16le')],
])('a file with %s loads', async (_, text) => {
  const files = { '../x.ts': text, '../one.json': '1', 'a.ts': `${queryOf('a', 'x')} import x from '../x';` };
  expect(await load(files)).toEqual({ a: 1 });
});

test('exports are live, also in a cycle, and complete for concurrent imports', async () => {
  const results = await load({
    'a.ts': `${queryOf('a', '[count, increment(), count]')} import { count, increment } from '../counter';
      export const step = 2;`,
    '../counter.ts': `import { step } from './operations/a'; export let count = 0;
      export const increment = () => (count += step);`,
    'b.ts': queryOf('b', "Promise.all([1, 2].map(async () => (await import('../lazy')).value))"),
    '../lazy.ts': "import { sep } from 'node:path'; export const value = sep;",
  });
  expect(results).toEqual({ a: [0, 2, 2], b: ['/', '/'] });
});

test('a package with top-level await loads, also by import()', async () => {
  const results = await load({
    'a.ts': `${queryOf('a', '[slow, named]')} import slow, { named } from 'slow';`,
    'b.cjs':
      "const { query, t } = require('employee-gateway'); exports.b = query({ returns: t.int }, async () => (await import('later')).default);",
    '../node_modules/slow/package.json': '{ "type": "module", "exports": "./index.js" }',
    '../node_modules/slow/index.js': 'export default await 1; export const named = 2;',
    '../node_modules/later/package.json': '{ "exports": "./index.mjs" }',
    '../node_modules/later/index.mjs': "import slow from 'slow'; export default slow + 2;",
  });
  expect(results).toEqual({ a: [1, 2], b: 3 });
});

test('an installed package runs once, although it looks like an ES module', async () => {
  const files = {
    'a.ts': `${queryOf('a', 'next()')} import { next } from 'counter';`,
    '../node_modules/counter/index.js':
      "/* import { next } from 'counter' */ let n = 0; Object.assign(exports, { next: () => ++n });",
  };
  expect([await load(files), await load(files)]).toEqual([{ a: 1 }, { a: 2 }]);
});

test('a package is found once its installation is complete', async () => {
  const files = {
    'a.ts': `${queryOf('a', 'x')} import x from 'late';`,
    '../node_modules/late/x.js': 'module.exports = 1;',
  };
  await expect(load(files)).rejects.toThrow("Cannot find module 'late'");
  expect(await load({ '../node_modules/late/package.json': '{ "main": "x.js" }' })).toEqual({ a: 1 });
});

test('linked folders and files with JSX are served', async () => {
  link('linked', '../shared');
  link('circle', '.');
  link('c.ts', '../shared/deep/.c.ts');
  const results = await load({
    '../shared/a.ts': queryOf('a'),
    '../shared/deep/.c.ts': `${queryOf('c', 'x')} import x from '../beside';`,
    '../beside.ts': 'export default 3;',
    'b.tsx': queryOf('b', '<b />'),
    '../node_modules/react/jsx-runtime.js': 'exports.jsx = (tag) => tag;',
  });
  expect([results, warnings]).toEqual([{ a: 1, b: 'b', c: 3 }, []]);
});

test('what is not served is named in a warning', async () => {
  const results = await load({
    'a.ts': `${queryOf('a')}
      const b = query({ returns: t.int }, () => 2);
      export const all = { a, deep: [{ b }], get broken() { throw new Error('Not called'); } };`,
    'c.ts': "export * as others from '../others';",
    '../others.ts': queryOf('d'),
    'page.tsx': "import './page.css';",
  });
  expect(results).toEqual({ a: 1 });
  expect(warnings).toEqual([
    "operations/page.tsx:1: Cannot find module './page.css'; the file is skipped",
    'operations/a.ts:3: all.deep.0.b is not served: export the operation itself, not an object that has it',
    'others.ts:2: others.d is not served: export the operation itself, not an object that has it',
  ]);
});

test('a file that waits forever is a mistake', async () => {
  vi.useFakeTimers({ toFake: ['setTimeout'] });
  onTestFinished(() => void vi.useRealTimers());
  vi.stubGlobal('expire', () => vi.runAllTimers());
  await expect(load({ 'a.ts': 'await new Promise(expire);' })).rejects.toThrow(
    /operations\/a\.ts.*: an await has not ended within 30 s/,
  );
});

test.each(['level', 'ancestors'])('a computed field cannot take the name %s of a tree', async (name) => {
  const fields = [
    { name: 'id', type: 'unsigned' },
    { name: 'parent_id', type: 'unsigned', is_nullable: true, references: 'units', tree: true },
  ];
  const declared = declare({ units: { fields, derived: { level: { count: 'ancestors' } } } });
  save({
    'a.ts': `import { field, t } from 'employee-gateway'; export const ${name} = field('units', { returns: t.int }, () => []);`,
  });
  await expect(loadProject({ ...project(), spaces: declared })).rejects.toThrow(
    `Unit.${name} is already defined`,
  );
});

const printWith = async (values: readonly string[]) => {
  const declared = declare({ tasks: { fields: [{ name: 'status', type: 'string', values }] } });
  const { operations } = await loadProject({ ...project(), spaces: declared });
  return printGatewaySchema(buildGatewaySchema(declared, operations));
};

test('an operation shares the enum of a field, if it has the same values', async () => {
  await load({ 'a.ts': queryOf('a', "'A'", "returns: t.enum('TaskStatus', ['A', 'B'])") });
  expect(await printWith(['A', 'B'])).toContain('a: TaskStatus!');
  await expect(printWith(['A'])).rejects.toThrow(
    'TaskStatus is already defined by spaces.tasks.fields.status.values',
  );
});

test('a space that a mutation lists twice gets each write once', async () => {
  save({
    'a.ts': `import { mutation, t } from 'employee-gateway';
      export const a = mutation({ returns: t.int, writes: ['employees', 'employees'] }, () => {}, () => 1);`,
  });
  const {
    operations: [operation],
  } = await loadProject(project(), { imported, warn: () => {} });
  expect(operation?.writes.map(({ name }) => name)).toEqual(['employees']);
});

test('only writeSpaceTypes writes into the project', async () => {
  await load({ 'a.ts': queryOf('a') });
  expect(readdirSync(join(folder, 'operations'))).toEqual(['a.ts']);
  await writeSpaceTypes(project());
  expect(readdirSync(join(folder, 'operations'))).toEqual(['a.ts', 'spaces.d.ts', 'tsconfig.json']);
  expect(await load({})).toEqual({ a: 1 });
});

test('all mistakes are reported at once, each with its file and line', async () => {
  const loading = load({
    'a.ts': '\n\nconst = 1;',
    'b.ts': "import './a';",
    'c.js': "\nimport './missing';",
    'd.js': "\nimport 'missing';",
    'e.ts': "interface A {\n}\nnothing();\nexport const e = { f: 1 };\nexport * from 'node:os';",
    'f.js': "import { e } from './e';\ne.f;",
    'f.mjs': "\nimport 'broken';",
    '../node_modules/broken/index.js': "throw new Error('Broken');",
    'g.ts': queryOf('g', '1', "returns: t.row('staff'), permissions: [], permission: 'all'"),
    'h.ts': queryOf('h', '1', "args: { one: t.row('employees') }, returns: t.number"),
    'i.ts': `${head}export const i = mutation({ returns: t.int }, () => {});`,
    'j.ts': `${head}export default query({ returns: t.int }, () => 1);`,
    'k.ts': queryOf('employees', '1', "returns: t.object('Employee', { a: t.int })"),
    'l.ts': queryOf('twice'),
    'm.ts': queryOf('twice'),
  });
  await expect(loading).rejects.toThrowErrorMatchingInlineSnapshot(`
    [OperatorError: Invalid operations:
      - operations/a.ts:3: Unexpected token
      - operations/c.js:2: Cannot find module './missing'
      - operations/d.js:2: Cannot find module 'missing'
      - operations/e.ts:3: nothing is not defined
      - operations/f.mjs:2: Broken
      - operations/g.ts:2: g.returns.space: must be one of employees, not staff
      - operations/g.ts:2: g.permission.0: must have the form salaries:read
      - operations/g.ts:2: g: Unrecognized key: "permissions"
      - operations/h.ts:2: h.args.one: must be a type for arguments, such as t.string or t.input(…)
      - operations/h.ts:2: h.returns: must be a type for results, such as t.string or t.object(…)
      - operations/i.ts:2: i.writes: must list the spaces that the mutation changes
      - operations/j.ts:2: an operation needs a name: export const name = …
      - operations/k.ts:2: Query.employees is already defined by the gateway
      - operations/k.ts:2: Employee is already defined by the gateway
      - operations/m.ts:2: Query.twice is already defined by operations/l.ts:2]
  `);
});

const loadPlugins = async (text: string, name = 'plugins.ts') => {
  save({ [`../${name}`]: text });
  return (await loadProject(project(), { imported, warn: (warning) => warnings.push(warning) })).plugins;
};

test.each([
  ['plugins.ts', 'export default [{ n: 1 as number }, false, null];'],
  ['plugins.js', '\uFEFFexport const plugins = [{ n: 1 }];\r\n'],
  ['plugins.js', 'module.exports = [{ n: 1 }];'],
])('%s has the plugins: %j', async (name, text) => {
  expect(await loadPlugins(text, name)).toEqual([{ n: 1 }]);
});

test.each([
  ['export default {};', 'plugins.ts: export a list'],
  ['export default [{}, () => ({})];', 'plugins.ts: item 2 of the list is no plugin: call it'],
  ['export default [Promise.resolve({})];', 'await it'],
  ["\nthrow new Error('No key');", 'plugins.ts:2: No key'],
])('a mistake in the plugins is reported: %j', async (text, problem) => {
  await expect(loadPlugins(text)).rejects.toThrow(problem);
});

test('a plugins.ts that is created later is a change, and without a list it is a warning', async () => {
  await load({});
  expect(await loadPlugins('export const other = 1;')).toEqual([]);
  expect(imported.findChanged()).toEqual([join(folder, 'plugins.ts')]);
  expect(warnings).toEqual([expect.stringContaining('plugins.ts is not used')]);
});

test('a plugin without a hook is a warning', async () => {
  await loadPlugins('export default [{ requestDidStart() {} }, { requestDidstart() {} }];');
  expect(warnings).toEqual([expect.stringContaining('plugins.ts: plugin 2 does nothing')]);
});
