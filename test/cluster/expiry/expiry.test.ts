import { expect, test } from 'vitest';
import { withSettings } from '../../support/cluster.js';
import { createProject, start } from '../../support/tested-project.js';

/* docs/testing.md, "Tasks and the clock". */

const hourMs = 3_600_000;
const fields = [
  { name: 'id', type: 'unsigned' },
  { name: 'until', type: 'datetime' },
];
const operations = `import { task } from 'employee-gateway';
export const onExpiry = task({ on: { space: 'holds', kinds: ['REMOVED'] } }, () => {});`;

test('advanceClock removes expired rows, and reset brings them back', async () => {
  const rows = [[1, new Date(Date.now() + hourMs).toISOString()]];
  const adjust = withSettings({ spaces: { holds: { expires: 'until', fields, rows } } });
  const files = { 'operations/tasks.ts': operations };
  const gateway = await start({ project: await createProject({ nodes: ['a1'], files, adjust }) });
  const countHolds = () => gateway.as('unrestricted').request('{ holds { totalCount } }');

  await gateway.advanceClock(2 * hourMs);
  expect(await countHolds()).toEqual({ holds: { totalCount: 0 } });
  expect(await gateway.runTasks()).toMatchObject([{ name: 'onExpiry' }]);

  await gateway.reset();
  await gateway.advanceClock(0);
  expect(await countHolds()).toEqual({ holds: { totalCount: 1 } });
  expect(await gateway.runTasks()).toEqual([]);
});
