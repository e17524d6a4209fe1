import { readFileSync } from 'node:fs';
import { expect, expectTypeOf, test } from 'vitest';
import { query, t, type Database, type Row } from '../../../src/operations/api.js';
import { printSpaceTypes } from '../../../src/operations/space-types.js';
import { packageRoot } from '../../../src/package-root.js';
import { exportedNames } from '../../support/exported-names.js';
import { spaces } from '../../support/spaces.js';

const read = (path: string): string => readFileSync(packageRoot + path, 'utf8');
const page = read('docs/own-operations.md');

test('docs/own-operations.md lists exactly the exports, and contains the example', () => {
  const [table = ''] = /^\| Export [^]*?\n\n/m.exec(page) ?? [];
  const names = table.match(/^\| `[^|]+/gm)?.flatMap((cell) => cell.match(/[\w.]+/g) ?? []);
  expect(names?.toSorted()).toEqual(exportedNames);
  expect(page).toContain(read('examples/operations/salaries.ts'));
});

test('the compiler infers arguments, and accepts the value of an enum as a result', () => {
  const returns = t.object('Rating', { level: t.enum('Level', ['LOW', 'HIGH']) });
  query({ args: { id: t.nullable(t.id) }, returns }, async ({ id }) => {
    expectTypeOf(id).toEqualTypeOf<number | null>();
    return { level: 'LOW' };
  });
});

test('the generated types give the compiler the fields of the spaces', async () => {
  await expect(printSpaceTypes(spaces)).toMatchFileSnapshot(`${packageRoot}examples/operations/spaces.d.ts`);
  expectTypeOf<Row<'employees'>['salary']>().toEqualTypeOf<number>();
  expectTypeOf<keyof Database['employees']>().toEqualTypeOf<'get' | 'find' | 'count'>();
});
