import { parse, validate } from 'graphql';
import { expect, test } from 'vitest';
import { formatConsoleAddress, parseConsoleAddress } from '../../../web/console/state/address.js';
import {
  layOutBars,
  resolveGroupingChoice,
  buildGroupsQuery,
  buildGroupRowsAddress,
} from '../../../web/console/state/groups.js';
import { listChartLines } from '../../../web/console/state/chart-lines.js';
import { findPeriodRange } from '../../../web/console/state/periods.js';
import { personSpace, schema } from './console-spaces.js';

const space = personSpace();

test('every offered key and measure makes a valid query', () => {
  const measures = ['', ...space.groups.numbers.flatMap(({ name }) => [`sum-${name}`, `average-${name}`])];
  expect([space.groups.keys.length, measures.length]).toEqual([12, 5]);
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
  const rows =
    key &&
    buildGroupRowsAddress({ by: { id: '', ...by }, count: 1 }, { key, space, address, timeZone: 'UTC' });
  expect(rows && decodeURIComponent(formatConsoleAddress(rows))).toBe(expected);
});

test.each([
  ['2026-03-29', 'day', 'Europe/Berlin', '2026-03-28T23:00', '2026-03-29T22:00'],
  ['2026-10', 'month', 'Europe/Berlin', '2026-09-30T22:00', '2026-10-31T23:00'],
  ['2026', 'year', 'Asia/Kolkata', '2025-12-31T18:30', '2026-12-31T18:30'],
  // The clocks skip midnight on the first of these days, and repeat it on the second.
  ['2018-11-04', 'day', 'America/Sao_Paulo', '2018-11-04T03:00', '2018-11-05T02:00'],
  ['2024-11-03', 'day', 'America/Havana', '2024-11-03T04:00', '2024-11-04T05:00'],
] as const)('the period %s (%s) in %s lasts from %s to %s UTC', (name, period, zone, start, end) => {
  expect(findPeriodRange(name, period, zone)).toEqual({
    start: new Date(`${start}Z`),
    end: new Date(`${end}Z`),
  });
});

function listLines(choices: string, names: readonly (string | number | null)[]) {
  const grouping = resolveGroupingChoice(space, parseConsoleAddress(`#groups=HIRED_AT_${choices}`));
  const groups = names.map((name) => ({ by: { id: '', [grouping.key?.graphqlName ?? '']: name }, count: 1 }));
  return listChartLines(groups, grouping).map(({ label, totals }) => `${label}: ${totals.count}`);
}

test.each([
  ['DAY', ['2024-02-28', '2024-03-01'], ['2024-02-28: 1', '2024-02-29: 0', '2024-03-01: 1']],
  ['MONTH', [null, '2025-11', '2026-01'], ['No value: 1', '2025-11: 1', '2025-12: 0', '2026-01: 1']],
  ['YEAR', [2024, 2026], ['2024: 1', '2025: 0', '2026: 1']],
  ['YEAR&rank=size', [2024, 2026], ['2024: 1', '2026: 1']],
  [
    'DAY',
    ['0001-01-01', '2026-01-01', '2026-01-03'],
    ['0001-01-01: 1', '0001-01-02 to 2025-12-31: 0', '2026-01-01: 1', '2026-01-02: 0', '2026-01-03: 1'],
  ],
])('by %s, the groups %j have the lines %j', (choices, names, expected) => {
  expect(listLines(choices, names)).toEqual(expected);
});

test('the empty periods between two pages end the first page', () => {
  const years = Array.from({ length: 101 }, (_, index) => 1800 + 2 * index);
  expect(listLines('YEAR', years).slice(-2)).toEqual(['1998: 1', '1999: 0']);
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
  ).toBeUndefined();
});

test('a chart of hours has the empty hours, and tells a repeated hour from the first', () => {
  const grouping = resolveGroupingChoice(space, parseConsoleAddress('#groups=HIRED_AT_HOUR'), {
    timeZone: 'Australia/Adelaide',
  });
  const groups = ['2026-04-05T01:00:00+10:30', '2026-04-05T03:00:00+09:30'].map((hiredAtHour) => ({
    by: { id: '', hiredAtHour },
    count: 1,
  }));
  expect(listChartLines(groups, grouping).map(({ label }) => label)).toEqual(
    ['01:00', '02:00', '02:00 again', '03:00'].map((hour) => `2026-04-05 ${hour}`),
  );
});

test('the first chart has few groups, and sums only an amount', () => {
  const fields = space.fields.filter(({ name }) => ['name', 'hiredAt', 'account'].includes(name));
  const choose = (groupCount: number) => {
    const sample = Array.from({ length: 50 }, (_, index) => ({
      id: `${index}`,
      name: `Name ${index % groupCount}`,
    }));
    return resolveGroupingChoice({ ...space, fields }, parseConsoleAddress('#groups=*'), { sample });
  };
  expect(choose(4)).toMatchObject({ key: { name: 'NAME' }, number: undefined });
  expect(choose(50).key?.name).toBe('HIRED_AT_YEAR');
  expect(resolveGroupingChoice(space, parseConsoleAddress('#groups=*')).number?.name).toBe('SALARY');
});
