import { dateScalar } from '../values/date.js';
import { fieldScalars, fieldTypes, type TypeName } from '../values/field-types.js';
import { jsonScalar } from '../values/json.js';
import { base64Scalar } from '../values/scalars.js';

/* Derives the GraphQL names of declared spaces. The nodes check them in declaration/names.lua. */

/** `userID`, `User_Id` and `USER_ID` -> `user_id`. All GraphQL names derive from this form. */
export const snakeCase = (name: string): string => name.replace(/([a-z]\d*)([A-Z])/g, '$1_$2').toLowerCase();

/** `department_id` -> `departmentId` */
export const camelCase = (name: string): string =>
  snakeCase(name).replace(/_([a-z0-9])/g, (_, letter: string) => letter.toUpperCase());

export const capitalize = (name: string): string => name.charAt(0).toUpperCase() + name.slice(1);

/** `office_room` -> `OfficeRoom` */
export const pascalCase = (name: string): string => capitalize(camelCase(name));

/** The names of the space `employees` are in the comments. */
export interface SpaceNames {
  /** `employee` */
  readonly one: string;
  /** `employees` */
  readonly many: string;
  /** `Employee` */
  readonly type: string;
  /** `Employees` */
  readonly types: string;
  /** `EMPLOYEE`: the beginning of its error codes. */
  readonly code: string;
  /** `employeeChanged` */
  readonly changed: string;
  /** `employee`: the field of a change that has the new row. */
  readonly changedRow: string;
}

interface Owner {
  /** Where the name is defined, for messages. */
  readonly place?: string;
  /** Owners with the same meaning share a name. */
  readonly meaning?: string | undefined;
}

/** The taken names of a schema: types, and fields as `Type.field`. Every name is claimed or allocated here. */
export class Names {
  readonly #owners: Map<string, Owner>;

  /** `taken`: by the gateway. */
  constructor(taken: Iterable<string>) {
    this.#owners = new Map(Array.from(taken, (name) => [name, {}]));
  }

  has(name: string): boolean {
    return this.#owners.has(name);
  }

  /** For a name that cannot change. Returns the place of the owner that it conflicts with, or null. */
  claim(name: string, owner: Owner): string | null {
    const known = this.#owners.get(name);
    if (known === undefined) this.#owners.set(name, owner);
    return this.#isFree(known, owner) ? null : (known?.place ?? 'the gateway');
  }

  /**
   * For a name that a later version generates. It gives way to the taken ones, with `_` at its end, so that a valid project stays
   * valid. `needs` has the names that it takes.
   */
  allocate(
    wanted: string,
    { needs = (name) => [name], ...owner }: Owner & { needs?: (name: string) => readonly string[] } = {},
  ): string {
    let name = wanted;
    while (!needs(name).every((each) => this.#isFree(this.#owners.get(each), owner))) name += '_';
    for (const each of needs(name)) this.#owners.set(each, owner);
    return name;
  }

  #isFree(known: Owner | undefined, { meaning }: Owner): boolean {
    return known === undefined || (meaning !== undefined && known.meaning === meaning);
  }
}

/** A single name among others that do not change. */
export const avoiding = (name: string, taken: readonly string[]): string => new Names(taken).allocate(name);

export const namesOf = ({ plural, singular }: { plural: string; singular: string }): SpaceNames => ({
  one: camelCase(singular),
  many: camelCase(plural),
  type: pascalCase(singular),
  types: pascalCase(plural),
  code: snakeCase(singular).toUpperCase(),
  changed: avoiding(`${camelCase(singular)}Changed`, ['leadershipChanged']),
  changedRow: avoiding(camelCase(singular), ['at', 'cursor', 'id', 'kind', 'previous']),
});

/** The names of the types and queries of a space. */
export function graphqlNamesOf({ one, many, type, types }: SpaceNames): readonly string[] {
  return [
    type,
    ...['Connection', 'Edge', 'Filter', 'Order', 'OrderField'].map((suffix) => type + suffix),
    ...['New', 'Expected', 'Add', 'Update', 'Remove'].map((prefix) => `${prefix}${type}Input`),
    `Add${types}Input`,
    ...['Add', 'Update', 'Remove'].map((prefix) => `${prefix}${type}Payload`),
    `Add${types}Payload`,
    `Query.${one}`,
    `Query.${many}`,
  ];
}

export const namesOfScalar = ({ name }: { readonly name: string }) => [
  name,
  `${name}Filter`,
  `Nullable${name}Filter`,
];

/** The names that the gateway uses itself. */
export const builtInNames: readonly string[] = [
  'ClusterNode',
  'Consistency',
  'LeadershipChange',
  'LeadershipChangeKind',
  'Mutation',
  'NodeRole',
  'OrderDirection',
  'PageInfo',
  'Query',
  'ReadOptions',
  'ReplicationLink',
  'ReplicationStream',
  'Subscription',
  'Topology',
  'Query.leadershipHistory',
  'Query.topology',
  ...[...fieldScalars]
    .filter((scalar) => ![jsonScalar, base64Scalar, dateScalar].some((newer) => newer === scalar))
    .flatMap(namesOfScalar),
];

/** `JSON`, `Base64` and `Date` are taken only if a field needs them, so that older declarations stay valid. */
export const builtInNamesWith = (fields: readonly { readonly type: TypeName }[]): readonly string[] => [
  ...builtInNames,
  ...fields.flatMap(({ type }) => namesOfScalar(fieldTypes[type].scalar)),
];

interface NamedSpace {
  readonly names: SpaceNames;
  readonly fields: readonly { readonly type: TypeName }[];
}

/** The query for all shards, which is newer than declared spaces. */
export const topologiesQueryOf = (spaces: readonly NamedSpace[]): string =>
  avoiding(
    'topologies',
    spaces.flatMap(({ names }) => [names.one, names.many]),
  );

/** The names that never give way. Any further name is allocated. */
export const fixedNamesOf = (spaces: readonly NamedSpace[]): readonly string[] => [
  ...new Set(builtInNamesWith(spaces.flatMap(({ fields }) => fields))),
  ...spaces.flatMap(({ names }) => graphqlNamesOf(names)),
];
