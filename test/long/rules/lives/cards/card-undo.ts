import { expect } from 'vitest';
import { findLatestTransaction } from './card-api.js';
import type { CardDesign } from './card-design.js';
import type { CardLife } from './card-life.js';
import {
  findInvalidValues,
  findRowViolations,
  listChangedFields,
  storeChanges,
  type CardChange,
  type CardTransaction,
  type Violation,
} from './card-model.js';
import type { CardStep } from './card-requests.js';

const reverse = ({ id, before, after }: CardChange): CardChange => ({ id, before: after, after: before });

/** Includes the transitions, which an undo ignores. Only the values that the reversal changes must be valid. */
function findViolations({ data }: CardLife, design: CardDesign, reversal: CardChange): readonly Violation[] {
  const { before, after } = reversal;
  if (after === null) return [];
  const changedValues = Object.fromEntries(
    listChangedFields(before, after).map((field) => [field, after[field]]),
  );
  const invalidValues = findInvalidValues(design, changedValues);
  return invalidValues.length > 0 ? invalidValues : findRowViolations(design, data.boards, reversal);
}

/** The transactions whose undo is decided by one kind of constraint alone, for the first time. Each undo costs a process. */
export function listNewUndoCases(cards: CardLife, design: CardDesign): readonly CardTransaction[] {
  const isStored = (board: number | null) => board === null || cards.data.boards.has(board);
  const hasBoards = ({ before }: CardChange) =>
    before === null || [before.board, before.link].every(isStored);
  const isNewCase = (change: CardChange) => {
    const [first, ...others] = findViolations(cards, design, reverse(change));
    return first !== undefined && others.length === 0 && !cards.covered.has(`undo ${first.kind}`);
  };
  return cards.data.undoable.filter((changes) => changes.every(hasBoards) && changes.some(isNewCase));
}

const explain = ({ kind, name }: Violation): string => {
  if (kind === 'pattern') return 'must match the pattern';
  if (kind === 'lowercase') return 'must be in lower case';
  return kind === 'bytes' ? ' bytes' : `would violate the constraint ${name}`;
};

export const undoCards: CardStep = async (life, story) => {
  const { cards } = life;
  const [changes] = listNewUndoCases(cards, cards.design);
  if (changes?.[0] === undefined) return;
  const transaction = await findLatestTransaction(life, changes[0].id);
  const { output } = await life.run(['undo', 'cards', '--transaction', transaction, '--partial', '--apply']);
  story.push(`  undo cards\n${output}`);

  for (const reversal of changes.map(reverse)) {
    const violations = findViolations(cards, cards.design, reversal);
    if (violations.length === 1) cards.cover('undo', violations);
    const reasons = violations.filter(({ kind }) => kind !== 'transitions').map(explain);
    const refusal = output.split('\n').find((line) => line.includes(`cards ${reversal.id} stays: `));
    if (reasons.length > 0) {
      expect(refusal ?? `The card ${reversal.id} was put back`).toMatch(new RegExp(reasons.join('|')));
    } else {
      expect(refusal).toBeUndefined();
      storeChanges(cards.data, [reversal]);
    }
  }
};
