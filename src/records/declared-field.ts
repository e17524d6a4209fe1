import { fieldTypes, idLimits, isTypeName, noLimits, typeNames, type TypeName } from './field-types.js';
import { camelCase } from './names.js';
import type { SpaceField } from './space.js';
import { isStoredValue, type Limits, type StoredValue } from './stored-value.js';
import { toNormal } from './values.js';

/* The fields of a declaration. See declaration.ts. */

/** Records a problem. Ignores null and false. */
export type Report = (path: string, problem: string | null | false) => void;
export type Entry = Readonly<Record<string, unknown>>;

/** The types of the values of keys, by their names in messages. */
interface Kinds {
  readonly any: unknown;
  readonly boolean: boolean;
  readonly list: readonly unknown[];
  readonly number: number;
  readonly string: string;
}
type Keys = Readonly<Record<string, keyof Kinds>>;
type Values<K extends Keys> = { readonly [Key in keyof K]?: Kinds[K[Key]] };

const fieldKeys = {
  default: 'any',
  description: 'string',
  index: 'boolean',
  is_nullable: 'boolean',
  max: 'number',
  min: 'number',
  multiline: 'boolean',
  name: 'any',
  permission: 'string',
  references: 'string',
  type: 'any',
  unique: 'boolean',
} as const;

const primaryKeyKeys = { description: 'string', name: 'any', type: 'any' } as const;

type FieldKeys = Values<typeof fieldKeys>;

export const identifierRule =
  'must have lower-case letters, digits and single underscores, and begin with a letter';

export const isEntry = (value: unknown): value is Entry =>
  typeof value === 'object' && value !== null && !Array.isArray(value) && Object.keys(value).length > 0;

export const isIdentifier = (name: unknown): name is string =>
  typeof name === 'string' && name.length <= 60 && /^[a-z][a-z0-9]*(_[a-z0-9]+)*$/.test(name);

/** Reports unknown keys and values of a wrong type, and returns the rest. */
export function checkKeys<K extends Keys>(given: Entry, known: K, path: string, report: Report): Values<K> {
  const valid = Object.keys(given)
    .toSorted()
    .filter((key) => {
      const [value, wanted] = [given[key], known[key]];
      if (wanted === undefined) {
        report(`${path}.${key}`, `is unknown; use ${Object.keys(known).join(', ')}`);
        return false;
      }
      const isValid =
        wanted === 'any' || (wanted === 'list' ? Array.isArray(value) : typeof value === wanted);
      const rule = wanted === 'boolean' ? 'must be true or false, in lower case' : `must be a ${wanted}`;
      report(`${path}.${key}`, !isValid && rule);
      return isValid;
    });
  return Object(Object.fromEntries(valid.map((key) => [key, given[key]])));
}

const primaryKeyOptions: Omit<SpaceField, 'name' | 'description'> = {
  graphqlName: 'id',
  index: 0,
  type: 'unsigned',
  isNullable: false,
  isIndexed: true,
  isUnique: true,
  isMultiline: false,
  ...idLimits,
  references: null,
  permission: null,
  default: null,
};

export function parseField(given: unknown, index: number, path: string, report: Report): SpaceField | null {
  if (!isEntry(given)) {
    report(path, 'must be a map with name and type');
    return null;
  }
  const keys: FieldKeys = checkKeys(given, index === 0 ? primaryKeyKeys : fieldKeys, path, report);
  const { references = null, permission = null, description = null } = keys;
  const name = isIdentifier(keys.name) ? keys.name : null;
  report(`${path}.name`, name === null && identifierRule);
  const typeProblem = problemWithType(keys, index);
  report(`${path}.type`, typeProblem);
  const isPermission = permission === null || /^[\w-]+:[\w-]+$/.test(permission);
  report(`${path}.permission`, !isPermission && 'must have the form salaries:read');
  const { type } = keys;
  // Checks of limits and values would report the same mistake again.
  if (typeProblem !== null || !isTypeName(type)) return null;
  if (index === 0) return name === null ? null : { ...primaryKeyOptions, name, description };
  const limits = parseLimits(keys, type, path, report);
  report(`${path}.multiline`, keys.multiline === true && type !== 'string' && 'is for strings only');
  const field: SpaceField = {
    name: name ?? '',
    graphqlName: camelCase(name ?? ''),
    index,
    type,
    isNullable: keys.is_nullable === true,
    isIndexed: keys.index === true || keys.unique === true || references !== null,
    isUnique: keys.unique === true,
    isMultiline: keys.multiline === true,
    ...limits,
    references,
    permission,
    description,
    default: null,
  };
  const defaultValue = parseDefault(keys.default, field, `${path}.default`, report);
  return name === null ? null : { ...field, default: defaultValue };
}

function problemWithType({ type, references }: FieldKeys, index: number): string | null {
  if (index === 0 || references !== undefined) {
    const reason =
      index === 0 ? ': the first field is the primary key' : ', as the primary key that it refers to';
    return type === 'unsigned' ? null : `must be unsigned${reason}`;
  }
  if (isTypeName(type)) return null;
  const meant = typeNames.find((name) => type !== undefined && fieldTypes[name].alias === type);
  return meant === undefined
    ? `must be one of ${typeNames.join(', ')}`
    : `must be ${meant}, not ${String(type)}`;
}

function parseDefault(given: unknown, field: SpaceField, path: string, report: Report): StoredValue {
  if (given == null) return null;
  const problem = problemWith(given, field);
  report(path, problem);
  report(path, (field.isNullable || field.isUnique) && 'is not for a nullable or unique field');
  return problem === null && isStoredValue(given) ? toNormal(given, field.type) : null;
}

/** The declared limits of a field, or the defaults of its type. */
function parseLimits(keys: FieldKeys, type: TypeName, path: string, report: Report): Limits {
  const { limits, wide } = fieldTypes[type];
  const given = [keys.min, keys.max].filter((limit) => limit !== undefined);
  if (limits === undefined || keys.references !== undefined) {
    report(path, given.length > 0 && 'min and max are for strings and numbers only, not for references');
    return limits === undefined ? noLimits : idLimits;
  }
  const { min = limits.defaults.min, max = limits.defaults.max } = keys;
  report(path, min !== null && max !== null && min > max && 'min is greater than max');
  const [problem] = given.flatMap((limit) => limits.check?.(limit) ?? []);
  report(path, problem !== undefined && `min and max ${problem}`);
  if (wide === undefined) return { min, max };
  // YAML rounds integers beyond 2^53, so such a limit stands for the whole range of the type.
  return {
    min: Number(min) < Number.MIN_SAFE_INTEGER ? null : min,
    max: Number(max) > Number.MAX_SAFE_INTEGER ? null : max,
  };
}

/** Returns why a default or a first row cannot have this value, or null. */
export function problemWith(value: unknown, field: SpaceField): string | null {
  if (value == null) return field.isNullable || field.index === 0 ? null : 'must not be null';
  const { accepts, acceptsDeclared = accepts, example, limits, check } = fieldTypes[field.type];
  if (!isStoredValue(value) || !acceptsDeclared(value)) {
    return `must be of type ${field.type}${example === undefined ? '' : `, such as "${example}"`}`;
  }
  const problem = check?.(value, field) ?? null;
  return problem !== null && limits?.of === 'value' ? 'is outside its limits' : problem;
}
