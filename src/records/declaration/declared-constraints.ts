import { asObject } from '../../base/json.js';
import type { Constraint, Space, SpaceField } from '../model/space.js';
import { fieldTypes } from '../values/field-types.js';
import { listCheckedFields, parseCheck } from './declared-checks.js';
import {
  asDeclaredList,
  identifierRule,
  isIdentifier,
  isNonEmptyMap,
  type DeclaredMap,
  type ReportProblem,
} from './declared-entries.js';
import { findDerivedNameProblem } from './stored-fields.js';

/*
 * Parses the constraints of a space in config.yaml: `immutable`, `transitions`, `same`, `scale` and `tree` of its fields, and its `checks`. The
 * nodes get them from compile-checks.ts.
 */

const maxChecks = 100;

interface ConstraintContext {
  readonly space: Space;
  readonly spaces: readonly Space[];
  /** The YAML of all spaces, by name. */
  readonly declaration: DeclaredMap;
  readonly report: ReportProblem;
}

/** Returns the YAML of a space. The alias of a renamed space is declared under the new name. */
export const getSpaceEntry = (space: Space, declaration: DeclaredMap): DeclaredMap =>
  asObject(declaration[space.renamedTo ?? space.name]);

const getFieldEntry = (field: SpaceField, space: Space, declaration: DeclaredMap): DeclaredMap =>
  asObject(asDeclaredList(getSpaceEntry(space, declaration)['fields'])[field.index]);

const canBeHidden = ({ permission, readRule }: SpaceField): boolean =>
  permission !== null || readRule !== null;

/** Returns the valid constraints of a space, and reports the others. */
export function parseConstraints(context: ConstraintContext): readonly Constraint[] {
  const { space, declaration, report } = context;
  const constraints: Constraint[] = [];
  const addIfValid = (path: string, parsed: Constraint | string): void => {
    const problem = typeof parsed === 'string' ? parsed : findLeak(parsed.fields);
    report(path, problem);
    if (typeof parsed !== 'string' && problem === null) constraints.push(parsed);
  };

  for (const field of space.fields) {
    const path = `spaces.${space.name}.fields[${field.index}]`;
    const { immutable, transitions, same } = getFieldEntry(field, space, declaration);
    if (immutable === true) addIfValid(`${path}.immutable`, parseImmutable(field));
    if (transitions !== undefined) {
      const parsed =
        immutable === true ? 'cannot be combined with immutable' : parseTransitions(transitions, field);
      addIfValid(`${path}.transitions`, parsed);
    }
    if (field.isTree) constraints.push({ kind: 'tree', name: `${field.name}.tree`, fields: [field] });
    if (field.scale !== null)
      constraints.push({ kind: 'scale', name: `${field.name}.scale`, fields: [field] });
    // Any other type of `same` has been reported already.
    if (Array.isArray(same)) addIfValid(`${path}.same`, parseSame(same, field, context));
  }

  for (const [name, given] of listChecks(context)) {
    const path = `spaces.${space.name}.checks.${name}`;
    if (!isIdentifier(name)) report(path, `its name ${identifierRule}`);
    const check = parseCheck(given, {
      fields: space.fields,
      entry: getSpaceEntry(space, declaration),
      path,
      report,
    });
    const [firstField, ...otherFields] = check === null ? [] : listCheckedFields(check);
    if (check !== null && firstField !== undefined)
      addIfValid(path, { kind: 'check', name, fields: [firstField, ...otherFields], check });
  }
  return constraints;
}

function listChecks({ space, declaration, report }: ConstraintContext): readonly [string, unknown][] {
  const { checks } = getSpaceEntry(space, declaration);
  if (checks === undefined) return [];
  if (isNonEmptyMap(checks) && Object.keys(checks).length <= maxChecks) return Object.entries(checks);

  const example = '{ positive_price: { price: { gt: 0 } } }';
  report(
    `spaces.${space.name}.checks`,
    `must be a map of 1 to ${maxChecks} named filters, such as ${example}`,
  );
  return [];
}

/**
 * A caller who changes a field of a constraint needs the permission to read the other fields. Returns a problem if a field can change
 * without being given, because no permission is checked then. Only a change of one of `triggers` can violate the constraint.
 */
export function findLeak(fields: readonly SpaceField[], triggers = fields): string | null {
  const automaticField = triggers.find(
    ({ onRemove, isSetOnUpdate }) => onRemove === 'set_null' || isSetOnUpdate,
  );
  const hiddenField = fields.find((field) => field !== automaticField && canBeHidden(field));
  if (automaticField === undefined || hiddenField === undefined) return null;

  const key = automaticField.isSetOnUpdate ? 'on_update' : 'on_remove: set_null';
  return `would reveal ${hiddenField.name}, which not every caller may read, because ${key} changes ${automaticField.name}`;
}

/** Returns the constraint, or a problem. So do the functions below. */
function parseImmutable(field: SpaceField): Constraint | string {
  if (field.onRemove === 'set_null') return 'cannot be combined with on_remove: set_null';
  if (field.isSetOnUpdate) return 'cannot be combined with on_update';
  return { kind: 'immutable', name: `${field.name}.immutable`, fields: [field] };
}

function parseTransitions(given: unknown, field: SpaceField): Constraint | string {
  const { values } = field;
  if (values === null) return 'is for a field with values only';
  const shapeProblem = 'must be a map from a value to the list of its next values, such as { OPEN: [DONE] }';
  if (!isNonEmptyMap(given)) return shapeProblem;

  const allowed = new Map<string, readonly string[]>();
  for (const [value, nextValues] of Object.entries(given)) {
    if (!Array.isArray(nextValues)) return shapeProblem;
    const mentioned: readonly unknown[] = [value, ...nextValues];
    const unknownIndex = mentioned.findIndex((item) => !values.some((known) => known === item));
    if (unknownIndex !== -1)
      return `has ${JSON.stringify(mentioned[unknownIndex])}, which is not among the values ${values.join(', ')}`;
    allowed.set(value, nextValues.map(String));
  }

  if ([...allowed.values()].flat().length === 0) return 'allows no change; use immutable: true';
  return { kind: 'transitions', name: `${field.name}.transitions`, fields: [field], allowed };
}

function parseSame(
  names: readonly unknown[],
  reference: SpaceField,
  { space, spaces, declaration }: ConstraintContext,
): Constraint | string {
  const target = spaces.find(({ name }) => name === reference.references);
  if (target === undefined) return 'is for a field that refers to a declared space';

  const derivedProblem = findDerivedNameProblem(names, getSpaceEntry(space, declaration));
  if (derivedProblem !== null) return derivedProblem;

  const otherFields = space.fields.filter((field) => field !== reference);
  const sharedFields = [...new Set(names)].flatMap((name) =>
    otherFields.filter((field) => field.name === name),
  );
  if (names.length === 0 || sharedFields.length < names.length)
    return 'must be a list of other fields of the space, such as [organization_id]';

  for (const field of sharedFields) {
    const problem = findTargetProblem(field, target, declaration);
    if (problem !== null) return problem;
  }
  return { kind: 'same', name: `${reference.name}.same`, fields: [reference, ...sharedFields] };
}

/** Returns why `same` cannot compare a field with the field of that name in the referenced space, or null. */
function findTargetProblem(field: SpaceField, target: Space, declaration: DeclaredMap): string | null {
  const counterpart = target.fields.find(({ name }) => name === field.name);
  const subject = `${target.name}.${field.name}`;
  const derivedProblem = findDerivedNameProblem([field.name], getSpaceEntry(target, declaration));
  if (derivedProblem !== null) return `${target.name}.${derivedProblem}`;
  if (counterpart === undefined) return `needs a field ${field.name} in ${target.name} too`;
  if (counterpart.type !== field.type) return `needs the type ${field.type} for ${subject} too`;
  if (counterpart.isLowercase !== field.isLowercase) return `needs the same lowercase for ${subject}`;
  if (fieldTypes[field.type].isUnordered) return `cannot compare fields of type ${field.type}`;
  if (canBeHidden(counterpart)) return `would reveal ${subject}, which not every caller may read`;

  // Otherwise an update of the referenced row could break the constraint of every row that refers to it.
  const isFixed = counterpart.isKey || getFieldEntry(counterpart, target, declaration)['immutable'] === true;
  return isFixed ? null : `needs immutable: true for ${subject}`;
}
