import { buildClusterFieldPermissions } from '../auth/field-permissions.js';
import { toNamedFieldPath } from '../records/model/field-paths.js';
import { listFixedNames, NameRegistry, listScalarTypeNames } from '../records/model/names.js';
import { listMutationNames, listReadableFields, type Space } from '../records/model/space.js';
import { listRelationKeys } from '../records/query/filter-keys.js';
import {
  getOperationCoordinate,
  type CustomOperation,
  type ShapesByName,
  type TypeShape,
} from './declaration.js';

/*
 * Prints the custom operations of a project in the GraphQL schema language, and finds conflicts among their names. A shape is the
 * declared type of an argument or a result.
 */

/** Lists the named types in the arguments and the result of an operation, at every depth. */
export const listOperationShapes = ({ args, returns }: CustomOperation): TypeShape[] =>
  [...Object.values(args), returns].flatMap(listNamedShapes);

function listNamedShapes(shape: TypeShape): TypeShape[] {
  if (shape.kind === 'nullable' || shape.kind === 'list') return listNamedShapes(shape.of);
  if (!('fields' in shape)) return [shape];
  const fieldShapes = Object.values(shape.fields).flatMap(listNamedShapes);
  return [shape, ...fieldShapes];
}

/** Prints a reference to a type, such as `[Int!]!`. */
function printType(shape: TypeShape): string {
  if (shape.kind === 'nullable') return printNullableType(shape.of);
  if (shape.kind === 'list') return `[${printType(shape.of)}]!`;
  if (shape.kind === 'row') return `${shape.space.names.type}!`;
  if (shape.kind === 'filter') return `${shape.space.names.supportTypes.filter}!`;
  return `${shape.name}!`;
}

/** Prints a reference to a type without the final `!`. */
const printNullableType = (shape: TypeShape): string => printType(shape).replace(/!$/, '');

const printFields = (fields: ShapesByName): string[] =>
  Object.entries(fields).map(([name, shape]) => `${name}: ${printType(shape)}`);

/** Prints the definition of a type. Returns an empty string for scalars, rows and filters, which are defined elsewhere. */
function printDefinition(shape: TypeShape): string {
  if (shape.kind === 'enum') return `enum ${shape.name} { ${shape.names.join()} }`;
  if (!('fields' in shape)) return '';
  const keyword = shape.kind === 'input' ? 'input' : 'type';
  return `${keyword} ${shape.name} { ${printFields(shape.fields).join()} }`;
}

const idempotencyKeyArgument =
  '"A retry with the same key changes nothing, and returns the result of the first attempt." idempotencyKey: String';

function printArguments({ root, args }: CustomOperation): string {
  const definitions = printFields(args);
  if (root === 'Mutation') definitions.push(idempotencyKeyArgument);
  return definitions.length === 0 ? '' : `(${definitions.join()})`;
}

function printOperation(operation: CustomOperation): string {
  const { root, space, name, description, returns } = operation;
  // GraphQL propagates the error of a non-null field to its parent. Mutations and computed fields are therefore nullable:
  // a failure must not remove the results of other mutations, or a whole page of rows.
  const type = root === 'Query' ? printType(returns) : printNullableType(returns);
  const isNullOnlyOnError = root === 'Field' && returns.kind !== 'nullable';
  const directive = isNullOnlyOnError ? '@semanticNonNull' : '';
  const field = `${name}${printArguments(operation)}: ${type} ${directive}`;

  const parentType = space?.names.type ?? root;
  const quotedDescription = description === undefined ? '' : JSON.stringify(description);
  return `extend type ${parentType} { ${quotedDescription} ${field} }`;
}

/** Prints the operations and their types, except for the enums that the schema already has. */
export function printOperationTypeDefs(
  operations: readonly CustomOperation[],
  schemaHasType: (name: string) => boolean,
): string {
  const shapes = operations.flatMap(listOperationShapes);
  const newShapes = shapes.filter((shape) => shape.kind !== 'enum' || !schemaHasType(shape.name));
  const definitions = new Set(newShapes.map(printDefinition));
  return [...definitions, ...operations.map(printOperation)].join('\n');
}

/** Returns a message for each operation or type whose name is already defined as something else. */
export function findNameConflicts(
  operations: readonly CustomOperation[],
  spaces: readonly Space[],
): string[] {
  const names = new NameRegistry(new Set(listGatewayNames(operations, spaces)));
  for (const space of spaces) claimEnumNames(space, names);

  const problems: string[] = [];
  for (const operation of operations) {
    const { place } = operation;
    // Registers a name, or reports that it is taken. `meaning` is the definition of a type as a string: several operations
    // may define a type of the same name if the definitions are equal.
    const claimName = (name: string, meaning?: string): void => {
      const owner = names.claim(name, { place, meaning });
      if (owner !== null) problems.push(`${place}: ${name} is already defined by ${owner}`);
    };

    claimName(getOperationCoordinate(operation));
    for (const shape of listOperationShapes(operation)) {
      if (shape.kind === 'enum') claimName(shape.name, shape.names.join());
      if ('fields' in shape) claimName(shape.name, JSON.stringify(shape, omitSpaces));
    }
  }
  return problems;
}

const omitSpaces = (key: string, value: unknown): unknown =>
  key === 'spaces' && Array.isArray(value) ? undefined : value;

/** Lists the type names and the field coordinates (`Type.field`) that the gateway itself defines. */
function listGatewayNames(operations: readonly CustomOperation[], spaces: readonly Space[]): string[] {
  const mutations = spaces.flatMap(listMutationNames).map((name) => `Mutation.${name}`);
  const rowFields = spaces.flatMap(listRowFieldCoordinates);
  const clusterFields = Object.keys(buildClusterFieldPermissions(spaces));
  const usedScalars = operations
    .flatMap(listOperationShapes)
    .filter((shape) => shape.kind === 'scalar')
    .map(({ name }) => name);
  return [...listFixedNames(spaces), ...mutations, ...rowFields, ...clusterFields, ...usedScalars];
}

function listRowFieldCoordinates(space: Space): readonly string[] {
  const fieldNames = listReadableFields(space).map(({ graphqlName }) => graphqlName);
  const relationNames = listRelationKeys(space).map(({ name }) => name);
  return ['id', ...fieldNames, ...relationNames].map((name) => `${space.names.type}.${name}`);
}

/**
 * Claims the names of the enums in a space, and of the types that are generated for these enums. An operation can use such
 * an enum by declaring the same name and values.
 */
function claimEnumNames(space: Space, names: NameRegistry): void {
  for (const { name: fieldName, enumName, values } of space.fields) {
    if (enumName === null) continue;
    const place = `${toNamedFieldPath(space.name, fieldName)}.values`;
    for (const name of listScalarTypeNames({ name: enumName })) {
      const meaning = name === enumName ? values?.join() : undefined;
      names.claim(name, { place, meaning });
    }
  }
}
