import { assertEnumType } from 'graphql';
import { expect, test } from 'vitest';
import { buildGatewaySchema } from '../../../src/graphql/build-schema.js';
import { findSpace } from '../../../src/records/model/space.js';
import { everyRow, type RowFilter } from '../../../src/records/query/filter.js';
import { chooseOrder, parseOrderVariants } from '../../../src/records/query/order.js';
import { fieldsOf } from '../../support/existing-spaces.js';
import { declare } from '../../support/spaces.js';

const spaces = declare({
  tasks: {
    indexes: [['team', 'rank', 'deadline']],
    fields: fieldsOf(
      'id:unsigned team:string rank:integer deadline:date due_at:date note:string? tags:array',
      {
        deadline: { renamed_from: 'dueAt' },
        note: { read: { team: { claim: 'team' } } },
      },
    ),
  },
});
const orderFields = assertEnumType(buildGatewaySchema(spaces).getType('TaskOrderField'));

function listSortKeyNames(field: string, filter: RowFilter, rule?: RowFilter): string {
  const variants = parseOrderVariants(findSpace('tasks', spaces), { field, direction: 'ASC' });
  return chooseOrder(variants, filter, rule)
    .parts.map(({ name }) => name)
    .join(' ');
}

test('the later fields of an index break ties only if the filter or the rule fixes its earlier fields', () => {
  const oneTeam = { team: { eq: 'a' } };
  expect(listSortKeyNames('RANK', oneTeam)).toBe('rank deadline id');
  expect(listSortKeyNames('RANK', everyRow, oneTeam)).toBe('rank deadline id');
  expect(listSortKeyNames('RANK', everyRow)).toBe('rank id');
});

test('a field without an index gives way to the former name of an indexed field', () => {
  expect(orderFields.parseValue('DUE_AT')).toBe('DEADLINE');
  expect(listSortKeyNames('DUE_AT_', everyRow)).toBe('due_at id');
});

test('a list of values has no order', () => {
  expect(orderFields.getValue('TAGS')).toBeUndefined();
});

test('an order by a field with a rule needs access to the field in some rows', () => {
  expect(orderFields.getValue('NOTE')?.extensions['requires']).toEqual([expect.stringMatching(/^some of /)]);
});
