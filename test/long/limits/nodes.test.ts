/* Limits on a node whose state no request can bring about in reasonable time. exemptions.ts points here. */
import { expect, test } from 'vitest';
import { fieldsOf } from '../../support/existing-spaces.js';
import { useProject } from '../releases/project.js';

const { lua, post } = useProject(
  { notes: { fields: fieldsOf('id:unsigned text:string') } },
  { names: ['a1'] },
);
const addNote = () => post('mutation { addNote(input: { text: "a" }) { note { id } } }');

test('2,000 writes wait for held rows, and further ones go on', async () => {
  const waitCount = await lua(`local turn_waits = require('records.write.turn_waits')
    local turn, expires_at, count = {}, require('clock').monotonic() + 60, 0
    for id = 1, 20000 do
      if turn_waits.prolong({id = 'write ' .. id, expires_at = expires_at}, turn) then count = count + 1 end
    end
    for id = 1, 20000 do turn_waits.forget('write ' .. id) end
    return count`);
  expect(waitCount).toBe(2_000);
});

test('a generated id can be 2^53 - 1, and no higher', async () => {
  await addNote();
  await lua(`box.sequence.note_ids:set(${Number.MAX_SAFE_INTEGER - 1}LL)`);
  expect(await addNote()).toEqual({ data: { addNote: { note: { id: String(Number.MAX_SAFE_INTEGER) } } } });
  expect(await addNote()).toMatchObject({ errors: [{ message: expect.stringContaining('has overflowed') }] });
});
