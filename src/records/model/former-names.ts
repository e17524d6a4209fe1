import { BadInputError } from '../../base/errors.js';
import { avoidTakenNames, camelCase, capitalize } from './names.js';
import { listDeclaredSpaces, isId, getRelationName, type Space, type SpaceField } from './space.js';

/*
 * A renamed field or space stays usable under its former name. This module translates between former and present names for GraphQL,
 * exports, imports, the history and custom code. If a former name equals a present name, the present name wins.
 */

/**
 * Returns a copy of a renamed field with its former names. Returns the field itself if it was not renamed, or is `id`
 * in GraphQL.
 */
export function toFormerField(field: SpaceField): SpaceField {
  if (field.renamedFrom === null || isId(field)) return field;
  const graphqlName = avoidTakenNames(camelCase(field.renamedFrom), ['id']);
  return { ...field, name: field.renamedFrom, graphqlName };
}

/** A GraphQL field that follows a foreign key. */
interface NamedRelation {
  readonly name: string;
  /** The foreign key, such as `department_id`. */
  readonly field: SpaceField;
  /** False for the referenced row (`Employee.department`), true for the referring rows (`Department.employees`). */
  readonly isList: boolean;
}

/** Returns the name that a relation had before its foreign key was renamed, or the present name if it had no other. */
export function getFormerRelationName({ name, field, isList }: NamedRelation): string {
  const formerField = toFormerField(field);
  // A relation is named after its foreign key, without the `Id`. A former name without that suffix gave no relation a name.
  if (!formerField.graphqlName.endsWith('Id')) return name;
  if (!isList) return getRelationName(formerField);

  // The name of a list depends on the foreign key only if it has a suffix, as `tasksByAuthor` does.
  const presentSuffix = `By${capitalize(getRelationName(field))}`;
  if (!name.endsWith(presentSuffix)) return name;
  const formerSuffix = `By${capitalize(getRelationName(formerField))}`;
  return name.slice(0, -presentSuffix.length) + formerSuffix;
}

const formerNameCache = new WeakMap<Space, ReadonlyMap<string, string>>();

/** Returns a map from former to present GraphQL names, for the fields and relations of a space. */
export function getFormerNameMap(space: Space): ReadonlyMap<string, string> {
  const cached = formerNameCache.get(space);
  if (cached !== undefined) return cached;
  const names = collectFormerNames(space);
  formerNameCache.set(space, names);
  return names;
}

function listRelations({ fields, referrers }: Space): readonly NamedRelation[] {
  const foreignKeys = fields.filter(({ references }) => references !== null);
  const outgoing = foreignKeys.map((field) => ({ name: getRelationName(field), field, isList: false }));
  const incoming = referrers.map(({ graphqlName, field }) => ({ name: graphqlName, field, isList: true }));
  return [...outgoing, ...incoming];
}

function collectFormerNames(space: Space): ReadonlyMap<string, string> {
  const fieldNames = space.fields.map((field) => ({
    present: field.graphqlName,
    former: toFormerField(field).graphqlName,
  }));
  const relationNames = listRelations(space).map((relation) => ({
    present: relation.name,
    former: getFormerRelationName(relation),
  }));
  const allNames = [...fieldNames, ...relationNames];

  const presentNames = new Set(allNames.map(({ present }) => present));
  const renamed = allNames.filter(({ former }) => !presentNames.has(former));
  return new Map(renamed.map(({ present, former }) => [former, present]));
}

/** Translates the former GraphQL name of a field or relation to its present name. Returns any other name unchanged. */
export const toPresentName = (space: Space, name: string): string =>
  getFormerNameMap(space).get(name) ?? name;

/** Finds a field by its name in GraphQL or in config.yaml, present or former. */
export function findFieldByAnyName({ fields }: Space, name: string): SpaceField | undefined {
  return (
    fields.find((field) => field.graphqlName === name) ??
    fields.find((field) => field.name === name) ??
    fields.find((field) => toFormerField(field).graphqlName === name || field.renamedFrom === name)
  );
}

type InputObject = Readonly<Record<string, unknown>>;

/**
 * Returns an input object in which keys that are former GraphQL names are replaced by the present names.
 * @param path names the object in errors. With null, nothing is thrown, and the value under the present name wins.
 * @throws BadInputError if the object has values under both names of a field
 */
export function withPresentKeys(space: Space, given: InputObject, path: string | null): InputObject {
  let result = given;
  for (const [former, present] of getFormerNameMap(space)) {
    if (!Object.hasOwn(given, former)) continue;
    const { [former]: value, ...others } = result;
    const hasBoth = value !== undefined && given[present] !== undefined;
    if (hasBoth && path !== null) throw createBothNamesError(`${path}.${former}`, present);
    result = given[present] === undefined ? { ...others, [present]: value } : others;
  }
  return result;
}

export const createBothNamesError = (path: string, present: string): BadInputError =>
  new BadInputError(path, `must not be given together with ${present}, its new name`);

/** Translates the former name of a space to its present name. Returns any other name unchanged. */
export const toPresentSpaceName = (name: string, spaces: readonly Space[]): string =>
  listDeclaredSpaces(spaces).find(({ renamedFrom }) => renamedFrom === name)?.name ?? name;

/** Returns the name of a space, and for a renamed space also its other name, former or present. */
export const listSpaceNames = ({ name, renamedFrom, renamedTo }: Space): readonly string[] =>
  [name, renamedFrom, renamedTo].filter((spaceName) => spaceName !== null);

export const isNameOfSpace = (name: unknown, space: Space): boolean =>
  listSpaceNames(space).some((spaceName) => spaceName === name);

/** True for the generated copy that keeps the former API of a renamed space. Such copies come last, so they lose name conflicts. */
export const isFormerSpace = (space: Space): boolean => space.renamedTo !== null;
