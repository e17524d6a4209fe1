import { parse, validate } from 'graphql';
import { expect, test } from 'vitest';
import { fieldScalars } from '../../../src/records/values/field-types.js';
import {
  buildRemoveManyMutation,
  buildUpdateManyMutation,
} from '../../../web/console/graphql/bulk-mutations.js';
import {
  buildListQuery,
  toLiveQueryText,
  buildRowQuery,
  buildRowMutation,
  buildRowsQuery,
} from '../../../web/console/graphql/records.js';
import { buildFamilyQuery } from '../../../web/console/graphql/row-queries.js';
import { findChildLists } from '../../../web/console/state/child-forms.js';
import { buildInvalidInput } from '../../../web/console/state/record-dialog.js';
import { parseForm } from '../../../web/console/state/record-form.js';
import { describeWithout, personSpace, schema } from './console-spaces.js';

test('the operations of every space are valid for the schema', () => {
  const described = describeWithout();
  const operations = described.flatMap((space) => [
    buildListQuery(space),
    buildRowQuery(space),
    { text: toLiveQueryText(buildListQuery(space)) },
    { text: toLiveQueryText(buildRowQuery(space)) },
    buildRemoveManyMutation(space),
    buildUpdateManyMutation(space),
    ...(['add', 'update', 'remove'] as const).map((kind) => buildRowMutation(kind, space)),
    buildRowsQuery(space, 10),
    { text: toLiveQueryText(buildFamilyQuery(space, findChildLists(space, described), { isCounted: true })) },
  ]);
  expect(operations).toHaveLength(22);
  for (const { text } of operations) expect(validate(schema, parse(text))).toEqual([]);
});

test('fields and relations without permission are not selected', () => {
  expect(buildRowQuery(personSpace('salaries:read', 'departments:read')).text).toBe(
    'query PersonNow($id: ID!, $read: ReadOptions) { row: person(id: $id, read: $read) { id name isActive account hiredAt departmentId } }',
  );
});

test('the input of a form with an unreadable value cannot be applied', () => {
  const form = parseForm(personSpace(), { row: null, edits: { salary: { text: '5.000', seen: null } } });
  expect(buildInvalidInput(personSpace(), form)).toEqual({ name: '', salary: [] });
  for (const scalar of [...fieldScalars].filter(({ name }) => name !== 'JSON'))
    expect(() => scalar.parseValue([])).toThrow(Error);
});
