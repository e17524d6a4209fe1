import { afterAll, beforeAll, expect, test } from 'vitest';
import { fieldsOf } from '../../support/existing-spaces.js';
import { editConfig, outputAfter, spacesPath } from '../../support/processes/edited-project.js';
import type { Launched } from '../../support/processes/launched.js';
import { Place } from '../../support/processes/place.js';

/* Under `start`, a new name is added first, and `renamed_from` follows. Each test continues the one before. */

let place: Place;
let launched: Launched;
const declare = (spaces: object) => editConfig(place, (config) => config.setIn(spacesPath, spaces));
const save = (spaces: object) => outputAfter(launched, () => declare(spaces));
const books = (text: string, more: Readonly<Record<string, object>> = {}, keys: object = {}) => ({
  books: { fields: fieldsOf(`id:unsigned ${text}`, more), ...keys },
});
async function start(): Promise<void> {
  launched = place.start();
  await launched.waitForOutput(/Ctrl-C stops everything/);
}

beforeAll(async () => {
  place = await Place.create();
  await declare(
    books(
      'sub_title:string? stars:unsigned isbn:string? fax:string?',
      {},
      { rows: [[1, 'A Novel', 4, '1', '2']] },
    ),
  );
  await start();
});
afterAll(() => place?.leave());

const indexed = { index: true };
const renamed = {
  subTitle: { ...indexed, renamed_from: 'sub_title' },
  rating: { ...indexed, default: 0, renamed_from: 'stars' },
};
const lines = 'subTitle:string? rating:unsigned';

test('the values of a field come back if the new one has none, or only its default', async () => {
  const all = `${lines} isbn:string? fax:string?`;
  const hidden = await save(books('isbn:string? fax:string?'));
  expect(hidden).toContain('To rename it, add "renamed_from: sub_title" to the new field');
  await save(books(all, { subTitle: indexed, rating: { ...indexed, default: 0 } }));
  const output = await save(books(all, renamed));
  expect(output).toMatch(/Reloaded$/);
  expect(output).not.toMatch(/no longer declared|ERASES/);
  const query =
    '{ books(orderBy: { field: SUB_TITLE }, filter: { rating: { eq: 4 } }) { nodes { subTitle rating } } }';
  expect(await place.query(query)).toEqual({ books: { nodes: [{ subTitle: 'A Novel', rating: 4 }] } });
});

test('a new field with values is in the way, and the advice erases only that one', async () => {
  const withCode = (keys: object) => books(`${lines} code:string? fax:string?`, { ...renamed, code: keys });
  await save(books(`${lines} fax:string?`, renamed));
  await save(withCode({}));
  await place.query('mutation { updateBook(input: { id: 1, code: "new" }) { __typename } }');
  expect(await save(withCode({ renamed_from: 'isbn' }))).toMatch(
    /code has values of its own in row 1\b.* "removed: \[code\]"[^]*Not reloaded/,
  );
  expect(await save(books(`${lines} fax:string?`, renamed, { removed: ['code'] }))).toMatch(
    /ERASES values: books: erase the values of code\nReloaded$/,
  );
  expect(await save(withCode({ renamed_from: 'isbn' }))).toMatch(/More access: books.code[^]*Reloaded$/);
  expect(await place.query('{ book(id: 1) { code } }')).toEqual({ book: { code: '1' } });
});

const { books: space } = books(`${lines} fax:string?`);

test('the rows of a space come back if the new one is empty', async () => {
  await save({ books: space, novels: space });
  expect(await save({ novels: space })).toContain('add "renamed_from: books" to the new space');
  expect(await save({ novels: { ...space, renamed_from: 'books' } })).toMatch(/Reloaded$/);
  await place.query('mutation { addNovel(input: { rating: 1 }) { __typename } }');
  expect(await place.query('{ novels { nodes { id subTitle } } }')).toEqual({
    novels: {
      nodes: [
        { id: '1', subTitle: 'A Novel' },
        { id: '2', subTitle: null },
      ],
    },
  });
});

test('start prints what it erases by a file that was changed while it did not run', async () => {
  launched.signal('SIGINT');
  await launched.exit();
  await declare({ novels: books(lines, {}, { removed: ['fax'] }).books });
  await start();
  await launched.waitForOutput(/ERASES values/);
  expect(launched.output).toContain('ERASES values: novels: erase the values of fax');
});

test('a save that drops a space prints the number of its rows', async () => {
  const output = await outputAfter(launched, () =>
    editConfig(place, (config) => {
      config.setIn(spacesPath, { shelves: space });
      config.setIn([...spacesPath.slice(0, -1), 'removed_spaces'], ['novels']);
    }),
  );
  expect(output).toContain('ERASES 2 rows: novels: drop the space');
});
