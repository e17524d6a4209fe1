import { assert, beforeEach, expect, test } from 'vitest';
import { formatId, parseId } from '../../../src/records/model/ids.js';
import { parseRows } from '../../../src/records/model/row.js';
import { findSpace } from '../../../src/records/model/space.js';
import { OperandSources } from '../../../src/records/query/operand-sources.js';
import {
  buildRead,
  toPredictableRead,
  type PredictableRead,
} from '../../../src/records/query/predictable-reads.js';
import { leaderMode } from '../../../src/records/query/read-mode.js';
import { ReadPatterns } from '../../../src/records/query/read-patterns.js';
import { createFirstRowsRead, createRowRead } from '../../../src/records/query/read.js';
import { fieldsOf } from '../../support/existing-spaces.js';
import { declare } from '../../support/spaces.js';

const spaces = declare({
  employees: { fields: fieldsOf('id:unsigned name:string') },
  stocks: { key: ['shop', 'item'], fields: fieldsOf('shop:unsigned item:string keeper:unsigned') },
});

let patterns: ReadPatterns;
beforeEach(() => {
  patterns = new ReadPatterns();
});

/** `read` is a space and an id, or `stocks of SHOP` for a page. */
function parseRead(read: string): PredictableRead {
  const [name = '', id = '', shop] = read.split(' ');
  const space = findSpace(name, spaces);
  const parsed =
    shop === undefined
      ? createRowRead(space, parseId(space, id, 'id'), leaderMode)
      : createFirstRowsRead({ space, filter: { shop: { eq: Number(shop) } }, mode: leaderMode }, 10);
  const predictable = toPredictableRead(parsed);
  assert(predictable !== null);
  return predictable;
}

/** `stocks` are the stocks that the run has read. */
function collectValues(args: object, stocks: readonly unknown[][]): OperandSources {
  const values = new OperandSources(args);
  const space = findSpace('stocks', spaces);
  values.addRows(space, parseRows(space, stocks));
  return values;
}

function learn(args: object, reads: readonly string[], stocks: readonly unknown[][] = []): void {
  patterns.learn(collectValues(args, stocks), reads.map(parseRead));
}

function predict(args: object, stocks: readonly unknown[][] = []): readonly string[] {
  return patterns.predict(collectValues(args, stocks)).flatMap(({ example, operands }) => {
    const read = buildRead(example, operands);
    if (read === null) return [];
    if (read.kind === 'row') return `${read.space.name} ${formatId(read.id)}`;
    return `${read.space.name} of ${formatId(read.filter['shop']?.['eq'])}`;
  });
}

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

test('learns a page of an argument, and the row to which each of its rows refers', () => {
  for (const shop of runs) {
    const stocks = [
      [shop, 'a', 20 + shop],
      [shop, 'b', 40 + shop],
    ];
    learn({ shop }, [`stocks of ${shop}`, `employees ${20 + shop}`, `employees ${40 + shop}`], stocks);
  }
  expect(predict({ shop: 77 })).toEqual(['stocks of 77']);
  expect(
    predict({ shop: 77 }, [
      [77, 'x', 5],
      [77, 'y', 6],
      [77, 'z', 7],
    ]),
  ).toEqual(['stocks of 77', 'employees 5', 'employees 6', 'employees 7']);
});

test('predicts a new id only while each run needs one in the same space', () => {
  const space = findSpace('employees', spaces);
  const predictions = [space, space, space, space, null].map((needed) => {
    patterns.learnNewId(needed);
    return patterns.predictNewId();
  });
  expect(predictions).toEqual([null, null, null, space, null]);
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
  expect(new OperandSources({ endless }).listValues({ path: '.endless' }).length).toBeLessThan(1_000);
});

test('calls no getter', () => {
  const row = {
    id: 1,
    get state() {
      throw new Error('Invalid');
    },
  };
  expect(new OperandSources({ row }).findSources('1', [])).toEqual([{ path: '.row.id' }, { constant: '1' }]);
});
