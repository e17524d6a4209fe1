import { expect, test } from 'vitest';
import { runAtOnce } from '../../../src/base/slices.js';
import { buildGatewaySchema } from '../../../src/graphql/build-schema.js';
import { describeSpaces } from '../../../src/records/api/description.js';
import type { SchemaMembers } from '../../../src/records/api/feature.js';
import { SchemaDraft } from '../../../src/records/api/schema-draft.js';
import { listFilterFields } from '../../../web/console/state/conditions.js';
import { listEditableFields, parseForm } from '../../../web/console/state/record-form.js';
import { buildEditorExamples } from '../../../web/examples.js';
import { spaces } from './console-spaces.js';

/* What the console offers follows from the schema alone. */

/** For a client that may use all but these members of the schema. */
function describeWithout(...coordinates: readonly string[]) {
  const members: SchemaMembers = Object.fromEntries(
    coordinates.map((each) => [each, { requires: ['missing'] }]),
  );
  const schema = runAtOnce(
    new SchemaDraft(buildGatewaySchema(spaces)).add([{ typeDefs: '', members }]).build(),
  );
  const all = describeSpaces({ spaces, schema }, { has: (permission) => permission !== 'missing' });
  const [departments, people] = all;
  if (departments === undefined || people === undefined) throw new Error('A space cannot be read');
  return { all, departments, people };
}

const row = { id: '1', name: 'Ada', salary: null };

test('each mutation is offered by itself', () => {
  const { people, all } = describeWithout('Mutation.addPerson', 'Mutation.removePeople');
  expect(people).toMatchObject({
    isReadOnly: false,
    can: { add: false, update: true, remove: true, removeMany: false },
  });
  expect(buildEditorExamples(all).map(({ name }) => name)).not.toContain('Add a person');
});

test('absent mutations, and those of a read-only cluster, are not offered', () => {
  const withoutMutations = buildGatewaySchema(spaces.map((space) => ({ ...space, hasMutations: false })));
  for (const described of [
    { schema: withoutMutations },
    { schema: buildGatewaySchema(spaces), isReadOnly: true },
  ]) {
    const [first] = describeSpaces({ spaces, ...described }, { has: () => true });
    expect(first).toMatchObject({ isReadOnly: true, can: { add: false, update: false, remove: false } });
  }
});

test('a form has only the inputs that the client may set', () => {
  const { people } = describeWithout('AddPersonInput.account', 'UpdatePersonInput.salary');
  const [added, updated] = [null, row].map((each) =>
    listEditableFields(people, each).map(({ name }) => name),
  );
  expect(added).toEqual(['name', 'salary', 'isActive', 'hiredAt', 'departmentId']);
  expect(updated).toEqual(['name', 'isActive', 'account', 'hiredAt', 'departmentId']);
});

test('there is no form without a required input, or without any', () => {
  const { people, departments } = describeWithout('AddPersonInput.salary', 'UpdateDepartmentInput.title');
  expect([people.can.add, departments.can.update]).toEqual([false, false]);
});

test('a readable field can be neither compared nor filtered by', () => {
  const { all, people, departments } = describeWithout(
    'ExpectedPersonInput.salary',
    ...['name', 'salary', 'departmentId', 'department'].map((key) => `PersonFilter.${key}`),
  );
  const edits = { salary: { text: '1', seen: null } };
  expect(parseForm(people, { row, edits }).input).toEqual({ id: '1', salary: 1, expected: {} });
  expect(listFilterFields(people, all).map(({ path }) => path)).toEqual([
    'id',
    'isActive',
    'account',
    'hiredAt',
  ]);
  expect([people.label, departments.referrers]).toEqual([null, []]);
});
