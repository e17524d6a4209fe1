import { beforeAll, expect, test } from 'vitest';
import { waitForSchema } from '../../../tools/testkit/wait-for-schema.js';
import { fieldsOf } from '../../support/existing-spaces.js';
import { insertRows } from '../../support/insert-rows.js';
import { useProject } from './project.js';

/* Another program gives row 1 an unknown state, no time, and a cycle. Only a leader that reads the rows notices that. Each test continues the one before. */

const orders = (...values: readonly string[]) => ({
  orders: {
    fields: fieldsOf('id:unsigned state:string day:date parent_id:unsigned?', {
      state: { values },
      day: { default: 'now' },
      parent_id: { references: 'orders', tree: true },
    }),
  },
});
const { cluster, command, lua, release, save } = useProject(orders('OPEN'), { names: ['only'] });

async function restart(): Promise<void> {
  await cluster().killAll('SIGTERM');
  await cluster().restart('only');
  await waitForSchema(cluster());
}

const readFindings = () =>
  lua(
    `return {problems = #require('records.schema.schema').problems(), has_day = box.space.orders:get(1).day ~= nil}`,
  );

beforeAll(async () => {
  await insertRows(cluster(), { space: 'orders', first: 1, last: 20_000, row: `{id, 'OPEN', '2026-01-31'}` });
  await restart();
  await lua(`box.space.orders:replace({1, 'LOST', box.NULL, 1})`);
});

test('a start and a release of one more value do not read a large space again', async () => {
  await restart();
  expect(await release(orders('OPEN', 'DONE'))).not.toContain('cycle');
  expect(await readFindings()).toEqual({ problems: 0, has_day: false });
});

test('plan --all-constraints finds what another program has written', async () => {
  const { output } = await command('plan --all-constraints');
  expect(output).toContain('state of row 1 is not among its values');
  expect(output).toContain('default: now of day is violated by row 1');
  expect(output).toContain('a cycle of row 1');
});

test('the rows are read again if a value is dropped that they can have got since', async () => {
  await save(orders('OPEN'));
  await restart();
  expect(await readFindings()).toEqual({ problems: 1, has_day: false });
});

test('the release that adds such fields is the last to read the rows', async () => {
  await lua(`box.space.orders:replace({1, 'OPEN', '2026-01-31'})`);
  const added = fieldsOf('kind:string? due:date', { kind: { values: ['A'] }, due: { default: 'now' } });
  await release({ orders: { fields: [...orders('OPEN').orders.fields, ...added] } });
  await lua(`box.space.orders:replace({1, 'OPEN', '2026-01-31', box.NULL, 'B'})`);
  await restart();
  expect(await readFindings()).toMatchObject({ problems: 0 });
  expect(await lua('return box.space.orders:get(1).due == nil')).toBe(true);
});
