import { expect } from 'vitest';
import { camelCase, nameApi } from '../design.js';
import { admin, type Life } from '../life.js';
import { cardFields, nameBoards, nameCardField, type CardField } from './card-design.js';
import type { CardWrite } from './card-model.js';

/* Translates between the names of the model and those of today's GraphQL schema. */

export const nameBoardApi = ({ design }: Life) => nameApi(nameBoards(design.tasks).name);

/** An old client uses the former name. */
export function nameInput({ cards }: Life, field: CardField): string {
  const { name, former } = nameCardField(cards.design, field);
  return camelCase(former !== null && cards.chance(0.3) ? former : name);
}

export function toCardInput(life: Life, { id, values, increment }: CardWrite): Record<string, unknown> {
  const input: Record<string, unknown> = { id };
  for (const field of cardFields) {
    if (values[field] !== undefined) input[nameInput(life, field)] = values[field];
  }
  if (increment !== undefined) input['increment'] = { [nameInput(life, 'spent')]: increment };
  return input;
}

interface History {
  readonly cardHistory: { readonly nodes: readonly { readonly transaction: string }[] };
}

/** Resolves to the name of the latest transaction that has changed a card. */
export async function findLatestTransaction(life: Life, id: number): Promise<string> {
  const query = `{ cardHistory(id: ${id}, first: 1) { nodes { transaction } } }`;
  const response = await life.callerFor(admin).post<History>(query);
  return response.data?.cardHistory.nodes[0]?.transaction ?? expect.unreachable(JSON.stringify(response));
}

/** Rejects unless the stored boards and cards equal the model. */
export async function compareCards(life: Life): Promise<void> {
  const { design, data } = life.cards;
  const select = (field: CardField) => `${field}: ${camelCase(nameCardField(design, field).name)}`;
  const response = await life.callerFor(admin).post(`{
    boards: ${nameBoardApi(life).many}(first: 50) { nodes { id ${select('team')} } }
    cards(first: 50) { nodes { id ${cardFields.map(select).join(' ')} } }
  }`);

  const boards = Array.from(data.boards, ([id, team]) => ({ id: String(id), team }));
  const cards = [...data.cards.values()]
    .toSorted((a, b) => a.id - b.id)
    .map((card) =>
      Object.assign({}, card, {
        id: String(card.id),
        board: String(card.board),
        link: card.link?.toString() ?? null,
      }),
    );
  expect(response).toEqual({
    data: { boards: { nodes: boards }, cards: { nodes: cards } },
  });
}
