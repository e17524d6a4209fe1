/*
 * A drawn declaration: spaces with rules, users and first rows, all from one seed. Properties in snake case are keys of config.yaml.
 * README.md describes the folder. Like the model, this file imports nothing of the product.
 */

/** A value of a field, or a rule or filter as config.yaml spells it. */
export type Value = null | boolean | number | string | readonly Value[] | { readonly [key: string]: Value };

/** By the declared names of the fields. */
export type Row = Readonly<Record<string, Value>>;

/** The rows of all spaces, by the name of the space. */
export type Data = Readonly<Record<string, readonly Row[]>>;

/** What the generators need to know about the values of a field. */
export interface Domain {
  /** Few, so that conditions match often. The first is falsy, if the type has such a value. */
  readonly values: readonly Value[];
  readonly operators: readonly string[];
  /** The claim with which rules and presets compare the field. */
  readonly claim?: string;
  /** A value of the right type that the keys of the field refuse. */
  readonly invalid?: Value;
}

export interface Field {
  name: string;
  type: string;
  domain: Domain;
  /** The claim in `default`. */
  preset?: string;
  /** Only in a derived field. */
  formula?: Formula;
  default?: Value;
  is_nullable?: boolean;
  index?: boolean;
  unique?: boolean;
  generated?: boolean;
  immutable?: boolean;
  on_update?: 'now' | { readonly claim: string };
  permission?: string;
  read?: Value;
  write?: Value;
  update?: Value;
  references?: string;
  on_remove?: 'restrict' | 'cascade' | 'set_null';
  inverse?: string;
  inverse_row?: string;
  same?: readonly string[];
  tree?: boolean;
  values?: readonly string[];
  enum_name?: string;
  ordered?: boolean;
  transitions?: Readonly<Record<string, readonly string[]>>;
  collation?: 'unicode_ci';
  lowercase?: boolean;
  multiline?: boolean;
  trim?: boolean;
  pattern?: string;
  min?: number;
  max?: number;
  scale?: number;
  renamed_from?: string;
}

/** All kinds except `count` read the field `amount` of the related rows. */
export interface Formula {
  readonly kind: 'count' | 'sum' | 'min' | 'max' | 'from';
  readonly relation: Relation;
  readonly filter?: Value;
}

export interface Relation {
  readonly name: string;
  readonly target: string;
  /** The reference: a field of the target if `isInverse`, and otherwise of the space that has the relation. */
  readonly by: string;
  readonly isInverse: boolean;
  /** True if GraphQL has a connection, and not a single row. */
  readonly isList: boolean;
  readonly isRecursive?: true;
}

export interface ConditionalKey {
  readonly fields: readonly string[];
  readonly where: Value;
}

export interface Space {
  readonly name: string;
  readonly relations: Relation[];
  fields: Field[];
  derived: Field[];
  key: readonly string[];
  indexes?: readonly (readonly string[])[];
  unique?: readonly (readonly string[])[];
  /** The entries of `unique` that have a condition. */
  conditionalKeys?: readonly ConditionalKey[];
  checks?: Readonly<Record<string, Value>>;
  search?: readonly string[];
  label?: readonly string[];
  removed?: readonly string[];
  rules?: Readonly<Record<string, Value>>;
  read?: Value;
  write?: Value;
  add?: Value;
  update?: Value;
  remove?: Value;
}

export interface User {
  readonly name: string;
  /** By their paths, such as `org.tenant`. */
  readonly claims: Row;
  readonly permissions: readonly string[];
}

export interface Declaration {
  /** Each space refers only to earlier spaces, and to itself. */
  readonly spaces: readonly Space[];
  /** Each can read all spaces. */
  readonly users: readonly User[];
  /** Each has the permissions of only some spaces. */
  readonly partialUsers: readonly User[];
  readonly firstRows: Data;
  /** Further keys of `roles.records`. */
  readonly settings: Row;
}

/** The number of first rows in a space. */
export const usualRowCount = 12;
export const readAllPermission = '*:read';
export const writePermission = '*:write';
export const historyPermission = 'history:view';
export const toPermission = ({ name }: Space, action: 'read' | 'write'): string => `${name}:${action}`;
/** The permissions that rules and private fields name. */
export const rulePermissions = ['rows:red', 'rows:green', 'rows:blue'];
/** The name of the user who sends no token. */
export const visitor = 'visitor';

/** Lists the users who may send generated mutations. */
export const listWriters = ({ users }: Declaration): readonly User[] =>
  users.filter(({ permissions }) => permissions.includes(writePermission));

export const isList = (value: unknown): value is readonly Value[] => Array.isArray(value);
export const isMap = (value: unknown): value is Row =>
  typeof value === 'object' && value !== null && !isList(value);
export const toList = (value: unknown): readonly Value[] => (isList(value) ? value : []);
export const toMap = (value: unknown): Row => (isMap(value) ? value : {});
export const toText = (value: Value = null): string =>
  typeof value === 'string' ? value : JSON.stringify(value);

export const camelCase = (name: string): string =>
  name.replace(/_(.)/g, (_, letter: string) => letter.toUpperCase());
export const pascalCase = (name: string): string => camelCase(`_${name}`);
export const nameRow = (spaceName: string): string => spaceName.slice(0, -1);

function findByName<Item extends { name: string }>(items: readonly Item[], name: string): Item {
  const item = items.find((each) => each.name === name);
  if (item === undefined) throw new Error(`${name} is not declared`);
  return item;
}

export const getSpace = ({ spaces }: Pick<Declaration, 'spaces'>, name: string): Space =>
  findByName(spaces, name);
export const getField = ({ fields, derived }: Space, name: string): Field =>
  fields.find((field) => field.name === name) ?? findByName(derived, name);
export const getRows = (data: Data, { name }: Pick<Space, 'name'>): readonly Row[] => data[name] ?? [];

/** The `id` in GraphQL. */
export const formatId = ({ key }: Space, row: Row): string => key.map((name) => toText(row[name])).join(':');

export const isJson = ({ type }: Field): boolean => ['map', 'array', 'any', 'scalar'].includes(type);
/** True if the leader's clock gives the value. */
export const isTimestamp = (field: Field): boolean => field.default === 'now' || field.on_update === 'now';

/** Without the primary key. A key without a condition has one that is always true. */
export const listUniqueKeys = ({
  fields,
  unique = [],
  conditionalKeys = [],
}: Space): readonly ConditionalKey[] => [
  ...fields.filter((field) => field.unique === true).map(({ name }) => ({ fields: [name], where: {} })),
  ...unique.map((names) => ({ fields: names, where: {} })),
  ...conditionalKeys,
];

export const isInUniqueKey = (space: Space, name: string): boolean =>
  listUniqueKeys(space).some(({ fields }) => fields.includes(name));

/** Returns the keys of `roles.records`, without the first rows. */
export function declareWithoutRows(declaration: Declaration): Row {
  return declareRole({ ...declaration, firstRows: {} });
}

/** Returns the keys of `roles.records`. */
export function declareRole({ spaces, firstRows, settings }: Declaration): Row {
  const entries = spaces.map((space) => [space.name, declareSpace(space, getRows(firstRows, space))]);
  const declaredSpaces = { ...Object.fromEntries(entries), visits };
  // The gateway refuses a role with a permission that nothing names.
  const named = rulePermissions.filter((permission) => JSON.stringify(declaredSpaces).includes(permission));
  const ofSpaces = spaces.flatMap((space) => [toPermission(space, 'read'), toPermission(space, 'write')]);
  const permissions = [readAllPermission, writePermission, historyPermission, ...ofSpaces, ...named];
  const roles = permissions.map((permission) => [nameRole(permission), [permission]]);
  // Each user has the permissions of `visitors`, so the visitor gets the others from a setting (project.ts).
  const access = { visitors: ['visits:read'], users: ['visits:read'], roles: Object.fromEntries(roles) };
  // An object that occurs twice would become an alias in YAML.
  return JSON.parse(JSON.stringify({ ...settings, access, spaces: declaredSpaces }));
}

/** Each permission has a role of its own. */
export const nameRole = (permission: string): string =>
  `may_${permission.replace('*', 'all').replace(':', '_')}`;

/** Tasks write here what they have seen: operations.ts. */
const visits = {
  read: true,
  write: true,
  mutations: false,
  fields: [
    { name: 'id', type: 'unsigned' },
    { name: 'run', type: 'unsigned', index: true },
    { name: 'author', type: 'string', is_nullable: true, default: { claim: 'sub' } },
    { name: 'seen', type: 'any' },
  ],
};

function declareSpace(space: Space, rows: readonly Row[]): object {
  const { name: _name, relations: _relations, fields, derived, key, conditionalKeys, ...keys } = space;
  const declareRow = (row: Row) =>
    Object.fromEntries(fields.map((field) => [field.name, declareValue(field, row[field.name])]));
  const formulas = derived.map(({ name, formula }) => [name, formula && declareFormula(formula)]);
  return {
    ...keys,
    ...(key.length > 1 && { key }),
    ...(conditionalKeys && { unique: [...(space.unique ?? []), ...conditionalKeys] }),
    fields: fields.map(declareField),
    ...(formulas.length > 0 && { derived: Object.fromEntries(formulas) }),
    ...(rows.length > 0 && { rows: rows.map(declareRow) }),
  };
}

function declareField(field: Field): object {
  const { domain: _domain, preset, ...keys } = field;
  return { ...keys, default: preset === undefined ? declareValue(field, field.default) : { claim: preset } };
}

/** config.yaml has JSON as a string. */
const declareValue = (field: Field, value: Value | undefined): Value | undefined =>
  isJson(field) && value != null ? JSON.stringify(value) : value;

function declareFormula({ kind, relation, filter }: Formula): object {
  return { [kind]: kind === 'count' ? relation.name : `${relation.name}.amount`, filter };
}
