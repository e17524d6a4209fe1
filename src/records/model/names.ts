import { memoize } from '../../base/memoize.js';
import { dateScalar } from '../values/date.js';
import { fieldScalars, fieldTypes, type TypeName } from '../values/field-types.js';
import { jsonScalar } from '../values/json.js';
import { base64Scalar } from '../values/scalars.js';

/*
 * Derives the GraphQL names of declared spaces, and resolves conflicts between names.
 */

/** `userID`, `User_Id` and `USER_ID` -> `user_id`. All GraphQL names derive from this form. */
export function snakeCase(name: string): string {
  // Most names have this form already, and the replacement is slow.
  if (name === name.toLowerCase()) return name;
  return name.replace(/([a-z]\d*)([A-Z])/g, '$1_$2').toLowerCase();
}

/** `department_id` -> `departmentId` */
export const camelCase = (name: string): string =>
  snakeCase(name).replace(/_([a-z0-9])/g, (_, letter: string) => letter.toUpperCase());

export const capitalize = (name: string): string => name.charAt(0).toUpperCase() + name.slice(1);

/** `office_room` -> `OfficeRoom` */
export const pascalCase = (name: string): string => capitalize(camelCase(name));

/** The GraphQL names of a space. The examples are for the space `employees`. */
export interface SpaceNames {
  /** `employee` */
  readonly one: string;
  /** `employees` */
  readonly many: string;
  /** `Employee` */
  readonly type: string;
  /** `Employees` */
  readonly types: string;
  /** `EMPLOYEE`: the prefix of its error codes. */
  readonly code: string;
  /** `employeeChanged` */
  readonly changed: string;
  /** `employee`: the field of a change that has the new row. */
  readonly changedRow: string;
  readonly supportTypes: SupportTypeNames;
}

/**
 * The support types of a space: those of its list and of its basic mutations. No two spaces with different row types and queries
 * want the same name here, because no prefix begins with another prefix, and no suffix ends with another suffix.
 */
const nameSupportTypes = (type: string, types: string) => ({
  connection: `${type}Connection`,
  edge: `${type}Edge`,
  filter: `${type}Filter`,
  order: `${type}Order`,
  orderField: `${type}OrderField`,
  newInput: `New${type}Input`,
  expectedInput: `Expected${type}Input`,
  addInput: `Add${type}Input`,
  updateInput: `Update${type}Input`,
  removeInput: `Remove${type}Input`,
  addManyInput: `Add${types}Input`,
  addPayload: `Add${type}Payload`,
  updatePayload: `Update${type}Payload`,
  removePayload: `Remove${type}Payload`,
  addManyPayload: `Add${types}Payload`,
});

/** The names of the support types. Each can end in `_`, so other code must not derive these names from the row type. */
export type SupportTypeNames = Readonly<ReturnType<typeof nameSupportTypes>>;

/** The definition that uses a name. */
interface NameOwner {
  /** Where the name is defined, for messages. */
  readonly place?: string;
  /** Identifies what the name stands for. Owners with the same meaning can share a name. */
  readonly meaning?: string | undefined;
}

type TakenNames = Pick<ReadonlySet<string>, 'has'>;

interface AllocationOptions extends NameOwner {
  /** Lists all names that a candidate would occupy, such as a type and its filter. The default is only the candidate. */
  readonly needs?: (candidate: string) => readonly string[];
}

const noOptions: AllocationOptions = {};

/** The taken names of a schema: types, and fields as `Type.field`. Every name is claimed or allocated here. */
export class NameRegistry {
  readonly #taken: TakenNames;
  readonly #owners = new Map<string, NameOwner>();

  /** @param taken the names that the gateway itself uses */
  constructor(taken: TakenNames = new Set()) {
    this.#taken = taken;
  }

  has(name: string): boolean {
    return this.#owners.has(name) || this.#taken.has(name);
  }

  /** Registers exactly this name. Returns null on success, or the place of the definition that it conflicts with. */
  claim(name: string, owner: NameOwner): string | null {
    if (!this.#isAvailable(name, owner)) return this.#owners.get(name)?.place ?? 'the gateway';
    if (!this.#owners.has(name)) this.#owners.set(name, owner);
    return null;
  }

  /**
   * Registers and returns the wanted name, with `_` appended until it is available. Use this method for any name that a new
   * gateway version introduces: a project can already use that name, and must keep working after an upgrade.
   */
  allocate(wanted: string, options = noOptions): string {
    const { needs } = options;
    for (let name = wanted; ; name += '_') {
      const neededNames = needs?.(name) ?? [name];
      if (!neededNames.every((needed) => this.#isAvailable(needed, options))) continue;

      for (const needed of neededNames) this.#owners.set(needed, options);
      return name;
    }
  }

  #isAvailable(name: string, { meaning }: NameOwner): boolean {
    const currentOwner = this.#owners.get(name);
    if (currentOwner === undefined) return !this.#taken.has(name);
    return meaning !== undefined && currentOwner.meaning === meaning;
  }
}

/** Returns the name, with `_` appended until it differs from all taken names. */
export const avoidTakenNames = (name: string, taken: readonly string[]): string =>
  taken.includes(name) ? avoidTakenNames(`${name}_`, taken) : name;

export const deriveSpaceNames = ({ plural, singular }: { plural: string; singular: string }): SpaceNames => ({
  one: camelCase(singular),
  many: camelCase(plural),
  type: pascalCase(singular),
  types: pascalCase(plural),
  code: snakeCase(singular).toUpperCase(),
  // `leadershipChanged` is a built-in subscription.
  changed: avoidTakenNames(`${camelCase(singular)}Changed`, ['leadershipChanged']),
  // Every change event has fields of these names.
  changedRow: avoidTakenNames(camelCase(singular), ['at', 'cursor', 'id', 'kind', 'previous']),
  supportTypes: nameSupportTypes(pascalCase(singular), pascalCase(plural)),
});

/** The names of a space that never give way: its row type and its queries. */
export const listOwnNames = ({ one, many, type }: SpaceNames): readonly string[] => [
  type,
  `Query.${one}`,
  `Query.${many}`,
];

/** The names of the row type, the queries and the support types of a space. */
export const listSpaceGraphqlNames = memoize((names: SpaceNames): readonly string[] => [
  ...listOwnNames(names),
  ...Object.values(names.supportTypes),
]);

/** Returns the usual names of the support types that have given way to another type. */
export function listYieldedNames({ type, types, supportTypes }: SpaceNames): readonly string[] {
  const actualNames = Object.values(supportTypes);
  return Object.values(nameSupportTypes(type, types)).filter((name) => !actualNames.includes(name));
}

export const listScalarTypeNames = ({ name }: { readonly name: string }) => [
  name,
  `${name}Filter`,
  `Nullable${name}Filter`,
];

/** The names of these scalars are reserved only if a declared field needs the scalar. Other projects may use the names for their types. */
const optionalScalars: readonly unknown[] = [jsonScalar, base64Scalar, dateScalar];
const reservedScalars = [...fieldScalars].filter((scalar) => !optionalScalars.includes(scalar));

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
  ...reservedScalars.flatMap(listScalarTypeNames),
];

/** Returns the built-in names, and the names of the scalars that these fields need. */
export const listBuiltInNamesForFields = (
  fields: readonly { readonly type: TypeName }[],
): readonly string[] => [
  ...builtInNames,
  ...[...new Set(fields.map(({ type }) => type))].flatMap((type) =>
    listScalarTypeNames(fieldTypes[type].scalar),
  ),
];

interface NamedSpace {
  readonly names: SpaceNames;
  readonly fields: readonly { readonly type: TypeName }[];
}

/**
 * Returns the spaces with the final names of their support types. A row type or a built-in type keeps its name, and a support type
 * with that name gets a trailing `_`: beside `customer_orders`, the input that sorts `customers` is `CustomerOrder_`. The order of
 * the spaces does not matter.
 */
export function resolveSupportTypes<T extends NamedSpace>(spaces: readonly T[]): readonly T[] {
  const gatewayNames = listBuiltInNamesForFields(spaces.flatMap(({ fields }) => fields));
  const takenNames = new Set([...gatewayNames, ...spaces.map(({ names }) => names.type)]);

  return spaces.map((space) => {
    const { names } = space;
    const conflicts = Object.entries(names.supportTypes).filter(([, name]) => takenNames.has(name));
    if (conflicts.length === 0) return space;

    const registry = new NameRegistry(takenNames);
    const freeNames = Object.fromEntries(conflicts.map(([kind, name]) => [kind, registry.allocate(name)]));
    return { ...space, names: { ...names, supportTypes: { ...names.supportTypes, ...freeNames } } };
  });
}

/** Returns the name of the built-in query for the topologies of all shards. A space with the same name takes precedence. */
export function getTopologiesQueryName(spaces: readonly NamedSpace[]): string {
  const spaceQueries = spaces.flatMap(({ names }) => [names.one, names.many]);
  return avoidTakenNames('topologies', spaceQueries);
}

/** Returns the names that the spaces and the gateway have before enums, custom operations and later features get theirs. */
export function listFixedNames(spaces: readonly NamedSpace[]): readonly string[] {
  const allFields = spaces.flatMap(({ fields }) => fields);
  const gatewayNames = new Set(listBuiltInNamesForFields(allFields));
  const spaceNames = spaces.flatMap(({ names }) => listSpaceGraphqlNames(names));
  return [...gatewayNames, ...spaceNames];
}

export const listGraphqlNames = (items: readonly { readonly graphqlName: string }[]): string[] =>
  items.map(({ graphqlName }) => graphqlName);
