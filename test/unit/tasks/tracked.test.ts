import { expect, expectTypeOf, test } from 'vitest';
import { mutation, t, task } from '../../../src/extensions/api.js';
import { createTaskOwner, isTaskOwner } from '../../../src/extensions/tasks/task-owner.js';
import { parseTaskKind } from '../../../src/extensions/tasks/task-kind.js';
import { buildGatewaySchema } from '../../../src/graphql/build-schema.js';
import { declare } from '../../support/spaces.js';

const fields = [
  { name: 'id', type: 'unsigned' },
  { name: 'text', type: 'string' },
];

function listNames(declared: object, declaration: object): readonly string[] {
  const spaces = declare(declared);
  const given = { name: 'send', place: 'a.ts:1', origin: new Error(), declaration, run: () => {} };
  const kind = parseTaskKind({ ...given, root: 'Task' }, { spaces });
  if (Array.isArray(kind)) throw new Error(kind.join());
  const schema = buildGatewaySchema(spaces, [], { tasks: [kind] });
  const roots = [schema.getQueryType(), schema.getMutationType()];
  const names = [schema.getTypeMap(), ...roots.map((type) => type?.getFields() ?? {})].flatMap(Object.keys);
  return names.filter((name) => /backgroundTask/i.test(name));
}

test('only a project with a tracked task has its names', () => {
  expect(listNames({ notes: { fields } }, { as: 'caller' })).toEqual([]);
  expect(listNames({ notes: { fields } }, { as: 'caller', tracked: true })).toContain('cancelBackgroundTask');
});

test('the names of tracked tasks give way to those of a space', () => {
  expect(listNames({ background_tasks: { fields } }, { as: 'caller', tracked: true })).toEqual(
    expect.arrayContaining(['backgroundTask', 'backgroundTask_', 'BackgroundTask', 'BackgroundTask_']),
  );
});

test.each([
  [{ iss: 'a', groups: ['y', 'x'], other: 1 }, true],
  [{ iss: 'b', groups: ['x', 'y'] }, false],
  [{ groups: ['x', 'y'] }, false],
  [{ iss: 'a', groups: ['x'] }, false],
  [null, false],
])('the same subject with the claims %j owns a task: %s', (claims, isOwner) => {
  const owner = createTaskOwner({ issuer: 'a', subject: 'ann', claims: { groups: ['x', 'y'] } });
  expect(isTaskOwner({ subject: 'ann', claims, permissions: new Set() }, owner)).toBe(isOwner);
});

test('the compiler lets only a tracked task return an id, and only as an id or a string', () => {
  const plain = task({ as: 'caller' }, () => {});
  const tracked = task({ as: 'caller', tracked: true }, () => {});
  expectTypeOf<ReturnType<typeof plain.enqueue>>().toBeVoid();
  expectTypeOf<ReturnType<typeof tracked.enqueue>>().toExtend<string>();

  const mutations = [
    mutation({ returns: t.id, writes: [] }, (_args, db) => tracked.enqueue(db, {})),
    mutation({ returns: t.id, writes: [] }, async (_args, db) => tracked.enqueue(db, {})),
    mutation({ returns: t.string, writes: [] }, (_args, db) => tracked.enqueue(db, {})),
    // @ts-expect-error The id is no number.
    mutation({ returns: t.int, writes: [] }, (_args, db) => tracked.enqueue(db, {})),
  ];
  expect(mutations.map(({ root }) => root)).toEqual(Array(4).fill('Mutation'));
});
