import {
  createPresetRule,
  findExpiryRulePath,
  takesOnlyItsClaim,
} from '../../../records/model/implied-rules.js';
import {
  listSpacePermissions,
  toReadPermission,
  toWritePermission,
} from '../../../records/model/permissions.js';
import type { UpdateCase } from '../../../records/model/rule.js';
import {
  findRulePath,
  listUpdateCases,
  type RuleKind,
  type Space,
  type SpaceField,
} from '../../../records/model/space.js';
import { listExpiringRuleSpaces } from '../../../records/query/expiry.js';
import type { DeclarationMatches, FieldMatch, SpaceMatch } from './matches.js';
import { buildPermissionFormula, implies, RuleFormulas, type RuleFormula } from './rule-comparison.js';

/*
 * A widening is a change of config.yaml that lets more users read or write something. Each `compare…` function yields a message for
 * each widening that it finds. `space` and `field` are from the new file, and `before` is their counterpart in the running file.
 */

/** Lists the widenings. Each line begins with the name of a space or a field. */
export function findWidenings(matches: DeclarationMatches): readonly string[] {
  const formulas = new RuleFormulas(matches);
  const knownPermissions = new Set(listSpacePermissions(matches.before));
  const expiringRuleSpaces = listExpiringRuleSpaces(matches.before);
  const lines: string[] = [];
  function report(subject: string, messages: Iterable<string>): void {
    for (const message of messages) lines.push(`${subject}: ${message}`);
  }

  for (const match of matches.spaces) {
    const { space, before } = match;
    report(space.name, compareNames(match, knownPermissions));
    report(space.name, compareSpace(match, formulas));
    if (before !== null && expiringRuleSpaces.includes(before)) report(space.name, compareExpiry(match));

    for (const fieldMatch of match.fields) {
      if (isUnchangedAndOpen(fieldMatch)) continue;
      const subject = `${space.name}.${fieldMatch.field.name}`;
      if (before !== null) {
        report(subject, compareField(fieldMatch, { space, before, formulas }));
        report(subject, compareImpliedRules(fieldMatch, { space, before, formulas }));
      }
      if (match.isStored) report(subject, compareOnRemove(fieldMatch, space));
    }
  }
  return lines;
}

/** A rule of an unchanged field can still become wider, through the rules that it inherits. */
const isUnchangedAndOpen = ({ field, before }: FieldMatch): boolean =>
  field === before && field.readRule === null && field.writeRule === null && field.updateRule === null;

const listNames = ({ name, renamedFrom }: Space): readonly string[] =>
  renamedFrom === null ? [name] : [name, renamedFrom];

/**
 * Reports the tokens that gain access by a rename. Permissions are named after their space, and a renamed space accepts the permissions
 * of both its names.
 */
function* compareNames(
  { space, before }: SpaceMatch,
  knownPermissions: ReadonlySet<string>,
): Iterable<string> {
  const names = listNames(space);
  const earlierNames = before === null ? [] : listNames(before);
  const addedNames = names.filter((name) => !earlierNames.includes(name));

  for (const addedName of addedNames) {
    const otherName = names.find((name) => name !== addedName);
    const isNewSpace = before === null && otherName === undefined;
    if (isNewSpace) continue;

    // Only permissions that tokens can already have are a risk: the permissions of a former name, and those that the running file knows.
    const isFormerName = addedName === space.renamedFrom;
    const permissions = [toReadPermission(addedName), toWritePermission(addedName)];
    const issuedPermissions = permissions.filter(
      (permission) => isFormerName || knownPermissions.has(permission),
    );
    if (issuedPermissions.length === 0) continue;

    const reverseEffect =
      otherName === undefined ? '' : `, and the permissions of ${otherName} count for ${addedName}`;
    yield `tokens with ${issuedPermissions.join(' or ')} get access to it${reverseEffect}`;
  }
}

/** Compares the access to a space as a whole: whether it is served, whether it is writable, and its row-level rules. */
function* compareSpace({ space, before, isStored }: SpaceMatch, formulas: RuleFormulas): Iterable<string> {
  if (before === null) {
    const permissions = space.hasMutations
      ? `${toReadPermission(space.name)} and ${toWritePermission(space.name)}`
      : toReadPermission(space.name);
    if (isStored) yield `its stored rows are not served now, and will be with ${permissions}`;
    return;
  }

  // A space with invalid rules refuses all access.
  if (space.ruleMistakes.length > 0) return;
  if (before.ruleMistakes.length > 0) {
    yield 'it becomes accessible, because its rules no longer have a mistake';
    return;
  }

  // A space can become writable in two ways: it gets generated mutations, or it is no longer read-only. The latter is enough for the
  // project's custom operations to write it.
  if (space.hasMutations && !before.hasMutations)
    yield `it gets mutations, for ${toWritePermission(space.name)}`;
  else if (before.isReadOnly && !space.isReadOnly) yield 'custom operations can write it';
  if (before.rules.size > 0) yield* compareRowRules({ space, before, formulas });
}

/** For a space whose expired rows a rule has treated as missing. */
function* compareExpiry({ space, before, fields }: SpaceMatch): Iterable<string> {
  const formerField = fields.find(({ field }) => field === space.expires)?.before;
  if (formerField !== before?.expires)
    yield `rules no longer treat its rows as missing after the time in ${before?.expires?.name}`;
}

interface SpacePair {
  readonly space: Space;
  readonly before: Space;
  readonly formulas: RuleFormulas;
}

/** What can be done to a row, each with the kinds of rules that must all allow it. */
const actions = [
  { label: 'read', kinds: ['read'] },
  { label: 'added', kinds: ['read', 'write', 'add'] },
  { label: 'updated', kinds: ['read', 'write', 'update'] },
  { label: 'removed', kinds: ['read', 'write', 'remove'] },
] as const;

/** Reports the actions for which the new rules are not provably as strict as the running rules. */
function* compareRowRules({ space, before, formulas }: SpacePair): Iterable<string> {
  const combineRules = (owner: Space, kinds: readonly RuleKind[]): RuleFormula => ({
    kind: 'and',
    parts: kinds.map((kind) => formulas.build(owner, findRulePath(owner, kind))),
  });
  const possibleActions = actions.filter(({ label }) => label === 'read' || !space.isReadOnly);
  const widenedActions = possibleActions.filter(({ label, kinds }) => {
    if (label === 'updated') return allowsMoreUpdates({ space, before, formulas });
    return !implies(combineRules(space, kinds), combineRules(before, kinds));
  });
  if (widenedActions.length === 0) return;

  const labels = widenedActions.map(({ label }) => label).join(', ');
  const allowsEverything = actions.every(({ kinds }) => implies(true, combineRules(space, kinds)));
  yield allowsEverything
    ? `it loses its rules, so all rows can be ${labels}`
    : `its rules can let more rows be ${labels}`;
}

/** True unless each case of the new rules is provably within one case of the running rules. */
function allowsMoreUpdates({ space, before, formulas }: SpacePair): boolean {
  const runningCases = buildUpdateCases(before, formulas);
  const isAllowedAlready = (wanted: UpdateCase<RuleFormula>) =>
    runningCases.some(
      (running) => implies(wanted.before, running.before) && implies(wanted.after, running.after),
    );
  return !buildUpdateCases(space, formulas).every(isAllowedAlready);
}

function buildUpdateCases(space: Space, formulas: RuleFormulas): readonly UpdateCase<RuleFormula>[] {
  return listUpdateCases(space).map(({ before, after }) => ({
    before: formulas.buildFromRule(space, before),
    after: formulas.buildFromRule(space, after),
  }));
}

/** Compares who can read a field, and who can set it. */
function* compareField({ field, before, isStored }: FieldMatch, spaces: SpacePair): Iterable<string> {
  if (before === null) {
    const permission = field.permission ?? toReadPermission(spaces.space.name);
    if (isStored) yield `its stored values are not served now, and will be with ${permission}`;
    return;
  }

  // Nothing can be widened in a field that had no restriction of its own.
  const restrictions = [
    before.permission,
    before.readRule,
    before.writeRule,
    before.updateRule,
    before.preset,
  ];
  if (!before.isSetOnUpdate && restrictions.every((restriction) => restriction === null)) return;

  const { formulas } = spaces;
  const newReaders = combineReadRules(field, spaces.space, formulas);
  const formerReaders = combineReadRules(before, spaces.before, formulas);
  if (!implies(newReaders, formerReaders)) yield describeWiderReading(field, before);
  if (spaces.space.isReadOnly) return;

  const newWriters = formulas.build(spaces.space, field.writeRule);
  const formerWriters = formulas.build(spaces.before, before.writeRule);
  if (!implies(newWriters, formerWriters))
    yield field.writeRule === null ? 'it loses its write rule' : 'its write rule can let more users set it';

  const newUpdaters: RuleFormula = {
    kind: 'and',
    parts: [newWriters, formulas.build(spaces.space, field.updateRule)],
  };
  if (!implies(newUpdaters, formulas.build(spaces.before, before.updateRule)))
    yield field.updateRule === null
      ? 'it loses its update rule'
      : 'its update rule can let more users change it';

  // With `on_update`, the leader sets the field at each update. A preset fills it in a new row, from a claim of the token.
  if (before.isSetOnUpdate && !field.isSetOnUpdate) yield 'clients can set it, without on_update';
  if (before.preset !== null && field.preset !== before.preset)
    yield `new rows no longer get the claim ${before.preset} in it`;
}

/** Reports a new rule that replaces an implied rule (model/implied-rules.ts), and can allow more. */
function* compareImpliedRules({ field, before }: FieldMatch, spaces: SpacePair): Iterable<string> {
  const { space, formulas } = spaces;
  if (before === null || space.isReadOnly) return;
  const writers = formulas.build(space, field.isKey ? findRulePath(space, 'add') : field.writeRule);

  const isPresetFreed = takesOnlyItsClaim(spaces.before, before) && !takesOnlyItsClaim(space, field);
  if (isPresetFreed && field.preset === before.preset) {
    const owners = formulas.buildFromRule(spaces.before, createPresetRule(before));
    if (!implies(writers, owners)) yield `it can get other values than the claim ${before.preset}`;
  }

  if (before.writeRule !== null || field.writeRule === null) return;
  const updaters: RuleFormula = { kind: 'and', parts: [writers, formulas.build(space, field.updateRule)] };
  if (!implies(updaters, combineReadRules(before, spaces.before, formulas)))
    yield 'its write rule can let users change it who cannot read it';

  const removalPath = before === spaces.before.expires ? findExpiryRulePath(spaces.before) : null;
  if (field === space.expires && !implies(updaters, formulas.build(spaces.before, removalPath)))
    yield 'its write rule can let users make a row expire who cannot remove it';
}

/** Returns the condition for reading a field: both its permission and its read rule. */
function combineReadRules(field: SpaceField, space: Space, formulas: RuleFormulas): RuleFormula {
  const permission = field.permission === null ? true : buildPermissionFormula(field.permission);
  return { kind: 'and', parts: [permission, formulas.build(space, field.readRule)] };
}

function describeWiderReading(field: SpaceField, before: SpaceField): string {
  const formerName = field.name === before.name ? '' : ` (it was ${before.name})`;
  if (before.permission !== null && field.permission !== before.permission) {
    const instead = field.permission === null ? '' : `, but ${field.permission}`;
    return `reading it no longer needs ${before.permission}${instead}${formerName}`;
  }
  const change =
    field.readRule === null ? 'it loses its read rule' : 'its read rule can let more users read it';
  return change + formerName;
}

/**
 * Reports a reference whose `on_remove` now does more. Removing the referenced row then clears the field or removes its row, and no
 * permission or rule of this space is checked for that.
 */
function* compareOnRemove({ field, before }: FieldMatch, space: Space): Iterable<string> {
  if (field.onRemove === 'restrict' || field.references === null) return;
  // `cascade` has the greatest effect, so no change away from it is a widening.
  if (before?.onRemove === field.onRemove || before?.onRemove === 'cascade') return;

  const effect = field.onRemove === 'cascade' ? `removes rows of ${space.name}` : 'clears it';
  yield `removing a row of ${field.references} ${effect}, without ${toWritePermission(space.name)}`;
}
