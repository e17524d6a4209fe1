import { readFile, writeFile } from 'node:fs/promises';
import { expect, onTestFinished, test } from 'vitest';
import { parseDocument } from 'yaml';
import { declareBooks, editConfig, outputAfter, spacesPath } from '../../support/processes/edited-project.js';
import { Place } from '../../support/processes/place.js';

const fields = [
  { name: 'id', type: 'unsigned' },
  { name: 'code', type: 'string' },
  { name: 'deleted_at', type: 'datetime', is_nullable: true },
];
const describeLoss = (type: string) =>
  new RegExp(`takes a name that clients use for something else \\(${type}\\).*singular: `);

test('a save, a plan and a start refuse a space that takes the name of a served type', async () => {
  const place = await Place.create();
  onTestFinished(() => place.leave());
  const addSpace = (name: string, keys = {}) =>
    editConfig(place, (config) => config.setIn([...spacesPath, name], { fields, ...keys }));
  await declareBooks(place);
  const first = place.start();
  await first.waitForOutput(/Ctrl-C stops everything/);

  const refusal = await outputAfter(first, () => addSpace('book_orders'));
  expect(refusal).toMatch(describeLoss('BookOrder'));
  expect(refusal).toContain('Not reloaded');
  const output = await outputAfter(first, () =>
    addSpace('book_orders', { singular: 'book_order_row', unique: [['code', 'deleted_at']] }),
  );
  expect(output).toContain('{ fields: [code], where: { deleted_at: { is_null: true } } }');
  expect(output).toMatch(/Reloaded$/);
  const sorted = await place.query(
    'query ($by: BookOrder = { field: ID }) { books(orderBy: $by) { totalCount } }',
  );
  expect(sorted).toEqual({ books: { totalCount: 1 } });

  const check = place.run(['check']);
  await check.exit();
  expect(check.output).toContain('accepts duplicates while deleted_at is null');

  // `start` would apply a saved file before `plan` could read it.
  const nextConfig = `${place.directory}/next.yaml`;
  const next = parseDocument(await readFile(place.configPath, 'utf8'));
  next.setIn([...spacesPath, 'book_connections'], { fields });
  await writeFile(nextConfig, String(next));
  const plan = place.run(['plan'], { CLUSTER_CONFIG: nextConfig });
  await plan.exit();
  expect(plan.output).toMatch(describeLoss('BookConnection'));
  expect(plan.output).toContain('This file cannot be released');

  first.signal('SIGINT');
  await first.exit();
  await addSpace('book_connections');
  const second = place.start();
  expect(await second.exit()).toBe(1);
  expect(second.output).toMatch(describeLoss('BookConnection'));
});
