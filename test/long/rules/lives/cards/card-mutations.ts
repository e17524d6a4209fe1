import { isDeepStrictEqual } from 'node:util';
import { admin, type Life } from '../life.js';
import { toCardInput } from './card-api.js';
import { storeChanges, type CardWrite } from './card-model.js';
import {
  expectOutcome,
  listRequired,
  predictAll,
  send,
  type Attempt,
  type CardStep,
} from './card-requests.js';

/* Writes cards by single mutations, batches, transactions and a custom operation. */

/** Completes a request that has written no board. */
function completeWrites(life: Life, attempt: Attempt): void {
  const { data } = life.cards;
  if (!expectOutcome(life, attempt)) return;
  const changes = attempt.predictions;
  storeChanges(data, changes);
  const changesEachRow = changes.every(({ before, after }) => !isDeepStrictEqual(before, after));
  if (changesEachRow) data.undoable = [...data.undoable, changes];
}

type Verb = CardWrite['verb'];

/** One write of a different card for each verb, but fewer if cards or room are lacking. */
function drawAnyWrites({ cards }: Life, verbs: readonly Verb[]): readonly CardWrite[] {
  const stored = cards.pickCards(verbs.length);
  return verbs.flatMap((verb, at): CardWrite[] => {
    const card = stored[at];
    if (verb === 'add' || (verb === 'upsert' && (card === undefined || cards.chance(0.3))))
      return at < cards.room ? [cards.drawNewCard(verb)] : [];
    if (card === undefined) return [];
    return [verb === 'remove' ? { verb, id: card.id, values: {} } : cards.drawChange(verb, card)];
  });
}

/** Prefers writes with a kind of violation that this way has not met. Chance alone would need much longer lives. */
export function drawWrites(life: Life, way: string, verbs: readonly Verb[]): readonly CardWrite[] {
  const candidates = Array.from({ length: 20 }, () => drawAnyWrites(life, verbs));
  const isNewCase = (writes: readonly CardWrite[]) =>
    listRequired(predictAll(life, writes)).some(({ kind }) => !life.cards.covered.has(`${way} ${kind}`));
  return candidates.find(isNewCase) ?? drawAnyWrites(life, verbs);
}

function drawVerb({ cards }: Life): Verb {
  if (cards.chance(0.06 * cards.room)) return 'add';
  return cards.random.pick(['update', 'update', 'update', 'upsert', 'upsert', 'remove']);
}

/** Several mutations form a transaction. */
async function sendMutations(life: Life, story: string[], verbs: readonly Verb[]): Promise<void> {
  const way = verbs.length > 1 ? 'transaction' : verbs.join();
  const writes = drawWrites(life, way, verbs);
  if (writes.length === 0) return;
  const mutations = writes.map((write) => ({ name: `${write.verb}Card`, input: toCardInput(life, write) }));
  const response = await send(life, story, mutations);
  completeWrites(life, { way, predictions: predictAll(life, writes), response });
}

export const writeCard: CardStep = (life, story) => sendMutations(life, story, [drawVerb(life)]);

export const writeTransaction: CardStep = (life, story) =>
  sendMutations(life, story, [drawVerb(life), drawVerb(life)]);

export const writeBatch: CardStep = async (life, story) => {
  const verb = life.cards.random.pick<Verb>(['add', 'update', 'upsert']);
  const writes = drawWrites(life, 'batch', [verb, verb]);
  if (writes.length === 0) return;
  const input = { cards: writes.map((write) => toCardInput(life, write)) };
  const response = await send(life, story, [{ name: `${verb}Cards`, input }]);
  completeWrites(life, { way: 'batch', predictions: predictAll(life, writes), response });
};

export const writeByCustomOperation: CardStep = async (life, story) => {
  const writes = drawWrites(life, 'custom', [drawVerb(life)]);
  const calls = writes.map((write) => {
    const { id, increment, ...values } = toCardInput(life, write);
    if (write.verb === 'remove') return [write.verb, id];
    return write.verb === 'update'
      ? [write.verb, id, values, { increment }]
      : [write.verb, { id, ...values }];
  });
  if (calls.length === 0) return;
  story.push(`  writeCards ${JSON.stringify(calls)}`);
  const response = await life
    .callerFor(admin)
    .post('mutation ($calls: JSON!) { writeCards(calls: $calls) }', { calls });
  completeWrites(life, { way: 'custom', predictions: predictAll(life, writes), response });
};
