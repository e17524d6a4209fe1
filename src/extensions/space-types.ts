import { existsSync } from 'node:fs';
import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { listCustomPermissions } from '../auth/permission-names.js';
import { getErrorMessage, OperatorError } from '../base/errors.js';
import { mapInSlices, runAtOnce, runInSlices, type SlicedWork } from '../base/slices.js';
import { memoize } from '../base/memoize.js';
import { isIdentifier } from '../records/declaration/declared-entries.js';
import { isTakenFromParent } from '../records/model/constraints.js';
import { getFormerNameMap, listSpaceNames } from '../records/model/former-names.js';
import { listGraphqlNames } from '../records/model/names.js';
import { listSpacePermissions } from '../records/model/permissions.js';
import {
  findSpace,
  isId,
  isRequired,
  listReadableFields,
  type Space,
  type SpaceField,
} from '../records/model/space.js';
import { listChildRelations } from '../records/query/children.js';
import { listFilterKeys, getKeyAsIdField, type FilterKey } from '../records/query/filter-keys.js';
import { listFieldOperators } from '../records/query/filter.js';
import { findSortName } from '../records/query/order.js';
import { getFieldType } from '../records/values/field-types.js';
import { getOperationsFolder, type ProjectConfig } from './load.js';

/*
 * Generates operations/spaces.d.ts: the TypeScript types of the spaces in a project's config.yaml. Editors and tsc check the project's
 * custom operations against these types. A renamed field or space also keeps its former name.
 */

/** The options of the generated tsconfig.json. Without a tsconfig.json, an editor does not find spaces.d.ts. */
const compilerOptions = {
  // No numbered target has the types of Temporal.
  target: 'ESNext',
  module: 'preserve',
  strict: true,
  // Refuses undefined as the value of a filter condition.
  exactOptionalPropertyTypes: true,
  allowJs: true,
  allowImportingTsExtensions: true,
  skipLibCheck: true,
  noEmit: true,
};

/**
 * Writes operations/spaces.d.ts if it is missing or outdated, and a tsconfig.json beside it if the project lacks that file. Does
 * nothing if the folder operations/ does not exist. Rejects with OperatorError.
 */
export async function writeSpaceTypes(project: ProjectConfig): Promise<void> {
  const folder = getOperationsFolder(project);
  if (!existsSync(folder)) return;

  const typesPath = join(folder, 'spaces.d.ts');
  const types = await printProjectTypes(project);
  try {
    const savedTypes = await readFile(typesPath, 'utf8').catch(() => null);
    if (savedTypes !== types) await writeFile(typesPath, types);

    const tsconfigPath = join(folder, 'tsconfig.json');
    const hasTsconfig = existsSync(tsconfigPath) || existsSync(join(folder, '../tsconfig.json'));
    if (!hasTsconfig) await writeFile(tsconfigPath, `${JSON.stringify({ compilerOptions }, null, 2)}\n`);
  } catch (cause) {
    throw new OperatorError('Cannot write the types of the spaces', [getErrorMessage(cause)], { cause });
  }
}

/** Resolves to a warning if operations/spaces.d.ts exists and does not match config.yaml, otherwise to an empty list. */
export async function findStaleTypesWarnings(project: ProjectConfig): Promise<readonly string[]> {
  const path = join(getOperationsFolder(project), 'spaces.d.ts');
  const savedTypes = await readFile(path, 'utf8').catch(() => null);
  if (savedTypes === null) return [];

  const currentTypes = await printProjectTypes(project);
  if (stripFormatting(savedTypes) === stripFormatting(currentTypes)) return [];
  return [
    `${path} does not match config.yaml, so tsc checks the operations against other fields: run employee-gateway types`,
  ];
}

const printProjectTypes = memoize((project: ProjectConfig) =>
  runInSlices(printTypesInSlices(project.spaces, listCustomPermissions(project))),
);

/** Removes the header comment, and what Git or a formatter can change: whitespace, quotes, parentheses and separators. */
const stripFormatting = (types: string): string => types.replace(/^\W*Generated .*|[\s'"();|]/g, '');

/** Returns the content of spaces.d.ts. */
export function printSpaceTypes(spaces: readonly Space[], customPermissions: readonly string[] = []): string {
  return runAtOnce(printTypesInSlices(spaces, customPermissions));
}

function* printTypesInSlices(
  spaces: readonly Space[],
  customPermissions: readonly string[],
): SlicedWork<string> {
  const rowInterfaces = (yield* mapInSlices(spaces, (space) => ['', ...printRowInterface(space)])).flat();
  const spaceEntries = (yield* mapInSlices(spaces, (space) => printSpaceEntry(space, spaces))).flat();
  return [
    '// Generated from config.yaml by `employee-gateway start` or `types`. Do not edit.',
    ...rowInterfaces,
    '',
    // `_Spaces` is declared outside `declare module`. Inside, an export of the module, such as `Caller`, would hide a row
    // type of the same name. The name `_Spaces` cannot clash, because no row type begins with an underscore.
    ...printBlock('interface _Spaces', spaceEntries),
    '',
    ...printBlock("declare module 'employee-gateway'", [
      'interface Spaces extends _Spaces {}',
      ...printCustomPermissions(customPermissions),
    ]),
    '',
  ].join('\n');
}

function printCustomPermissions(permissions: readonly string[]): string[] {
  if (permissions.length === 0) return [];
  const properties = permissions.toSorted().map((permission) => `'${permission}': true;`);
  return printBlock('interface CustomPermissions', properties);
}

/** Returns the lines of `head { … }`, with the body indented. */
function printBlock(head: string, body: readonly string[], terminator = ''): string[] {
  const indentedBody = body.map((line) => `  ${line}`);
  return [`${head} {`, ...indentedBody, `}${terminator}`];
}

const printObjectProperty = (name: string, body: readonly string[]): string[] =>
  printBlock(`${name}:`, body, ';');

function printDocComment(text: string | null): string[] {
  if (text === null) return [];
  const escapedText = text.replaceAll('*/', '*\\/');
  return [`/** ${escapedText} */`];
}

const printStringUnion = (values: readonly string[]): string =>
  values.map((value) => `'${value}'`).join(' | ');

/** The TypeScript types of GraphQL scalars. All other scalars are strings. */
const typesByScalar: Readonly<Record<string, string>> = {
  Int: 'number',
  Float: 'number',
  Boolean: 'boolean',
  JSON: 'unknown',
};

function printNonNullType(field: SpaceField): string {
  const enumValues = field.values;
  return enumValues === null ? getTypeInCode(field) : `(${printStringUnion(enumValues)})`;
}

/** Returns the TypeScript type of the values that custom code gets for a field, without null. An enum is a string. */
export function getTypeInCode(field: SpaceField): string {
  // A serial field holds ids that the database generates. Operations get these ids as numbers.
  if (field.isSerial) return 'number';
  return typesByScalar[getFieldType(field).scalar.name] ?? 'string';
}

function printFieldType(field: SpaceField): string {
  const type = printNonNullType(field);
  return field.isNullable ? `${type} | null` : type;
}

/** Returns the former names of a field or a relation. Empty if it was not renamed. */
function listFormerNames(space: Space, name: string): string[] {
  const renamings = [...getFormerNameMap(space)].filter(([, present]) => present === name);
  return renamings.map(([former]) => former);
}

/** Prints a property under its present name, and again, marked as deprecated, under its former name. */
function printWithFormerName(space: Space, name: string, printProperty: (name: string) => string): string[] {
  const lines = [printProperty(name)];
  for (const formerName of listFormerNames(space, name)) {
    lines.push(`/** @deprecated Use \`${name}\`. */`, printProperty(formerName));
  }
  return lines;
}

function printRowInterface(space: Space): string[] {
  const { names, description, fields } = space;
  const properties = fields.flatMap((field) => printRowProperty(space, field));
  // Every row has an `id`. If no field has this name, the id is a string that is built from the primary key.
  if (!fields.some(isId)) properties.unshift('readonly id: string;');
  return [...printDocComment(description), ...printBlock(`export interface ${names.type}`, properties)];
}

function describeRowProperty({ description, permission }: SpaceField): string | null {
  if (permission === null) return description;
  const note = `Private: for a caller without \`${permission}\`, reading it throws, and copies of the row lack it, unless \`rows\` bypasses this space.`;
  return description === null ? note : `${description} ${note}`;
}

function printRowProperty(space: Space, field: SpaceField): string[] {
  // A field is also null if its read rule hides it from the caller.
  const isNullable = field.isNullable || field.readRule !== null;
  const type = printFieldType({ ...field, isNullable });
  return [
    ...printDocComment(describeRowProperty(field)),
    ...printWithFormerName(space, field.graphqlName, (name) => `readonly ${name}: ${type};`),
  ];
}

/** Prints the property of `_Spaces` for a space. api.ts derives the types of its database methods from this property. */
function printSpaceEntry(space: Space, spaces: readonly Space[]): string[] {
  const body = [`row: ${space.names.type};`];
  if (!space.fields.some(isId)) body.push(`key: ${printStringUnion(listGraphqlNames(space.key))};`);
  const decimalNames = listGraphqlNames(space.fields.filter(({ type }) => type === 'decimal'));
  if (decimalNames.length > 0) body.push(`decimal: ${printStringUnion(decimalNames)};`);
  body.push(
    ...printDerived(space),
    ...printNewRow(space),
    ...printChildren(space, spaces),
    ...printFilter(space),
    `order: ${printStringUnion(listSortableNames(space))};`,
    `permission: ${printStringUnion(listSpacePermissions([space]))};`,
  );

  // A renamed space gets a property for its other name too, unless `spaces` has a separate entry with that name.
  const spaceNames = listSpaceNames(space).filter((name) => findSpace(name, spaces) === space);
  return spaceNames.flatMap((name) => {
    const quotedName = `'${name}'`;
    const propertyName = isIdentifier(name) ? name : quotedName;
    return printObjectProperty(propertyName, body);
  });
}

function printDerived(space: Space): string[] {
  const properties = space.derived.flatMap((field) => {
    const { derivation } = field.derivation?.kind === 'round' ? field.derivation.operand : field;
    // In GraphQL these are nullable only for past versions of a row.
    const isZeroWithoutRows = derivation?.kind === 'related' && ['count', 'sum'].includes(derivation.take);
    return printRowProperty(space, { ...field, isNullable: !isZeroWithoutRows });
  });
  return properties.length > 0 ? printObjectProperty('derived', properties) : [];
}

function printNewRow(space: Space): string[] {
  const writableFields = space.fields.filter(({ isSetOnUpdate }) => !isSetOnUpdate);
  const properties = writableFields.flatMap((field) => printNewRowProperty(space, field));
  return printObjectProperty('newRow', properties);
}

function printNewRowProperty(space: Space, field: SpaceField): string[] {
  const { graphqlName } = field;
  const type = printFieldType(field);
  // A renamed field can be given under either name, so neither name is required.
  const isRenamed = listFormerNames(space, graphqlName).length > 0;
  if (isRequired(space, field) && !isRenamed) return [`${graphqlName}: ${type};`];
  return printWithFormerName(space, graphqlName, (name) => `${name}?: ${type} | undefined;`);
}

/** Prints `[space, foreign key]` for each list of rows that refer to this space. Prints nothing without such lists. */
function printChildren(space: Space, spaces: readonly Space[]): string[] {
  const properties = listChildRelations(space, spaces).flatMap((relation) => {
    const inherited = relation.space.fields.filter((field) =>
      isTakenFromParent(relation.space, field, relation.field),
    );
    const parts = [`'${relation.space.name}'`, `'${relation.field.graphqlName}'`];
    if (inherited.length > 0) parts.push(printStringUnion(listGraphqlNames(inherited)));
    const type = `[${parts.join(', ')}]`;
    return printWithFormerName(space, relation.name, (name) => `${name}: ${type};`);
  });
  return properties.length > 0 ? printObjectProperty('children', properties) : [];
}

function listSortableNames(space: Space): string[] {
  const sortableFields = listReadableFields(space).filter((field) => findSortName(space, field) !== null);
  const presentNames = listGraphqlNames(sortableFields);
  const formerNames = presentNames.flatMap((name) => listFormerNames(space, name));
  return [...new Set(['id', ...presentNames, ...formerNames])];
}

function printFilter(space: Space): string[] {
  const properties = listFilterKeys(space).flatMap((key) => {
    if (key.kind === 'field' && listFieldOperators(key.field).length === 0) return [];
    const type = printFilterKeyType(space, key);
    return printWithFormerName(space, key.name, (name) => `${name}?: ${type};`);
  });
  return printObjectProperty('filter', properties);
}

function printFilterKeyType(space: Space, key: FilterKey): string {
  if (key.kind === 'field') return printConditionsType(key.field);
  if (key.kind === 'search') return 'string';
  if (key.kind === 'id') {
    // No field is named `id` here. The id is then a string built from the primary key, even if the database generates that key.
    const hasCompositeKey = space.key.length > 1;
    if (hasCompositeKey) return '{ eq?: string; in?: readonly string[]; ne?: string }';
    return printConditionsType({ ...getKeyAsIdField(space), isSerial: false });
  }

  // The remaining keys hold nested filters: a relation, `and`, `or` and `not`.
  const filteredSpace = key.kind === 'relation' ? key.space : space.name;
  const filterType = `_Spaces['${filteredSpace}']['filter']`;
  const isList = key.kind === 'and' || key.kind === 'or';
  return isList ? `readonly ${filterType}[]` : filterType;
}

/** `DecimalObject` of api/database.ts. */
const decimalObjectType = '(object & { toFixed(): string })';

/** Prints the filter operators of a field, such as `{ eq?: number; in?: readonly number[] }`. */
function printConditionsType(field: SpaceField): string {
  const valueType = field.type === 'decimal' ? `(string | ${decimalObjectType})` : printNonNullType(field);
  const operandTypes = { value: valueType, list: `readonly ${valueType}[]`, flag: 'boolean' };
  const conditions = listFieldOperators(field).map(
    ({ graphqlName, operand }) => `${graphqlName}?: ${operandTypes[operand]}`,
  );
  return `{ ${conditions.join('; ')} }`;
}
