import { expect, test } from 'vitest';
import { fieldsOf } from '../../support/existing-spaces.js';
import { useProject } from './project.js';

/* Each case has a space with one row. A release hides its field `old`, and adds the field `fresh`. */

interface Case {
  readonly old: object;
  readonly value: unknown;
  readonly fresh: object;
  readonly spaceKeys?: object;
}

const optional = (type: string, keys = {}) => ({ type, is_nullable: true, ...keys });
const [text, unsigned] = [optional('string'), optional('unsigned')];

const refused: Readonly<Record<string, Case>> = {
  defaults: { old: unsigned, value: 7, fresh: { type: 'unsigned', default: 0 } },
  nulls: { old: text, value: 'a', fresh: text },
  flags: { old: optional('boolean'), value: false, fresh: optional('boolean') },
  prices: { old: unsigned, value: 7, fresh: optional('decimal') },
  days: { old: text, value: '2026-01-31', fresh: optional('date') },
  members: { old: text, value: 'GOLD', fresh: optional('string', { values: ['GOLD'] }) },
  typos: { old: text, value: 'a', fresh: { ...text, renamed_from: 'odl' } },
};
const accepted: Readonly<Record<string, Case>> = {
  renames: { old: text, value: 'a', fresh: { ...text, renamed_from: 'old' } },
  erasures: { old: text, value: 'a', fresh: text, spaceKeys: { removed: ['old'] } },
  blanks: { old: text, value: null, fresh: text },
  numbers: { old: text, value: 'a', fresh: unsigned },
  words: { old: text, value: 'soon', fresh: optional('date') },
  strangers: { old: text, value: '555', fresh: optional('string', { values: ['GOLD'] }) },
};

const id = { name: 'id', type: 'unsigned' };
const declare = (cases: Readonly<Record<string, Case>>, toSpace: (each: Case) => object) =>
  Object.fromEntries(Object.entries(cases).map(([name, each]) => [name, toSpace(each)]));
const before = ({ old, value }: Case) => ({
  fields: [id, { name: 'old', ...old }],
  rows: [{ id: 1, old: value }],
});
const after = ({ fresh, spaceKeys }: Case) => ({ fields: [id, { name: 'fresh', ...fresh }], ...spaceKeys });

const clientFields = fieldsOf('id:unsigned name:string city:string');
const { command, plan, release, send } = useProject(
  {
    ...declare({ ...refused, ...accepted }, before),
    clients: { fields: clientFields, rows: [[1, 'Ann', 'Oslo']] },
    drafts: { fields: fieldsOf('id:unsigned title:string') },
  },
  { names: ['instance001'] },
);

/** A line that is the same for several spaces lists their names at its end. */
function listRefusedSpaces(output: string): readonly string[] {
  const lines = output.split('\n').filter((line) => line.includes('is new, and could have'));
  const names = [...Object.keys({ ...refused, ...accepted }), 'customers', 'posts'];
  return names.filter((name) => lines.some((line) => new RegExp(`(spaces\\.|[:,] )${name}\\b`).test(line)));
}

test('a release that may be a rename without renamed_from is refused, and changes nothing', async () => {
  const { output } = await plan({
    ...declare({ ...refused, ...accepted }, after),
    clients: undefined,
    customers: { fields: clientFields },
    drafts: undefined,
    posts: { fields: fieldsOf('id:unsigned title:string') },
  });
  expect(listRefusedSpaces(output)).toEqual([...Object.keys(refused), 'customers']);
  expect(output).toContain('To rename, add "renamed_from: old" to fresh');
  expect(await command('release')).toMatchObject({ code: 1 });
  expect(await send('{ default(id: 1) { old } client(id: 1) { name } }')).toEqual({
    default: { old: 7 },
    client: { name: 'Ann' },
  });
});

test('a release that says what it means, or whose new field cannot have the values, is accepted', async () => {
  await release({ ...declare(accepted, after), customers: { fields: clientFields } });
  expect(await send('{ rename(id: 1) { fresh } }')).toEqual({ rename: { fresh: 'a' } });
  expect(await plan({ clients: undefined })).toEqual({
    code: 0,
    output: expect.stringContaining('clients is no longer declared, and keeps its rows'),
  });
});
