import { AsyncLocalStorage } from 'node:async_hooks';
import { ApolloClient, gql } from '@apollo/client';
import { createClient } from 'graphql-ws';
import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { createApolloOptions } from '../../../../src/client/apollo/apollo.js';
import {
  createFetch,
  createSocket,
  createSocketOptions,
  type GetToken,
  type SocketOptions,
} from '../../../../src/client/client.js';
import { hasCode, isResult, type Result } from '../../../../src/client/results.js';
import { SeededRandom } from '../../../../tools/testkit/random.js';
import { toPost } from '../../../support/clients.js';
import { seed } from '../../../support/setup/seed.js';
import { ModelGateway, subscribedValue } from './gateway.js';
import { IdentityProvider } from './identity-provider.js';

/* Seeded stories of sign-ins, expiries and network faults. The client libraries are real; the gateway and the time are simulated. */

beforeEach(
  () =>
    void vi.useFakeTimers({
      toFake: ['setTimeout', 'clearTimeout', 'setInterval', 'clearInterval', 'performance', 'Date'],
    }),
);
afterEach(() => {
  vi.useRealTimers();
  vi.restoreAllMocks();
});

type User = string | null;
type Kind = keyof typeof documents;
type Action = () => unknown;

interface Operation {
  readonly kind: Kind;
  readonly user: User;
  readonly request: {
    readonly query: string;
    readonly variables: { readonly tag: number; readonly value?: number };
  };
  readonly results: Result[];
  endings: number;
}

const url = 'http://127.0.0.1/graphql';
const users = ['ann', 'bob', null] as const;
const documents = {
  query: 'query ($tag: Int) { row: find(tag: $tag) { id value } }',
  mutation: 'mutation ($tag: Int, $value: Int) { row: set(tag: $tag, value: $value) { id value } }',
  subscription: 'subscription ($tag: Int) { change(tag: $tag) { position } }',
};
const listSeeds = (count: number) => Array.from({ length: count }, (_, index) => seed + index);
/** So that no token expires on its way to the gateway, which is a reason to fail. */
const minExpiryIntervalMs = 8_000;

class Story {
  readonly random: SeededRandom;
  readonly provider: IdentityProvider;
  readonly gateway: ModelGateway;
  readonly operations: Operation[] = [];
  #expiredAt = -Infinity;

  constructor(storySeed: number) {
    this.random = new SeededRandom(storySeed);
    this.provider = new IdentityProvider(this.random);
    this.gateway = new ModelGateway(this.random, this.provider);
  }

  begin(user: User, kind: Kind = this.random.pick(['query', 'mutation', 'mutation'])): Operation {
    const tag = this.operations.length;
    const variables = kind === 'mutation' ? { tag, value: this.random.between(1, 4) } : { tag };
    const operation = { kind, user, request: { query: documents[kind], variables }, results: [], endings: 0 };
    this.operations.push(operation);
    return operation;
  }

  /** Mixes the actions with faults and foreign writes, and then lets everything settle. */
  async play(actions: readonly Action[]): Promise<void> {
    const { random, gateway } = this;
    vi.spyOn(Math, 'random').mockImplementation(() => random.next());
    const write = () => gateway.write(random.between(1, 4));
    for (let step = 0; step < 40; step += 1) {
      random.pick<Action>([write, write, () => this.#expire(), () => this.#disconnect(), ...actions])();
      await vi.advanceTimersByTimeAsync(random.pick([0, 10, 100, 700]));
      gateway.isOnline ||= random.next() < 0.3;
    }
    gateway.isOnline = true;
    await vi.advanceTimersByTimeAsync(45_000);
  }

  #expire(): void {
    if (performance.now() < this.#expiredAt + minExpiryIntervalMs) return;
    this.#expiredAt = performance.now();
    this.provider.expireAll();
    this.gateway.sockets.forEach((socket) => socket.expire());
  }

  #disconnect(): void {
    this.gateway.isOnline = this.random.next() < 0.7;
    this.gateway.sockets.forEach((socket) => socket.break(1006));
  }
}

async function post(gatewayFetch: typeof fetch, operation: Operation): Promise<void> {
  const response = await gatewayFetch(url, toPost(operation.request));
  record(operation, await response.json());
  operation.endings += 1;
}

/** Takes a result, or an error of any library. */
function record({ results }: Operation, outcome: unknown): void {
  results.push(isResult(outcome) ? outcome : { errors: [{ message: String(outcome) }] });
}

function checkStory({ gateway, provider, operations }: Story): void {
  expect(provider.doubleRenewals, 'two renewals at once').toEqual([]);
  for (const [tag, operation] of operations.entries()) {
    const { kind, user, results, endings } = operation;
    if (kind === 'subscription') {
      checkEvents(operation, gateway);
      continue;
    }

    const executions = gateway.executions.filter((each) => each.tag === tag);
    const continuesAfterSignIn = user === null && kind !== 'mutation';
    const owner = continuesAfterSignIn ? executions.at(-1)?.user : user;
    const foreign = executions.filter((each) => each.user !== user && each.user !== owner);
    expect(foreign, `a ${kind} ran as another user`).toEqual([]);

    expect([results.length, endings], `a ${kind} did not end once`).toEqual([1, 1]);
    if (kind === 'mutation')
      expect(listPossibleCounts(results[0] ?? {}), 'a wrong outcome').toContain(executions.length);
  }
}

/** Returns how often a mutation with this result can have been applied. */
function listPossibleCounts(result: Result): number[] {
  if (result.errors === undefined) return [1];
  return hasCode(result, 'OUTCOME_UNKNOWN') ? [0, 1] : [0];
}

function checkEvents({ request, results, endings }: Operation, { log, starts }: ModelGateway): void {
  const start = starts.get(request.variables.tag) ?? Infinity;
  const positions = [...log.keys()].filter(
    (position) => position > start && log[position] === subscribedValue,
  );
  const expected = positions.map((position) => ({ data: { change: { position } } }));
  expect(endings, 'a subscription has ended').toBe(0);
  expect(results, 'missed or repeated events').toEqual(expected);
}

test.each(listSeeds(10))('a server shares one fetch among its users (seed %i)', async (storySeed) => {
  const story = new Story(storySeed);
  const current = new AsyncLocalStorage<User>();
  const getToken: GetToken = (options) => story.provider.getToken(current.getStore() ?? null, options);
  const gatewayFetch = createFetch({ getToken, fetch: story.gateway.fetch });

  await story.play(users.map((user) => () => current.run(user, () => post(gatewayFetch, story.begin(user)))));

  checkStory(story);
  const strangers = story.gateway.executions.filter(
    ({ tag = 0, user }) => story.operations[tag]?.user !== user,
  );
  expect(strangers, 'a visitor ran as a user').toEqual([]);
});

test.each(listSeeds(30))('a page uses fetch, the socket and Apollo (seed %i)', async (storySeed) => {
  const story = new Story(storySeed);
  const { random, gateway, provider } = story;
  let user: User = 'ann';
  const getToken: GetToken = (options) => provider.getToken(user, options);
  const gatewayFetch = createFetch({ getToken, fetch: gateway.fetch });
  const connect = (options: SocketOptions) =>
    createClient({ ...options, webSocketImpl: gateway.createSocketClass() });
  const hasDeadline = random.next() < 0.5;
  const socket = hasDeadline
    ? createSocket(connect, { url, getToken, deadlineMs: 1_000 })
    : connect(createSocketOptions({ url, getToken }));
  const apollo = new ApolloClient(createApolloOptions({ url, getToken, socket, fetch: gateway.fetch }));
  const page = apollo.watchQuery({ query: gql('query @live { row { id value } }') });
  page.subscribe(() => {});

  function sendOverSocket(operation: Operation): void {
    const next = (outcome: unknown) => record(operation, outcome);
    const complete = () => void (operation.endings += 1);
    function error(failure: unknown): void {
      next(failure);
      complete();
    }
    socket.subscribe(operation.request, { next, error, complete });
  }
  async function sendWithApollo(operation: Operation): Promise<void> {
    const { variables } = operation.request;
    const query = gql(operation.request.query);
    const pending =
      operation.kind === 'mutation'
        ? apollo.mutate({ mutation: query, variables })
        : apollo.query({ query, variables });
    record(operation, await pending.catch((error: unknown) => error));
    operation.endings += 1;
  }
  function switchUser(): void {
    if (random.next() < 0.5) user = random.pick(users);
    socket.terminate();
  }

  await story.play([
    () => post(gatewayFetch, story.begin(user)),
    () => sendOverSocket(story.begin(user)),
    () => sendOverSocket(story.begin(user, 'subscription')),
    () => sendWithApollo(story.begin(user)),
    () => sendWithApollo(story.begin(user)),
    switchUser,
  ]);

  checkStory(story);
  const { data, error } = page.getCurrentResult();
  expect({ data, error }, 'a stale page').toEqual(gateway.result);
  apollo.stop();
});
