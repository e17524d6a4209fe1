import { parse, validate } from 'graphql';
import { expect, test } from 'vitest';
import { formatConsoleAddress, parseConsoleAddress } from '../../../web/console/state/address.js';
import {
  layOutBars,
  resolveGroupingChoice,
  buildGroupsQuery,
  buildGroupRowsAddress,
} from '../../../web/console/state/groups.js';
import { personSpace, schema } from './console-spaces.js';

const space = personSpace();

test('every offered key and measure makes a valid query', () => {
  const measures = ['', ...space.groups.numbers.flatMap(({ name }) => [`sum-${name}`, `average-${name}`])];
  expect([space.groups.keys.length, measures.length]).toEqual([9, 5]);
  for (const [index, { name }] of space.groups.keys.entries()) {
    const address = parseConsoleAddress(
      `#groups=${name}&measure=${measures[index % measures.length]}&rank=size`,
    );
    expect(
      validate(schema, parse(buildGroupsQuery(space, resolveGroupingChoice(space, address)).text)),
    ).toEqual([]);
  }
});

test('a field that needs a permission is neither key nor measure, also if the address names it', () => {
  const grouping = resolveGroupingChoice(
    personSpace('salaries:read'),
    parseConsoleAddress('#groups=SALARY&measure=sum-SALARY'),
  );
  expect(JSON.stringify(grouping)).not.toMatch(/salary/i);
  expect(grouping.measure).toBe('count');
});

test.each([
  ['NAME&match=any&salary-gt=1', { name: 'Ada' }, '#salary-gt=1&name-eq=Ada'],
  ['IS_ACTIVE&page=2', { isActive: false }, '#isActive-eq=false'],
  [
    'HIRED_AT_MONTH',
    { hiredAtMonth: '2025-12' },
    '#hiredAt-gte=2025-12-01T00:00&hiredAt-lt=2026-01-01T00:00',
  ],
  ['HIRED_AT_YEAR', { hiredAtYear: 99 }, '#hiredAt-gte=0099-01-01T00:00&hiredAt-lt=0100-01-01T00:00'],
  // These lists would have other rows than the group.
  ['NAME', { name: '' }, null],
  ['NAME&match=any&salary-gt=1&salary-lt=9', { name: 'Ada' }, null],
  ['ACCOUNT', { account: null, 'account is invalid': true }, null],
])('by %s, the group %j leads to %s', (groups, by, expected) => {
  const address = parseConsoleAddress(`#groups=${groups}`);
  const { key } = resolveGroupingChoice(space, address);
  const rows = key && buildGroupRowsAddress({ by: { id: '', ...by }, count: 1 }, { key, space, address });
  expect(rows && decodeURIComponent(formatConsoleAddress(rows))).toBe(expected);
});

test('bars begin at zero, also for negative values', () => {
  expect(layOutBars([30, -10, Infinity])).toEqual([
    { x: 25, width: 75 },
    { x: 0, width: 25 },
    { x: 25, width: 0 },
  ]);
  expect(layOutBars([0])).toEqual([{ x: 0, width: 0 }]);
});

test('a unique number is not summed by default', () => {
  expect(
    resolveGroupingChoice({ ...space, upsertKeys: [['id'], ['salary']] }, parseConsoleAddress('#groups=*'))
      .number?.name,
  ).toBe('ACCOUNT');
});
