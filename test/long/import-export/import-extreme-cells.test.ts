import { expect, test } from 'vitest';
import { read, type Options } from '../../unit/import-export/read/reading.js';
import { spaceWith } from '../../unit/spaces/declared.js';

const space = spaceWith(
  { name: 'text', type: 'string', is_nullable: true },
  { name: 'extra', type: 'any', is_nullable: true },
);
const nested = '['.repeat(3_000_000) + ']'.repeat(3_000_000);
const tooLong = 'must be 1 to 200 characters long';
const tooDeep = 'is nested more than 1000 levels deep';

test.each<[string, string, Options, string]>([
  ['a deep JSON line', `{"extra":${nested}}`, { format: 'jsonl' }, tooDeep],
  ['a deep JSON line under ignore', `{"other":${nested}}`, { format: 'jsonl', ignore: ['other'] }, tooDeep],
  ['a deep JSON cell', `id,extra\n1,${nested}`, {}, tooDeep],
  ['doubled quotes', `id,text\n1,"${'""'.repeat(3_500_000)}"`, {}, tooLong],
  [
    'escaped quotes',
    `{"id":1000000000000000,"text":"${'\\"'.repeat(3_500_000)}"}`,
    { format: 'jsonl' },
    tooLong,
  ],
  ['escapes of a dump', `id\ttext\n1\t${'\\\\'.repeat(3_500_000)}`, { null: 'NULL' }, tooLong],
])('a file with %s gets a problem of its line', async (_, content, options, reason) => {
  expect((await read(space, content, options)).messages).toEqual([expect.stringContaining(reason)]);
});
