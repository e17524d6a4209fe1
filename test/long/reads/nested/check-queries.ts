import { inspect } from 'node:util';
import { expect } from 'vitest';
import { asObject } from '../../../../src/base/json.js';
import type { Caller, GatewayWithTokens } from '../../../support/callers.js';
import { declareSpaces } from './declaration.js';
import { Dice } from '../../../support/dice.js';
import { type ReceivedPage, generateContinuation, generateQuery } from './generate-queries.js';
import type { Policy, Selection, World } from './model.js';
import { CursorPlaceholder, computeData } from './oracle.js';
import { printSelections } from './print-query.js';
import { VisibleRows } from './visible-rows.js';

interface CheckOptions {
  readonly seed: number;
  readonly queriesPerPolicy: number;
  readonly gateway: GatewayWithTokens;
}

interface User {
  readonly description: string;
  readonly visible: VisibleRows;
  readonly caller: Caller;
}

/** The generated queries are about answers, not about the limits of an operation. */
export const gatewaySettings = {
  MAX_COST: '1000000000',
  MAX_CONNECTIONS_PER_SUBJECT: '0',
  REQUEST_TIMEOUT_MS: '60000',
};

/**
 * All users of a policy send each generated query at once, so that the gateway batches their reads. Each user then continues
 * one of its pages by cursors. Rejects at the first response that differs from the oracle.
 */
export async function checkQueries(world: World, options: CheckOptions): Promise<void> {
  const { seed, queriesPerPolicy } = options;
  const dice = new Dice(seed);
  let continuedCount = 0;

  async function check(user: User, selections: readonly Selection[]): Promise<readonly ReceivedPage[]> {
    const query = printSelections(selections);
    const { data, errors } = await user.caller.post(query);
    const expected = computeData(user.visible, selections);
    const problem = errors === undefined ? findDifference(data, expected, 'data') : JSON.stringify(errors[0]);
    if (problem === null) return listPages(data, expected);
    throw new Error(
      [
        problem,
        `Seed ${seed}, ${user.description}`,
        `Query: ${query}`,
        `Spaces: ${JSON.stringify(declareSpaces(world))}`,
      ].join('\n'),
    );
  }

  /** Has its own dice, because the order of the responses must not change the queries of a seed. */
  async function checkAndContinue(
    user: User,
    selections: readonly Selection[],
    ownDice: Dice,
  ): Promise<void> {
    const pages = await check(user, selections);
    if (pages.length === 0) return;
    await check(user, generateContinuation(ownDice, ownDice.oneOf(pages)));
    continuedCount += 1;
  }

  for (const policy of world.policies) {
    const users = await signIn(world, policy, options);
    for (let count = 0; count < queriesPerPolicy; count += 1) {
      const selections = generateQuery({ dice, policy }, world.spaces);
      await Promise.all(
        users.map((user) => checkAndContinue(user, selections, new Dice(dice.between(0, 2 ** 31)))),
      );
    }
  }
  expect(continuedCount).toBeGreaterThan(0);
}

function signIn(world: World, policy: Policy, { gateway }: CheckOptions): Promise<readonly User[]> {
  const users = Object.entries(world.claimsByUser).map(async ([sub, claims]) => ({
    description: `${sub} with ${policy.permission} and ${inspect(claims, { maxArrayLength: 5, breakLength: Infinity })}`,
    visible: new VisibleRows(policy, claims),
    caller: await gateway.as({ sub, ...claims }, policy.permission),
  }));
  return Promise.all(users);
}

const isContainer = (value: unknown): value is object => typeof value === 'object' && value !== null;

/** Describes the first difference only: a response can have thousands of values. */
export function findDifference(actual: unknown, expected: unknown, path: string): string | null {
  if (expected instanceof CursorPlaceholder)
    return typeof actual === 'string' ? null : `${path} is no cursor`;
  if (actual === expected) return null;
  if (!isContainer(actual) || !isContainer(expected))
    return `${path} is ${inspect(actual)}, and the oracle has ${inspect(expected)}`;
  for (const key of Object.keys({ ...expected, ...actual })) {
    const difference = findDifference(Reflect.get(actual, key), Reflect.get(expected, key), `${path}.${key}`);
    if (difference !== null) return difference;
  }
  return null;
}

/** Pairs the cursors of a response with the rows that the oracle has in their place. */
function listPages(actual: unknown, expected: unknown): readonly ReceivedPage[] {
  if (!isContainer(actual) || !isContainer(expected)) return [];
  const { startCursor: first, endCursor: last } = asObject(expected);
  if (first instanceof CursorPlaceholder && last instanceof CursorPlaceholder) {
    const { startCursor, endCursor } = asObject(actual);
    const start = { text: String(startCursor), row: first.row };
    const end = { text: String(endCursor), row: last.row };
    return [{ list: first.list, parent: first.parent, start, end }];
  }
  return Object.entries(expected).flatMap(([key, child]) => listPages(Reflect.get(actual, key), child));
}
