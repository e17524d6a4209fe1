import { BadInputError } from '../../base/errors.js';
import { avoiding, camelCase, capitalize } from './names.js';
import { declaredOf, isId, relationNameOf, type Space, type SpaceField } from './space.js';

/*
 * What the former name of a renamed field or space stands for. GraphQL, exports, imports, the history and custom code all ask here.
 * A former name gives way to any present one.
 */

/** The field with the names that it had before it was renamed; itself if it was not. */
export const formerOf = (field: SpaceField): SpaceField =>
  field.renamedFrom === null || isId(field)
    ? field
    : { ...field, name: field.renamedFrom, graphqlName: avoiding(camelCase(field.renamedFrom), ['id']) };

/** A relation by a reference: to its row, or with `isList` from that row back. */
interface NamedRelation {
  readonly name: string;
  readonly field: SpaceField;
  readonly isList: boolean;
}

/** The name of a relation before its reference was renamed. The name of a list has that of the reference only if it ends in `By…`. */
export function formerRelationName({ name, field, isList }: NamedRelation): string {
  const former = formerOf(field);
  if (!former.graphqlName.endsWith('Id')) return name;
  if (!isList) return relationNameOf(former);
  const ending = `By${capitalize(relationNameOf(field))}`;
  return name.endsWith(ending)
    ? `${name.slice(0, -ending.length)}By${capitalize(relationNameOf(former))}`
    : name;
}

const knownNames = new WeakMap<Space, ReadonlyMap<string, string>>();

/** The present GraphQL name for each former one, of the fields and relations of a space. */
export function formerNamesIn(space: Space): ReadonlyMap<string, string> {
  const names = knownNames.get(space) ?? collectFormerNames(space);
  knownNames.set(space, names);
  return names;
}

function collectFormerNames({ fields, referrers }: Space): ReadonlyMap<string, string> {
  const relations: readonly NamedRelation[] = [
    ...fields
      .filter(({ references }) => references !== null)
      .map((field) => ({ name: relationNameOf(field), field, isList: false })),
    ...referrers.map(({ graphqlName, field }) => ({ name: graphqlName, field, isList: true })),
  ];
  const members = [
    ...fields.map((field) => ({ present: field.graphqlName, former: formerOf(field).graphqlName })),
    ...relations.map((relation) => ({ present: relation.name, former: formerRelationName(relation) })),
  ];
  const taken = new Set(members.map(({ present }) => present));
  return new Map(
    members.filter(({ former }) => !taken.has(former)).map(({ present, former }) => [former, present]),
  );
}

/** Returns any other GraphQL name as it is. */
export const presentName = (space: Space, name: string): string => formerNamesIn(space).get(name) ?? name;

/** The field that a user means: by its name in GraphQL or in config.yaml, present or former. */
export function findFieldByAnyName({ fields }: Space, name: string): SpaceField | undefined {
  return (
    fields.find((field) => field.graphqlName === name) ??
    fields.find((field) => field.name === name) ??
    fields.find((field) => formerOf(field).graphqlName === name || field.renamedFrom === name)
  );
}

type Entries = Readonly<Record<string, unknown>>;

/**
 * An object whose keys are GraphQL names of a space, with only the present names.
 * @throws BadInputError if it has both names of a field. With a null `path`, the present name wins instead.
 */
export function withPresentKeys(space: Space, given: Entries, path: string | null): Entries {
  let result = given;
  for (const [former, present] of formerNamesIn(space)) {
    if (!Object.hasOwn(given, former)) continue;
    const { [former]: value, ...others } = result;
    const hasBoth = value !== undefined && given[present] !== undefined;
    if (hasBoth && path !== null) throw bothNamesError(`${path}.${former}`, present);
    result = given[present] === undefined ? { ...others, [present]: value } : others;
  }
  return result;
}

export const bothNamesError = (path: string, present: string): BadInputError =>
  new BadInputError(path, `must not be given together with ${present}, its new name`);

/** Returns any other name of a space as it is. */
export const presentSpaceName = (name: string, spaces: readonly Space[]): string =>
  declaredOf(spaces).find(({ renamedFrom }) => renamedFrom === name)?.name ?? name;

/** The name of a space, and its other name if it was renamed or keeps a former API. */
export const listSpaceNames = ({ name, renamedFrom, renamedTo }: Space): readonly string[] =>
  [name, renamedFrom, renamedTo].filter((each) => each !== null);

export const isNameOfSpace = (name: unknown, space: Space): boolean =>
  listSpaceNames(space).some((each) => each === name);
