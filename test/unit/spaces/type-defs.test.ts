import { buildSchema, validateSchema } from 'graphql';
import { expect, test } from 'vitest';
import { buildGatewaySchema, printGatewaySchema } from '../../../src/graphql/build-schema.js';
import { printSpaceTypes } from '../../../src/extensions/space-types.js';
import { declare } from '../../support/spaces.js';

const id = { name: 'id', type: 'unsigned' };
const choice = (name: string, values = ['A']) => ({ name, type: 'string', values });

function printed(declaration: object): string {
  const text = printGatewaySchema(buildGatewaySchema(declare(declaration), []));
  expect(validateSchema(buildSchema(text))).toEqual([]);
  return text;
}

test('values get valid names in GraphQL, and keep their texts for own operations', () => {
  const tasks = { fields: [id, choice('size', ['2xl', 'true', 'one size'])] };
  expect(printed({ tasks })).toContain('enum TaskSize {\n  _2xl\n  _true\n  one_size\n}');
  expect(printSpaceTypes(declare({ tasks }))).toContain("in?: readonly ('2xl' | 'true' | 'one size')[]");
});

test('values are printed in the declared order', () => {
  const tasks = { fields: [id, choice('priority', ['LOW', 'MEDIUM', 'HIGH'])] };
  expect(printed({ tasks })).toContain('enum TaskPriority {\n  LOW\n  MEDIUM\n  HIGH\n}');
});

test('an enum gives way to other types, and to their filters', () => {
  const text = printed({
    tasks: {
      fields: [id, ...['order', 'change', 'status', 'kind_filter', 'kind'].map((name) => choice(name))],
    },
    task_statuses: { fields: [id] },
  });
  expect(text.match(/(?<=^enum )\w+_\b/gm)).toEqual([
    'TaskChange_',
    'TaskKind_',
    'TaskOrder_',
    'TaskStatus_',
  ]);
});

const to = (references: string, name: string, keys = {}) => ({
  ...id,
  name: `${name}_id`,
  references,
  ...keys,
});

test('@semanticNonNull is not promised where a row can be missing or hidden', () => {
  const text = printed({
    jobs: { existing: true, fields: [id, to('tasks', 'task'), choice('foreign')] },
    tasks: {
      fields: [
        id,
        to('tasks', 'parent', { inverse: 'children' }),
        to('tasks', 'optional', { is_nullable: true }),
        to('tasks', 'secret', { permission: 'secrets:read' }),
        to('jobs', 'job'),
        choice('status'),
        { ...choice('former'), is_nullable: true },
      ],
    },
  });
  expect(text.match(/\w+(?=: \w+ @semanticNonNull$)/gm)).toEqual(['parent', 'status']);
  expect(text).toContain('): JobConnection @semanticNonNull\n');
  expect([...new Set(text.match(/(children|tasksBy\w+)(?=\()/g))]).toEqual([
    'children',
    'tasksByOptional',
    'tasksBySecret',
  ]);
});

test('no input has the bucket, no update the sharding key, and relations over shards can be null', () => {
  const owner = { name: 'user_id', type: 'unsigned', references: 'users' };
  const more = ['bucket_id', 'total'].map((name) => ({ name, type: 'unsigned' }));
  const text = printed({
    users: { fields: [id] },
    posts: { sharding_key: ['id'], fields: [id, owner] },
    bills: { existing: true, sharding_key: ['user_id'], fields: [id, owner, ...more] },
  });
  const fieldsOf = (type: string) =>
    Object.keys(Object(buildSchema(text).getType(type)).getFields()).toSorted();
  expect(fieldsOf('NewBillInput')).toEqual(['id', 'total', 'userId']);
  expect(fieldsOf('UpdateBillInput')).toEqual(['expected', 'id', 'idempotencyKey', 'increment', 'total']);
  expect(text).toMatch(/^type Post implements Node \{[^}]*^ {2}user: User$/m);
});
