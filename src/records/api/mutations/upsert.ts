import { memoize } from '../../../base/memoize.js';
import { listPermissionsToReveal } from '../../model/permissions.js';
import { avoidTakenNames, NameRegistry } from '../../model/names.js';
import { toFormerField } from '../../model/former-names.js';
import { getOrderName, type NonEmptyFields, type Space, type SpaceField } from '../../model/space.js';
import { parseNewRow, parseNewRows, type Input } from '../../query/inputs.js';
import { parseUpserts, listUpsertKeys } from '../../query/upserts.js';
import { buildNewRowSpec } from './add.js';
import { buildSchemaMembers, type SchemaMember, type GeneratedType, type SpaceFeature } from '../feature.js';
import { defineMutation, type MutationSpec } from './mutation.js';
import { listChangePermissions } from './update.js';

/** Returns the enum value for a unique key, such as `TENANT_AND_EMAIL`. */
const nameUniqueKey = (key: readonly SpaceField[]): string => key.map(getOrderName).join('_AND_');

/** Returns the keys by which an upsert can find a row, by their enum values. `ID` is the primary key. */
const getKeysByName = memoize((space: Space): ReadonlyMap<string, NonEmptyFields> => {
  const names = new NameRegistry();
  const keysByName = new Map<string, NonEmptyFields>();
  for (const key of listUpsertKeys(space)) {
    const wantedName = key === space.key ? 'ID' : nameUniqueKey(key);
    keysByName.set(names.allocate(wantedName), key);
  }
  return keysByName;
});

/**
 * Adds the mutations that insert or update rows of a space, such as `upsertEmployee` and `upsertEmployees`. Their input field `by`
 * selects the unique key that identifies a stored row.
 */
export const upsertFeature: SpaceFeature = (space, api) => {
  if (!space.hasMutations) return [];
  const { one, many, type, types } = space.names;
  const keyEnum = api.names.allocate(`${type}UniqueKey`);
  const fieldNames = space.fields.map(({ graphqlName }) => graphqlName);
  const byField = avoidTakenNames('by', [many, ...fieldNames]);
  const getSelectedKey = (input: Input) => getKeysByName(space).get(String(input[byField])) ?? space.key;

  const { printFields, requires } = buildNewRowSpec(space);
  const common = {
    kind: 'upsert',
    printFields,
    options: `"The unique key that identifies an existing ${one}. The input must include the fields of this key." ${byField}: ${keyEnum}! = ID`,
    requires,
    listFieldPermissions: (field) => listChangePermissions(space, field),
  } satisfies Partial<MutationSpec>;
  const single: MutationSpec = {
    name: `upsert${type}`,
    descriptions: {
      mutation: `Adds one ${one}, or updates the existing ${one} with the same unique key.`,
      input: `An existing ${one} keeps its id and the values of omitted fields.`,
      rows: `The ${one}, as stored.`,
    },
    parse: (input, rows) =>
      parseUpserts(getSelectedKey(input), rows, () => [parseNewRow(space, input, 'input')]),
    ...common,
  };
  const bulk: MutationSpec = {
    name: `upsert${types}`,
    descriptions: {
      mutation: `Like \`upsert${type}\`, for several ${many} in one transaction.`,
      rows: `The ${many}, as stored, in the order of the input.`,
    },
    bulk: {
      itemType: `Upsert${types}Item`,
      description: '1 to 100 items. If one item fails, nothing is changed.',
    },
    parse: (input, rows) =>
      parseUpserts(getSelectedKey(input), rows, () => parseNewRows(space, input[many], `input.${many}`)),
    ...common,
  };

  return [
    ...defineMutation(space, single, api),
    ...defineMutation(space, bulk, api),
    defineKeyEnum(space, keyEnum),
  ];
};

function defineKeyEnum(space: Space, keyEnum: string): GeneratedType {
  function generate() {
    const keysByName = getKeysByName(space);
    const members = buildSchemaMembers([...keysByName], ([name, key]) => {
      const member: SchemaMember = { requires: listPermissionsToReveal(key) };
      const hasRenamedField = key.some(({ renamedFrom }) => renamedFrom !== null);
      // The primary key is always named `ID`, so a rename does not affect its enum value.
      if (key !== space.key && hasRenamedField) member.formerName = nameUniqueKey(key.map(toFormerField));
      return [name, member];
    });
    return { definitions: [...keysByName.keys()].join(' '), members };
  }
  const description = `The unique keys of ${space.names.many}. ID is the primary key.`;
  return { keyword: 'enum', name: keyEnum, description, generate };
}
