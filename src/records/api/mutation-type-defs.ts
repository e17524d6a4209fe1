import { fieldTypeOf } from '../values/field-types.js';
import { lines, text, typed } from './sdl.js';
import {
  canBeGenerated,
  changeableFieldsOf,
  inputFieldsOf,
  isRequired,
  type Space,
  type SpaceField,
} from '../model/space.js';

const idempotencyKey = `
  """
  Makes retries safe: a mutation with the same key and arguments is applied once, and returns the same result. 1 to
  128 visible ASCII characters. Overrides the \`Idempotency-Key\` header and \`extensions.idempotencyKey\` of the
  request. Without any key, a client's retry can be applied twice.
  """
  idempotencyKey: String`;

const bookmark = `
  "Pass it as \`read.bookmark\`, and a later read from a replica includes this mutation."
  bookmark: String!`;

const asynchronous =
  'The space is asynchronous: a failover can lose the acknowledged writes of other programs, and all rows if it is not replicated.';

const oneShardIn = ({ shardingKey }: Space): string | null =>
  shardingKey === null ? null : 'Fails with SEVERAL_SHARDS unless all of them are on one shard.';

/** The mutations of a space, with their inputs and payloads. */
export function defineMutations(space: Space): string {
  if (space.isReadOnly) return '';
  const { one, many, type, types, code } = space.names;
  const fields = changeableFieldsOf(space);
  const ifUpdatable = (definition: string): string => (fields.length > 0 ? definition : '');
  const newFields = lines(inputFieldsOf(space), (field) => newField(space, field));
  const weaker = space.isSync ? null : asynchronous;
  const ofSeveral = [oneShardIn(space), weaker];
  const inUse = space.referrers.length === 0 ? '' : `, and with ${code}_IN_USE if other rows refer to it`;
  return `
extend type Mutation {
  ${text(`Adds one ${one}. Fails with ${code}_EXISTS if the id or a unique value is taken.`, weaker)}
  add${type}(input: Add${type}Input!): Add${type}Payload
  ${text(`Adds ${many} in one transaction. Fails with ${code}_EXISTS if an id or a unique value is taken.`, ...ofSeveral)}
  add${types}(input: Add${types}Input!): Add${types}Payload
${ifUpdatable(`
  ${text(`Changes one ${one}. Fails with ${code}_NOT_FOUND if it does not exist, and with ${code}_CHANGED if it does not match \`expected\`.`, weaker)}
  update${type}(input: Update${type}Input!): Update${type}Payload`)}
  ${text(`Removes one ${one}. Fails with ${code}_NOT_FOUND if it does not exist${inUse}.`, weaker)}
  remove${type}(input: Remove${type}Input!): Remove${type}Payload
}

input New${type}Input {
  ${newFields}
}

input Add${type}Input {
  ${newFields}
  ${idempotencyKey}
}

input Add${types}Input {
  "1 to 100 items. If one item fails, nothing is added."
  ${many}: [New${type}Input!]!
  ${idempotencyKey}
}

${ifUpdatable(`
"Must have at least one field to change."
input Update${type}Input {
  ${itemFields(space, 'update')}
  ${idempotencyKey}
}

"The values that the row must still have; otherwise nothing is changed. Omitted fields are not compared."
input Expected${type}Input {
  ${lines(fields, expectedField)}
}`)}

input Remove${type}Input {
  ${itemFields(space, 'remove')}
  ${idempotencyKey}
}

type Add${type}Payload {
  "The new ${one}, as stored."
  ${one}: ${type}!
  ${bookmark}
}

type Add${types}Payload {
  "The new ${many}, as stored, in the order of the input."
  ${many}: [${type}!]!
  ${bookmark}
}

${ifUpdatable(`
type Update${type}Payload {
  "The ${one} after the update."
  ${one}: ${type}!
  ${bookmark}
}`)}

type Remove${type}Payload {
  "The removed ${one}."
  ${one}: ${type}!
  ${bookmark}
}`;
}

export interface BatchNames {
  readonly verb: 'update' | 'remove';
  readonly name: string;
  readonly input: string;
  readonly item: string;
  readonly payload: string;
}

/** A mutation that updates or removes many rows. */
export function defineBatchMutation(space: Space, { verb, name, input, item, payload }: BatchNames): string {
  const { many, type } = space.names;
  return `
extend type Mutation {
  ${text(`Like \`${verb}${type}\`, for several ${many} in one transaction.`, oneShardIn(space), space.isSync ? null : asynchronous)}
  ${name}(input: ${input}!): ${payload}
}

input ${input} {
  "1 to 100 items with different ids. If one item fails, nothing is ${verb}d."
  ${many}: [${item}!]!
  ${idempotencyKey}
}

input ${item} {
  ${itemFields(space, verb)}
}

type ${payload} {
  "The ${verb}d ${many}, in the order of the input."
  ${many}: [${type}!]!
  ${bookmark}
}`;
}

function itemFields(space: Space, verb: BatchNames['verb']): string {
  const { one, type, code } = space.names;
  const fields = changeableFieldsOf(space);
  if (fields.length === 0) return 'id: ID!';
  return `id: ID!
  ${verb === 'update' ? lines(fields, changedField) : ''}
  "Fields of the ${one} as you read it. The ${verb === 'update' ? 'update' : 'removal'} fails with ${code}_CHANGED if it has changed since."
  expected: Expected${type}Input`;
}

function newField(space: Space, field: SpaceField): string {
  const description = canBeGenerated(space, field) ? generationOf(field) : limitsOf(field);
  return `${text(description)} ${typed(field)}${isRequired(space, field) ? '!' : ''}`;
}

function generationOf({ isSerial, type }: SpaceField): string {
  if (isSerial) return 'An unused id from 1 to 9007199254740991. Generated if omitted.';
  return type === 'uuid' ? 'Generated if omitted.' : 'Can be omitted if the primary index has a sequence.';
}

const changedField = (field: SpaceField): string =>
  `${text(
    limitsOf(field),
    'Unchanged if omitted.',
    field.isNullable ? 'Null removes the value.' : null,
  )} ${typed(field)}`;

const expectedField = (field: SpaceField): string =>
  `${text(field.isNullable ? 'Null requires that the field has no value.' : null)} ${typed(field)}`;

const limitsOf = (field: SpaceField): string | null => fieldTypeOf(field).limits?.describe?.(field) ?? null;
