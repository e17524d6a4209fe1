import { expect } from 'vitest';
import { SeededRandom } from '../../../../../tools/testkit/random.js';
import { cardFields, drawFirstCardDesign, stages, type CardDesign, type CardField } from './card-design.js';
import type { Card, CardData, CardValues, CardWrite, Violation } from './card-model.js';

export const teams = ['red', 'blue'] as const;

/** A plan names at most ten rows. */
const maxCards = 10;

/**
 * The part of a life that has constraints: its design, its model, and its random writes. It has its own random numbers, so that
 * a change here leaves the story of the projects and tasks as it is for each seed.
 */
export class CardLife {
  readonly random: SeededRandom;
  design: CardDesign;
  data: CardData = { boards: new Map(), cards: new Map(), undoable: [] };
  /** The kinds of violations that each way to write has met, such as `undo immutable`. */
  readonly covered = new Set<string>();
  hasOperatorImported = false;
  #lastId = 0;

  constructor(seed: number) {
    this.random = new SeededRandom(~seed);
    this.design = drawFirstCardDesign(this.random);
  }

  nextId(): number {
    this.#lastId += 1;
    return this.#lastId;
  }

  chance(probability: number): boolean {
    return this.random.next() < probability;
  }

  pick<T>(choices: readonly T[]): T {
    return (
      choices[this.random.between(0, choices.length - 1)] ?? expect.unreachable('There is nothing to pick')
    );
  }

  cover(way: string, violations: readonly Violation[]): void {
    for (const { kind } of violations) this.covered.add(`${way} ${kind}`);
  }

  pickBoard(): number {
    return this.pick([...this.data.boards.keys()]);
  }

  /** Up to `count` different cards. */
  pickCards(count: number, among: readonly Card[] = [...this.data.cards.values()]): readonly Card[] {
    const ranked = among.map((card) => ({ card, rank: this.random.next() }));
    return ranked
      .toSorted((a, b) => a.rank - b.rank)
      .slice(0, count)
      .map(({ card }) => card);
  }

  /** The number of cards that can still be added. */
  get room(): number {
    return Math.max(0, maxCards - this.data.cards.size);
  }

  /** Most new cards are valid in most designs. */
  drawNewCard(
    verb: 'add' | 'upsert',
    board = this.pickBoard(),
    team = this.data.boards.get(board),
  ): CardWrite {
    const ofTeam = [...this.data.boards.keys()].filter((id) => this.data.boards.get(id) === team);
    const link = ofTeam.length > 0 && this.chance(0.8) ? this.pick(ofTeam) : null;
    const usual = { link, team: team ?? 'red', budget: 5, code: 'ab' };
    const unusual = this.#drawValues(cardFields.filter(() => this.chance(0.15)));
    return { verb, id: this.nextId(), values: { ...usual, ...unusual, board } };
  }

  /** Changes one or two fields. An upsert, and some updates, repeat the other values as a form does. */
  drawChange(verb: 'update' | 'upsert', { id, ...stored }: Card): CardWrite {
    const fields = Array.from({ length: this.random.between(1, 2) }, () => this.pick(cardFields));
    const changes = this.#drawValues(fields);
    if (verb === 'update' && this.chance(0.2)) {
      const { spent: _, ...others } = changes;
      return { verb, id, values: others, increment: this.random.pick([-2, 1, 4]) };
    }
    const { board, team, code } = stored;
    const required = verb === 'upsert' ? { board, team, code } : {};
    return { verb, id, values: { ...(this.chance(0.25) ? stored : required), ...changes } };
  }

  #drawValues(fields: readonly CardField[]): CardValues {
    const { random } = this;
    const values: Required<CardValues> = {
      board: this.pickBoard(),
      link: this.chance(0.3) ? null : this.pickBoard(),
      team: random.pick(teams),
      stage: random.pick(stages),
      spent: random.between(0, 6),
      budget: this.chance(0.2) ? null : random.between(0, 6),
      code: random.pick(['ab', 'b', 'cd', 'Ab', 'AB', 'b_c', 'Éb']),
      icon: this.chance(0.15) ? null : btoa('x'.repeat(random.between(1, 5))),
    };
    return Object.fromEntries(fields.map((field) => [field, values[field]]));
  }
}
