import { isDeepStrictEqual } from 'node:util';
import { expect, test } from 'vitest';
import { waitFor } from '../../../../tools/testkit/wait-for.js';
import { toApi } from '../../../support/drawn/api-values.js';
import { toMap, type Space, type User, type Value } from '../../../support/drawn/declaration.js';
import { drawChain } from '../../../support/drawn/draw-chains.js';
import { drawDeclaration } from '../../../support/drawn/draw-declaration.js';
import {
  drawDependencyChanges,
  drawFamily,
  listDependencyCases,
} from '../../../support/drawn/draw-dependencies.js';
import { drawGainedRight, gainedRightCase } from '../../../support/drawn/draw-gained-rights.js';
import { drawQueries, type DrawnQuery } from '../../../support/drawn/draw-live-queries.js';
import { drawPage, drawPageChanges, listPageCases } from '../../../support/drawn/draw-pages.js';
import {
  drawLinkedChanges,
  drawMixedChanges,
  listChangePairCases,
  undoLinkedChanges,
  type Transaction,
} from '../../../support/drawn/draw-transactions.js';
import { toCall } from '../../../support/drawn/draw-writes.js';
import { expectNoErrors, Project } from '../../../support/drawn/project.js';
import type { Sight } from '../../../support/drawn/sight.js';
import { listSeeds, suites, usesDefaultSeeds } from '../../../support/drawn/suites.js';
import { writeOnce } from '../../../support/drawn/write-steps.js';
import { delayLogs } from './late-logs.js';
import { LiveClient, type Result } from './live-client.js';

/*
 * Each space first gets single changes: of each field on which a family of queries depends, and at the ends of a page.
 * Then each round draws a chain of linked rows, opens live queries that depend on the chain, and changes two of its rows in one transaction.
 * Further transactions undo these changes, mix many changes, or come from a user. The queries stay open for some rounds.
 * test/support/drawn/README.md describes the generator and the model.
 */

/** About half of the rounds find two changes that alter a result. The other rounds send nothing. */
const roundCount = 45;
/** The queries of about five rounds. */
const maxOpenQueries = 24;

const toVariables = ({ filter }: DrawnQuery) => (filter === undefined ? {} : { filter: toApi(filter) });

/** A live query of one user, each of whose results must be one that the model has predicted. */
class OpenQuery {
  readonly user: User;
  readonly stop: () => void;
  readonly #query: DrawnQuery;
  /** The last result that was checked, and all later results. */
  #results: unknown[] = [];
  /** The prediction of the last check. */
  #previous: Value | undefined;

  constructor(client: LiveClient, user: User, query: DrawnQuery) {
    this.user = user;
    this.#query = query;
    const parse = ({ data, errors }: Result) =>
      errors === undefined ? query.parse(toMap(data)['result'] ?? null) : { errors };
    const receive = (result: Result) => {
      // On a busy machine, several transactions can overlap one run. A snapshot follows such a result.
      if (result.extensions?.['isSnapshot'] !== false) this.#results.push(parse(result));
    };
    this.stop = client.open(query.text, receive, toVariables(query));
  }

  /** Must be called before the first transaction, and after each. */
  async expectCurrent(sight: Sight): Promise<void> {
    const { text, predict } = this.#query;
    const about = `${this.user.name}: ${text} ${JSON.stringify(toVariables(this.#query))}`;
    const expected = predict(sight);
    const isExpected = (result: unknown) => isDeepStrictEqual(result, expected);
    // After a timeout, the assertion shows the difference.
    await waitFor(about, () => isExpected(this.#results.at(-1))).catch(() => {});
    expect(this.#results.at(-1), about).toEqual(expected);

    const states = [this.#previous, expected];
    const torn = this.#results.filter((result) => !states.some((state) => isDeepStrictEqual(result, state)));
    expect(torn, `A result that the database never had, ${about}`).toEqual([]);
    this.#results = this.#results.slice(-1);
    this.#previous = expected;
  }
}

/** The open queries of all users. Every second user gets patches. */
class OpenQueries {
  readonly #project: Project;
  readonly #clients = new Map<User, LiveClient>();
  readonly #queries: OpenQuery[] = [];

  constructor(project: Project) {
    this.#project = project;
  }

  /** Opens a query if the user may send it. */
  open(user: User, query: DrawnQuery): void {
    const project = this.#project;
    if (!query.isAllowed(project.sightOf({ user }))) return;
    const patches = this.#clients.size % 2 === 0;
    const client = this.#clients.get(user) ?? new LiveClient(project.getCaller(user.name), { patches });
    this.#clients.set(user, client);
    this.#queries.push(new OpenQuery(client, user, query));
  }

  /** Closes all queries but the latest. */
  keep(count: number): void {
    while (this.#queries.length > count) this.#queries.shift()?.stop();
  }

  async expectCurrent(): Promise<void> {
    for (const user of this.#clients.keys()) {
      const sight = this.#project.sightOf({ user });
      for (const query of this.#queries) if (query.user === user) await query.expectCurrent(sight);
    }
  }
}

async function commit(project: Project, { writer, writes, data }: Transaction): Promise<void> {
  const query = 'mutation ($calls: JSON!) { makeWritesBypassing(calls: $calls) }';
  expectNoErrors(
    await project.post(writer.actor.user, query, { calls: writes.map((write) => toCall(write)) }),
  );
  project.data = data;
}

/** Commits a transaction, whose changes reach the gateway in any order of their spaces. */
async function commitWithDelay(project: Project, transaction: Transaction): Promise<void> {
  const spaces = [...new Set(transaction.writes.map(({ space }) => space.name))];
  await delayLogs(project.cluster, project.dice.someOf(spaces, 0, 1));
  await commit(project, transaction);
  await project.expectData(transaction.data);
}

interface Play {
  readonly user: User;
  readonly queries: readonly DrawnQuery[];
  readonly changes: Iterable<Transaction>;
}

/** Opens only these queries, and commits the changes one by one. */
async function playAlone(
  project: Project,
  open: OpenQueries,
  { user, queries, changes }: Play,
): Promise<void> {
  for (const query of queries) open.open(user, query);
  await open.expectCurrent();
  for (const change of changes) {
    await commit(project, change);
    await open.expectCurrent();
  }
  open.keep(0);
  await project.expectData(project.data);
}

async function playSingleChanges(project: Project, open: OpenQueries, space: Space): Promise<void> {
  const gainedRight = drawGainedRight(project, space);
  if (gainedRight !== null) await playAlone(project, open, gainedRight);

  // Few users see a row together with its distant ancestors.
  const familyCount = space.fields.some(({ tree }) => tree === true) ? 4 : 1;
  for (const user of project.dice.someOf(project.declaration.users, familyCount, familyCount)) {
    const family = drawFamily(project, project.sightOf({ user }), space);
    if (family === null) continue;
    const queries = family.members.map(({ query }) => query);
    await playAlone(project, open, { user, queries, changes: drawDependencyChanges(project, family) });
  }
  for (const user of project.dice.shuffle(project.declaration.users)) {
    const page = await drawPage(project, project.sightOf({ user }), space);
    if (page === null) continue;
    return playAlone(project, open, { user, queries: [page.query], changes: drawPageChanges(project, page) });
  }
}

async function playRound(project: Project, open: OpenQueries): Promise<void> {
  const { dice, declaration } = project;
  const user = dice.oneOf(declaration.users);
  const sight = project.sightOf({ user });
  const chain = drawChain(dice, sight);
  if (chain === null) return;

  const queries = drawQueries(project, sight, chain);
  const linked = drawLinkedChanges(project, chain, { user, queries });
  if (linked === null) return;

  // Equal queries of two users must share a run only if the users have the same access.
  const otherUser = dice.oneOf(declaration.users);
  for (const query of queries) for (const each of new Set([user, otherUser])) open.open(each, query);
  open.keep(maxOpenQueries);
  await open.expectCurrent();

  const commitAndCompare = async (transaction: Transaction | null) => {
    if (transaction === null) return;
    await commitWithDelay(project, transaction);
    await open.expectCurrent();
  };
  await commitAndCompare(linked);
  await commitAndCompare(undoLinkedChanges(project, linked, { user, queries }));
  if (dice.chance(0.4)) await commitAndCompare(drawMixedChanges(project, chain));
  if (dice.chance(0.4)) {
    await writeOnce(project, { acceptedShare: 0.9 });
    await open.expectCurrent();
  }
}

/** The cases that the seeds have exercised so far. */
const exercised = new Set<string>();

test.each(listSeeds(suites.live))(
  'live queries show what the drawn rules allow after each transaction: seed %i',
  async (seed) => {
    const project = await Project.start(seed, drawDeclaration(seed, suites.live));
    const open = new OpenQueries(project);
    for (const space of project.declaration.spaces) await playSingleChanges(project, open, space);
    for (let round = 0; round < roundCount; round += 1) await playRound(project, open);
    expect(project.tally.size, 'the drawn cases').toBeGreaterThan(0);
    for (const name of project.tally.keys()) exercised.add(name);
  },
);

if (usesDefaultSeeds()) {
  test('the seeds have combined each two kinds of change in linked rows', () => {
    expect(listChangePairCases().filter((each) => !exercised.has(each))).toEqual([]);
  });

  test('the seeds have changed each kind of field on which a result depends, and the end of each kind of page', () => {
    const required = [...listDependencyCases(), ...listPageCases(), gainedRightCase];
    expect(required.filter((each) => !exercised.has(each))).toEqual([]);
  });
}
