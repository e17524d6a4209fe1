import { asObject } from '../../base/json.js';
import type { ClusterDefinition } from '../../config/cluster-config.js';
import { asDeclaredList } from '../../records/declaration/declared-entries.js';
import { findOwnConstraint } from '../../records/model/constraints.js';
import { startsAtNow } from '../../records/model/initial-values.js';
import { toReadPermission, toWritePermission } from '../../records/model/permissions.js';
import { decideRule, type Rule } from '../../records/model/rule.js';
import {
  combineSpaceRules,
  listChangeableFields,
  listDeclaredSpaces,
  listUpdateCases,
  type Space,
  type SpaceField,
} from '../../records/model/space.js';
import { formatField } from '../backup/declaration-text.js';
import { type CheckVerdict, warning } from './findings.js';

/* Finds the fields that an ordinary client can set, but probably should not. Such a client has only the permissions of the space. */

function admitsOrdinaryClients(rule: Rule, { name }: Space): boolean {
  const permissions = new Set([toReadPermission(name), toWritePermission(name)]);
  return decideRule(rule, permissions) !== false;
}

/** Returns the rule for the written row, for each way in which an ordinary client can set a field by a generated mutation. */
export function listWaysToSet(space: Space, field: SpaceField): readonly Rule[] {
  const isOpen = (rule: Rule) => admitsOrdinaryClients(rule, space);
  const fieldRule = space.rules.get(field.writeRule ?? '') ?? true;
  if (!space.hasMutations || !isOpen(fieldRule)) return [];

  const isImmutable = findOwnConstraint(space, field, 'immutable') !== undefined;
  const isChangeable = listChangeableFields(space).includes(field) && !isImmutable;
  const updates = isChangeable ? listUpdateCases(space).filter(({ before }) => isOpen(before)) : [];
  const newRowRule = combineSpaceRules(space, ['read', 'write', 'add']);
  const updateRule = space.rules.get(field.updateRule ?? '') ?? true;
  const changedRowRules = updates.map(({ after }): Rule => ({ kind: 'and', rules: [after, updateRule] }));
  return [newRowRule, ...changedRowRules].filter(isOpen);
}

/** True if a rule admits an ordinary client only to rows that have a claim in the field. */
export function requiresClaim(rule: Rule, field: SpaceField, space: Space): boolean {
  if (!admitsOrdinaryClients(rule, space)) return true;
  if (typeof rule === 'boolean') return false;
  if (rule.kind === 'and') return rule.rules.some((part) => requiresClaim(part, field, space));
  if (rule.kind === 'or') return rule.rules.every((part) => requiresClaim(part, field, space));
  return rule.kind === 'claim' && rule.field === field.name;
}

function describeRisk(space: Space, field: SpaceField): string | null {
  const needsGuard = field.readRule !== null || startsAtNow(field) || field.preset !== null;
  if (!needsGuard) return null;

  const ways = listWaysToSet(space, field);
  if (ways.length === 0 || field.writeRule !== null || field.isSetOnUpdate) return null;

  const name = `${space.name}.${field.name}`;
  if (field.readRule !== null) return `a client that cannot read ${name} can still set it`;
  if (startsAtNow(field)) return `a client can give ${name} another time than now`;
  if (field.preset !== null && !ways.every((rule) => requiresClaim(rule, field, space)))
    return `a client can give ${name} another value than its claim`;
  return null;
}

/** `entry` is the field as config.yaml has it. */
function adviseRule(field: SpaceField, entry: Readonly<Record<string, unknown>>): string {
  // A field of the primary key can have no rule of its own.
  if (field.isKey) return `give the space the rule \`add: { ${field.name}: { claim: ${field.preset} } }\``;

  const rule = field.readRule === null ? false : structuredClone(entry['read']);
  return `declare it as \`${formatField({ ...entry, write: rule })}\`; write: true keeps the current behavior`;
}

interface DeclaredProject {
  readonly spaces: readonly Space[];
  readonly declaration: Pick<ClusterDefinition['declaration'], 'given'>;
}

/** Warns of the fields that probably lack a write rule by mistake. */
export function warnOfUnguardedFields({ spaces, declaration }: DeclaredProject): readonly CheckVerdict[] {
  return listDeclaredSpaces(spaces).flatMap((space) => {
    const spaceEntry = asObject(asObject(declaration.given)[space.name]);
    const fieldEntries = asDeclaredList(spaceEntry['fields']);
    return space.fields.flatMap((field) => {
      const risk = describeRisk(space, field);
      return risk === null ? [] : warning(risk, adviseRule(field, asObject(fieldEntries[field.index])));
    });
  });
}
