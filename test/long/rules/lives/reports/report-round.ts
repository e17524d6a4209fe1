import { expect } from 'vitest';
import { removeExpiredRowsScript, setClockScript } from '../../../../../src/testing/task-scripts.js';
import { waitFor } from '../../../../../tools/testkit/wait-for.js';
import { onLeader } from '../../../../support/changes.js';
import { createGate } from '../../../../support/task-probe.js';
import { isKindIdle } from '../../../tasks/project.js';
import { admin, users, type Life } from '../life.js';
import type { Report, ReportChange } from './report-life.js';

/** Resolves to a line that says what it did. */
type ReportStep = (life: Life) => Promise<string>;

const dayMs = 86_400_000;
const writesPerRound = 3;
const maxRows = 8;

const drawValues = ({ reports }: Life) => ({
  title: `report ${reports.random.between(0, 1e9)}`,
  endsOn: reports.chance(0.6) ? reports.data.day + reports.random.between(1, 2) : null,
});

/** The time is between two days of the life, so that the real time decides nothing. */
const toInput = ({ title, endsOn }: Pick<Report, 'title' | 'endsOn'>): string =>
  `title: "${title}", endsAt: ${JSON.stringify(endsOn && new Date(Date.now() + (endsOn - 0.5) * dayMs))}`;

async function mutate(life: Life, tenant: string, call: string) {
  const caller = life.callerFor(users.find((user) => user.tenant === tenant) ?? admin);
  const { data, errors = [] } = await caller.post<{ result: { report: { id: string } } | null }>(
    `mutation { result: ${call} { report { id } } }`,
  );
  return { id: Number(data?.result?.report.id), codes: errors.map(({ extensions }) => extensions.code) };
}

/** Often takes the id of the report that was removed last. */
const addReport: ReportStep = async (life) => {
  const { reports } = life;
  const tenant = reports.random.pick(['a', 'b']);
  const values = drawValues(life);
  const removal = reports.chance(0.6)
    ? [...reports.data.latest.values()].findLast(({ after }) => after === null)
    : undefined;
  const call = `addReport(input: { ${removal ? `id: ${removal.id}, ` : ''}${toInput(values)} })`;
  const { id, codes } = await mutate(life, tenant, call);

  const mayBeRefused =
    removal !== undefined && removal.before?.tenant !== tenant && reports.pending.length > 0;
  if (mayBeRefused && codes.join() === 'REPORT_EXISTS') return `${tenant} cannot ${call}`;
  expect(codes, call).toEqual([]);
  reports.put(id, { id, tenant, ...values });
  return `${tenant} ${call} as ${id}`;
};

const changeReport: ReportStep = async (life) => {
  const { reports } = life;
  const stored = reports.pick(reports.rows);
  if (stored === undefined) return addReport(life);
  const { id, tenant } = stored;
  const after = reports.chance(0.5) ? null : { ...stored, ...drawValues(life) };
  const call =
    after === null
      ? `removeReport(input: { id: ${id} })`
      : `updateReport(input: { id: ${id}, ${toInput(after)} })`;
  expect((await mutate(life, tenant, call)).codes, call).toEqual([]);
  reports.put(id, after);
  return `${tenant} ${call}`;
};

async function setClocks({ cluster, reports }: Life): Promise<void> {
  for (const node of cluster.names)
    await cluster.evaluate(node, setClockScript, { tasks: reports.data.day * dayMs, stamps: 0 });
}

const passDay: ReportStep = async (life) => {
  const { reports } = life;
  reports.data.day += 1;
  await setClocks(life);
  await onLeader(life.cluster, removeExpiredRowsScript);
  for (const report of reports.rows) if (reports.isDue(report)) reports.put(report.id, null);
  return `day ${reports.data.day} begins`;
};

/** Undoes one update whose former time has passed, and one whose former time has not. */
async function undoUpdate(life: Life, story: string[]): Promise<void> {
  const { reports } = life;
  const classify = ({ before }: ReportChange) => (reports.isDue(before) ? 'due' : 'in time');
  const change = [...reports.data.latest.values()].find(
    (each) => each.before?.endsOn != null && each.after !== null && !reports.undone.has(classify(each)),
  );
  if (change === undefined) return;
  reports.undone.add(classify(change));

  const { data } = await life
    .callerFor(admin)
    .post<{ reportHistory: { nodes: { transaction: string }[] } }>(
      `{ reportHistory(id: ${change.id}, first: 1) { nodes { transaction } } }`,
    );
  const transaction = String(data?.reportHistory.nodes[0]?.transaction);
  const { isOk, output } = await life.run(['undo', 'reports', '--transaction', transaction, '--apply']);
  story.push(`  undo reports\n${output}`);
  expect(isOk, 'An undo succeeds unless its report would expire').toBe(!reports.isDue(change.before));
  if (isOk) reports.put(change.id, change.before);
}

const sortById = <Item extends { readonly id?: unknown }>(items: readonly Item[]): Item[] =>
  items.toSorted((a, b) => Number(a.id) - Number(b.id));

/** Each change must have had one task, in the order of its row, and no task may have found the row of another tenant. */
async function compareTasks({ cluster, reports }: Life): Promise<void> {
  await waitFor('the tasks have ended', () => onLeader(cluster, isKindIdle, 'onReport'), {
    timeoutMs: 30_000,
  });
  const calls = reports.probe.calls.splice(0).filter(({ name }) => name === 'ended');
  // An election can repeat an attempt.
  const inputsByTask = new Map(calls.map(({ id, input }) => [id, input]));
  const expected = reports.pending.splice(0).map(({ id, before, after }) => {
    const tenant = (after ?? before)?.tenant;
    return { id, before: before?.title, after: after?.title, tenant, reached: tenant };
  });
  expect(sortById([...inputsByTask.values()]), 'The tasks of the reports').toEqual(sortById(expected));
}

/** For restored nodes, which begin with the real time, and paused. */
export async function resumeReports(life: Life): Promise<void> {
  await setClocks(life);
  await onLeader(life.cluster, `require('records.tasks.pause').finish()`);
}

/** Makes a few changes while their tasks wait, and compares the tasks and the rows with the model. Rejects with the first difference. */
export async function runReportRound(life: Life, story: string[]): Promise<void> {
  const { reports } = life;
  const gate = createGate();
  reports.probe.behave = () => gate.promise;
  try {
    if (reports.chance(0.3)) story.push(`  ${await passDay(life)}`);
    await undoUpdate(life, story);
    for (let count = 0; count < writesPerRound; count += 1) {
      const step = reports.rows.length < maxRows && reports.chance(0.5) ? addReport : changeReport;
      story.push(`  ${await step(life)}`);
    }
  } finally {
    gate.resolve();
  }

  await compareTasks(life);
  const nodes = sortById(reports.rows).map(({ id, tenant, title }) => ({ id: String(id), tenant, title }));
  expect(await life.callerFor(admin).post('{ reports { nodes { id tenant title } } }')).toEqual({
    data: { reports: { nodes } },
  });
}
