import { asObject } from '../../base/json.js';
import { mapInSlices, runAtOnce, type SlicedWork } from '../../base/slices.js';
import {
  camelCase,
  listSpaceGraphqlNames,
  deriveSpaceNames,
  resolveSupportTypes,
  snakeCase,
} from '../model/names.js';
import { singularizeNaively, hasDoubtfulSingular } from '../model/plurals.js';
import type { Space } from '../model/space.js';
import { findPatternDoubt } from '../values/patterns.js';
import { listRangeChecks, parseConditionalKeys } from './declared-conditional-keys.js';
import { parseConstraints } from './declared-constraints.js';
import { addDerivedFields, addImplicitFields } from './declared-derived.js';
import { asDeclaredList, isNonEmptyMap, type DeclaredMap, type ReportProblem } from './declared-entries.js';
import { addParsedRules } from './declared-rules.js';
import { nameEnums } from './declared-values.js';
import { warnOfDeletionMarks } from './deletion-marks.js';
import { checkDerivedShards } from './derived-shards.js';
import { checkFirstRows } from './first-rows.js';
import { addFormerSpaces, checkFormerNames } from './former-names.js';
import { checkLowercaseClaims } from './lowercase-claims.js';
import { addReferrers } from './referrers.js';
import { parseOrReuseSpace } from './reused-spaces.js';
import { checkTreeShards } from './tree-shards.js';

/* Parses and checks the declaration. The nodes get only the result: compile.ts. */

export interface ParsedDeclaration {
  readonly spaces: readonly Space[];
  /** The reasons why the declaration is invalid. Each message begins with a path, such as `spaces.employees.key`. */
  readonly problems: readonly string[];
  /** Messages in the format of `problems` that leave the declaration valid. */
  readonly warnings: readonly string[];
}

/** The limit for the fields of all spaces together, because each field costs memory in the GraphQL schema. */
const maxTotalFields = 5000;

/** Parses the value of `spaces` in `roles_cfg["roles.records"]`, and collects all problems instead of throwing. */
export const parseDeclaration = (declaration: unknown): ParsedDeclaration =>
  runAtOnce(parseDeclarationInSlices(declaration));

export function* parseDeclarationInSlices(declaration: unknown): SlicedWork<ParsedDeclaration> {
  if (!isNonEmptyMap(declaration))
    return { spaces: [], problems: ['spaces: must be a map with at least one space'], warnings: [] };

  const problems: string[] = [];
  const report: ReportProblem = (path, problem) => {
    if (problem) problems.push(`${path}: ${problem}`);
  };

  const spaceNames = Object.keys(declaration).toSorted();
  const parsedSpaces = (yield* mapInSlices(
    spaceNames,
    (name) => parseOrReuseSpace(name, declaration, report) ?? [],
  )).flat();
  const declaredSpaces = parsedSpaces.map(({ space }) => space);
  checkTotalFieldCount(declaredSpaces, report);

  const { namedSpaces, warnings } = chooseSingulars(declaredSpaces, declaration);
  // A former space is a copy of a renamed space that keeps its old API. Its `renamedTo` is the new name.
  const withFormerSpaces = addFormerSpaces(resolveSupportTypes(namedSpaces), declaration);
  const withEnumNames = nameEnums(withFormerSpaces);
  yield;
  const withReferrers = addReferrers(withEnumNames, declaration, report);
  yield;
  // A field with an invalid name or type is left out. Formulas and constraints would report that it does not exist.
  const areFieldsComplete = declaredSpaces.every((space) => hasAllFields(space, declaration));
  const reportIfComplete = areFieldsComplete ? report : () => {};
  const withDerived = addDerivedFields(withReferrers, declaration, reportIfComplete);
  const withConstraints = yield* mapInSlices(withDerived, (space) => {
    // A former space has the same constraints as its renamed space, whose problems are reported.
    const reportOnce = space.renamedTo === null ? reportIfComplete : () => {};
    const constraints = parseConstraints({ space, spaces: withDerived, declaration, report: reportOnce });
    const conditionalKeys = parseConditionalKeys(space, declaration, reportOnce);
    return { ...space, constraints: [...constraints, ...listRangeChecks(conditionalKeys)], conditionalKeys };
  });
  const { spaces: withRules, warnings: ruleWarnings } = addParsedRules(withConstraints, declaration);
  yield;
  const spaces = yield* mapInSlices(withRules, (space) => addImplicitFields(space, withRules));

  for (const { space, rows } of parsedSpaces) {
    const conditionalKeys = spaces.find(({ name }) => name === space.name)?.conditionalKeys ?? [];
    checkFirstRows({ ...space, conditionalKeys }, rows, report);
  }
  checkFormerNames(parsedSpaces, declaration, report);
  checkDerivedShards(spaces, report);
  checkTreeShards(spaces, report);
  checkLowercaseClaims(spaces, report);
  return {
    spaces,
    problems,
    warnings: [
      ...warnings,
      ...ruleWarnings,
      ...declaredSpaces.flatMap(warnOfPatterns),
      ...withConstraints.filter(({ renamedTo }) => renamedTo === null).flatMap(warnOfDeletionMarks),
    ],
  };
}

function hasAllFields({ name, fields }: Space, declaration: DeclaredMap): boolean {
  const declaredFields = asDeclaredList(asObject(declaration[name])['fields']);
  return fields.length >= declaredFields.length;
}

function warnOfPatterns({ name, fields }: Space): readonly string[] {
  return fields.flatMap(({ index, pattern }) => {
    const doubt = pattern === null ? null : findPatternDoubt(pattern);
    return doubt === null ? [] : `spaces.${name}.fields[${index}].pattern: ${doubt}`;
  });
}

function checkTotalFieldCount(spaces: readonly Space[], report: ReportProblem): void {
  const count = spaces.reduce((sum, space) => sum + space.fields.length, 0);
  if (count > maxTotalFields)
    report('spaces', `must have up to ${maxTotalFields} fields together, not ${count}`);
}

/** Decides what GraphQL calls one row of each space, and warns of derived names that may be bad English. */
function chooseSingulars(spaces: readonly Space[], declaration: DeclaredMap) {
  const namedSpaces: Space[] = [];
  const warnings: string[] = [];
  for (const space of spaces) {
    const entry = asObject(declaration[space.name]);
    const fallback = findFallbackSingular(space, entry, spaces);
    if (fallback === null) {
      namedSpaces.push(space);
      if (isSingularGuessed(space, entry)) warnings.push(formatSingularWarning(space, snakeCase(space.name)));
    } else {
      const withFallback = { ...space, names: deriveSpaceNames({ plural: space.name, singular: fallback }) };
      namedSpaces.push(withFallback);
      warnings.push(formatSingularWarning(withFallback, null));
    }
  }
  return { namedSpaces, warnings };
}

/**
 * Returns the naive singular if the correct English singular conflicts with another space.
 * Otherwise returns null.
 *
 * For example, the space `movies` would get the type `Movie` and the input `MovieOrder`. If there is also a space
 * `movie_orders`, its row type is `MovieOrder` too. So a row of `movies` is then called `Movy`.
 */
function findFallbackSingular(space: Space, entry: DeclaredMap, spaces: readonly Space[]): string | null {
  const { name, names } = space;
  const hasDefaultNaming = ['singular', 'plural', 'existing'].every((key) => entry[key] === undefined);
  if (!hasDefaultNaming || name !== snakeCase(name)) return null;

  const naiveSingular = singularizeNaively(name);
  if (naiveSingular === name || camelCase(naiveSingular) === names.one) return null;

  const otherSpaces = spaces.filter((other) => other !== space);
  const takenNames = new Set(otherSpaces.flatMap((other) => listSpaceGraphqlNames(other.names)));
  const hasConflict = listSpaceGraphqlNames(names).some((graphqlName) => takenNames.has(graphqlName));
  return hasConflict ? naiveSingular : null;
}

/** True if the singular was derived from a space name for which the rules of English plurals are unreliable. */
function isSingularGuessed({ name, names }: Space, entry: DeclaredMap): boolean {
  const isDerived = entry['singular'] === undefined && names.one !== camelCase(name);
  return isDerived && hasDoubtfulSingular(snakeCase(name));
}

function formatSingularWarning({ name, names }: Space, suggestion: string | null): string {
  const example = suggestion === null ? '' : `, such as ${JSON.stringify(suggestion)}`;
  return `spaces.${name}: GraphQL calls one of its rows ${JSON.stringify(names.one)}; set singular to a better name${example}, or to this one`;
}
