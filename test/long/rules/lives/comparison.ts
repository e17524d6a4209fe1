import { isDeepStrictEqual } from 'node:util';
import { expect } from 'vitest';
import { waitFor } from '../../../../tools/testkit/wait-for.js';
import type { Caller } from '../../../support/callers.js';
import { LiveClient, type Result } from '../../changes/live/live-client.js';
import { camelCase, listDeclaredFields, nameApi, nameTaskList, type Design, type Naming } from './design.js';
import { admin, users, type Life } from './life.js';
import { showProject, type Change, type Shown, type ShownChange, type Sight, type User } from './model.js';

/* Compares all that each user can read with the model. Aliases give the responses the names of the model. */

/** The ids that users choose, and so reuse. */
export const chosenIds = { projects: [1, 2, 3], tasks: [1, 2, 3, 4, 5, 6] } as const;

const projectSelection = 'id tenant name';

/** An old client uses the former name while that is declared. */
const pickName = (life: Life, { name, former }: Naming): string =>
  former !== null && life.chance(0.5) ? former : name;

function selectTask(life: Life): string {
  const { design } = life;
  const fields = listDeclaredFields(design).map(
    (field) => `${field}: ${camelCase(pickName(life, design.fields[field]))}`,
  );
  return `id ${fields.join(' ')}`;
}

function selectLists(life: Life): string {
  const { design } = life;
  return `{
    projects(first: 50) { totalCount nodes { ${projectSelection} tasks: ${camelCase(nameTaskList(design))}(first: 50) { nodes { id } } } }
    tasks: ${nameApi(pickName(life, design.tasks)).many}(first: 200) { totalCount nodes { ${selectTask(life)} } }
  }`;
}

function predictLists(sight: Sight): object {
  const { projects, tasks } = sight;
  const listTasks = (project: number) =>
    tasks.filter((task) => task.project === project).map(({ id }) => ({ id: String(id) }));
  return {
    projects: {
      totalCount: projects.length,
      nodes: projects.map((project) =>
        Object.assign({ tasks: { nodes: listTasks(project.id) } }, showProject(project)),
      ),
    },
    tasks: { totalCount: tasks.length, nodes: tasks.map((task) => sight.showTask(task)) },
  };
}

async function compareReadsById(life: Life, user: User): Promise<void> {
  const sight = life.sightOf(user);
  const { one } = nameApi(pickName(life, life.design.tasks));
  const selections: string[] = [];
  const expected: Record<string, Shown | null> = {};
  for (const id of new Set([...chosenIds.projects, ...life.data.projects.rows.keys()])) {
    const project = sight.projects.find((each) => each.id === id);
    selections.push(`project${id}: project(id: ${id}) { ${projectSelection} }`);
    expected[`project${id}`] = project === undefined ? null : showProject(project);
  }
  for (const id of new Set([...chosenIds.tasks, ...life.data.tasks.rows.keys()])) {
    const task = sight.tasks.find((each) => each.id === id);
    selections.push(`task${id}: ${one}(id: ${id}) { ${selectTask(life)} }`);
    expected[`task${id}`] = task === undefined ? null : sight.showTask(task);
  }
  expect(await life.callerFor(user).post(`{ ${selections.join(' ')} }`)).toEqual({ data: expected });
}

interface HistoryEntry extends ShownChange {
  readonly transaction: string;
}

interface HistoryData {
  readonly history: { readonly nodes: readonly HistoryEntry[]; readonly nextCursor: string | null };
}

/** The newest first. A value that today's type lacks is null, with an error. */
async function readHistory(
  caller: Caller,
  field: string,
  selection: string,
): Promise<readonly HistoryEntry[]> {
  const query = `query ($after: String) { history: ${field}(first: 40, after: $after) {
    nextCursor nodes { kind id transaction before { ${selection} } after { ${selection} } } } }`;
  const entries: HistoryEntry[] = [];
  let after: string | null = null;
  do {
    const response: Awaited<ReturnType<typeof caller.post<HistoryData>>> = await caller.post<HistoryData>(
      query,
      { after },
    );
    const others = response.errors?.filter(({ extensions }) => extensions.code !== 'INVALID_STORED_VALUE');
    expect(others ?? []).toEqual([]);
    entries.push(...(response.data?.history.nodes ?? []));
    after = response.data?.history.nextCursor ?? null;
  } while (after !== null);
  return entries;
}

/** The order of the rows of one transaction is not promised, that of the changes of one row is. */
const groupByRow = (changes: readonly ShownChange[]): readonly ShownChange[] =>
  changes
    .map(({ kind, id, before, after }) => ({ kind, id, before, after }))
    .toSorted((a, b) => Number(a.id) - Number(b.id));

function withoutInvalidValues(change: ShownChange, { creditType }: Design): ShownChange {
  const ifValid = (row: Shown | null) =>
    row === null || creditType === 'number' || Number.isInteger(row['credit'])
      ? row
      : { ...row, credit: null };
  return { ...change, before: ifValid(change.before), after: ifValid(change.after) };
}

async function compareHistories(life: Life, user: User): Promise<void> {
  const { design, data } = life;
  const sight = life.sightOf(user);
  const caller = life.callerFor(user);
  const projects = await readHistory(caller, 'projectHistory', projectSelection);
  const tasks = await readHistory(
    caller,
    `${nameApi(pickName(life, design.tasks)).one}History`,
    selectTask(life),
  );
  expect(groupByRow(projects.toReversed())).toEqual(groupByRow(sight.projectHistory));
  const expectedTasks = sight.taskHistory.map((change) => withoutInvalidValues(change, design));
  expect(groupByRow(tasks.toReversed())).toEqual(groupByRow(expectedTasks));
  if (user !== admin) return;
  noteTransactions(data.projects.log, projects);
  noteTransactions(data.tasks.log, tasks);
}

/** Pairs the changes of each row with its entries, from the newest on. */
function noteTransactions(log: readonly Change<unknown>[], entries: readonly HistoryEntry[]): void {
  for (const [index, change] of log.entries()) {
    const laterCount = log.slice(index + 1).filter(({ id }) => id === change.id).length;
    const entriesOfRow = entries.filter(({ id }) => id === String(change.id));
    change.transaction ??= entriesOfRow[laterCount]?.transaction ?? null;
  }
}

async function compareExport(life: Life, user: User): Promise<void> {
  const { design } = life;
  const sight = life.sightOf(user);
  const lowestCredit = life.pick([...life.data.tasks.rows.values()])?.credit ?? 0;
  const columns = listDeclaredFields(design).map((field) => ({
    field,
    name: camelCase(pickName(life, design.fields[field])),
  }));
  const parameters = new URLSearchParams({
    filter: JSON.stringify({ [camelCase(pickName(life, design.fields.credit))]: { gte: lowestCredit } }),
    columns: ['id', ...columns.map(({ name }) => name)].join(),
  });
  const { url, headers } = life.callerFor(user);
  const path = `/export/${pickName(life, design.tasks)}.jsonl?${parameters.toString()}`;
  const text = await (await fetch(new URL(path, url), { headers })).text();

  const matching = sight.tasks.filter(({ credit }) => credit >= lowestCredit);
  const lines = matching.map((task) => {
    const shown = sight.showTask(task);
    const visible = columns.filter(({ field }) => field !== 'note' || sight.seesNote(task));
    const values = Object.fromEntries(visible.map(({ field, name }) => [name, shown[field]]));
    return `${JSON.stringify({ id: shown['id'], ...values })}\n`;
  });
  expect(text).toBe(lines.join(''));
}

/** A live query of the lists, which stays open for as long as the gateway accepts it. */
class OpenQuery {
  readonly caller: Caller;
  readonly #selection: string;
  readonly #results: readonly Result[];
  readonly #hasNote: boolean;
  readonly stop: () => void;

  constructor(life: Life, user: User, client: LiveClient) {
    this.caller = life.callerFor(user);
    this.#selection = selectLists(life);
    this.#hasNote = life.design.note === 'declared';
    const { results, stop } = client.live(this.#selection);
    this.#results = results;
    this.stop = stop;
  }

  /** Resolves to false if a release has made the query invalid, which must then have ended. */
  async compare(sight: Sight): Promise<boolean> {
    const fresh = await this.caller.post(this.#selection);
    if (fresh.data == null) {
      await waitFor('the invalid live query has ended', () => this.#results.at(-1)?.errors !== undefined);
      return false;
    }
    const expected = JSON.parse(
      JSON.stringify(predictLists(sight), (key, value) =>
        key === 'note' && !this.#hasNote ? undefined : value,
      ),
    );
    const isCurrent = () => isDeepStrictEqual(this.#results.at(-1)?.data, expected);
    // The expectation shows the difference.
    await waitFor('the live query is current', isCurrent).catch(() => {});
    expect(this.#results.at(-1)).toEqual({ data: expected });
    return true;
  }
}

export class Comparison {
  readonly #life: Life;
  readonly #clients = new Map<Caller, LiveClient>();
  readonly #queries = new Map<User, OpenQuery>();

  constructor(life: Life) {
    this.#life = life;
  }

  /** Rejects with the first difference. */
  async run(): Promise<void> {
    const life = this.#life;
    for (const user of users) {
      const sight = life.sightOf(user);
      try {
        expect(await life.callerFor(user).post(selectLists(life))).toEqual({ data: predictLists(sight) });
        await compareReadsById(life, user);
        await compareHistories(life, user);
        await compareExport(life, user);
        await this.#compareLive(user, sight);
      } catch (error) {
        if (error instanceof Error) error.message = `For ${user.sub}: ${error.message}`;
        throw error;
      }
    }
  }

  async #compareLive(user: User, sight: Sight): Promise<void> {
    const caller = this.#life.callerFor(user);
    const open = this.#queries.get(user);
    if (open?.caller === caller && (await open.compare(sight))) return;
    open?.stop();
    const client = this.#clients.get(caller) ?? new LiveClient(caller);
    this.#clients.set(caller, client);
    const query = new OpenQuery(this.#life, user, client);
    this.#queries.set(user, query);
    expect(await query.compare(sight)).toBe(true);
  }
}
