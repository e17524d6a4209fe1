import { isDeepStrictEqual } from 'node:util';
import { listOperands } from '../model/derived.js';
import { toAllRowsPermissions } from '../model/permissions.js';
import { decideRule, type Rule } from '../model/rule.js';
import {
  findRule,
  findRulePath,
  findSpace,
  hasReferentialIntegrity,
  type Relation,
  type Space,
  type SpaceField,
} from '../model/space.js';
import type { ClientView } from './client-view.js';

/** What row-level rules can hide from one client in a field. A property is absent if it does not apply. */
export interface HidingDescription {
  /** The stored fields of the same row that a rule can hide, and without which this field is null. Can be the field itself. */
  readonly hiddenWith?: readonly string[];
  /** True for a derived field that leaves out related rows or values which the client cannot see. */
  readonly omitsHidden?: true;
}

export function describeHiding(space: Space, field: SpaceField, view: ClientView): HidingDescription {
  const hiddenWith = listHideableSources(field, view).map(({ graphqlName }) => graphqlName);
  return {
    ...(hiddenWith.length > 0 && { hiddenWith }),
    ...(omitsHidden(space, field, view) && { omitsHidden: true }),
  };
}

const canHide = (rulePath: string | null, { permissions }: ClientView): boolean =>
  toAllRowsPermissions(rulePath).some((name) => !permissions.has(name));

function listHideableSources(field: SpaceField, view: ClientView): readonly SpaceField[] {
  const { derivation } = field;
  if (derivation === undefined) return canHide(field.readRule, view) ? [field] : [];
  if (derivation.kind !== 'related')
    return listOperands(derivation).flatMap((operand) => listHideableSources(operand, view));
  return derivation.relation.isList ? [] : listHideableSources(derivation.relation.field, view);
}

function omitsHidden(space: Space, { derivation }: SpaceField, view: ClientView): boolean {
  if (derivation === undefined) return false;
  const operands = listOperands(derivation);
  if (derivation.kind !== 'related') return operands.some((operand) => omitsHidden(space, operand, view));
  if (canHideRelatedRows(space, derivation.relation, view)) return true;
  const { isList, isRecursive, field: reference } = derivation.relation;
  if ((isList || isRecursive) && canHide(reference.readRule, view)) return true;

  const related = findSpace(derivation.relation.space, view.spaces);
  return operands.some(
    (operand) => listHideableSources(operand, view).length > 0 || omitsHidden(related, operand, view),
  );
}

/** True if a rule can hide rows of the space from the client. This does not depend on the stored rows. */
export const canHideRows = (space: Space, view: ClientView): boolean =>
  canHide(findRulePath(space, 'read'), view) && !matchesEveryRow(space, getReadRule(space), view);

/** True if a row of `space` that the client sees can have related rows that the client does not see. */
export function canHideRelatedRows(
  space: Space,
  relation: Pick<Relation, 'space' | 'field' | 'isList'>,
  view: ClientView,
): boolean {
  const related = findSpace(relation.space, view.spaces);
  if (!canHideRows(related, view)) return false;

  // A child that inherits the rule of its parent is visible together with that parent.
  const [parent, child] = relation.isList ? [space, related] : [related, space];
  const rule = getReadRule(child);
  if (typeof rule === 'boolean' || rule.kind !== 'relation' || rule.by !== relation.field.name) return true;
  return !isDeepStrictEqual(rule.rule, getReadRule(parent));
}

/** Unlike `decideRule`, which grants access, this assumes that every required and enforced reference leads to a row, unless that row can expire. */
function matchesEveryRow(space: Space, rule: Rule, view: ClientView): boolean {
  if (typeof rule === 'boolean') return rule;
  if (rule.kind === 'and') return rule.rules.every((part) => matchesEveryRow(space, part, view));
  if (rule.kind === 'or') return rule.rules.some((part) => matchesEveryRow(space, part, view));
  if (rule.kind !== 'relation' || rule.isList || rule.isRecursive)
    return decideRule(rule, view.permissions) === true;

  const parent = findSpace(rule.space, view.spaces);
  const isRequired = space.fields.some(({ name, isNullable }) => name === rule.by && !isNullable);
  const isEnforced = hasReferentialIntegrity(space) && hasReferentialIntegrity(parent);
  return isRequired && isEnforced && parent.expires === null && matchesEveryRow(parent, rule.rule, view);
}

const getReadRule = (space: Space) => findRule(space, 'read') ?? true;
