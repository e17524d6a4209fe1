import { privatePermissionsOf, readOf } from '../../model/permissions.js';
import { avoiding, Names } from '../../model/names.js';
import { formerOf } from '../../model/former-names.js';
import { orderNameOf, type Fields, type Space, type SpaceField } from '../../model/space.js';
import { parseNewRow, parseNewRows } from '../../query/inputs.js';
import { parseUpserts, upsertKeysOf } from '../../query/upserts.js';
import { newRowsOf } from './add.js';
import { membersOf, type Feature } from '../feature.js';
import { defineMutation, type Mutation } from './mutation.js';
import { changePermissionsOf } from './update.js';

const nameOf = (key: readonly SpaceField[]): string => key.map(orderNameOf).join('_AND_');

/** The keys by their names in the enum, such as `ID` and `TENANT_AND_EMAIL`. */
function keysOf(space: Space): ReadonlyMap<string, Fields> {
  const names = new Names([]);
  return new Map(
    upsertKeysOf(space).map((key) => [names.allocate(key === space.key ? 'ID' : nameOf(key)), key]),
  );
}

/** `upsertEmployee` and `upsertEmployees`. */
export const upsert: Feature = (space, api) => {
  if (!space.hasMutations) return [];
  const { one, many, type, types } = space.names;
  const [keys, keyType] = [keysOf(space), api.names.allocate(`${type}UniqueKey`)];
  const by = avoiding('by', [many, ...space.fields.map(({ graphqlName }) => graphqlName)]);
  const keyIn = (input: Readonly<Record<string, unknown>>) => keys.get(String(input[by])) ?? space.key;
  const common = {
    ...newRowsOf(space),
    kind: 'upsert',
    options: `"The key by which a stored ${one} is found. The input must have its fields." ${by}: ${keyType}! = ID`,
    // It finds rows by their values, and returns them.
    requires: [readOf(space.name), ...newRowsOf(space).requires],
    requiresFor: (field) => changePermissionsOf(space, field),
  } satisfies Partial<Mutation>;
  const single: Mutation = {
    ...common,
    name: `upsert${type}`,
    about: {
      field: `Adds one ${one}, or updates the one that has the same values in a unique key.`,
      input: `A stored ${one} keeps its id, and the fields that are omitted.`,
      rows: `The ${one}, as stored.`,
    },
    parse: (input, rows) => parseUpserts(keyIn(input), rows, () => [parseNewRow(space, input, 'input')]),
  };
  const list: Mutation = {
    ...common,
    name: `upsert${types}`,
    about: {
      field: `Like \`upsert${type}\`, for several ${many} in one transaction.`,
      rows: `The ${many}, as stored, in the order of the input.`,
    },
    items: { type: `Upsert${types}Item`, about: '1 to 100 items. If one item fails, nothing is changed.' },
    parse: (input, rows) =>
      parseUpserts(keyIn(input), rows, () => parseNewRows(space, input[many], `input.${many}`)),
  };
  return [
    defineMutation(space, single, api),
    defineMutation(space, list, api),
    {
      typeDefs: `"The unique keys of ${many}. ID is the primary key." enum ${keyType} { ${[...keys.keys()].join(' ')} }`,
      members: membersOf([...keys], ([name, key]) => [
        `${keyType}.${name}`,
        {
          requires: privatePermissionsOf(key),
          ...(key !== space.key &&
            key.some(({ renamedFrom }) => renamedFrom !== null) && { formerName: nameOf(key.map(formerOf)) }),
        },
      ]),
    },
  ];
};
