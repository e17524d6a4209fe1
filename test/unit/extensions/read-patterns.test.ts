import { beforeEach, expect, test } from 'vitest';
import { formatId, parseId } from '../../../src/records/model/ids.js';
import { findSpace } from '../../../src/records/model/space.js';
import { collectArgumentValues, ReadPatterns } from '../../../src/records/query/read-patterns.js';
import { fieldsOf } from '../../support/existing-spaces.js';
import { declare } from '../../support/spaces.js';

const spaces = declare({
  employees: { fields: fieldsOf('id:unsigned name:string') },
  stocks: { key: ['shop', 'item'], fields: fieldsOf('shop:unsigned item:string') },
});

let patterns: ReadPatterns;
beforeEach(() => {
  patterns = new ReadPatterns();
});

/** Each of `reads` is a space and an id. */
function learn(args: object, reads: readonly string[]): void {
  const rows = reads.map((read) => {
    const [name = '', id = ''] = read.split(' ');
    const space = findSpace(name, spaces);
    return { space, id: parseId(space, id, 'id') };
  });
  patterns.learn(collectArgumentValues(args), rows);
}

const predict = (args: object) =>
  patterns.predict(collectArgumentValues(args)).map(({ space, id }) => `${space.name} ${formatId(id)}`);

const runs = [1, 2, 3, 4, 5, 6, 7, 8, 9, 10];

test('learns constants, arguments, and keys that combine an argument with the items of a list', () => {
  for (const run of runs) {
    const args = {
      amount: 1,
      shop: run,
      order: { by: String(run * run), lines: [{ item: `a${run}` }, { item: 'b' }] },
    };
    learn(args, ['employees 500', `employees ${run * run}`, `stocks ${run}:a${run}`, `stocks ${run}:b`]);
  }
  expect(
    predict({ amount: 2, shop: 3, order: { by: '4', lines: [{ item: 'x' }, { item: 'y:z' }] } }),
  ).toEqual(['employees 500', 'employees 4', 'stocks 3:x', 'stocks 3:y%3Az']);
});

test('learns nothing beyond a read that it cannot predict', () => {
  for (const id of runs) learn({ id }, [`employees ${id}`, `employees ${100 + id}`, 'employees 500']);
  expect(predict({ id: 20 })).toEqual(['employees 20']);
});

test('keeps a pattern while its argument is null, and forgets it if its row is not read', () => {
  for (const id of runs) learn({ id }, [`employees ${id}`]);
  learn({ id: null }, []);
  expect(predict({ id: 20 })).toEqual(['employees 20']);
  learn({ id: 20 }, []);
  expect(predict({ id: 20 })).toEqual([]);
});

test.each([null, 'no id', -1, 0.5, [], { id: 1 }])('predicts nothing for the id %j', (given) => {
  for (const id of runs) learn({ id }, [`employees ${id}`]);
  expect(predict({ id: given })).toEqual([]);
});

test('visits a limited part of the arguments', () => {
  const endless: unknown[] = [1];
  endless.push(endless, endless);
  expect(collectArgumentValues({ endless }).get('.endless')?.length).toBeLessThan(1_000);
});

test('calls no getter', () => {
  const row = {
    id: 1,
    get state() {
      throw new Error('Invalid');
    },
  };
  expect([...collectArgumentValues({ row })]).toEqual([['.row.id', ['1']]]);
});
