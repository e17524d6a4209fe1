import { expect } from 'vitest';
import type { Response } from '../../../../support/callers.js';
import { admin, type Life } from '../life.js';
import { predictWrite, violate, type CardWrite, type Prediction, type Violation } from './card-model.js';

/* Sends mutations, and compares their refusals with the constraints that the model predicts. */

/** A step adds its line to the story before it compares, so that a failure shows the request. */
export type CardStep = (life: Life, story: string[]) => Promise<void>;

interface Mutation {
  readonly name: string;
  readonly input: object;
}

export function send(life: Life, story: string[], mutations: readonly Mutation[]): Promise<Response> {
  story.push(`  ${JSON.stringify(mutations)}`);
  const declarations = mutations.map(
    ({ name }, at) => `$m${at}: ${name.charAt(0).toUpperCase()}${name.slice(1)}Input!`,
  );
  const fields = mutations.map(({ name }, at) => `m${at}: ${name}(input: $m${at}) { __typename }`);
  const directive = mutations.length > 1 ? '@transaction' : '';
  const variables = Object.fromEntries(mutations.map(({ input }, at) => [`m${at}`, input]));
  return life
    .callerFor(admin)
    .post(`mutation (${declarations.join()}) ${directive} { ${fields.join(' ')} }`, variables);
}

interface InputError {
  readonly constraint?: string;
  readonly reason: string;
}

/** The names of the violated constraints, and the messages of all other errors. */
export function listRefusals({ cards }: Life, { errors = [] }: Response): readonly string[] {
  const nameProblem = ({ constraint, reason }: InputError) =>
    constraint ?? (reason.endsWith(' bytes') ? violate(cards.design, 'icon', 'bytes').name : reason);
  return errors
    .filter(({ extensions }) => extensions.code !== 'TRANSACTION_ABORTED')
    .flatMap(({ message, extensions: { errors: problems } }) =>
      Array.isArray(problems) ? problems.map(nameProblem) : [message],
    );
}

const listNames = (violations: readonly Violation[]): string[] => violations.map(({ name }) => name);

export interface Attempt {
  readonly way: string;
  /** In the order in which the rows are written. */
  readonly predictions: readonly Prediction[];
  readonly response: Response;
}

/** The violations of the first invalid input, or else of the first invalid row. */
export function listRequired(predictions: readonly Prediction[]): readonly Violation[] {
  const invalid = predictions.filter(({ violations }) => violations.length > 0);
  return (invalid.find(({ isInvalidInput }) => isInvalidInput) ?? invalid[0])?.violations ?? [];
}

/** A refusal has the required violations, and can have those of other rows. Returns true if there is no refusal. */
export function expectOutcome(life: Life, { way, predictions, response }: Attempt): boolean {
  const required = listRequired(predictions);
  const possible = predictions.flatMap(({ violations }) => violations);
  const refusals = listRefusals(life, response);
  const context = `${way} has returned ${JSON.stringify(response)}`;
  expect(refusals, context).toEqual(expect.arrayContaining(listNames(required)));
  expect(listNames(possible), context).toEqual(expect.arrayContaining([...refusals]));
  life.cards.cover(way, required);
  return possible.length === 0;
}

export const predictAll = ({ cards }: Life, writes: readonly CardWrite[]): readonly Prediction[] =>
  writes.map((write) => predictWrite(cards.design, cards.data, write));
