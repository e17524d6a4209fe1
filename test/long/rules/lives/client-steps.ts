import { expect } from 'vitest';
import { chosenIds } from './comparison.js';
import { camelCase, listDeclaredFields, nameApi, type TaskField } from './design.js';
import { admin, users, type Life } from './life.js';
import { listFractions, put, removeProject, type Task, type User } from './model.js';

/* What clients do. A step resolves to a line that says what it did, or begins with "refused". */

export type Step = (life: Life) => Promise<string>;

/** Keeps the lists within one page. */
const maxRows = { projects: 8, tasks: 25 };

const pickUser = (life: Life): User => life.random.pick(users);

/** Resolves to the id of the written row; to null if a rule or a stored row has refused the mutation. */
async function mutate(life: Life, user: User, { verb, space, input }: Mutation): Promise<number | null> {
  const { one, type } = nameApi(space);
  const inputType = `${verb.charAt(0).toUpperCase()}${verb.slice(1)}${type}Input`;
  const query = `mutation ($input: ${inputType}!) { result: ${verb}${type}(input: $input) { row: ${one} { id } } }`;
  const { data, errors } = await life
    .callerFor(user)
    .post<{ result: { row: { id: string } } }>(query, { input });
  if (errors === undefined) return Number(data?.result.row.id);
  for (const error of errors)
    expect(error).toMatchObject({
      extensions: { code: expect.stringMatching(/_(EXISTS|NOT_FOUND|FORBIDDEN)$/) },
    });
  return null;
}

interface Mutation {
  readonly verb: 'add' | 'update' | 'remove';
  readonly space: string;
  readonly input: object;
}

function expectNewId(life: Life, name: string): void {
  expect([...life.generatedIds]).not.toContain(name);
  life.generatedIds.add(name);
}

const describeWrite = (user: User, what: string, id: number | null): string =>
  id === null ? `refused: ${user.sub} ${what}` : `${user.sub} ${what} as ${id}`;

export const addProject: Step = async (life) => {
  const { rows } = life.data.projects;
  const user = pickUser(life);
  const isGenerated = rows.size < maxRows.projects && life.chance(0.15);
  const free = chosenIds.projects.filter((id) => !rows.has(id));
  const chosen = isGenerated ? undefined : (life.pick(free) ?? life.random.pick(chosenIds.projects));
  const tenant = user.tenant ?? life.random.pick(['a', 'b']);
  const name = `project ${life.nextNumber()}`;
  const input = { id: chosen, name, ...(user === admin && { tenant }) };
  const id = await mutate(life, user, { verb: 'add', space: 'projects', input });
  if (id !== null) {
    expect(rows.has(id)).toBe(false);
    if (isGenerated) expectNewId(life, `projects ${id}`);
    put(life.data.projects, id, { id, serial: life.nextNumber(), tenant, name });
  }
  return describeWrite(user, `adds the project ${JSON.stringify(input)}`, id);
};

/** Mostly a row that the user sees. */
function pickId(life: Life, user: User, space: 'projects' | 'tasks'): number {
  const sight = life.sightOf(life.chance(0.85) ? user : admin);
  return life.pick<{ id: number }>(sight[space])?.id ?? 1;
}

export const changeProject: Step = async (life) => {
  const user = pickUser(life);
  const id = pickId(life, user, 'projects');
  const project = life.sightOf(user).projects.find((each) => each.id === id);
  const verb = life.chance(0.6) ? 'remove' : 'update';
  const values = {
    name: `project ${life.nextNumber()}`,
    ...(user === admin && { tenant: life.random.pick(['a', 'b']) }),
  };
  const result = await mutate(life, user, {
    verb,
    space: 'projects',
    input: verb === 'remove' ? { id } : { id, ...values },
  });
  if (result !== null) {
    const stored = project ?? expect.unreachable('A hidden project was written');
    if (verb === 'remove') removeProject(life.data, id);
    else put(life.data.projects, id, { ...stored, ...values });
  }
  return describeWrite(user, `${verb}s the project ${id} ${JSON.stringify(values)}`, result);
};

/** A value for each declared field. Each has a new title, so that every update is a change. */
function drawTask(life: Life, user: User, stored?: Task): Omit<Task, 'id'> {
  const { design, data } = life;
  const project = pickId(life, user, 'projects');
  const number = life.nextNumber();
  // A fraction stands in the way of another type, so few tasks get one.
  const hasFraction = design.creditType === 'number' && life.chance(0.3) && listFractions(data).length === 0;
  return {
    project,
    projectSerial: data.projects.rows.get(project)?.serial ?? 0,
    review: life.chance(0.5) ? pickId(life, user, 'projects') : null,
    owner: user === admin ? pickUser(life).sub : (stored?.owner ?? user.sub),
    title: `task ${number}`,
    credit: hasFraction ? number + 0.5 : number,
    note: design.note === 'declared' ? `note ${number}` : (stored?.note ?? null),
  };
}

function toInput({ design }: Life, task: Omit<Task, 'id'>): object {
  const toEntry = (field: TaskField) => [camelCase(design.fields[field].name), task[field]];
  return Object.fromEntries(listDeclaredFields(design).map(toEntry));
}

/** Stores a task that the product has accepted, if the user was allowed to write it. */
function acceptTask(life: Life, user: User, task: Task): void {
  const sight = life.sightOf(user);
  const stored = life.data.tasks.rows.get(task.id);
  const visibleProjects = sight.projects.map(({ id }) => id);
  for (const reference of ['project', 'review'] as const) {
    const target = task[reference];
    if (target !== null && target !== stored?.[reference]) expect(visibleProjects).toContain(target);
  }
  expect([stored ?? task, task].map((version) => sight.seesTask(version))).toEqual([true, true]);
  expect([sight.mayGiveOwner(task, stored), sight.mayGiveNote(task, stored)]).toEqual([true, true]);
  put(life.data.tasks, task.id, task);
}

export const addTask: Step = async (life) => {
  const { rows } = life.data.tasks;
  const user = pickUser(life);
  const isGenerated = rows.size < maxRows.tasks && life.chance(0.3);
  const free = chosenIds.tasks.filter((id) => !rows.has(id));
  const values = drawTask(life, user);
  const input = { id: isGenerated ? undefined : (life.pick(free) ?? 1), ...toInput(life, values) };
  const id = await mutate(life, user, { verb: 'add', space: life.design.tasks.name, input });
  if (id !== null) {
    expect(rows.has(id)).toBe(false);
    if (isGenerated) expectNewId(life, `tasks ${id}`);
    acceptTask(life, user, { id, ...values });
  }
  return describeWrite(user, `adds the task ${JSON.stringify(input)}`, id);
};

export const updateTask: Step = async (life) => {
  const user = pickUser(life);
  const id = pickId(life, user, 'tasks');
  const values = drawTask(life, user, life.data.tasks.rows.get(id));
  const input = { id, ...toInput(life, values) };
  const result = await mutate(life, user, { verb: 'update', space: life.design.tasks.name, input });
  if (result !== null) acceptTask(life, user, { id, ...values });
  return describeWrite(user, `updates the task ${JSON.stringify(input)}`, result);
};

export const removeTask: Step = async (life) => {
  const fraction = life.pick(listFractions(life.data));
  const user = fraction === undefined ? pickUser(life) : admin;
  const id = fraction?.id ?? pickId(life, user, 'tasks');
  const result = await mutate(life, user, { verb: 'remove', space: life.design.tasks.name, input: { id } });
  if (result !== null) {
    expect(life.sightOf(user).tasks.map((task) => task.id)).toContain(id);
    put(life.data.tasks, id, null);
  }
  return describeWrite(user, `removes the task ${id}`, result);
};

interface ImportSummary {
  readonly outcome: string;
  readonly added: number;
  readonly updated: number;
  readonly problems: readonly { readonly line: number | null }[];
}

export const importTasks: Step = async (life) => {
  const { rows } = life.data.tasks;
  const user = pickUser(life);
  const ids = chosenIds.tasks.filter(() => life.chance(0.5));
  const tasks = (ids.length > 0 ? ids : [1]).map((id) =>
    Object.assign({ id }, drawTask(life, user, rows.get(id))),
  );
  const body = tasks.map((task) => `${JSON.stringify({ id: task.id, ...toInput(life, task) })}\n`).join('');
  const options = ['upsert', 'skip-invalid'].filter(() => life.chance(0.7)).join('&');
  const { url, headers } = life.callerFor(user);
  const response = await fetch(new URL(`/import/${life.design.tasks.name}.jsonl?${options}`, url), {
    method: 'POST',
    headers: { ...headers, 'content-type': 'application/x-ndjson' },
    body,
  });
  const summary: ImportSummary = JSON.parse(await response.text());
  const what = `${user.sub} imports with ${options}:\n${body}${JSON.stringify(summary)}`;
  if (summary.outcome === 'refused') return `refused: ${what}`;

  const written = tasks.filter((_, at) => summary.problems.every(({ line }) => line !== at + 1));
  const updated = written.filter(({ id }) => rows.has(id)).length;
  expect(summary).toMatchObject({ outcome: 'imported', added: written.length - updated, updated });
  if (!options.includes('upsert')) expect(updated).toBe(0);
  // Rules see the rows from before a batch, so the model checks only the stored ones.
  const sight = life.sightOf(user);
  expect(
    written.filter((task) => !sight.seesTask(rows.get(task.id) ?? task) || !sight.seesTask(task)),
  ).toEqual([]);
  const mayGiveFields = (task: Task, stored = rows.get(task.id)) =>
    // An import leaves out an owner that stays the same.
    (task.owner === stored?.owner || sight.mayGiveOwner(task, stored)) && sight.mayGiveNote(task, stored);
  expect(written.filter((task) => !mayGiveFields(task))).toEqual([]);
  for (const task of written) put(life.data.tasks, task.id, task);
  return what;
};
