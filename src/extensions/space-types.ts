import { existsSync } from 'node:fs';
import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { messageOf, OperatorError } from '../base/errors.js';
import { isIdentifier } from '../records/declaration/declared-entries.js';
import { formerNamesIn, listSpaceNames } from '../records/model/former-names.js';
import { permissionsOfSpaces } from '../records/model/permissions.js';
import { findSpace, isId, isRequired, type Space, type SpaceField } from '../records/model/space.js';
import { childrenOf } from '../records/query/children.js';
import { filterKeysOf, idFieldOf, type FilterKey } from '../records/query/filter-keys.js';
import { operatorsOf } from '../records/query/filter.js';
import { ordersBy } from '../records/query/order.js';
import { fieldTypeOf } from '../records/values/field-types.js';
import { operationsFolderOf, type Project } from './load.js';

/** Without a tsconfig.json, an editor does not find spaces.d.ts. */
const compilerOptions = {
  target: 'ES2023',
  module: 'preserve',
  strict: true,
  // Refuses undefined as the value of a condition.
  exactOptionalPropertyTypes: true,
  allowJs: true,
  allowImportingTsExtensions: true,
  skipLibCheck: true,
  noEmit: true,
};

/**
 * Writes operations/spaces.d.ts for editors if it has changed, and a tsconfig.json beside it if the project has none. Does nothing
 * without that folder. Rejects with OperatorError.
 */
export async function writeSpaceTypes(project: Project): Promise<void> {
  const folder = operationsFolderOf(project);
  if (!existsSync(folder)) return;
  const [path, text] = [join(folder, 'spaces.d.ts'), printSpaceTypes(project.spaces)];
  try {
    if (text !== (await readFile(path, 'utf8').catch(() => null))) await writeFile(path, text);
    if (['.', '..'].some((place) => existsSync(join(folder, place, 'tsconfig.json')))) return;
    await writeFile(join(folder, 'tsconfig.json'), `${JSON.stringify({ compilerOptions }, null, 2)}\n`);
  } catch (cause) {
    throw new OperatorError('Cannot write the types of the spaces', [messageOf(cause)], { cause });
  }
}

/** A warning if operations/spaces.d.ts is from another declaration. A missing file misleads no compiler. */
export async function warnOfStaleTypes(project: Project): Promise<readonly string[]> {
  const path = join(operationsFolderOf(project), 'spaces.d.ts');
  const saved = await readFile(path, 'utf8').catch(() => null);
  if (saved === null || withoutLayout(saved) === withoutLayout(printSpaceTypes(project.spaces))) return [];
  return [
    `${path} does not match config.yaml, so tsc checks the operations against other fields: run employee-gateway types`,
  ];
}

/** Git can have changed the line endings of a file, and a formatter its spaces, quotes and separators. */
const withoutLayout = (types: string): string => types.replace(/^\W*Generated .*|[\s'"();|]/g, '');

export const printSpaceTypes = (spaces: readonly Space[]): string =>
  [
    '// Generated from config.yaml by `employee-gateway start` or `types`. Do not edit.',
    ...spaces.flatMap((space) => ['', ...rowOf(space)]),
    '',
    // Inside the module, its own names would hide those of rows. No row type begins with _.
    ...block(
      'interface _Spaces',
      spaces.flatMap((space) => partsOf(space, spaces)),
    ),
    '',
    ...block("declare module 'employee-gateway'", ['interface Spaces extends _Spaces {}']),
    '',
  ].join('\n');

const block = (head: string, lines: readonly string[], end = ''): string[] => [
  `${head} {`,
  ...lines.map((line) => `  ${line}`),
  `}${end}`,
];
const comment = (text: string | null): string[] =>
  text === null ? [] : [`/** ${text.replaceAll('*/', '*\\/')} */`];
const union = (names: readonly string[]): string => names.map((name) => `'${name}'`).join(' | ');

const primitives: Readonly<Record<string, string>> = {
  Int: 'number',
  Float: 'number',
  Boolean: 'boolean',
  JSON: 'unknown',
};

function primitiveOf(field: SpaceField): string {
  if (field.values !== null) return `(${union(field.values)})`;
  return field.isSerial ? 'number' : (primitives[fieldTypeOf(field).scalar.name] ?? 'string');
}

const typeOf = (field: SpaceField): string => primitiveOf(field) + (field.isNullable ? ' | null' : '');

/** The former name of a field or a relation; empty if it has none. */
const listFormerNames = (space: Space, name: string): string[] =>
  [...formerNamesIn(space)].flatMap(([former, present]) => (present === name ? former : []));

/** A member under its present name, and deprecated under its former name. */
const withFormerName = (space: Space, name: string, print: (name: string) => string): string[] => [
  print(name),
  ...listFormerNames(space, name).flatMap((former) => [`/** @deprecated Use \`${name}\`. */`, print(former)]),
];

function rowOf(space: Space): string[] {
  const { names, description, fields } = space;
  const property = (field: SpaceField): string[] => {
    const type = typeOf({ ...field, isNullable: field.isNullable || field.readRule !== null });
    return [
      ...comment(field.description),
      ...withFormerName(space, field.graphqlName, (name) => `readonly ${name}: ${type};`),
    ];
  };
  const id = fields.some(isId) ? [] : ['readonly id: string;'];
  return [
    ...comment(description),
    ...block(`export interface ${names.type}`, [...id, ...fields.flatMap(property)]),
  ];
}

function partsOf(space: Space, spaces: readonly Space[]): string[] {
  const children = childrenOf(space, spaces).flatMap((each) =>
    withFormerName(
      space,
      each.name,
      (list) => `${list}: [${union([each.space.name])}, ${union([each.field.graphqlName])}];`,
    ),
  );
  const { names, fields } = space;
  const ordered = namesOf(fields.filter((field) => ordersBy(space, field).length > 0));
  const formerOrdered = ordered.flatMap((name) => listFormerNames(space, name));
  const parts = [
    `row: ${names.type};`,
    ...(fields.some(isId) ? [] : [`key: ${union(namesOf(space.key))};`]),
    ...block(
      'newRow:',
      fields.filter(({ isUpdateTime }) => !isUpdateTime).flatMap((field) => newValueOf(space, field)),
      ';',
    ),
    ...(children.length > 0 ? block('children:', children, ';') : []),
    ...block(
      'filter:',
      filterKeysOf(space)
        .filter(hasConditions)
        .flatMap((key) =>
          withFormerName(space, key.name, (name) => `${name}?: ${filterTypeOf(space, key)};`),
        ),
      ';',
    ),
    `order: ${union([...new Set(['id', ...ordered, ...formerOrdered])])};`,
    `permission: ${union(permissionsOfSpaces([space]))};`,
  ];
  const ownNames = listSpaceNames(space).filter((name) => findSpace(name, spaces) === space);
  return ownNames.flatMap((name) => block(`${isIdentifier(name) ? name : union([name])}:`, parts, ';'));
}

const namesOf = (fields: readonly SpaceField[]): string[] => fields.map(({ graphqlName }) => graphqlName);

/** A renamed field can be given under either name, so neither is required. */
function newValueOf(space: Space, field: SpaceField): string[] {
  const { graphqlName } = field;
  if (isRequired(space, field) && listFormerNames(space, graphqlName).length === 0)
    return [`${graphqlName}: ${typeOf(field)};`];
  return withFormerName(space, graphqlName, (name) => `${name}?: ${typeOf(field)} | undefined;`);
}

const hasConditions = (key: FilterKey): boolean => key.kind !== 'field' || operatorsOf(key.field).length > 0;

function filterTypeOf(space: Space, key: FilterKey): string {
  if (key.kind === 'field') return conditionsOf(key.field);
  if (key.kind === 'search') return 'string';
  if (key.kind === 'id' && space.key.length > 1)
    return '{ eq?: string; in?: readonly string[]; ne?: string }';
  if (key.kind === 'id') return conditionsOf({ ...idFieldOf(space), isSerial: false });
  const filter = `_Spaces['${key.kind === 'relation' ? key.space : space.name}']['filter']`;
  return key.kind === 'and' || key.kind === 'or' ? `readonly ${filter}[]` : filter;
}

function conditionsOf(field: SpaceField): string {
  const value = primitiveOf(field);
  const operands = { value, list: `readonly ${value}[]`, flag: 'boolean' };
  const conditions = operatorsOf(field).map(
    ({ graphqlName, operand }) => `${graphqlName}?: ${operands[operand]}`,
  );
  return `{ ${conditions.join('; ')} }`;
}
