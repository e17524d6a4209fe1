import { capitalize } from '../../model/names.js';
import { inSomeRows, privatePermissionsOf } from '../../model/permissions.js';
import { inputFieldsOf, relationNameOf, type Space } from '../../model/space.js';
import { childrenOf, type Children } from '../../query/children.js';
import { newField, newRowsOf, newValuePermissionsOf } from './add.js';
import { historyOfSpace, membersOf, type Addition, type Api, type Feature } from '../feature.js';
import { itemTypeOf, requirementsOf, valueMembersOf } from './mutation.js';
import { removalOf } from './remove.js';
import { lines } from '../sdl.js';
import { canUpdate, updateOf } from './update.js';

/** An input needs a field. */
const offeredBy = (space: Space, { spaces }: Api): readonly Children[] =>
  childrenOf(space, spaces).filter((each) => each.space.hasMutations && inputFieldsOf(each.space).length > 1);

/** `NewOrderItemOfOrderInput`, and with `many` `OrderItemsOfOrderInput`. */
function typeOf({ space, field }: Children, { names }: Api, number: 'one' | 'many' = 'one'): string {
  const { type, types } = space.names;
  const name = `${number === 'one' ? `New${type}` : types}Of${capitalize(relationNameOf(field))}Input`;
  return names.allocate(name, { meaning: `${number} ${space.name}.${field.name}` });
}

/** The input fields for the children of a space, such as `orderItems` in `addOrder` and `updateOrder`. */
export const children: Feature = (space, api) => {
  if (!space.hasMutations) return [];
  const { type } = space.names;
  const updates = canUpdate(space) ? [`Update${type}Input`, itemTypeOf(space, 'update', api.names)] : [];
  return offeredBy(space, api).flatMap((each) => [
    ...defineNew(each, api),
    ...[`Add${type}Input`, `New${type}Input`].map((input) => addNewTo(input, each, api)),
    ...(updates.length > 0 ? [defineChanges(each, updates, api)] : []),
  ]);
};

const requirementsOfNew = ({ space, field }: Children): readonly string[] => [
  ...requirementsOf(space, newRowsOf(space)),
  ...newValuePermissionsOf(field),
  ...inSomeRows(field.writeRule),
];

const addNewTo = (input: string, of: Children, api: Api): Addition => ({
  typeDefs: `extend input ${input} { "Up to 100 are added with it, in the same transaction." ${of.name}: [${typeOf(of, api)}!] }`,
  members: { [`${input}.${of.name}`]: { requires: requirementsOfNew(of), ...historyOfSpace(of.space) } },
});

function defineNew(of: Children, api: Api): readonly Addition[] {
  const [{ space, field: reference }, input] = [of, typeOf(of, api)];
  const fields = inputFieldsOf(space).filter((field) => field !== reference);
  return [
    {
      typeDefs: `input ${input} { ${lines(fields, (field) => newField(space, field))} }`,
      members: valueMembersOf(input, fields, newRowsOf(space)),
    },
    ...offeredBy(space, api).map((each) => addNewTo(input, each, api)),
  ];
}

function defineChanges(of: Children, inputs: readonly string[], api: Api): Addition {
  const [{ space, field, name }, type] = [of, typeOf(of, api, 'many')];
  // The error for the child of another row reveals its reference.
  const ofStored = privatePermissionsOf([field]);
  const about = `Each list has up to 100 items. They are applied in the order remove, update, add. The ${space.names.many} of other rows count as missing.`;
  return {
    typeDefs: `
"${about}"
input ${type} {
  add: [${typeOf(of, api)}!]
  ${canUpdate(space) ? `update: [${itemTypeOf(space, 'update', api.names)}!]` : ''}
  remove: [${itemTypeOf(space, 'remove', api.names)}!]
}
${lines(inputs, (input) => `extend input ${input} { "Changed in the same transaction." ${name}: ${type} }`)}`,
    members: {
      ...membersOf(inputs, (input) => [`${input}.${name}`, historyOfSpace(space)]),
      [`${type}.add`]: { requires: requirementsOfNew(of) },
      [`${type}.remove`]: { requires: [...requirementsOf(space, removalOf(space)), ...ofStored] },
      ...(canUpdate(space) && {
        [`${type}.update`]: { requires: [...requirementsOf(space, updateOf(space)), ...ofStored] },
      }),
    },
  };
}
