import { afterAll, expect, test } from 'vitest';
import { waitForSchema } from '../../../tools/testkit/wait-for-schema.js';
import { waitFor } from '../../../tools/testkit/wait-for.js';
import { useCluster, withSettings } from '../../support/cluster.js';
import { startGateway, type TestGateway } from '../../support/gateway.js';

/* Fields with `default: now` are added to a space that has rows. */

const id = { name: 'id', type: 'unsigned' };
const rows = Array.from({ length: 150 }, (_, at) => [at + 1]);
const times = [
  { name: 'created_at', type: 'datetime', default: 'now', index: true },
  { name: 'updated_at', type: 'datetime', default: 'now', on_update: 'now' },
];

const cluster = useCluster({
  names: ['a1'],
  adjust: withSettings({ spaces: { notes: { fields: [id], rows } } }),
});
let gateway: TestGateway;
afterAll(() => gateway.stop());

async function restart(): Promise<void> {
  await cluster().kill('a1', 'SIGTERM');
  await cluster().restart('a1');
}

/** Resolves when every row has its times. */
const readAll = (): Promise<readonly { createdAt: string; updatedAt: string }[]> =>
  waitFor('all rows have their times', async () => {
    const query = '{ notes(first: 200) { nodes { createdAt updatedAt } } }';
    return Object(await gateway.ask(query)).notes.nodes;
  });

test('older rows get the time once, and so do those of another program', async () => {
  await waitFor('the rows are there', () => cluster().evaluate('a1', 'return box.space.notes:len() == 150'));
  const before = new Date().toISOString();
  await cluster().reconfigure(withSettings({ spaces: { notes: { fields: [id, ...times] } } }));
  await restart();
  gateway = await startGateway(cluster());
  const filled = await readAll();
  expect(filled.filter(({ createdAt, updatedAt }) => createdAt > before && updatedAt > before)).toHaveLength(
    150,
  );

  // A new leader also looks once for the rows of other programs, and would fill this row if it came earlier.
  await waitForSchema(cluster());
  await cluster().evaluate('a1', 'box.space.notes:insert({151})');
  await expect(gateway.ask('{ note(id: 151) { updatedAt } }')).rejects.toMatchObject({
    extensions: { code: 'INVALID_STORED_VALUE' },
  });
  await restart();
  expect(await readAll()).toEqual([...filled, expect.anything()]);
});
