import { cardFields, nameCardField, type CardDesign, type CardField, type Stage } from './card-design.js';

/* The stored boards and cards, and the constraints that a write violates. Imports nothing of the product. */

export interface Card {
  readonly id: number;
  readonly board: number;
  readonly link: number | null;
  readonly team: string;
  readonly stage: Stage;
  readonly spent: number;
  readonly budget: number | null;
  readonly code: string;
  /** In Base64. */
  readonly icon: string | null;
}
export type CardValues = Partial<Omit<Card, 'id'>>;

export interface CardChange {
  readonly id: number;
  readonly before: Card | null;
  readonly after: Card | null;
}

export type CardTransaction = readonly CardChange[];

export interface CardData {
  /** The team of each board. No id is reused. */
  readonly boards: Map<number, string>;
  readonly cards: Map<number, Card>;
  /** The transactions that have written only cards, none of which has been written since. */
  undoable: readonly CardTransaction[];
}

export interface Violation {
  readonly kind: 'immutable' | 'same' | 'transitions' | 'check' | 'pattern' | 'bytes' | 'lowercase';
  /** The name of the constraint. The product has no name for the kinds `bytes` and `lowercase`. */
  readonly name: string;
}

export const violate = (design: CardDesign, field: CardField, kind: Violation['kind']): Violation => ({
  kind,
  name: `${nameCardField(design, field).name}.${kind}`,
});

export function storeChanges(data: CardData, changes: readonly CardChange[]): void {
  for (const { id, after } of changes) {
    if (after === null) data.cards.delete(id);
    else data.cards.set(id, after);
    data.undoable = data.undoable.filter((earlier) => earlier.every((change) => change.id !== id));
  }
}

/** Does what a release does to the stored cards. */
export function convertStoredCodes(data: CardData, { isLowercase }: CardDesign): void {
  if (!isLowercase) return;
  for (const before of data.cards.values()) {
    const after = { ...before, code: before.code.toLowerCase() };
    if (after.code !== before.code) storeChanges(data, [{ id: before.id, before, after }]);
  }
}

/** Tests values in the form in which they would be stored. */
export function findInvalidValues(design: CardDesign, { code, icon }: CardValues): readonly Violation[] {
  const { pattern, isLowercase, iconBytes } = design;
  const violations: Violation[] = [];
  if (code !== undefined) {
    if (isLowercase && code !== code.toLowerCase()) violations.push(violate(design, 'code', 'lowercase'));
    if (pattern !== null && !new RegExp(pattern).test(code))
      violations.push(violate(design, 'code', 'pattern'));
  }
  if (icon != null && iconBytes !== null) {
    const { min = 0, max = Infinity } = iconBytes;
    const byteCount = atob(icon).length;
    if (byteCount < min || byteCount > max) violations.push(violate(design, 'icon', 'bytes'));
  }
  return violations;
}

export const listChangedFields = (before: Card | null, after: Card): readonly CardField[] =>
  cardFields.filter((field) => before === null || before[field] !== after[field]);

function isWithinBudget({ withinBudget }: CardDesign, { spent, budget }: Card): boolean {
  if (withinBudget === null || budget === null) return true;
  return withinBudget === 'lt' ? spent < budget : spent <= budget;
}

export const lacksLink = ({ linkedStage }: CardDesign, card: Card): boolean =>
  card.stage === linkedStage && card.link === null;

function isAllowedTransition({ transitions }: CardDesign, before: Card | null, { stage }: Card): boolean {
  if (transitions === null) return true;
  if (before === null) return stage === 'NEW';
  return stage === before.stage || (transitions[before.stage] ?? []).includes(stage);
}

/** Tests the constraints that depend on the whole row, on its former values, or on its boards. */
export function findRowViolations(
  design: CardDesign,
  boards: CardData['boards'],
  { before, after }: CardChange,
): readonly Violation[] {
  if (after === null) return [];
  const changed = listChangedFields(before, after);
  const violations: Violation[] = [];
  for (const field of design.immutable) {
    if (before !== null && changed.includes(field)) violations.push(violate(design, field, 'immutable'));
  }
  for (const reference of design.same) {
    const board = after[reference];
    const isTested = board !== null && (changed.includes(reference) || changed.includes('team'));
    if (isTested && boards.get(board) !== after.team) violations.push(violate(design, reference, 'same'));
  }
  if (!isAllowedTransition(design, before, after)) violations.push(violate(design, 'stage', 'transitions'));
  if (!isWithinBudget(design, after)) violations.push({ kind: 'check', name: 'within_budget' });
  if (lacksLink(design, after)) violations.push({ kind: 'check', name: 'has_link' });
  return violations;
}

export interface CardWrite {
  readonly verb: 'add' | 'update' | 'upsert' | 'remove';
  readonly id: number;
  readonly values: CardValues;
  /** What an update adds to `spent`. */
  readonly increment?: number;
}

export interface Prediction extends CardChange {
  /** The write is applied if there is no violation. */
  readonly violations: readonly Violation[];
  /** True if the violations are those of single values, which end the write before any row is tested. */
  readonly isInvalidInput: boolean;
}

/** Every write that adds a card gives `board`, `team` and `code`. */
const defaults = {
  board: 0,
  link: null,
  team: '',
  stage: 'NEW',
  spent: 0,
  budget: null,
  code: '',
  icon: null,
} as const;

export function predictWrite(design: CardDesign, { boards, cards }: CardData, write: CardWrite): Prediction {
  const { id, increment = 0 } = write;
  const before = cards.get(id) ?? null;
  if (write.verb === 'remove') return { id, before, after: null, violations: [], isInvalidInput: false };

  const values = { ...write.values };
  if (design.isLowercase && values.code !== undefined) values.code = values.code.toLowerCase();
  const merged = { id, ...defaults, ...before, ...values };
  const change = { id, before, after: { ...merged, spent: merged.spent + increment } };

  const invalidValues = findInvalidValues(design, values);
  const isInvalidInput = invalidValues.length > 0;
  const violations = isInvalidInput ? invalidValues : findRowViolations(design, boards, change);
  return { ...change, violations, isInvalidInput };
}
