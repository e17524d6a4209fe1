import { asObject } from '../../base/json.js';
import { listFixedNames, listSpaceGraphqlNames } from '../model/names.js';
import type { Space } from '../model/space.js';
import { identifierRule, isIdentifier, type DeclaredMap, type ReportProblem } from './declared-entries.js';
import { parseSpace, type ParsedSpace } from './declared-space.js';

/*
 * Handles the names that spaces and their fields had earlier: `renamed_from` and `removed` in config.yaml.
 */

/** Returns a function that reserves a former name, and reports a name that is invalid or already taken. */
function createNameReserver(currentNames: readonly string[], ownerNoun: string, report: ReportProblem) {
  const taken = new Set<unknown>(currentNames);
  return (path: string, name: unknown): void => {
    if (!isIdentifier(name)) report(path, identifierRule);
    else if (taken.has(name)) report(path, `must be a name that no ${ownerNoun} has or had`);
    taken.add(name);
  };
}

/**
 * Reports former names that are invalid or ambiguous. `declaration` has the YAML of all spaces, by name.
 * An existing space belongs to another program, so it cannot be renamed or lose fields.
 */
export function checkFormerNames(
  parsedSpaces: readonly ParsedSpace[],
  declaration: DeclaredMap,
  report: ReportProblem,
): void {
  const reserveName = createNameReserver(Object.keys(declaration), 'declared space', report);
  for (const parsed of parsedSpaces) {
    const { name, renamedFrom, isExisting } = parsed.space;
    if (renamedFrom !== null) {
      const path = `spaces.${name}.renamed_from`;
      reserveName(path, renamedFrom);
      if (isExisting) report(path, 'is not for an existing space; set singular and plural');
    }
    checkFormerFieldNames(parsed, report);
  }
}

/** Returns the names in `removed_spaces`, and reports what the file alone shows to be wrong. catalog/removed_spaces.lua checks the rest. */
export function parseRemovedSpaces(
  given: unknown,
  declaration: unknown,
  report: (path: string, message: string) => void,
): readonly string[] {
  if (given == null) return [];
  if (!Array.isArray(given)) {
    report('removed_spaces', 'must be a list');
    return [];
  }

  const declaredSpaces = Object.entries(asObject(declaration));
  for (const [index, name] of given.entries()) {
    const path = `removed_spaces[${index}]`;
    const [owner] =
      declaredSpaces.find(([key, space]) => key === name || asObject(space)['renamed_from'] === name) ?? [];
    if (!isIdentifier(name)) report(path, identifierRule);
    else if (owner !== undefined)
      report(path, `${name} is a name of the declared space ${owner}; delete this entry`);
  }
  return given.filter(isIdentifier);
}

function checkFormerFieldNames({ space, removed }: ParsedSpace, report: ReportProblem): void {
  const hasFormerNames = removed.length > 0 || space.fields.some(({ renamedFrom }) => renamedFrom !== null);
  if (!hasFormerNames) return;

  const path = `spaces.${space.name}`;
  const currentNames = space.fields.map(({ name }) => name);
  const reserveName = createNameReserver(currentNames, 'field of the space', report);

  for (const { index, renamedFrom } of space.fields) {
    if (renamedFrom !== null) reserveName(`${path}.fields[${index}].renamed_from`, renamedFrom);
  }
  for (const [index, name] of removed.entries()) reserveName(`${path}.removed[${index}]`, name);
  if (space.isExisting && removed.length > 0) report(`${path}.removed`, 'is not for an existing space');
}

/**
 * Returns the spaces, followed by a copy of each renamed space under its former name. The copy keeps the former
 * GraphQL API working. It is left out if one of its GraphQL names is taken, for example because the renamed space has
 * kept its API by setting `singular` and `plural`.
 */
export function addFormerSpaces(spaces: readonly Space[], declaration: DeclaredMap): readonly Space[] {
  if (spaces.every(({ renamedFrom }) => renamedFrom === null)) return spaces;

  const takenNames = new Set(listFixedNames(spaces));
  const hasNameConflict = ({ names }: Space) =>
    listSpaceGraphqlNames(names).some((name) => takenNames.has(name));

  const currentSpaces: Space[] = [];
  const formerSpaces: Space[] = [];
  for (const space of spaces) {
    const former = parseUnderFormerName(space, declaration);
    if (former === null || hasNameConflict(former)) {
      currentSpaces.push(space);
      continue;
    }
    // Error codes begin with the name of their space, as in EMPLOYEE_NOT_FOUND. The space and its copy each get the prefix of
    // the other as `otherCode`, so that a code from the database can be translated to the name that the client has used.
    currentSpaces.push({ ...space, otherCode: former.names.code });
    formerSpaces.push({ ...former, renamedFrom: null, renamedTo: space.name, otherCode: space.names.code });
  }
  return [...currentSpaces, ...formerSpaces];
}

const ignoreProblem: ReportProblem = () => {};

/** Parses a space again as if it still had its former name. Returns null if it has no usable former name. */
function parseUnderFormerName({ name, renamedFrom }: Space, declaration: DeclaredMap): Space | null {
  if (renamedFrom === null || renamedFrom in declaration) return null;

  // `singular` and `plural` are left out, so that the GraphQL names are derived from the former name.
  const { singular: _singular, plural: _plural, ...formerEntry } = asObject(declaration[name]);
  const parsed = parseSpace(renamedFrom, { ...declaration, [renamedFrom]: formerEntry }, ignoreProblem);
  return parsed?.space ?? null;
}
