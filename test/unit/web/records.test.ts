import { parse, validate } from 'graphql';
import { expect, test } from 'vitest';
import { fieldScalars } from '../../../src/records/values/field-types.js';
import {
  listOperation,
  liveText,
  removeManyOperation,
  rowOperation,
  updateManyOperation,
  writeOperation,
} from '../../../web/console/graphql/records.js';
import { familyOperation, searchOperation } from '../../../web/console/graphql/row-queries.js';
import { childListsOf } from '../../../web/console/state/child-forms.js';
import { invalidInputOf, parseForm } from '../../../web/console/state/record-form.js';
import { describeWithout, personSpace, schema } from './console-spaces.js';

test('the operations of every space are valid for the schema', () => {
  const described = describeWithout();
  const operations = described.flatMap((space) => [
    listOperation(space),
    rowOperation(space),
    { text: liveText(listOperation(space)) },
    { text: liveText(rowOperation(space)) },
    removeManyOperation(space),
    updateManyOperation(space),
    ...(['add', 'update', 'remove'] as const).map((kind) => writeOperation(kind, space)),
    searchOperation(space),
    { text: liveText(familyOperation(space, childListsOf(space, described), { isCounted: true })) },
  ]);
  expect(operations).toHaveLength(22);
  for (const { text } of operations) expect(validate(schema, parse(text))).toEqual([]);
});

test('fields and relations without permission are not selected', () => {
  expect(rowOperation(personSpace('salaries:read', 'departments:read')).text).toBe(
    'query PersonNow($id: ID!, $read: ReadOptions) { row: person(id: $id, read: $read) { id name isActive account hiredAt departmentId } }',
  );
});

test('the input of a form with an unreadable value cannot be applied', () => {
  const form = parseForm(personSpace(), { row: null, edits: { salary: { text: '5.000', seen: null } } });
  expect(invalidInputOf(personSpace(), form)).toEqual({ name: '', salary: [] });
  for (const scalar of [...fieldScalars].filter(({ name }) => name !== 'JSON'))
    expect(() => scalar.parseValue([])).toThrow(Error);
});
