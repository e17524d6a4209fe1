import { permissionsOfSpaces, readOf, writeOf } from '../../../records/model/permissions.js';
import { rulePathOf, type RuleKind, type Space, type SpaceField } from '../../../records/model/space.js';
import type { FieldMatch, Matches, SpaceMatch } from './matches.js';
import { Formulas, implies, needsPermission, type Formula } from './rule-comparison.js';

/** Lists what more users can read or write with the new declaration. Each line begins with a space or a field. */
export function findWidenings(matches: Matches): readonly string[] {
  const formulas = new Formulas(matches);
  const knownPermissions = new Set(permissionsOfSpaces(matches.before));
  return matches.spaces.flatMap((match) => {
    const { space, before } = match;
    const ofSpace = [...compareNames(match, knownPermissions), ...compareSpace(match, formulas)];
    const ofFields = match.fields.flatMap((fieldMatch) => {
      const lines = before === null ? [] : [...compareField(fieldMatch, { space, before, formulas })];
      if (match.isStored) lines.push(...compareOnRemove(fieldMatch, space));
      return lines.map((line) => `${space.name}.${fieldMatch.field.name}: ${line}`);
    });
    return [...ofSpace.map((line) => `${space.name}: ${line}`), ...ofFields];
  });
}

const listNames = ({ name, renamedFrom }: Space): readonly string[] =>
  renamedFrom === null ? [name] : [name, renamedFrom];

/** Each name of a space gives the permissions of the other. No token has a permission that no declaration has had. */
function* compareNames({ space, before }: SpaceMatch, known: ReadonlySet<string>): Iterable<string> {
  const earlierNames = before === null ? [] : listNames(before);
  for (const name of listNames(space).filter((each) => !earlierNames.includes(each))) {
    const held = [readOf(name), writeOf(name)].filter(
      (each) => name === space.renamedFrom || known.has(each),
    );
    const other = listNames(space).find((each) => each !== name);
    if (held.length === 0 || (before === null && other === undefined)) continue;
    const reverse = other === undefined ? '' : `, and the permissions of ${other} count for ${name}`;
    yield `tokens with ${held.join(' or ')} get access to it${reverse}`;
  }
}

const actions = [
  { done: 'read', kinds: ['read'] },
  { done: 'added', kinds: ['read', 'write', 'add'] },
  { done: 'updated', kinds: ['read', 'write', 'update'] },
  { done: 'removed', kinds: ['read', 'write', 'remove'] },
] as const;

function* compareSpace({ space, before, isStored }: SpaceMatch, formulas: Formulas): Iterable<string> {
  if (before === null) {
    const permissions = space.hasMutations
      ? `${readOf(space.name)} and ${writeOf(space.name)}`
      : readOf(space.name);
    if (isStored) yield `its stored rows are not served now, and will be with ${permissions}`;
    return;
  }
  if (before.ruleMistakes.length > 0) {
    if (space.ruleMistakes.length === 0) yield 'a mistake in its rules no longer closes it';
    return;
  }
  if (space.hasMutations && !before.hasMutations) yield `it gets mutations, for ${writeOf(space.name)}`;
  else if (before.isReadOnly && !space.isReadOnly) yield 'own operations can write it';
  const combine = (owner: Space, kinds: readonly RuleKind[]): Formula => ({
    kind: 'and',
    parts: kinds.map((kind) => formulas.find(owner, rulePathOf(owner, kind))),
  });
  const widened = actions
    .filter(({ done }) => done === 'read' || !space.isReadOnly)
    .filter(({ kinds }) => !implies(combine(space, kinds), combine(before, kinds)))
    .map(({ done }) => done);
  if (widened.length === 0) return;
  const hasSpaceRules = actions.some(({ kinds }) => !implies(true, combine(space, kinds)));
  yield hasSpaceRules
    ? `its rules can let more rows be ${widened.join(', ')}`
    : `it loses its rules, so all rows can be ${widened.join(', ')}`;
}

interface Spaces {
  readonly space: Space;
  readonly before: Space;
  readonly formulas: Formulas;
}

function* compareField({ field, before, isStored }: FieldMatch, spaces: Spaces): Iterable<string> {
  if (before === null) {
    if (isStored)
      yield `its stored values are not served now, and will be with ${field.permission ?? readOf(spaces.space.name)}`;
    return;
  }
  const { formulas } = spaces;
  if (
    !implies(
      combineReadRules(field, spaces.space, formulas),
      combineReadRules(before, spaces.before, formulas),
    )
  )
    yield describeReading(field, before);
  if (spaces.space.isReadOnly) return;
  if (!implies(formulas.find(spaces.space, field.writeRule), formulas.find(spaces.before, before.writeRule)))
    yield field.writeRule === null ? 'it loses its write rule' : 'its write rule can let more users set it';
  if (before.isUpdateTime && !field.isUpdateTime) yield 'clients can set it, without on_update';
  if (before.preset !== null && field.preset !== before.preset)
    yield `new rows no longer get the claim ${before.preset} in it`;
}

function combineReadRules(field: SpaceField, space: Space, formulas: Formulas): Formula {
  const permission = field.permission === null ? true : needsPermission(field.permission);
  return { kind: 'and', parts: [permission, formulas.find(space, field.readRule)] };
}

function describeReading(field: SpaceField, before: SpaceField): string {
  const formerName = field.name === before.name ? '' : ` (it was ${before.name})`;
  if (before.permission !== null && field.permission !== before.permission) {
    const instead = field.permission === null ? '' : `, but ${field.permission}`;
    return `reading it no longer needs ${before.permission}${instead}${formerName}`;
  }
  const change =
    field.readRule === null ? 'it loses its read rule' : 'its read rule can let more users read it';
  return change + formerName;
}

/** No permission or rule of this space applies to what a removal takes with it. */
function* compareOnRemove({ field, before }: FieldMatch, space: Space): Iterable<string> {
  if (field.onRemove === 'restrict' || field.references === null) return;
  if (before?.onRemove === field.onRemove || before?.onRemove === 'cascade') return;
  const effect = field.onRemove === 'cascade' ? `removes rows of ${space.name}` : 'clears it';
  yield `removing a row of ${field.references} ${effect}, without ${writeOf(space.name)}`;
}
