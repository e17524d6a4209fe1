import { asObject } from '../../base/json.js';
import { presentName } from '../../records/model/former-names.js';
import type { Id } from '../../records/model/ids.js';
import {
  incrementableFieldsOf,
  type Fields,
  type Space,
  type SpaceField,
} from '../../records/model/space.js';
import { childKinds, childrenOf, type Children } from '../../records/query/children.js';
import {
  parseExpected,
  parseIncrement,
  parseNewRow,
  parseNewValues,
  type Input,
} from '../../records/query/inputs.js';
import { parseUpserts, upsertKeysOf } from '../../records/query/upserts.js';
import type { Step } from '../../records/query/write.js';
import type { GivenRow } from './input-paths.js';
import { assertKeys, checkNewRow, checkValues, idOf } from './inputs.js';
import { withPresentProperties } from './plain-rows.js';

/* The methods of `db` that write. */

interface WriteOptions {
  readonly expected?: Input;
  readonly increment?: Input;
}

/** `place` is that of its step. */
export interface Parent {
  readonly place: number;
  readonly field: SpaceField;
}

export interface Queue {
  readonly spaces: readonly Space[];
  /** Returns the place of the step. */
  readonly add: (row: GivenRow, parse: () => Step, parent: Parent | undefined) => number;
}

/** With a `parent`, they write its children. */
export function writesOf(space: Space, queue: Queue, parent?: Parent) {
  const { one } = space.names;
  const present = (values: Input) => withPresentProperties(space, values);
  const push = (values: Input, parse: () => Step) => queue.add({ space, values }, parse, parent);
  const expectedIn = ({ expected }: WriteOptions, id: Id) =>
    parseExpected(space, checkValues(space, present(expected ?? {}), id), one);
  const amountsIn = (options: WriteOptions, id: Id) => {
    const increment = present(options.increment ?? {});
    const names = incrementableFieldsOf(space).map(({ graphqlName }) => graphqlName);
    assertKeys(increment, names, `number of ${space.name}`);
    return checkValues(space, increment, id);
  };
  return {
    add(input: Input): void {
      const given = present(input);
      const [row, lists] = splitChildren(space, given, queue);
      const place = push({ ...row }, () => parseNewRow(space, checkNewRow(space, row), one, parent?.field));
      for (const children of lists) writeChildren(children, { add: given[children.name] }, place, queue);
    },
    update(givenId: unknown, input: Input, options: WriteOptions = {}): void {
      const given = present(input);
      const [values, lists] = splitChildren(space, given, queue);
      if (space.incrementName in asObject(values))
        throw new TypeError(`Amounts are an option: db.${space.name}.update(id, changes, { increment })`);
      const place = push({ ...values, id: givenId }, () => {
        const id = idOf(space, givenId);
        assertKeys(options, ['expected', 'increment'], 'option of a write');
        const changes = parseNewValues(space, checkValues(space, values, id), one);
        const increment = parseIncrement(space, amountsIn(options, id), values, one);
        return {
          kind: 'update',
          space,
          path: one,
          id,
          changes,
          increment,
          expected: expectedIn(options, id),
        };
      });
      for (const children of lists) writeChildren(children, given[children.name], place, queue);
    },
    upsert(given: Input, options: { readonly by?: unknown } = {}): void {
      const input = present(given);
      assertKeys(options, ['by'], 'option of an upsert');
      const by = findKey(space, options.by);
      push({ ...input }, () => {
        const row = { space, input: checkNewRow(space, input), path: one };
        const [step] = parseUpserts(by, [row], () => [parseNewRow(space, input, one)]);
        if (step === undefined) throw new TypeError('An upsert without a step');
        return step;
      });
    },
    remove(givenId: unknown, options: WriteOptions = {}): void {
      push({ id: givenId }, () => {
        const id = idOf(space, givenId);
        assertKeys(options, ['expected'], 'option of a write');
        return { kind: 'remove', space, path: one, id, expected: expectedIn(options, id) };
      });
    },
  };
}

/** The values of a row itself, and the children that it has values for. */
function splitChildren(space: Space, given: Input, { spaces }: Queue): [Input, readonly Children[]] {
  const lists = childrenOf(space, spaces).filter(({ name }) => name in asObject(given));
  if (lists.length === 0) return [given, lists];
  const values = Object.entries(given).filter(([key]) => lists.every(({ name }) => name !== key));
  return [Object.fromEntries(values), lists.filter(({ name }) => given[name] != null)];
}

function writeChildren({ name, space, field }: Children, lists: unknown, place: number, queue: Queue): void {
  assertKeys(lists, childKinds, `list of ${name}`);
  const rows = writesOf(space, queue, { place, field });
  for (const kind of childKinds) {
    const items: unknown = Reflect.get(lists, kind) ?? [];
    if (!Array.isArray(items)) throw new TypeError(`${name} needs a list of rows to ${kind}`);
    for (const item of items) {
      if (kind === 'add') rows.add(item);
      else if (kind === 'update') rows.update(asObject(item)['id'], item);
      else rows.remove(asObject(item)['id']);
    }
  }
}

const textOf = (names: readonly unknown[]): string => names.map(String).toSorted().join(', ');

function findKey(space: Space, by: unknown): Fields {
  if (by === undefined || by === 'id') return space.key;
  const keys = new Map(upsertKeysOf(space).map((key) => [textOf(key.map((each) => each.graphqlName)), key]));
  const names = [by].flat().map((name) => (typeof name === 'string' ? presentName(space, name) : name));
  const found = keys.get(textOf(names));
  if (found !== undefined) return found;
  throw new TypeError(
    `by must have the fields of a unique key of ${space.name}: [${[...keys.keys()].join('], [')}]`,
  );
}
