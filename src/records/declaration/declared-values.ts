import { fixedNamesOf, Names, namesOfScalar, pascalCase } from '../model/names.js';
import { isId, type Fields, type Space, type SpaceField } from '../model/space.js';
import { nameOfValue } from '../values/enum-type.js';

/* The `values` of a field in a declaration. The nodes check them in declaration/declared_values.lua. */

/** Enough for all countries or currencies. */
const maxValues = 500;
const textKeys = ['collation', 'max', 'min', 'multiline', 'trim'];

/** `place` continues the path of `values`. */
type Problem = readonly [place: string, problem: string];

/** `keys` are the names of the keys that the field declares. */
export function problemsWithValues(
  values: readonly unknown[],
  field: SpaceField,
  keys: readonly string[],
): readonly Problem[] {
  if (field.type !== 'string' || field.references !== null || isId(field))
    return [['', 'is for strings only, not for references or a key named id']];
  if (values.length === 0 || values.length > maxValues)
    return [['', `must be a list of 1 to ${maxValues} texts`]];
  const other = textKeys.find((key) => keys.includes(key));
  if (other !== undefined) return [['', `cannot be combined with ${other}`]];
  const names = values.map((value) => (problemWithValue(value) === null ? nameOfValue(String(value)) : null));
  return names.flatMap((name, index): Problem[] => {
    const first = names.indexOf(name);
    const problem =
      problemWithValue(values[index]) ??
      (first < index && `is ${name} in GraphQL, and so is values[${first}]`);
    return problem ? [[`[${index}]`, problem]] : [];
  });
}

function problemWithValue(value: unknown): string | null {
  if (typeof value !== 'string')
    return 'must be a text: put quotes around yes, no, true, false, null and numbers';
  return /^[a-z\d]([\w ./:-]{0,58}[a-z\d])?$/i.test(value)
    ? null
    : 'must have 1 to 60 ASCII letters and digits, with spaces or _-./: only between them: it becomes a name in GraphQL';
}

/** Gives each enum its name, such as `TaskStatus`. It gives way to other types, and so do its filters. A type cannot have two names, so a renamed field keeps the former. */
export function nameEnums(spaces: readonly Space[]): readonly Space[] {
  const names = new Names([
    ...fixedNamesOf(spaces),
    ...spaces.map((space) => `${space.names.type}Change`),
    'ChangeKind',
    'DeclarationProblem',
    'ShardBuckets',
    'TopologySnapshot',
  ]);
  const take = (wanted: string) => names.allocate(wanted, { needs: (name) => namesOfScalar({ name }) });
  return spaces.map((space) =>
    mapFields(space, (field) =>
      field.values === null
        ? field
        : { ...field, enumName: take(space.names.type + pascalCase(field.renamedFrom ?? field.name)) },
    ),
  );
}

/** Keys and indexes keep sharing their objects with `fields`. */
function mapFields(space: Space, change: (field: SpaceField) => SpaceField): Space {
  const changed = new Map(space.fields.map((field) => [field, change(field)]));
  const one = (field: SpaceField): SpaceField => changed.get(field) ?? field;
  const all = ([first, ...others]: Fields): Fields => [one(first), ...others.map(one)];
  const { fields, key, indexes, unique, shardingKey } = space;
  return {
    ...space,
    fields: all(fields),
    key: all(key),
    indexes: indexes.map(all),
    unique: unique.map(all),
    shardingKey: shardingKey && all(shardingKey),
  };
}
