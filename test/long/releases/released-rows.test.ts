import { beforeAll, expect, test } from 'vitest';
import { fieldsOf } from '../../support/existing-spaces.js';
import { useProject } from './project.js';

/*
 * A plan judges the rows as they will be after the release. In each case, a constraint stays as it is, and the field `value` changes in
 * a way that makes the rows violate that constraint.
 */

interface Case {
  readonly before: object;
  readonly after: object;
  /** Of the rows 1 and 2, which have the same `code`. */
  readonly values: readonly [unknown, unknown];
  readonly spaceKeys?: object;
  readonly finding: string;
}

const text = { type: 'string' };
const lowercase = { before: text, after: { ...text, lowercase: true }, values: ['open', 'OPEN'] } as const;
const collation = {
  before: text,
  after: { ...text, collation: 'unicode_ci' },
  values: ['open', 'Öpen'],
} as const;
const newDefault = {
  before: { ...text, is_nullable: true },
  after: { ...text, default: 'open' },
  values: ['open', null],
} as const;
const duplicates = 'rows 1 and 2 have equal values';
const inKey = { spaceKeys: { unique: [['code', 'value']] }, finding: duplicates };
const inConditionalKey = {
  spaceKeys: { unique: [{ fields: ['value'], where: { code: { eq: 'a' } } }] },
  finding: duplicates,
};
const inCondition = {
  spaceKeys: { unique: [{ fields: ['code'], where: { value: { eq: 'open' } } }] },
  finding: duplicates,
};
const inCheck = {
  spaceKeys: { checks: { closed: { or: [{ id: { eq: 1 } }, { value: { ne: 'open' } }] } } },
  finding: 'closed is violated by row 2',
};

const changes = { lowercase, collation, default: newDefault };
const constraints = { key: inKey, keyed: inConditionalKey, condition: inCondition, check: inCheck };
const combinations = Object.entries(changes).flatMap(([changeName, change]) =>
  Object.entries(constraints).map(([name, constraint]): [string, Case] => [
    `${changeName}_${name}s`,
    { ...change, ...constraint },
  ]),
);
const cases: readonly (readonly [string, Case])[] = [
  ...combinations,
  ['expansions', { ...collation, ...inKey, values: ['Strasse', 'straße'] }],
  ['alphabets', { ...collation, ...inKey, values: ['ЕЛКА', 'ёлка'] }],
  [
    'dates',
    { before: text, after: { type: 'datetime' }, values: ['2026-01-31', '2026-01-31T00:00:00Z'], ...inKey },
  ],
  [
    'limits',
    {
      before: { type: 'number' },
      after: { type: 'unsigned', max: 5 },
      values: [1, 6],
      finding: 'min or max of value is violated by row 2',
    },
  ],
];

const declare = (toSpace: (each: Case) => object) =>
  Object.fromEntries(cases.map(([name, each]) => [name, { ...each.spaceKeys, ...toSpace(each) }]));
const listFields = (value?: object) => [
  ...fieldsOf('id:unsigned code:string'),
  ...(value === undefined ? [] : [{ name: 'value', ...value }]),
];
const { lua, plan, release } = useProject(
  {
    ...declare(({ before, values }) => ({
      fields: listFields(before),
      rows: values.map((value, index) => ({ id: index + 1, code: 'a', value })),
    })),
    members: { fields: listFields(), rows: [[1, 'a']] },
  },
  { names: ['instance001'] },
);

let lines: readonly string[];
beforeAll(async () => {
  await release({ members: { fields: listFields({ ...text, values: ['OLD', 'NEW'], default: 'OLD' }) } });
  const { output } = await plan({
    ...declare(({ after }) => ({ fields: listFields(after) })),
    members: { fields: listFields({ ...text, values: ['NEW'], default: 'NEW' }) },
  });
  lines = output.split('\n');
});

/** A line that is the same for several spaces lists their names at its end. */
const findLines = (space: string, finding: string) =>
  lines.filter((line) => new RegExp(`[. ]${space}\\b`).test(line) && line.includes(finding));

test.for(cases)('plan names the rows of %s once', ([space, { finding }]) => {
  expect(findLines(space, finding), lines.join('\n')).toHaveLength(1);
});

test('plan names a row that only shows a former default, which its enum loses', async () => {
  expect(await lua('return #box.space.members:get(1)')).toBe(2);
  expect(findLines('members', 'value of row 1 is not among its values')).toHaveLength(1);
});
