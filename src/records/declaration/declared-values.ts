import { listFixedNames, NameRegistry, listScalarTypeNames, pascalCase } from '../model/names.js';
import { isId, type NonEmptyFields, type Space, type SpaceField } from '../model/space.js';
import { toEnumMemberName } from '../values/enum-type.js';

/*
 * A string field that lists its `values` in config.yaml becomes a GraphQL enum. This file checks the values and names the enums.
 */

/** The most values of one enum: enough for all countries or currencies. */
const maxValues = 500;
/** The keys of a field that apply only to free text. */
const freeTextKeys = ['collation', 'lowercase', 'max', 'min', 'multiline', 'pattern', 'trim'];
/** Matches 1 to 60 characters that begin and end with a letter or digit. */
const valuePattern = /^[a-z\d]([\w ./:-]{0,58}[a-z\d])?$/i;

interface EnumProblem {
  /** The position of the invalid value, such as `[2]`. Empty if the problem concerns the whole list. */
  readonly pathSuffix: string;
  readonly message: string;
}

/** Returns the problems with the `values` of a field. `declaredKeys` are all keys that the field has in config.yaml. */
export function findEnumProblems(
  values: readonly unknown[],
  field: SpaceField,
  declaredKeys: readonly string[],
): readonly EnumProblem[] {
  const listProblem = findListProblem(values, field, declaredKeys);
  if (listProblem !== null) return [{ pathSuffix: '', message: listProblem }];

  const problems: EnumProblem[] = [];
  const indexByGraphqlName = new Map<string, number>();
  for (const [index, value] of values.entries()) {
    const pathSuffix = `[${index}]`;
    const message = findValueProblem(value);
    if (message !== null) {
      problems.push({ pathSuffix, message });
      continue;
    }

    const name = toEnumMemberName(String(value));
    const earlierIndex = indexByGraphqlName.get(name);
    if (earlierIndex === undefined) indexByGraphqlName.set(name, index);
    else problems.push({ pathSuffix, message: `is ${name} in GraphQL, and so is values[${earlierIndex}]` });
  }
  return problems;
}

function findListProblem(
  values: readonly unknown[],
  field: SpaceField,
  declaredKeys: readonly string[],
): string | null {
  if (field.references !== null || isId(field))
    return 'is for strings only, not for references or a key named id';
  if (field.type !== 'string') return 'is for strings only';
  if (values.length === 0 || values.length > maxValues) return `must be a list of 1 to ${maxValues} texts`;

  const conflictingKey = freeTextKeys.find((key) => declaredKeys.includes(key));
  return conflictingKey === undefined ? null : `cannot be combined with ${conflictingKey}`;
}

function findValueProblem(value: unknown): string | null {
  if (typeof value !== 'string')
    return 'must be a text: put quotes around yes, no, true, false, null and numbers';
  if (valuePattern.test(value)) return null;
  return 'must have 1 to 60 ASCII letters and digits, with spaces or _-./: only between them: it becomes a name in GraphQL';
}

/**
 * Returns the spaces with a type name, such as `TaskStatus`, for each enum field. If another type already has the name
 * of the enum or of its filter inputs, the name gets a trailing underscore.
 */
export function nameEnums(spaces: readonly Space[]): readonly Space[] {
  const names = new NameRegistry(
    new Set([
      ...listFixedNames(spaces),
      // The schema also has these types, which `listFixedNames` omits.
      ...spaces.map((space) => `${space.names.type}Change`),
      'ChangeKind',
      'DeclarationProblem',
      'ShardBuckets',
      'TopologySnapshot',
    ]),
  );

  const createEnum = (wantedName: string, values: readonly string[]) => ({
    enumName: names.allocate(wantedName, { needs: (name) => listScalarTypeNames({ name }) }),
    // enum-type.ts keeps one GraphQL type for each list, and a reused field can get another name.
    values: [...values],
  });
  /** A renamed space shares the enums with a declared name with its former API. */
  const declaredEnums = new Map<string, ReturnType<typeof createEnum>>();

  const addEnumName = (space: Space, field: SpaceField): SpaceField => {
    const { values, enumName: declaredName } = field;
    if (values === null) return field;
    if (declaredName !== null) {
      const path = `${space.renamedTo ?? space.name}.${field.name}`;
      return { ...field, ...declaredEnums.getOrInsertComputed(path, () => createEnum(declaredName, values)) };
    }
    // A GraphQL type cannot have two names, so the enum of a renamed field keeps its former name.
    return {
      ...field,
      ...createEnum(space.names.type + pascalCase(field.renamedFrom ?? field.name), values),
    };
  };
  return spaces.map((space) => mapFields(space, (field) => addEnumName(space, field)));
}

/**
 * Returns a copy of the space with transformed fields. The fields in its keys and indexes are replaced too, because other code
 * compares these fields with `fields` by identity. `search` and `label` keep the original fields.
 */
function mapFields(space: Space, transform: (field: SpaceField) => SpaceField): Space {
  const replacements = new Map(space.fields.map((field) => [field, transform(field)]));
  const replaceField = (field: SpaceField): SpaceField => replacements.get(field) ?? field;
  const replaceFields = ([first, ...others]: NonEmptyFields): NonEmptyFields => [
    replaceField(first),
    ...others.map(replaceField),
  ];

  return {
    ...space,
    fields: replaceFields(space.fields),
    key: replaceFields(space.key),
    indexes: space.indexes.map(replaceFields),
    unique: space.unique.map(replaceFields),
    shardingKey: space.shardingKey === null ? null : replaceFields(space.shardingKey),
  };
}
