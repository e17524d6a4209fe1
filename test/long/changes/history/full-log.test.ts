import { expect, onTestFinished, test } from 'vitest';
import { waitFor } from '../../../../tools/testkit/wait-for.js';
import { findFreePorts } from '../../../../tools/testkit/free-ports.js';
import { fieldsOf } from '../../../support/existing-spaces.js';
import { startGateway } from '../../../support/gateway.js';
import { insertRows } from '../../../support/insert-rows.js';
import { patience, useProject } from '../../releases/project.js';

/* The positions of couriers fill the log. Each test continues the one before. */

const maxRows = 1_000;
const space = { fields: fieldsOf('id:unsigned value:unsigned') };
const { cluster, command, lua, send } = useProject(
  { dishes: space, positions: space, prices: space },
  { names: ['a1'], settings: { changes: { max_rows: maxRows } }, expectedErrors: /No memory for the mark/ },
);

let lastPosition = 100;

async function fillLog(): Promise<void> {
  const first = lastPosition + 1;
  lastPosition += 2 * maxRows;
  await insertRows(cluster(), { space: 'positions', first, last: lastPosition, row: '{id, 0}' });
  await waitFor(
    'the log is trimmed',
    () => lua(`return box.space['records.changes']:len() <= ${maxRows}`),
    patience,
  );
}

/** Adds a row with this id to each space, in one transaction. */
const addTogether = (id: number, ...spaces: readonly string[]) =>
  lua(
    `local id, names = ...
    box.atomic(function() for _, name in ipairs(names) do box.space[name]:insert({id, 0}) end end)`,
    id,
    spaces,
  );
const undoPrice = (id: number) => command(`undo prices ${id} --since 1h --apply`);

test('a busy space does not push the changes of other spaces out of the log', async () => {
  await send('mutation { addPrice(input: { id: 1, value: 5 }) { bookmark } }');
  // A rollback leaves a gap in the numbers of the entries, which does not make their space large.
  await lua(`box.begin() for id = 1001, 4000 do box.space.prices:insert({id, 0}) end box.rollback()`);
  await addTogether(2, 'prices', 'dishes');
  await fillLog();

  expect(await undoPrice(1)).toMatchObject({ code: 0 });
  expect(await undoPrice(2)).toMatchObject({ code: 0 });
  expect(await lua('return box.space.prices:len() + box.space.dishes:len()')).toBe(0);
});

test.each([
  { id: 3, spaces: ['positions', 'prices'] },
  { id: 4, spaces: ['prices', 'positions'] },
  { id: 5, spaces: ['prices', 'dishes', 'positions'] },
])('undo refuses a transaction in $spaces of which the log has only a part', async ({ id, spaces }) => {
  await addTogether(id, ...spaces);
  await fillLog();
  expect(await undoPrice(id)).toEqual({
    code: 1,
    output: expect.stringContaining('has also changed a space'),
  });
  expect(await lua('return box.space.prices:count(...)', id)).toBe(1);
});

test('undo refuses a part whose first change in its space has changed no value', async () => {
  await lua(`box.atomic(function()
    box.space.positions:insert({6, 0})
    box.space.prices:replace(box.space.prices:get(5))
    box.space.prices:insert({6, 0})
  end)`);
  await fillLog();
  expect(await undoPrice(6)).toEqual({
    code: 1,
    output: expect.stringContaining('has also changed a space'),
  });
});

test('undo takes entries without a chain only while all logs reach back to them', async () => {
  const removeChains = `local log = box.space['records.changes']
    for _, name in ipairs({'prices', 'positions'}) do
      local entry = log.index[0]:max(name)
      log:replace({entry:unpack(1, 7)})
    end`;
  for (const id of [7, 8]) {
    await addTogether(id, 'prices', 'positions');
    await lua(removeChains);
  }
  expect(await undoPrice(7)).toMatchObject({ code: 0 });

  await fillLog();
  expect(await undoPrice(8)).toEqual({
    code: 1,
    output: expect.stringMatching(/does not tell whether the transaction \S+ has also changed positions/),
  });
  expect(await lua('return box.space.prices:count(8)')).toBe(1);
});

test('an entry stays in the log while there is no memory to mark the rest of its transaction', async () => {
  await lua(`local chains = require('records.changes.chains')
    local note_removal = chains.note_removal
    rawset(_G, 'failed_marks', 0)
    chains.note_removal = function(index, removed)
      if failed_marks < 2 and removed[11] == 'prices' then
        rawset(_G, 'failed_marks', failed_marks + 1)
        error('No memory for the mark')
      end
      return note_removal(index, removed)
    end`);
  await addTogether(9, 'prices', 'positions');
  await fillLog();
  expect(await lua('return failed_marks')).toBe(2);
  expect(await undoPrice(9)).toEqual({
    code: 1,
    output: expect.stringContaining('has also changed a space'),
  });
});

test('a metric shows how far back each history reaches', async () => {
  const [port] = await findFreePorts(1);
  const gateway = await startGateway(cluster(), { METRICS_ADDRESS: `127.0.0.1:${port}` });
  onTestFinished(() => gateway.stop());
  await gateway.ask('{ prices { totalCount } }');
  const text = await (await fetch(`http://127.0.0.1:${port}/metrics`)).text();
  const readReach = (name: string) =>
    Number(new RegExp(`history_reach_seconds{space="${name}"} (.+)`).exec(text)?.[1]);
  expect(readReach('positions')).toBeLessThan(readReach('prices'));
});
