import { expect } from 'vitest';
import type { Life } from '../life.js';
import { nameBoardApi, nameInput, toCardInput } from './card-api.js';
import { isBoardTeamImmutable } from './card-design.js';
import { teams } from './card-life.js';
import { lacksLink, storeChanges, violate, type CardWrite } from './card-model.js';
import { expectOutcome, listRefusals, predictAll, send, type CardStep } from './card-requests.js';

/* Writes boards, and through them cards: as children, by a cascade, and by `set_null`. */

/** The input of a child lacks the reference to its parent. */
function toChildInput(life: Life, write: CardWrite): object {
  const { board: _, ...values } = write.values;
  return toCardInput(life, { ...write, values });
}

/** Adds a board, with a child if there is room. */
export const addBoard: CardStep = async (life, story) => {
  const { cards } = life;
  const id = cards.nextId();
  const team = cards.random.pick(teams);
  const children = cards.room > 0 && cards.data.boards.size > 0 ? [cards.drawNewCard('add', id, team)] : [];
  const input = {
    id,
    [nameInput(life, 'team')]: team,
    cards: children.map((child) => toChildInput(life, child)),
  };
  const response = await send(life, story, [{ name: `add${nameBoardApi(life).type}`, input }]);

  cards.data.boards.set(id, team);
  const predictions = predictAll(life, children);
  if (expectOutcome(life, { way: 'children', predictions, response })) storeChanges(cards.data, predictions);
  else cards.data.boards.delete(id);
};

export const updateChildren: CardStep = async (life, story) => {
  const { cards } = life;
  const [card] = cards.pickCards(1);
  if (card === undefined) return;
  const change = cards.drawChange('update', card);
  // An update needs at least one field, and a child cannot give its board.
  const update = { ...change, values: { stage: card.stage, ...change.values, board: card.board } };
  const additions = cards.room > 0 && cards.chance(0.4) ? [cards.drawNewCard('add', card.board)] : [];
  const children = {
    update: [toChildInput(life, update)],
    add: additions.map((write) => toChildInput(life, write)),
  };
  const input = { id: card.board, cards: children };
  const response = await send(life, story, [{ name: `update${nameBoardApi(life).type}`, input }]);

  const predictions = predictAll(life, [update, ...additions]);
  if (expectOutcome(life, { way: 'children', predictions, response })) storeChanges(cards.data, predictions);
};

/** Moves a board to any team, which can leave cards that contradict a later `same`. */
export const moveBoard: CardStep = async (life, story) => {
  const { cards } = life;
  const id = cards.pickBoard();
  const team = cards.random.pick(teams);
  const input = { id, [nameInput(life, 'team')]: team };
  const response = await send(life, story, [{ name: `update${nameBoardApi(life).type}`, input }]);

  const isRefused = isBoardTeamImmutable(cards.design) && team !== cards.data.boards.get(id);
  expect(listRefusals(life, response)).toEqual(
    isRefused ? [violate(cards.design, 'team', 'immutable').name] : [],
  );
  if (isRefused) return;
  cards.data.boards.set(id, team);
};

/** Removes the cards of a board, and clears the links to the board. Only a check of the link can prevent that. */
export const removeBoard: CardStep = async (life, story) => {
  const { cards } = life;
  const id = cards.pickBoard();
  const response = await send(life, story, [{ name: `remove${nameBoardApi(life).type}`, input: { id } }]);

  const changes = [...cards.data.cards.values()]
    .filter(({ board, link }) => board === id || link === id)
    .map((before) => ({
      id: before.id,
      before,
      after: before.board === id ? null : { ...before, link: null },
    }));
  if (changes.some(({ after }) => after !== null && lacksLink(cards.design, after))) {
    const extensions = { code: expect.stringMatching(/BOARD_IN_USE$/) };
    const message = expect.stringContaining('the constraint has_link of cards');
    expect(response).toMatchObject({ errors: [{ message, extensions }] });
    cards.cover('set_null', [{ kind: 'check', name: 'has_link' }]);
    return;
  }
  expect(response.errors).toBeUndefined();
  storeChanges(cards.data, changes);
  cards.data.boards.delete(id);
};
