import { capitalize, type Names } from '../model/names.js';
import type { Space } from '../model/space.js';
import { parseItems, parseRemoval, parseUpdate } from '../query/inputs.js';
import { maxSteps } from '../query/write.js';
import { fixed, nothing, type Addition, type Feature } from './feature.js';
import { bookmarkField, keyField, mutationOf, oneShardIn, weaknessOf } from './mutation.js';
import { removalFields, removalPermissionsOf } from './remove.js';
import { text } from './sdl.js';
import { canUpdate, changesIn, updateFields } from './update.js';

/** `updateEmployees`. */
export const updateMany: Feature = (space, { names }) =>
  canUpdate(space) ? batchOf(space, 'update', names) : nothing;

/** `removeEmployees`. */
export const removeMany: Feature = (space, { names }) =>
  space.isReadOnly ? nothing : batchOf(space, 'remove', names);

function batchOf(space: Space, verb: 'update' | 'remove', names: Names): Addition {
  const { many, type, types } = space.names;
  const [wantedName, isUpdate] = [verb + types, verb === 'update'];
  const name = names.allocateField('Mutation', wantedName);
  const typeName = (suffix: string) => names.allocate(capitalize(wantedName) + suffix);
  const [input, item, payload] = [typeName('Input'), typeName('Item'), typeName('Payload')];
  const mutation = mutationOf(space, {
    kind: 'list',
    requires: isUpdate ? [] : removalPermissionsOf(space),
    parse: (given) => parseItems(space, given[many], isUpdate ? parseUpdate : parseRemoval),
  });
  return {
    typeDefs: `
extend type Mutation {
  ${text(`Like \`${verb}${type}\`, for several ${many} in one transaction.`, oneShardIn(space), weaknessOf(space))}
  ${name}(input: ${input}!): ${payload}
}

input ${input} {
  "1 to 100 items with different ids. If one item fails, nothing is ${verb}d."
  ${many}: [${item}!]!
  ${keyField}
}

input ${item} {
  ${isUpdate ? updateFields(space) : removalFields(space)}
}

type ${payload} {
  "The ${verb}d ${many}, in the order of the input."
  ${many}: [${type}!]!
  ${bookmarkField}
}`,
    members: {
      [`Mutation.${name}`]: { ...mutation, wantedName },
      [`${payload}.${many}`]: { cost: { items: fixed(maxSteps) } },
      ...(isUpdate && changesIn(item, space)),
    },
  };
}
