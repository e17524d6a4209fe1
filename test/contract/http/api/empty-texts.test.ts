import { expect, test } from 'vitest';
import { FakeRecords } from '../../../support/fakes/fake-records.js';
import { declare } from '../../../support/spaces.js';
import { startGateway } from '../gateway-under-test.js';

const spaces = declare({
  notes: {
    fields: [
      { name: 'id', type: 'unsigned' },
      { name: 'title', type: 'string', max: 5 },
      { name: 'tag', type: 'string', max: 5, is_nullable: true },
    ],
  },
});
const advice = ': send null for no value, or declare min: 0';

test.each([
  [{ title: 'a', tag: '' }, `input.tag must be 1 to 5 characters long${advice}`],
  [{ title: 'a', tag: ' ' }, `input.tag must not be blank${advice}`],
  [{ title: 'a', tag: '123456' }, 'input.tag must be 1 to 5 characters long'],
  [{ title: '' }, 'input.title must be 1 to 5 characters long'],
])('only an empty nullable text gets advice: %j', async (input, message) => {
  await using gateway = await startGateway({ spaces, rows: new FakeRecords(spaces) });
  const { body } = await gateway.post(
    'mutation ($input: AddNoteInput!) { addNote(input: $input) { bookmark } }',
    { input },
  );
  expect(body.errors).toMatchObject([{ message }]);
});
