import { parse, validate } from 'graphql';
import { expect, test } from 'vitest';
import { buildGatewaySchema } from '../../../src/graphql/build-schema.js';
import {
  listOperation,
  rowOperation,
  searchOperation,
  writeOperation,
} from '../../../web/console/api/records.js';
import { describeWithout, personSpace, spaces } from './console-spaces.js';

const schema = buildGatewaySchema(spaces);

test('the operations of every space are valid for the schema', () => {
  const described = describeWithout();
  const operations = described.flatMap((space) => [
    listOperation(space),
    rowOperation(space),
    ...(['add', 'update', 'remove'] as const).map((kind) => writeOperation(kind, space)),
    ...space.fields.flatMap(({ relation }) => (relation === null ? [] : searchOperation(relation))),
  ]);
  expect(operations).toHaveLength(11);
  for (const { text } of operations) expect(validate(schema, parse(text))).toEqual([]);
});

test('fields and relations without permission are not selected', () => {
  expect(rowOperation(personSpace('salaries:read', 'departments:read')).text).toBe(
    'query PersonNow($id: ID!, $read: ReadOptions) { row: person(id: $id, read: $read) { id name isActive account hiredAt departmentId } }',
  );
});
