import {
  getNamedType,
  getNullableType,
  isEnumType,
  isInputObjectType,
  isObjectType,
  isRequiredInputField,
  type GraphQLField,
  type GraphQLEnumValue,
  type GraphQLInputFieldMap,
  type GraphQLInputType,
  type GraphQLNamedType,
  type GraphQLSchema,
} from 'graphql';
import { asObject } from '../../base/json.js';
import type { SlicedWork } from '../../base/slices.js';
import { createBothNamesError } from '../model/former-names.js';
import type { Space } from '../model/space.js';
import type { Input } from '../query/inputs.js';
import { forEachType } from './deferred-types.js';

/*
 * Keeps old clients working after a field is renamed in config.yaml. A member of the schema (a field, an input field or
 * an enum value) with the extension `formerName` gets a deprecated alias of that name, unless another member has the
 * name. The alias has the same resolver, permissions and cost, and its extension `presentName` points to the original.
 * Resolvers see only the present names.
 */

/** An output field, an input field or an enum value. */
interface AnyField {
  readonly name: string;
  readonly extensions: Readonly<Record<string, unknown>>;
}

const describeReplacement = (presentName: string): string => `Use \`${presentName}\`.`;

/** Adds the aliases to a schema, and turns each extension `deprecation` into `@deprecated`. */
export function* addFormerNames(schema: GraphQLSchema, spaces: readonly Space[]): SlicedWork {
  const hasRenamedFields = spaces.some(({ fields }) =>
    fields.some(({ renamedFrom }) => renamedFrom !== null),
  );
  // Resolvers are wrapped first, so that the aliases of output fields get the wrapped resolvers too.
  if (hasRenamedFields) yield* forEachType(schema, wrapFieldsOfType);
  yield* forEachType(schema, addAliasesToType);
}

function wrapFieldsOfType(type: GraphQLNamedType): void {
  if (!isObjectType(type)) return;
  for (const field of Object.values(type.getFields())) wrapArgumentConsumers(field);
}

function addAliasesToType(type: GraphQLNamedType): void {
  if (isInputObjectType(type)) addInputAliases(type.getFields());
  if (isObjectType(type)) addOutputAliases(type.getFields());
  if (isEnumType(type)) addEnumAliases(type.getValues());
}

function addEnumAliases(values: readonly GraphQLEnumValue[]): void {
  const valuesByName = Object.fromEntries(values.map((value) => [value.name, value]));
  addOutputAliases(valuesByName);
  // An alias keeps the `value` of the original, so resolvers get the present name.
  Object.assign(values, Object.values(valuesByName));
}

function addInputAliases(fields: GraphQLInputFieldMap): void {
  for (const field of Object.values(fields)) {
    const aliasName = findAliasName(field, fields);
    if (aliasName !== null) {
      // A client may use either name, so both must be optional. An extension records whether a value is required.
      const isRequired = isRequiredInputField(field);
      field.type = getNullableType(field.type);
      fields[aliasName] = createAlias(field, aliasName);
      field.extensions = { ...field.extensions, isRequired };
    }
    // GraphQL does not allow a required input field to be deprecated.
    if (!isRequiredInputField(field)) applyDeprecation(field);
  }
}

function addOutputAliases(fields: Record<string, AnyField>): void {
  for (const field of Object.values(fields)) {
    const aliasName = findAliasName(field, fields);
    if (aliasName !== null) fields[aliasName] = createAlias(field, aliasName);
    applyDeprecation(field);
  }
}

function applyDeprecation(member: AnyField): void {
  const { deprecation } = member.extensions;
  if (deprecation !== undefined) Object.assign(member, { deprecationReason: deprecation });
}

/** Returns the former name of a field, or null if the field was not renamed or a sibling has that name. */
function findAliasName(field: AnyField, siblings: Record<string, AnyField>): string | null {
  const { formerName } = field.extensions;
  if (typeof formerName !== 'string' || formerName in siblings) return null;
  return formerName;
}

function createAlias<Field extends AnyField>(field: Field, aliasName: string): Field {
  const { formerName: _formerName, deprecation: _deprecation, ...inherited } = field.extensions;
  // The copy keeps the class of the field, whose methods graphql-js calls.
  const alias: Field = Object.create(Object.getPrototypeOf(field));
  return Object.assign(alias, field, {
    name: aliasName,
    deprecationReason: describeReplacement(field.name),
    extensions: { ...inherited, presentName: field.name },
  });
}

/**
 * Returns a copy of an input value in which all aliases, at any depth, are replaced by the present names.
 * @throws BadInputError if an object has both names of a field. With a null `errorPath`, nothing is thrown: the value under
 * the alias is dropped, unless the value under the present name is null.
 */
function replaceAliases(value: unknown, inputType: GraphQLInputType, errorPath: string | null): unknown {
  const type = getNamedType(inputType);
  if (value == null || !isInputObjectType(type)) return value;
  if (Array.isArray(value))
    return value.map((item, index) => replaceAliases(item, type, extendPath(errorPath, `[${index}]`)));

  const input = asObject(value);
  const fields = type.getFields();
  const entries: [name: string, value: unknown][] = [];
  for (const [name, fieldValue] of Object.entries(input)) {
    const field = fields[name];
    const fieldPath = extendPath(errorPath, `.${name}`);
    const aliasTarget = field?.extensions['presentName'];
    const presentName = typeof aliasTarget === 'string' ? aliasTarget : name;

    const hasBothNames = presentName !== name && input[presentName] !== undefined;
    if (hasBothNames && fieldPath !== null) throw createBothNamesError(fieldPath, presentName);
    if (hasBothNames && input[presentName] !== null) continue;

    const converted = field === undefined ? fieldValue : replaceAliases(fieldValue, field.type, fieldPath);
    entries.push([presentName, converted]);
  }
  return Object.fromEntries(entries);
}

const extendPath = (path: string | null, suffix: string): string | null =>
  path === null ? null : path + suffix;

/** Wraps the resolvers and extensions that receive the arguments of a field, so that they see only present names. */
function wrapArgumentConsumers(field: GraphQLField<unknown, unknown>): void {
  const objectArguments = field.args.filter(({ type }) => isInputObjectType(getNamedType(type)));
  if (objectArguments.length === 0) return;

  const convertArguments = (args: Input, onBothNames: 'throw' | 'tolerate'): Input => {
    const converted = { ...args };
    for (const { name, type } of objectArguments) {
      const errorPath = onBothNames === 'throw' ? name : null;
      if (name in args) converted[name] = replaceAliases(args[name], type, errorPath);
    }
    return converted;
  };

  for (const key of ['resolve', 'subscribe'] as const) {
    const resolver = field[key];
    if (!resolver) continue;
    field[key] = (source, args: Input, context, info) =>
      resolver(source, convertArguments(args, 'throw'), context, info);
  }

  const extensions = { ...field.extensions };
  const { plan, checkArguments, cost } = extensions;
  if (plan) extensions.plan = (args) => plan(convertArguments(args, 'throw'));
  // `checkArguments` runs on a request that is already refused, with null in place of each value of a wrong type.
  if (checkArguments)
    extensions.checkArguments = (args) => checkArguments(convertArguments(args, 'tolerate'));

  // The cost estimate does not throw if a filter has both names of a field. The resolver will report that mistake.
  const estimateFilterCost = cost?.filter;
  const filterType = objectArguments.find(({ name }) => name === 'filter')?.type;
  if (estimateFilterCost && filterType) {
    extensions.cost = {
      ...cost,
      filter: (filter) => estimateFilterCost(replaceAliases(filter, filterType, null)),
    };
  }
  field.extensions = extensions;
}
