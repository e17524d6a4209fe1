import { asObject } from '../../base/json.js';
import { toPresentName } from '../../records/model/former-names.js';
import type { Id } from '../../records/model/ids.js';
import {
  listIncrementableFields,
  type NonEmptyFields,
  type Space,
  type SpaceField,
} from '../../records/model/space.js';
import { childKinds, listChildRelations, type ChildRelation } from '../../records/query/children.js';
import {
  parseExpected,
  parseIncrement,
  parseNewRow,
  parseNewValues,
  type Input,
} from '../../records/query/inputs.js';
import { parseUpserts, listUpsertKeys } from '../../records/query/upserts.js';
import type { WriteStep } from '../../records/query/write.js';
import { withoutCopiedDerived } from './derived-values.js';
import type { PassedRow } from './input-paths.js';
import {
  assertKnownKeys,
  assertNoDerivedField,
  checkNewRow,
  checkValuesForRow,
  parsePassedId,
  withConvertedNumbers,
} from './inputs.js';
import { withPresentProperties } from './plain-rows.js';
import { parseRefusalHandler, type RefusalHandler } from './refused-writes.js';
import { assertNoneWithheld } from './withheld-fields.js';

/*
 * The methods with which a project's custom mutation writes a space, such as `db.users.add`. They only validate their input and queue a
 * step: the change of one row, which is applied later. An input can include children, the rows that refer to its row by a foreign key.
 * `withPresentProperties` translates the former names of renamed fields.
 */

/** The queued step of the row that a child refers to. */
export interface ParentStep {
  /** The index of the parent's step in the queue. */
  readonly place: number;
  /** The child's foreign key to the parent. */
  readonly field: SpaceField;
}

/** What a step has beside its row. */
export interface StepLinks {
  /** Set only while children are written. */
  readonly parent?: ParentStep | undefined;
  /** The option of the call. It also holds for the children. */
  readonly onRefusal?: RefusalHandler | undefined;
}

interface StepQueue {
  readonly spaces: readonly Space[];
  /** Queues the result of `parseStep`, and returns its index. `row` lets errors name the client's argument for a field. */
  readonly addStep: (row: PassedRow, parseStep: () => WriteStep, links: StepLinks) => number;
}

interface WriteScope {
  readonly space: Space;
  readonly queue: StepQueue;
  readonly parent?: ParentStep;
}

interface RefusalOption {
  readonly onRefusal?: unknown;
}

interface WriteOptions extends RefusalOption {
  /** The values that the row must still have, for optimistic locking. */
  readonly expected?: Input;
  /** The amounts to add to stored numbers. */
  readonly increment?: Input;
}

/** Creates `add`, `update`, `upsert` and `remove` for one space. `add` and `upsert` return the index of their step. */
export function createWriteMethods(space: Space, queue: StepQueue) {
  const scope = { space, queue };
  // Unlike an arrow function, `bind` adds no stack frame. An error records only ten frames, which should include the
  // line of the project's code that has called the method.
  return {
    add: queueAdd.bind(null, scope),
    update: queueUpdate.bind(null, scope),
    upsert: queueUpsert.bind(null, scope),
    remove: queueRemove.bind(null, scope),
  };
}

const normalizeValues = (space: Space, given: Input): Input =>
  withConvertedNumbers(space, withPresentProperties(space, given));

const toWritableValues = (space: Space, given: Input): Input =>
  withoutCopiedDerived(space, normalizeValues(space, given));

/** A new row must not silently lose the values that were withheld from the row of which it is a copy. */
function toNewRowValues(space: Space, given: Input): Input {
  const values = normalizeValues(space, given);
  assertNoneWithheld(values, (name) => space.fields.some(({ graphqlName }) => graphqlName === name));
  return withoutCopiedDerived(space, values);
}

function queueAdd(
  { space, queue, parent }: WriteScope,
  givenRow: Input,
  options: RefusalOption = {},
): number {
  assertKnownKeys(options, ['onRefusal'], 'option of add');
  const onRefusal = parseRefusalHandler(options.onRefusal);
  const input = toNewRowValues(space, givenRow);
  const { values, childRelations } = separateChildren(space, input, queue.spaces);
  const parseStep = () => {
    checkNewRow(space, values);
    return parseNewRow(space, values, space.names.one, parent?.field);
  };
  const parentIndex = queue.addStep({ space, values: { ...values } }, parseStep, { parent, onRefusal });

  for (const relation of childRelations) {
    queueChildren(relation, { add: input[relation.name] }, { queue, parentIndex, onRefusal });
  }
  return parentIndex;
}

function queueUpdate(
  { space, queue, parent }: WriteScope,
  givenId: unknown,
  givenChanges: Input,
  options: WriteOptions = {},
): void {
  assertKnownKeys(options, ['expected', 'increment', 'onRefusal'], 'option of a write');
  const onRefusal = parseRefusalHandler(options.onRefusal);
  const input = toWritableValues(space, givenChanges);
  const { values, childRelations } = separateChildren(space, input, queue.spaces);
  // The GraphQL API takes increments among the changes, but here they are an option. The error explains that difference.
  if (space.incrementName in asObject(values))
    throw new TypeError(
      `Pass increments as the third argument: db.${space.name}.update(id, changes, { increment })`,
    );

  const parseStep = (): WriteStep => {
    const path = space.names.one;
    const id = parsePassedId(space, givenId);
    checkValuesForRow(space, values, id);
    const changes = parseNewValues(space, values, path);
    const amounts = readIncrementOption(space, options, id);
    const increment = parseIncrement(space, amounts, values, path);
    const expected = parseExpectedOption(space, options, id);
    return { kind: 'update', space, path, id, changes, increment, expected };
  };
  const parentIndex = queue.addStep(
    { space, values: Object.assign({}, values, { id: givenId }) },
    parseStep,
    { parent, onRefusal },
  );

  for (const relation of childRelations) {
    queueChildren(relation, input[relation.name], { queue, parentIndex, onRefusal });
  }
}

function queueUpsert(
  { space, queue, parent }: WriteScope,
  givenRow: Input,
  options: RefusalOption & { readonly by?: unknown } = {},
): number {
  const input = toNewRowValues(space, givenRow);
  assertKnownKeys(options, ['by', 'onRefusal'], 'option of an upsert');
  const onRefusal = parseRefusalHandler(options.onRefusal);
  const uniqueKey = findUniqueKey(space, options.by);

  const parseStep = (): WriteStep => {
    const path = space.names.one;
    checkNewRow(space, input);
    // `parseUpserts` takes a list of inputs, and a function that parses the same inputs as new rows. It returns a step for each input.
    const parseAsNewRows = () => [parseNewRow(space, input, path)];
    const row = { space, input, path };
    const [step] = parseUpserts(uniqueKey, [row], parseAsNewRows);
    if (step === undefined) throw new TypeError('An upsert without a step');
    return step;
  };
  return queue.addStep({ space, values: { ...input } }, parseStep, { parent, onRefusal });
}

function queueRemove(
  { space, queue, parent }: WriteScope,
  givenId: unknown,
  options: WriteOptions = {},
): void {
  assertKnownKeys(options, ['expected', 'onRefusal'], 'option of a write');
  const onRefusal = parseRefusalHandler(options.onRefusal);
  const parseStep = (): WriteStep => {
    const id = parsePassedId(space, givenId);
    const expected = parseExpectedOption(space, options, id);
    return { kind: 'remove', space, path: space.names.one, id, expected };
  };
  queue.addStep({ space, values: { id: givenId } }, parseStep, { parent, onRefusal });
}

function parseExpectedOption(space: Space, options: WriteOptions, id: Id) {
  if (options.expected == null) return {};
  const expected = normalizeValues(space, options.expected);
  checkValuesForRow(space, expected, id);
  return parseExpected(space, expected, space.names.one);
}

/** Returns the amounts of the option `increment`, after checking their field names and types. */
function readIncrementOption(space: Space, options: WriteOptions, id: Id): Input {
  if (options.increment == null) return {};
  const amounts = normalizeValues(space, options.increment);
  const fieldNames = listIncrementableFields(space).map(({ graphqlName }) => graphqlName);
  assertNoDerivedField(space, amounts);
  assertKnownKeys(amounts, fieldNames, `numeric field of ${space.name}`);
  return checkValuesForRow(space, amounts, id);
}

/** Splits an input into the values of the row itself, and the relations for which the input has children. */
function separateChildren(
  space: Space,
  input: Input,
  spaces: readonly Space[],
): { values: Input; childRelations: readonly ChildRelation[] } {
  // A list can have the name of an erased field, which a plain row has as a property that is not enumerable.
  const givenNames = Object.keys(asObject(input));
  const namedRelations = listChildRelations(space, spaces).filter(({ name }) => givenNames.includes(name));
  // The input is not copied here, so that later checks can still refuse a value that is no plain object.
  if (namedRelations.length === 0) return { values: input, childRelations: [] };

  const isRelationName = (key: string) => namedRelations.some(({ name }) => name === key);
  const fieldEntries = Object.entries(input).filter(([key]) => !isRelationName(key));
  return {
    values: Object.fromEntries(fieldEntries),
    childRelations: namedRelations.filter(({ name }) => input[name] != null),
  };
}

/** Queues the children of one relation. `rowsByKind` can have a list of rows under `add`, `update` and `remove`. */
function queueChildren(
  { name, space, field }: ChildRelation,
  rowsByKind: unknown,
  {
    queue,
    parentIndex,
    onRefusal,
  }: RefusalOption & { readonly queue: StepQueue; readonly parentIndex: number },
): void {
  assertKnownKeys(rowsByKind, childKinds, `list of ${name}`);
  const scope: WriteScope = { space, queue, parent: { place: parentIndex, field } };

  for (const kind of childKinds) {
    const rows: unknown = Reflect.get(rowsByKind, kind) ?? [];
    if (!Array.isArray(rows)) throw new TypeError(`${name} needs a list of rows to ${kind}`);
    for (const row of rows) {
      if (kind === 'add') queueAdd(scope, row, { onRefusal });
      else if (kind === 'update') queueUpdate(scope, asObject(row)['id'], row, { onRefusal });
      else queueRemove(scope, asObject(row)['id'], { onRefusal });
    }
  }
}

/** Finds the unique key whose fields `by` names: one name, or a list in any order. The default is the primary key. */
function findUniqueKey(space: Space, by: unknown): NonEmptyFields {
  if (by === undefined || by === 'id') return space.key;

  const keysByFieldNames = new Map<string, NonEmptyFields>();
  for (const key of listUpsertKeys(space)) {
    const fieldNames = key.map(({ graphqlName }) => graphqlName);
    keysByFieldNames.set(joinSorted(fieldNames), key);
  }

  const givenNames = [by].flat();
  const presentNames = givenNames.map((name) =>
    typeof name === 'string' ? toPresentName(space, name) : name,
  );
  const uniqueKey = keysByFieldNames.get(joinSorted(presentNames));
  if (uniqueKey !== undefined) return uniqueKey;

  const choices = [...keysByFieldNames.keys()].join('], [');
  throw new TypeError(`by must have the fields of a unique key of ${space.name}: [${choices}]`);
}

const joinSorted = (names: readonly unknown[]): string => names.map(String).toSorted().join(', ');
