import { parse, validate } from 'graphql';
import { expect, test } from 'vitest';
import { buildGatewaySchema } from '../../../src/graphql/build-schema.js';
import { describeSpaces } from '../../../src/records/api/description.js';
import { buildEditorExamples, listReferredLists } from '../../../web/examples.js';
import { spaces as library } from '../../support/library.js';
import { declare, spaces as shipped } from '../../support/spaces.js';
import { describeWithout, spaces } from './console-spaces.js';

const tasks = declare({
  tasks: {
    fields: [
      { name: 'id', type: 'unsigned' },
      { name: 'status', type: 'string', values: ['OPEN', 'DONE'] },
    ],
  },
});

test.each([
  [
    'employees',
    shipped,
    ['List employees', 'Add an employee', 'Live employees', 'Watch employees', 'Watch the leader'],
  ],
  ['people', spaces, ['List people', 'Add a person', 'Live people', 'Watch people', 'Watch the leader']],
  ['an enum', tasks, ['List tasks', 'Add a task', 'Live tasks', 'Watch tasks', 'Watch the leader']],
])('the examples for %s are valid for the schema', (_name, declared, names) => {
  const schema = buildGatewaySchema(declared);
  const examples = buildEditorExamples(describeSpaces({ spaces: declared, schema }, { has: () => true }));
  expect(examples.map(({ name }) => name)).toEqual(names);
  for (const { query } of examples) expect(validate(schema, parse(query))).toEqual([]);
});

test('without a readable space there is only the example for the cluster', () => {
  const examples = buildEditorExamples(describeWithout('people:read', 'departments:read'));
  expect(examples.map(({ name }) => name)).toEqual(['Watch the leader']);
});

test('the examples are valid with any key, with JSON, and without mutations', () => {
  const schema = buildGatewaySchema(library);
  const examples = describeSpaces({ spaces: library, schema }, { has: () => true }).flatMap((space) =>
    buildEditorExamples([space]),
  );
  expect(examples.flatMap(({ query }) => validate(schema, parse(query)))).toEqual([]);
});

test.each(['string', 'unsigned', 'integer', 'uuid'])(
  'the example mutation refers to an existing row with a key of type %s, or says what to fill in',
  (type) => {
    const declared = declare({
      teams: { fields: [{ name: 'code', type }] },
      members: {
        fields: [
          { name: 'id', type: 'unsigned' },
          { name: 'team_id', type, references: 'teams' },
        ],
      },
    });
    const schema = buildGatewaySchema(declared);
    const described = describeSpaces({ spaces: declared, schema }, { has: () => true });
    expect(listReferredLists(described)).toEqual(['teams']);

    const withRow = buildEditorExamples(described, new Map([['teams', '7']]));
    const withoutRow = buildEditorExamples(described);
    expect(withRow[1]?.query).toContain('teamId: "7"\n');
    expect(withoutRow[1]?.query).toMatch(/teamId: .* # Fill in an id from teams/);
    for (const { query } of [...withRow, ...withoutRow]) expect(validate(schema, parse(query))).toEqual([]);
  },
);
