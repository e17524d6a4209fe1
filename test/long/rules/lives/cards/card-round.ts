import type { Life } from '../life.js';
import { addBoard, moveBoard, removeBoard, updateChildren } from './board-mutations.js';
import { compareCards } from './card-api.js';
import { importAsClient, importAsOperator } from './card-imports.js';
import { writeBatch, writeByCustomOperation, writeCard, writeTransaction } from './card-mutations.js';
import type { CardStep } from './card-requests.js';
import { undoCards } from './card-undo.js';

const writesPerRound = 4;
const boardCounts = { min: 3, max: 5 };

const addOrRemoveBoard: CardStep = (life, story) =>
  life.cards.data.boards.size < boardCounts.max && life.cards.chance(0.4)
    ? addBoard(life, story)
    : removeBoard(life, story);

/** Each with its weight. */
const steps: readonly (readonly [CardStep, number])[] = [
  [writeCard, 8],
  [writeBatch, 3],
  [writeTransaction, 3],
  [writeByCustomOperation, 3],
  [updateChildren, 2],
  [importAsClient, 2],
  [addOrRemoveBoard, 3],
  [moveBoard, 1],
];
const weightedSteps = steps.flatMap(([step, weight]) => Array.from({ length: weight }, () => step));

/** Makes a few writes of boards and cards, and compares the result with the model. Rejects with the first difference. */
export async function runCardRound(life: Life, story: string[]): Promise<void> {
  const { cards } = life;
  // First, because a release that has just added a constraint makes the latest writes interesting to undo.
  await undoCards(life, story);
  for (let count = 0; count < writesPerRound; count += 1) {
    const step = cards.data.boards.size < boardCounts.min ? addBoard : cards.pick(weightedSteps);
    await step(life, story);
  }
  // A command costs a process, so it runs once: when there are cards, and transitions for it to ignore.
  if (!cards.hasOperatorImported && cards.room < 4 && cards.design.transitions !== null)
    await importAsOperator(life, story);
  await compareCards(life);
}
