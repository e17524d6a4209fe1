import { existsSync } from 'node:fs';
import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { messageOf, OperatorError } from '../errors.js';
import { isIdentifier } from '../records/declaration/declared-entries.js';
import { permissionsOfSpaces } from '../records/model/permissions.js';
import { isId, isRequired, type Space, type SpaceField } from '../records/model/space.js';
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

export const printSpaceTypes = (spaces: readonly Space[]): string =>
  [
    '// Generated from config.yaml by `employee-gateway start`. Do not edit.',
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

const rowOf = ({ names, description, fields }: Space): string[] => [
  ...comment(description),
  ...block(`export interface ${names.type}`, [
    ...(fields.some(isId) ? [] : ['readonly id: string;']),
    ...fields.flatMap((field) => [
      ...comment(field.description),
      `readonly ${field.graphqlName}: ${typeOf({ ...field, isNullable: field.isNullable || field.readRule !== null })};`,
    ]),
  ]),
];

function partsOf(space: Space, spaces: readonly Space[]): string[] {
  const children = childrenOf(space, spaces).map(
    (each) => `${each.name}: [${union([each.space.name])}, ${union([each.field.graphqlName])}];`,
  );
  const { name, names, fields } = space;
  const ordered = fields.filter((field) => ordersBy(space, field).length > 0);
  const parts = [
    `row: ${names.type};`,
    ...(fields.some(isId) ? [] : [`key: ${union(namesOf(space.key))};`]),
    ...block(
      'newRow:',
      fields.filter(({ isUpdateTime }) => !isUpdateTime).map((field) => newValueOf(space, field)),
      ';',
    ),
    ...(children.length > 0 ? block('children:', children, ';') : []),
    ...block(
      'filter:',
      filterKeysOf(space).flatMap((key) => filterKeyOf(space, key)),
      ';',
    ),
    `order: ${union([...new Set(['id', ...namesOf(ordered)])])};`,
    `permission: ${union(permissionsOfSpaces([space]))};`,
  ];
  return block(`${isIdentifier(name) ? name : union([name])}:`, parts, ';');
}

const namesOf = (fields: readonly SpaceField[]): string[] => fields.map(({ graphqlName }) => graphqlName);

const newValueOf = (space: Space, field: SpaceField): string =>
  isRequired(space, field)
    ? `${field.graphqlName}: ${typeOf(field)};`
    : `${field.graphqlName}?: ${typeOf(field)} | undefined;`;

function filterKeyOf(space: Space, key: FilterKey): string | [] {
  if (key.kind === 'field') return operatorsOf(key.field).length > 0 ? conditionsOf(key.field) : [];
  if (key.kind === 'search') return `${key.name}?: string;`;
  if (key.kind === 'id' && space.key.length > 1)
    return 'id?: { eq?: string; in?: readonly string[]; ne?: string };';
  if (key.kind === 'id') return conditionsOf({ ...idFieldOf(space), isSerial: false });
  const filter = `_Spaces['${key.kind === 'relation' ? key.space : space.name}']['filter']`;
  return `${key.name}?: ${key.kind === 'and' || key.kind === 'or' ? `readonly ${filter}[]` : filter};`;
}

function conditionsOf(field: SpaceField): string {
  const value = primitiveOf(field);
  const operands = { value, list: `readonly ${value}[]`, flag: 'boolean' };
  const conditions = operatorsOf(field).map(
    ({ graphqlName, operand }) => `${graphqlName}?: ${operands[operand]}`,
  );
  return `${field.graphqlName}?: { ${conditions.join('; ')} };`;
}
