import { mkdirSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { buildGatewaySchema, printGatewaySchema } from '../../../src/graphql/build-schema.js';
import { loadOperations } from '../../../src/operations/load.js';
import { writeSpaceTypes } from '../../../src/operations/space-types.js';
import { declare, spaces } from '../../support/spaces.js';

let folder: string;
beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'project (1) '));
});
afterEach(() => rmSync(folder, { recursive: true }));

const project = () => ({ path: join(folder, 'config.yaml'), spaces });

/** Saves files in operations/, and resolves to the result of each query. */
async function load(files: Readonly<Record<string, string>>): Promise<object> {
  for (const [name, text] of Object.entries(files)) {
    const path = join(folder, 'operations', name);
    mkdirSync(dirname(path), { recursive: true });
    writeFileSync(path, text);
  }
  return Object.fromEntries((await loadOperations(project())).map(({ name, run }) => [name, run()]));
}

const head = "import { mutation, query, t, type Row } from 'employee-gateway';\r\n";
const queryOf = (name: string, result = '1', declaration = 'returns: t.int') =>
  `${head}export const ${name} = query({ ${declaration} }, () => ${result});`;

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

test('a saved file is loaded again, also if it is only imported', async () => {
  expect(await load({})).toEqual({});
  await load({ 'a.ts': `${queryOf('a', 'x')} import x from '../x';`, '../x.js': 'export default 1;' });
  expect(await load({ '../x.js': 'export default 2;' })).toEqual({ a: 2 });
});

const printWith = async (values: readonly string[]) => {
  const declared = declare({ tasks: { fields: [{ name: 'status', type: 'string', values }] } });
  const operations = await loadOperations({ ...project(), spaces: declared });
  return printGatewaySchema(buildGatewaySchema(declared, [], operations));
};

test('an operation shares the enum of a field, if it has the same values', async () => {
  await load({ 'a.ts': queryOf('a', "'A'", "returns: t.enum('TaskStatus', ['A', 'B'])") });
  expect(await printWith(['A', 'B'])).toContain('a: TaskStatus!');
  await expect(printWith(['A'])).rejects.toThrow(
    'TaskStatus is already defined by spaces.tasks.fields[0].values',
  );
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
    'e.ts': 'interface A {\n}\nnothing();',
    'f.js': '\nawait 1;',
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
      - operations/f.js:2: await must be inside an async function
      - operations/g.ts:2: g.returns.space: must be one of employees, not staff
      - operations/g.ts:2: g.permission.0: must be one of employees:read, employees:write, salaries:read, cluster:read, cluster:manage, not all
      - operations/g.ts:2: g: Unrecognized key: "permissions"
      - operations/h.ts:2: h.args.one: must be a type for arguments, such as t.string or t.input(…)
      - operations/h.ts:2: h.returns: must be a type for results, such as t.string or t.object(…)
      - operations/i.ts:2: i.writes: must list the spaces that the mutation changes
      - operations/i.ts:2: i.result: must be a function
      - operations/j.ts:2: an operation needs a name: export const name = …
      - operations/k.ts:2: Query.employees is already defined by the gateway
      - operations/k.ts:2: Employee is already defined by the gateway
      - operations/m.ts:2: Query.twice is already defined by operations/l.ts:2]
  `);
});
