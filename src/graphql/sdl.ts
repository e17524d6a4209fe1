import {
  GraphQLDirective,
  GraphQLEnumType,
  GraphQLInputObjectType,
  GraphQLInterfaceType,
  GraphQLObjectType,
  GraphQLUnionType,
  isEnumType,
  isInputObjectType,
  isInterfaceType,
  isIntrospectionType,
  isObjectType,
  isSpecifiedDirective,
  isSpecifiedScalarType,
  isUnionType,
  printDirective,
  printType,
  type GraphQLFieldConfig,
  type GraphQLNamedType,
  type GraphQLSchema,
} from 'graphql';
import { naturalCompare } from 'graphql/jsutils/naturalCompare.js';
import { mapInSlices, type SlicedWork } from '../base/slices.js';
import { buildRootFields } from '../records/api/deferred-types.js';

/*
 * Prints a schema as `printSchema(lexicographicSortSchema(schema))` does, but type by type, so that the work can be interrupted.
 * The root types must have their default names. Fields keep `@semanticNonNull`, which code generators need.
 */

type FieldConfig = GraphQLFieldConfig<unknown, unknown>;

/** Returns the text of schema.graphql, which does not depend on the order of declarations. */
export function* printSdl(schema: GraphQLSchema): SlicedWork<string> {
  const parts = yield* printSdlParts(schema);
  return parts.join('');
}

/** Returns the text of `printSdl` in parts. */
export function* printSdlParts(schema: GraphQLSchema): SlicedWork<string[]> {
  // The built-in sort is fast, and leaves little to do for the slow `naturalCompare`.
  const roughlySorted = Object.keys(schema.getTypeMap()).toSorted();
  yield;
  const names = roughlySorted.toSorted(naturalCompare);
  yield;

  yield* buildRootFields(schema);

  const directives = printDirectives(schema);
  const parts = directives === '' ? [] : [directives];
  for (const name of names) {
    const type = schema.getType(name);
    if (type == null || !isPrinted(type)) continue;

    if (parts.length > 0) parts.push('\n\n');
    parts.push(isObjectType(type) ? yield* printObjectType(type) : printType(sortType(type)));
    yield;
  }
  parts.push('\n');
  return parts;
}

const isPrinted = (type: GraphQLNamedType): boolean =>
  !isSpecifiedScalarType(type) && !isIntrospectionType(type);

function printDirectives(schema: GraphQLSchema): string {
  const directives = sortByName(schema.getDirectives()).filter((each) => !isSpecifiedDirective(each));
  const texts = directives.map((directive) => {
    const config = directive.toConfig();
    const locations = config.locations.toSorted(naturalCompare);
    return printDirective(new GraphQLDirective({ ...config, locations, args: sortKeys(config.args) }));
  });
  return texts.join('\n\n');
}

/** Prints field by field: `Query` alone can have thousands of fields. */
function* printObjectType(type: GraphQLObjectType): SlicedWork<string> {
  const { name, description, interfaces, fields } = type.toConfig();
  yield;
  const head = printType(
    new GraphQLObjectType({ name, description, interfaces: sortByName(interfaces), fields: {} }),
  );
  const sortedFields = Object.entries(sortKeys(fields));
  const lines = yield* mapInSlices(sortedFields, (entry) => {
    const [fieldName, field] = entry;
    const followsBlankLine = entry !== sortedFields[0] && field.description != null;
    return `${followsBlankLine ? '\n' : ''}${printField(fieldName, field)}`;
  });
  return `${head} {\n${lines.join('\n')}\n}`;
}

function printField(name: string, field: FieldConfig): string {
  // graphql-js prints only whole types.
  const typeText = printType(new GraphQLObjectType({ name: 'T', fields: { [name]: sortArguments(field) } }));
  const text = typeText.slice('type T {\n'.length, -'\n}'.length);
  const directives = field.astNode?.directives ?? [];
  const hasDirective = directives.some((directive) => directive.name.value === 'semanticNonNull');
  return hasDirective ? `${text} @semanticNonNull` : text;
}

function sortType(type: GraphQLNamedType): GraphQLNamedType {
  if (isInputObjectType(type)) {
    const config = type.toConfig();
    return new GraphQLInputObjectType({ ...config, fields: sortKeys(config.fields) });
  }
  if (isInterfaceType(type)) {
    const config = type.toConfig();
    const entries = Object.entries(sortKeys(config.fields));
    const fields = Object.fromEntries(entries.map(([name, field]) => [name, sortArguments(field)]));
    return new GraphQLInterfaceType({ ...config, fields, interfaces: sortByName(config.interfaces) });
  }
  if (isUnionType(type))
    return new GraphQLUnionType({ ...type.toConfig(), types: sortByName(type.getTypes()) });

  // Forms show the values of an enum with `keepsOrder` in their declared order.
  if (!isEnumType(type) || type.extensions['keepsOrder'] === true) return type;
  const config = type.toConfig();
  return new GraphQLEnumType({ ...config, values: sortKeys(config.values) });
}

const sortArguments = (field: FieldConfig): FieldConfig => ({ ...field, args: sortKeys(field.args ?? {}) });

const sortByName = <Item extends { readonly name: string }>(items: readonly Item[]): Item[] =>
  items.toSorted((first, second) => naturalCompare(first.name, second.name));

function sortKeys<Value>(values: Readonly<Record<string, Value>>): Record<string, Value> {
  const entries = Object.entries(values).toSorted(([first], [second]) => naturalCompare(first, second));
  return Object.fromEntries(entries);
}
