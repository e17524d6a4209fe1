import { beforeAll, expect, test } from 'vitest';
import { fieldsOf } from '../../support/existing-spaces.js';
import { useProject } from './project.js';

/* Each kind of release has a space, in which row 1 is written and removed before that release. The field of the story is `value`. */

interface Story {
  /** The keys of `value` in each of three files. Null if the file lacks the field. */
  readonly files: readonly [first: object | null, second: object | null, third: object | null];
  /** The value of row 1, in GraphQL. The row is added under the first file. */
  readonly written?: string;
  /** What the history shows under the third file. */
  readonly shown?: unknown;
  /** In place of `shown`: the value that the error of the field names. */
  readonly named?: string;
}

const optional = (type: string, keys = {}) => ({ type, is_nullable: true, ...keys });
const text = { type: 'string' };
const unsigned = { type: 'unsigned' };
const change = (first: object | null, last: object | null) => [first, first, last] as const;
const uuid = '6a8f5a1e-52a4-4f8b-a0a1-d80c9f7b1234';

const stories: Readonly<Record<string, Story>> = {
  required_later: { files: [null, optional('string'), text], shown: null },
  null_required: { files: change(optional('string'), text), shown: null },
  required_at_once: { files: change(null, text), shown: null },
  new_default: { files: change(null, { ...unsigned, default: 5 }), shown: 5 },
  changed_default: { files: [null, { ...unsigned, default: 5 }, { ...unsigned, default: 6 }], shown: 5 },
  dropped_default: { files: [null, { ...text, default: 'a' }, text], shown: 'a' },
  new_time: { files: change(null, { type: 'datetime', default: 'now' }), shown: null },
  dropped_member: {
    files: change({ ...text, values: ['OLD', 'NEW'] }, { ...text, values: ['NEW'] }),
    written: 'OLD',
    shown: 'OLD',
  },
  kept_member: {
    files: change(text, { ...text, values: ['in-use'] }),
    written: '"in-use"',
    shown: 'in_use',
  },
  new_enum: { files: change(text, { ...text, values: ['NEW'] }), written: '"any text"', shown: 'any text' },
  new_lowercase: { files: change(text, { ...text, lowercase: true }), written: '"Ann"', shown: 'Ann' },
  new_limit: { files: change(text, { ...text, max: 1, pattern: 'x' }), written: '"Ann"', shown: 'Ann' },
  hidden_meanwhile: { files: [text, null, text], written: '"Ann"', shown: 'Ann' },
  new_decimal: { files: change(unsigned, { type: 'decimal', scale: 2 }), written: '5', shown: '5.00' },
  wider_integer: { files: change(unsigned, { ...unsigned, max: 2 ** 40 }), written: '5', shown: '5' },
  new_date: { files: change(text, { type: 'date' }), written: '"2026-01-31"', shown: '2026-01-31' },
  no_date: { files: change(text, { type: 'date' }), written: '"soon"', named: '"soon"' },
  no_integer: { files: change({ type: 'number' }, unsigned), written: '1.5', named: '1.5' },
  narrower_integer: {
    files: change({ ...unsigned, max: 2 ** 40 }, unsigned),
    written: '"5000000000"',
    named: '5000000000',
  },
  replaced_number: { files: change(unsigned, { type: 'boolean' }), written: '5', named: '5' },
  replaced_decimal: { files: change({ type: 'decimal' }, text), written: '"1.50"', named: '"1.50"' },
  replaced_string: { files: change(text, { type: 'uuid' }), written: '"Ann"', named: '"Ann"' },
  replaced_uuid: { files: change({ type: 'uuid' }, unsigned), written: `"${uuid}"`, named: `"${uuid}"` },
};

const toType = (space: string) =>
  space.replaceAll(/(?:^|_)(\w)/g, (_, letter: string) => letter.toUpperCase());

function declareFile(index: 0 | 1 | 2): object {
  const spaces = Object.entries(stories).map(([name, { files }]) => {
    const value = files[index] === null ? [] : [{ name: 'value', ...files[index] }];
    const fields = [...fieldsOf('id:unsigned note:string'), ...value];
    return [name, { fields, singular: name, plural: `${name}_list` }];
  });
  return Object.fromEntries(spaces);
}

const rooms = (key: string) => ({ rooms: { key: [key], fields: fieldsOf('number:unsigned code:string') } });
const { command, lua, post, release, send } = useProject(
  { ...declareFile(0), ...rooms('number'), notes: { fields: fieldsOf('id:unsigned text:string') } },
  { names: ['instance001'] },
);
const mutate = (name: string, input: string) =>
  send(`mutation { ${name}(input: { ${input} }) { __typename } }`);
const notes = (rank: number) => ({
  notes: { fields: fieldsOf('id:unsigned text:string rank:unsigned', { rank: { default: rank } }) },
});

beforeAll(async () => {
  for (const [space, { written }] of Object.entries(stories)) {
    await mutate(`add${toType(space)}`, `id: 1, note: "n" ${written ? `value: ${written}` : ''}`);
    await mutate(`remove${toType(space)}`, 'id: 1');
  }
  await mutate('addRoom', 'id: 1, code: "a"');
  await mutate('removeRoom', 'id: "1"');
  // The log stores the change of row 2 in parts.
  await lua(`box.space.notes:insert({1, 'short'}) box.space.notes:delete(1)
    box.space.notes:insert({2, ('a'):rep(7e5)}) box.space.notes:replace({2, ('b'):rep(7e5)})`);
  await release({ ...declareFile(1), ...notes(5) });
  await release({ ...declareFile(2), ...notes(6), ...rooms('code') });
});

test.for(Object.entries(stories))('the history has each version after %s', async ([space, story]) => {
  const query = `${space.replaceAll(/_(\w)/g, (_, letter: string) => letter.toUpperCase())}History`;
  const { data, errors = [] } = await post(
    `{ history: ${query}(id: 1) { nodes { before { id note value } after { id note value } } } }`,
  );
  const version = { id: '1', note: 'n', value: story.shown ?? null };
  expect(data).toEqual({
    history: {
      nodes: [
        { before: version, after: null },
        { before: null, after: version },
      ],
    },
  });
  const message = expect.stringContaining(`was ${story.named} in this version of the row 1 of ${space}`);
  expect(errors).toMatchObject(story.named === undefined ? [] : [{ message }, { message }]);
});

test('an empty space that gets another key is a new space, with a new history', async () => {
  await mutate('addRoom', 'number: 2, code: "b"');
  const { roomHistory } = await send('{ roomHistory { nodes { id after { number } } } }');
  expect(roomHistory.nodes).toEqual([{ id: 'b', after: { number: 2 } }]);
});

test('a large version keeps a former default, and an undo brings that default back', async () => {
  const { noteHistory } = await send(
    '{ noteHistory(id: 2, first: 1) { nodes { before { rank } after { rank } } } }',
  );
  expect(noteHistory.nodes).toEqual([{ before: { rank: 5 }, after: { rank: 5 } }]);
  expect(await command('undo notes --since 1h --kind removed --apply')).toMatchObject({ code: 0 });
  expect(await send('{ note(id: 1) { rank } }')).toEqual({ note: { rank: 5 } });
});
