import { listConstraintPermissions } from '../../model/constraints.js';
import { capitalize } from '../../model/names.js';
import { listPermissionsToSet } from '../../model/implied-rules.js';
import { toSomeRowsPermissions, listPermissionsToReveal } from '../../model/permissions.js';
import { listInputFields, getRelationName, type Space } from '../../model/space.js';
import { listChildRelations, type ChildRelation } from '../../query/children.js';
import { printNewRowField, buildNewRowSpec, listNewValuePermissions } from './add.js';
import {
  buildSpaceDeprecation,
  type GeneratedFields,
  type SchemaAddition,
  type FeatureContext,
  type SchemaMember,
  type SpaceFeature,
} from '../feature.js';
import { allocateItemType, listMutationPermissions, buildInputMembers } from './mutation.js';
import { buildRemoveSpec } from './remove.js';
import { printLines } from '../sdl.js';
import { hasUpdateMutation, buildUpdateSpec } from './update.js';

/**
 * Lets the mutations of a space also write children, such as `orderItems` in `addOrder` and `updateOrder`. The children of a row are the
 * rows that refer to it. A child list has a name, the space of the children, and the field by which they refer to their parent.
 */
export const childrenFeature: SpaceFeature = (space, api) => {
  if (!space.hasMutations) return [];
  const { addInput, newInput, updateInput } = space.names.supportTypes;
  const addInputs = [addInput, newInput];
  const updateInputs = hasUpdateMutation(space)
    ? [updateInput, allocateItemType(space, 'update', api.names)]
    : [];

  const additions: SchemaAddition[] = [];
  for (const childList of listWritableChildLists(space, api)) {
    additions.push(...defineNewChildInput(childList, api));
    for (const input of addInputs) additions.push(defineNewChildrenField(input, childList, api));
    if (updateInputs.length > 0) additions.push(...defineChildChanges(childList, updateInputs, api));
  }
  return additions;
};

/**
 * Returns the child lists that mutations accept. The input of a child omits the reference to the parent, and an input type cannot
 * be empty. So a child needs at least one other field.
 */
function listWritableChildLists(parent: Space, { spaces }: FeatureContext): readonly ChildRelation[] {
  return listChildRelations(parent, spaces).filter(
    ({ space }) => space.hasMutations && listInputFields(space).length > 1,
  );
}

/** Returns a name such as `NewOrderItemOfOrderInput`. Calls with the same `meaning` get the same name. */
function allocateNewChildType({ space, field }: ChildRelation, { names }: FeatureContext): string {
  const name = `New${space.names.type}Of${capitalize(getRelationName(field))}Input`;
  return names.allocate(name, { meaning: `one ${space.name}.${field.name}` });
}

/** Returns a name such as `OrderItemsOfOrderInput`. */
function allocateChangesType({ space, field }: ChildRelation, { names }: FeatureContext): string {
  const name = `${space.names.types}Of${capitalize(getRelationName(field))}Input`;
  return names.allocate(name, { meaning: `many ${space.name}.${field.name}` });
}

/** Returns the permissions to add a child row, and to set its reference to the parent. */
const listNewChildPermissions = ({ space, field }: ChildRelation): readonly string[] => [
  ...listMutationPermissions(space, buildNewRowSpec(space)),
  ...listNewValuePermissions(field),
  ...listPermissionsToSet(field),
  ...listConstraintPermissions(space, field, 'new'),
  ...toSomeRowsPermissions(field.writeRule),
];

/** Extends the input of a new parent with a field that takes its new children. */
function defineNewChildrenField(
  parentInput: string,
  childList: ChildRelation,
  api: FeatureContext,
): GeneratedFields {
  const { name, space } = childList;
  const childInput = allocateNewChildType(childList, api);
  const generate = () => ({
    definitions: `"Up to 100 child rows, which are added in the same transaction." ${name}: [${childInput}!]`,
    members: { [name]: { requires: listNewChildPermissions(childList), ...buildSpaceDeprecation(space) } },
  });
  return { typeName: parentInput, isInput: true, names: [name], generate };
}

/** Defines the input of one new child: its fields without the reference to the parent, and its own children. */
function defineNewChildInput(childList: ChildRelation, api: FeatureContext): readonly SchemaAddition[] {
  const { space, field: reference } = childList;
  const input = allocateNewChildType(childList, api);
  function generate() {
    const fields = listInputFields(space).filter((field) => field !== reference);
    return {
      definitions: printLines(fields, (field) => printNewRowField(space, field, reference)),
      members: buildInputMembers({ space, fields }, buildNewRowSpec(space)),
    };
  }

  const grandchildFields = listWritableChildLists(space, api).map((grandchildren) =>
    defineNewChildrenField(input, grandchildren, api),
  );
  return [{ keyword: 'input', name: input, generate }, ...grandchildFields];
}

/** Defines the input `{ add, update, remove }` for the children of a stored row, and adds it to the parent's update inputs. */
function defineChildChanges(
  childList: ChildRelation,
  parentInputs: readonly string[],
  api: FeatureContext,
): readonly SchemaAddition[] {
  const { space, name } = childList;
  const changesType = allocateChangesType(childList, api);
  const newChildType = allocateNewChildType(childList, api);
  const updateField = hasUpdateMutation(space)
    ? `update: [${allocateItemType(space, 'update', api.names)}!]`
    : '';
  const removeItemType = allocateItemType(space, 'remove', api.names);

  const description = `Each list has up to 100 items. The lists are applied in the order remove, update, add. Any ${space.names.many} that belong to another row count as not found.`;
  const generateChanges = () => ({
    definitions: `add: [${newChildType}!] ${updateField} remove: [${removeItemType}!]`,
    members: buildChangeMembers(childList),
  });
  const generateParentField = () => ({
    definitions: `"Changes to the child rows, which are applied in the same transaction." ${name}: ${changesType}`,
    members: { [name]: buildSpaceDeprecation(space) },
  });
  return [
    { keyword: 'input', name: changesType, description, generate: generateChanges },
    ...parentInputs.map((typeName) => ({
      typeName,
      isInput: true,
      names: [name],
      generate: generateParentField,
    })),
  ];
}

function buildChangeMembers(childList: ChildRelation): Record<string, SchemaMember> {
  const { space, field: reference } = childList;
  // An update or a removal fails if the child belongs to another parent. That tells the client whether the child refers to this
  // parent, so the client must be allowed to read the reference.
  const referencePermissions = listPermissionsToReveal([reference]);
  const removePermissions = listMutationPermissions(space, buildRemoveSpec(space));
  const members: Record<string, SchemaMember> = {
    add: { requires: listNewChildPermissions(childList) },
    remove: { requires: [...removePermissions, ...referencePermissions] },
  };
  if (hasUpdateMutation(space)) {
    const updatePermissions = listMutationPermissions(space, buildUpdateSpec(space));
    members['update'] = { requires: [...updatePermissions, ...referencePermissions] };
  }
  return members;
}
