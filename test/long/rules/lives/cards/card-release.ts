import { expect } from 'vitest';
import { drawNextCardDesign, type CardDesign } from './card-design.js';
import type { CardLife } from './card-life.js';
import { convertStoredCodes, findInvalidValues, findRowViolations, type CardData } from './card-model.js';
import { listNewUndoCases } from './card-undo.js';

/** Of some random designs, returns the one with the most new cases for undo. Only a release can make a former row invalid. */
export function chooseNextCardDesign(cards: CardLife): CardDesign {
  const candidates = Array.from({ length: 10 }, () => drawNextCardDesign(cards.design, cards.random));
  const countCases = (design: CardDesign) => listNewUndoCases(cards, design).length;
  return candidates.reduce((best, design) => (countCases(design) > countCases(best) ? design : best));
}

/** For each constraint that stored cards contradict, the ids of these cards. */
function findContradictions(design: CardDesign, { boards, cards }: CardData): Map<string, number[]> {
  const found = new Map<string, number[]>();
  for (const card of [...cards.values()].toSorted((a, b) => a.id - b.id)) {
    const ofRow = findRowViolations(design, boards, { id: card.id, before: null, after: card });
    for (const { kind, name } of [...ofRow, ...findInvalidValues(design, card)]) {
      if (kind !== 'transitions') found.set(name, [...(found.get(name) ?? []), card.id]);
    }
  }
  return found;
}

/** Reads warnings such as "has_link is violated by rows 2 and 3;" and "icon must have …, which is violated by 1 row (7);". */
function parseWarnings(output: string): Map<string, number[]> {
  const warnings = output.matchAll(/: (\S+) (must have .*)?is violated by (?:\d+ rows? \()?([^;]*);/g);
  return new Map(
    Array.from(warnings, ([, subject = '', byteLimits, rows = '']) => [
      byteLimits === undefined ? subject : `${subject}.bytes`,
      Array.from(rows.matchAll(/\d+/g), Number),
    ]),
  );
}

/** Follows a complete release. Its output must name the stored cards that contradict a constraint which they have met so far. */
export function releaseCardDesign(cards: CardLife, next: CardDesign, output: string): void {
  const earlier = findContradictions({ ...cards.design, renamed: next.renamed }, cards.data);
  cards.design = next;
  convertStoredCodes(cards.data, next);

  const warnings = parseWarnings(output);
  const expected = [...findContradictions(next, cards.data)].filter(([name, ids]) => {
    const hasNewCard = ids.some((id) => !earlier.get(name)?.includes(id));
    return hasNewCard || warnings.has(name);
  });
  expect(warnings, output).toEqual(new Map(expected));
}
