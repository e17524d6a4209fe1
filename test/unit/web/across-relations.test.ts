import { expect, test } from 'vitest';
import { buildGatewaySchema } from '../../../src/graphql/build-schema.js';
import { describeSpaces } from '../../../src/records/api/description.js';
import { createRulePermissions } from '../../../src/records/model/permissions.js';
import { buildTreePath } from '../../../web/console/state/tree-path.js';
import { fieldsOf } from '../../support/existing-spaces.js';
import { declare } from '../../support/spaces.js';

function describeMembers({ team = {}, note = {}, missing = '', isReadOnly = false }) {
  const spaces = declare({
    members: {
      fields: fieldsOf('id:unsigned team_id:unsigned pay:integer note:string', {
        team_id: { references: 'teams' },
        pay: { index: true, read: { team: { title: { claim: 'team' } } } },
        note,
      }),
    },
    teams: {
      ...team,
      fields: fieldsOf('id:unsigned title:string', { title: { permission: 'titles:read' } }),
    },
  });
  const permissions = createRulePermissions(spaces)({ has: (name) => name !== missing });
  return describeSpaces({ spaces, schema: buildGatewaySchema(spaces), isReadOnly }, permissions)[0];
}

test.each([
  [{}, 'TEAM', 'PAY'],
  [{ note: { renamed_from: 'Team' } }, 'TEAM_', 'PAY'],
  [{ missing: 'titles:read' }, undefined, 'PAY'],
  [{ team: { label: ['id'] } }, undefined, 'PAY'],
  [{ team: { sharding_key: ['id'] } }, undefined, null],
  [{ isReadOnly: true }, undefined, null],
])(
  'with %j, the order of a label is %s, and that of a field with a rule %s',
  (options, labelOrder, payOrder) => {
    const members = describeMembers(options);
    expect(members?.fields.slice(1, 3)).toMatchObject([
      { order: 'TEAM_ID', relation: { labelOrder } },
      { order: payOrder, operators: [] },
    ]);
    expect(members?.groups.numbers[0]?.name ?? null).toBe(payOrder);
  },
);

const toRow = (id: number) => ({ id: String(id), parentId: id === 1 ? null : String(id - 1) });

test.each([
  [[3, 1, 6, 2, 5, 4], '1 2 3 4 5 6'],
  [[], 'gap'],
  [[6, 5], 'gap 5 6'],
  [[2, 1], '1 2 gap'],
  [[6, 4, 3, 1], '1 gap 3 4 gap 6'],
  [[5, 3, 1], '1 gap'],
])('with the visible ancestors %j, the path to level 7 is %s', (ids, expected) => {
  const path = buildTreePath(toRow(7), ids.map(toRow), 'parentId');
  expect(path.map((step) => (step === 'gap' ? step : step.id)).join(' ')).toBe(expected);
});

test('a stored cycle ends the path', () => {
  const first = { id: '1', parentId: '2' };
  expect(buildTreePath(toRow(3), [first, toRow(2)], 'parentId')).toEqual(['gap', first, toRow(2)]);
});
