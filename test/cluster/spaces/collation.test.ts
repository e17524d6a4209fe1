import { assert, beforeAll, describe, expect, test } from 'vitest';
import { parseDeclaration } from '../../../src/records/declaration/declaration.js';
import { Row } from '../../../src/records/model/row.js';
import { createRowMatcher } from '../../../src/records/query/filter.js';
import { getFieldType } from '../../../src/records/values/field-types.js';
import { filterOperators } from '../../../src/records/values/filter-operators.js';
import { SeededRandom } from '../../../tools/testkit/random.js';
import { existing, fieldsOf, useExistingSpaces } from '../../support/existing-spaces.js';

const collation = 'unicode_ci';
const fields = fieldsOf('id:unsigned text:string', { text: { collation, index: true } });
const users = { fields: fieldsOf('id:unsigned login:string?', { login: { collation, unique: true } }) };
const spaces = {
  names: { fields, rows: ['Dahl', 'Çelik', 'Café', 'Braun'].map((name) => [null, name]) },
  users,
  own_words: { fields },
  exact_words: { fields: fieldsOf('id:unsigned text:string', { text: { index: true } }) },
  vinyl_words: existing(fields),
  tags: existing(fields),
};
const { add, page, problems, run } = useExistingSpaces(
  spaces,
  `local words = box.schema.space.create('vinyl_words', {engine = 'vinyl'})
   words:create_index('a')
   words:create_index('b', {unique = false, parts = {{2, 'string', collation = 'unicode_ci'}}})
   local tags = box.schema.space.create('tags')
   tags:create_index('a')
   tags:create_index('b', {parts = {{2, 'string'}}})
   for id, text in ipairs({'B', 'a', 'b'}) do tags:insert({id, text}) end`,
);

type Word = readonly [id: number, text: string];

const pageSize = 40;

async function list(scan: object, after?: unknown): Promise<readonly Word[]> {
  const reply = await page({ order: 'text', limit: pageSize, ...scan, after });
  expect(reply).toMatchObject({ status: 'ok' });
  const { rows, scanned_to: scannedTo } = reply;
  const next = rows.length === pageSize ? rows.at(-1).toReversed() : scannedTo;
  return next === undefined ? rows : [...rows, ...(await list(scan, next))];
}
const textsOf = async (scan: object) => (await list(scan)).map(([, text]) => text);

test('the index serves a prefix', async () => {
  const answer = await page({ space: 'names', order: 'text', filter: { text: { starts_with: 'c' } } });
  expect(answer).toMatchObject({ rows: { length: 2 }, examined: 2 });
});

describe.each(['own_words', 'vinyl_words', 'exact_words'])('%s', (name) => {
  const random = new SeededRandom(28);
  const letters = [
    ...Array.from('aAeEsSoOlLiI1 -ßæÆøłİıéйЙиёеσςΣάα中文日かカ한하เกＡﬁ😀👍\u200d\u0301'),
    ...['é', 'й', '한', '👍🏽'].map((letter) => letter.normalize('NFD')),
  ];
  const textOf = (max: number): string =>
    Array.from({ length: random.between(1, max) }, () => letters[random.between(0, letters.length - 1)]).join(
      '',
    );
  const words = Array.from({ length: 300 }, (_, i): Word => [i + 1, textOf(i % 10 === 0 ? 60 : 3)]);
  beforeAll(async () => {
    await run(
      `box.begin() for _, row in ipairs(...) do box.space.${name}:insert(row) end box.commit()`,
      words,
    );
  });

  test('the gateway and the nodes agree on the order, and on random filters', async () => {
    const space = parseDeclaration(spaces).spaces.find((each) => each.name === name);
    assert(space?.fields[1] !== undefined);
    const { compare } = getFieldType(space.fields[1]);
    const sorted = words.toSorted(([, a], [, b]) => compare(a, b));
    expect(await list({ space: name })).toEqual(sorted);
    for (const operator of filterOperators.filter(({ operand }) => operand !== 'flag')) {
      for (let count = 0; count < (operator.group === 'text' ? 30 : 6); count += 1) {
        const operand = operator.operand === 'list' ? [textOf(1), textOf(1), textOf(2)] : textOf(2);
        const filter = { text: { [operator.name]: operand } };
        const [matches, descending] = [createRowMatcher(space, filter), count % 2 === 0];
        const wanted = (descending ? sorted.toReversed() : sorted).filter((row) => matches(new Row(row)));
        expect(await list({ space: name, filter, descending }), JSON.stringify(filter)).toEqual(wanted);
      }
    }
  });
});

test('a node finds the duplicates of a unique key within one write', async () => {
  expect(await add('users', [3, 'bo'], [4, 'Bø'])).toMatchObject({ code: 'USER_EXISTS' });
});

test('the gateway finds such duplicates in initial rows', () => {
  const given = { users: { ...users, rows: ['b', 'é', 'a', 'E'].map((login) => [null, login]) } };
  const found = ['spaces.users.rows[3][1]: rows[1] has this value already'];
  expect(parseDeclaration(given).problems).toEqual(found);
});

test('an existing space without such an index is searched and sorted, and says how to get the index', async () => {
  expect(await textsOf({ space: 'tags', order: 'id', filter: { text: { eq: 'b' } } })).toEqual(['B', 'b']);
  expect(await textsOf({ space: 'tags' })).toEqual(['a', 'B', 'b']);
  await run((await problems()).join().replace(/.*needs an index: /, ''));
  expect(await textsOf({ space: 'tags' })).toEqual(['a', 'B', 'b']);
});
