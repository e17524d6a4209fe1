import {
  getNamedType,
  getNullableType,
  isEnumType,
  isInputObjectType,
  isObjectType,
  isRequiredInputField,
  type GraphQLEnumType,
  type GraphQLField,
  type GraphQLInputType,
  type GraphQLSchema,
} from 'graphql';
import { asObject } from '../../base/json.js';
import { bothNamesError } from '../model/former-names.js';
import type { Input } from '../query/inputs.js';
import { extend, type Addition } from './feature.js';

/*
 * Applies `formerName` and `deprecation` of the members of a complete schema. A member gets a deprecated copy with its former name,
 * which has its resolver, permissions and cost, and gives way to any other member. Resolvers see only the present names.
 */

const reasonFor = (name: string): string => `Use \`${name}\`.`;

export function addFormerNames(given: GraphQLSchema): GraphQLSchema {
  const additions = Object.values(given.getTypeMap()).filter(isEnumType).flatMap(formerValuesOf);
  const schema = additions.length === 0 ? given : extend(given, additions, { assumeValidSDL: true });
  const types = Object.values(schema.getTypeMap());
  for (const value of types.filter(isEnumType).flatMap((type) => type.getValues())) {
    const { presentName, deprecation = value.deprecationReason } = value.extensions;
    Object.assign(
      value,
      { deprecationReason: deprecation },
      presentName !== undefined && { value: presentName },
    );
  }
  const inputFields = types.filter(isInputObjectType).map((type) => type.getFields());
  const fields = types.filter(isObjectType).map((type) => type.getFields());
  if (
    inputFields.some((all) =>
      Object.values(all).some(({ extensions }) => extensions['formerName'] !== undefined),
    )
  )
    for (const field of fields.flatMap((all) => Object.values(all))) acceptFormerNames(field);
  for (const all of inputFields) {
    for (const field of Object.values(all)) {
      const isRequired = isRequiredInputField(field);
      // Either name will do, so GraphQL cannot require one. Nor can it deprecate what it requires.
      if (addCopy(all, field, { type: getNullableType(field.type) }))
        field.extensions = { ...field.extensions, isRequired };
      if (!isRequiredInputField(field)) deprecate(field);
    }
  }
  for (const all of fields) {
    for (const field of Object.values(all)) {
      addCopy(all, field, {});
      deprecate(field);
    }
  }
  return schema;
}

interface Named {
  readonly name: string;
  readonly extensions: Readonly<Record<string, unknown>>;
}

function deprecate(member: Named): void {
  const { deprecation } = member.extensions;
  if (deprecation !== undefined) Object.assign(member, { deprecationReason: deprecation });
}

/** Returns false if there is no former name to add. Otherwise both members get the `changes`. */
function addCopy(all: Record<string, Named>, member: Named, changes: object): boolean {
  const { formerName, deprecation: _, ...extensions } = member.extensions;
  if (typeof formerName !== 'string' || formerName in all) return false;
  const copy = {
    name: formerName,
    deprecationReason: reasonFor(member.name),
    extensions: { ...extensions, presentName: member.name },
  };
  all[formerName] = { ...Object.assign(member, changes), ...copy };
  return true;
}

const formerValuesOf = (type: GraphQLEnumType): readonly Addition[] =>
  type.getValues().flatMap(({ name, extensions: { formerName, ...extensions } }) =>
    typeof formerName !== 'string' || type.getValue(formerName) != null
      ? []
      : {
          typeDefs: `extend enum ${type.name} { ${formerName} }`,
          members: {
            [`${type.name}.${formerName}`]: {
              ...extensions,
              presentName: name,
              deprecation: reasonFor(name),
            },
          },
        },
  );

/** @throws BadInputError if an input has both names of a field, unless `path` is null */
function withPresentNames(value: unknown, wrapped: GraphQLInputType, path: string | null): unknown {
  const type = getNamedType(wrapped);
  if (value == null || !isInputObjectType(type)) return value;
  if (Array.isArray(value))
    return value.map((item, at) => withPresentNames(item, type, path && `${path}[${at}]`));
  const input = asObject(value);
  const entries = Object.entries(input).flatMap(([name, item]) => {
    const field = type.getFields()[name];
    const presentName = field?.extensions['presentName'];
    const present = typeof presentName === 'string' ? presentName : name;
    if (path !== null && present !== name && input[present] !== undefined)
      throw bothNamesError(`${path}.${name}`, present);
    if (present !== name && input[present] != null) return [];
    return [
      [present, field === undefined ? item : withPresentNames(item, field.type, path && `${path}.${name}`)],
    ];
  });
  return Object.fromEntries(entries);
}

/** Wraps each function that gets the arguments of a field. */
function acceptFormerNames(field: GraphQLField<unknown, unknown>): void {
  const inputs = field.args.filter(({ type }) => isInputObjectType(getNamedType(type)));
  if (inputs.length === 0) return;
  const convert = (args: Input, isStrict = true): Input => ({
    ...args,
    ...Object.fromEntries(
      inputs.flatMap(({ name, type }) =>
        name in args ? [[name, withPresentNames(args[name], type, isStrict ? name : null)]] : [],
      ),
    ),
  });
  for (const key of ['resolve', 'subscribe'] as const) {
    const resolve = field[key];
    if (resolve)
      field[key] = (source, args: Input, context, info) => resolve(source, convert(args), context, info);
  }
  const { plan, checkArguments, cost } = field.extensions;
  const [costOf, filterType] = [cost?.filter, inputs.find(({ name }) => name === 'filter')?.type];
  field.extensions = {
    ...field.extensions,
    ...(plan && { plan: (args) => plan(convert(args)) }),
    ...(checkArguments && { checkArguments: (args) => checkArguments(convert(args, false)) }),
    ...(costOf &&
      filterType && {
        cost: { ...cost, filter: (filter) => costOf(withPresentNames(filter, filterType, null)) },
      }),
  };
}
