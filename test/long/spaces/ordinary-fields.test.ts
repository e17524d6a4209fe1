import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { upload } from '../../cluster/import-export/imports.js';
import { callerOf } from '../../support/callers.js';
import { fieldsOf } from '../../support/existing-spaces.js';
import { useProject } from '../releases/project.js';

/* `text`, `scale` and nullable defaults in seed rows, imports and releases. test/cluster/cases/ordinary-fields.yaml has the mutations. */

const offerFields = fieldsOf('id:unsigned price:decimal? note:text? seen_at:datetime?', {
  price: { scale: 2, default: '1.50' },
  note: { default: 'none' },
  seen_at: { default: 'now' },
});
const bills = (keys: Record<string, object> = {}) => ({
  fields: fieldsOf('id:unsigned total:decimal note:string?', keys),
});
const { cluster, command, gateway, lua, plan, release, send } = useProject(
  {
    offers: { fields: offerFields, rows: [[1], [2, null, null, null], { id: 3, note: null }] },
    copies: { fields: offerFields, mutations: false },
    costs: {
      fields: fieldsOf('id:unsigned amount:decimal parent_id:unsigned?', {
        amount: { scale: 2 },
        parent_id: { references: 'costs' },
      }),
      derived: {
        total: { sum: 'costs.amount' },
        gross: { multiply: ['amount', '1.1'] },
        whole: { add: ['amount', 'total'] },
      },
    },
    bills: {
      ...bills(),
      rows: [
        [1, '0.125'],
        [2, '1.5'],
      ],
    },
  },
  { names: ['instance001'] },
);
const readAll = async (space: string) =>
  (await send(`{ all: ${space} { nodes { price note seenAt } } }`)).all.nodes;
const defaults = { price: '1.50', note: 'none', seenAt: expect.stringMatching(/^20/) };
const nulls = { price: null, note: null, seenAt: null };

async function importCopies(csv: string) {
  await lua('box.space.copies:truncate()');
  const file = join(cluster().directory, 'copies.csv');
  await writeFile(file, csv);
  return command(`import copies ${file}`);
}

test('a seed row gets the defaults of the fields that it omits', async () => {
  expect(await readAll('offers')).toEqual([defaults, nulls, { ...defaults, note: null }]);
});

test.each(['csv', 'ndjson', 'xlsx'])('the nulls of an export to %s survive its import', async (format) => {
  await lua('box.space.copies:truncate()');
  const file = join(cluster().directory, `offers.${format}`);
  expect(await command(`export offers --output ${file}`)).toMatchObject({ code: 0 });
  expect(await command(`import copies ${file}`)).toMatchObject({ code: 0 });
  expect((await readAll('copies')).slice(1)).toMatchObject([nulls, { note: null }]);
});

test('a missing column gets its default', async () => {
  expect(await importCopies('id,note\n1,a\n')).toMatchObject({ code: 0 });
  expect(await readAll('copies')).toEqual([{ ...defaults, note: 'a' }]);
});

test('the check of a file finds a decimal place too many after thousands of valid rows', async () => {
  const { output } = await importCopies(`price\n${'1.25\n'.repeat(5_000)}1.2555\n`);
  expect(output).toMatch(/5002.*at most 2 decimal places/);
  expect(await readAll('copies')).toEqual([]);
});

test('the route refuses a space without mutations', async () => {
  expect(await upload(callerOf(gateway().url), 'copies.csv', 'id\n9\n')).toMatchObject({ status: 403 });
});

test('a release names the rows beyond a new scale, and reads pad the other values', async () => {
  const total = { scale: 2 };
  const output = await release({ bills: bills({ total, note: { type: 'text' } }) });
  expect(output).toContain('total.scale is violated by row 1');

  await release({ bills: bills({ total, note: { type: 'text', default: '' } }) });
  await send('mutation { addBill(input: { total: "1" }) { bookmark } }');
  expect((await send('{ bills { nodes { total note } } }')).bills.nodes).toEqual([
    { total: '0.125', note: null },
    { total: '1.50', note: null },
    { total: '1.00', note: '' },
  ]);
});

test('totals and formulas of values from before a scale are padded too', async () => {
  await lua(`local amount = require('decimal').new('1.5')
    box.space.costs:insert({1, amount})
    box.space.costs:insert({2, amount, 1})`);
  const { costs } = await send(
    '{ costs { nodes { total gross whole } groups(by: [AMOUNT]) { by { amount } sum { amount } max { amount } } } }',
  );
  expect(costs.nodes).toEqual([
    { total: '1.50', gross: '1.650', whole: '3.00' },
    { total: '0.00', gross: '1.650', whole: '1.50' },
  ]);
  expect(costs.groups).toEqual([
    { by: { amount: '1.50' }, sum: { amount: '3.00' }, max: { amount: '1.50' } },
  ]);
});

test('plan warns that a default replaces the nulls of a field that is no longer nullable', async () => {
  const { output } = await plan({
    bills: bills({ note: { type: 'text', default: '', is_nullable: false } }),
  });
  expect(output).toContain('note gets its default in place of null in rows 1 and 2');
});

const withRule = (update: object) => ({ offers: { fields: offerFields, write: true, update } });

test('plan reports that before allows more updates than the plain rule, but not the reverse', async () => {
  const isFirst = { id: { eq: 1 } };
  await release(withRule({ before: isFirst }));
  expect(await release(withRule(isFirst))).not.toContain('more rows');
  expect((await plan(withRule({ before: isFirst }))).output).toContain('can let more rows be updated');
});
