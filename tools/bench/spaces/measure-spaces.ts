import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { alignColumns } from '../../../src/base/terminal.js';
import { readsAndWrites, writes, maxNewFields, type Shape } from '../../testkit/many-spaces.js';
import { percentile } from '../../testkit/percentile.js';
import { Traffic } from '../../testkit/traffic.js';
import type { ClusterOptions } from '../harness/bench-cluster.js';
import { LoadError, assertExamined } from '../harness/bench-targets.js';
import type { Output } from '../harness/compare.js';
import { StartedProject } from './started-project.js';

export interface SpacesPlan {
  /** The number of spaces in the large project. */
  readonly spaceCount: number;
  /** How often the requests are timed, a field is saved, and the leader is killed. */
  readonly rounds: number;
}

/** A project, and what has been measured of it. */
interface Subject {
  readonly project: StartedProject;
  /** The figures of all rounds, by the label of their line in the report. */
  readonly samples: Map<string, number[]>;
  /** The CPU time per time of the idle project, as last measured. It falls during the first minute after a start. */
  idleShare: number;
}

const smallShape: Shape = { spaceCount: 16, fieldCount: 12 };
/** The limits of a declaration. */
const maxFieldsInAll = 5_000;
const maxFieldsPerSpace = 100;
const idleMs = 4_000;
const warmUpMs = 8_000;
const roundMs = 2_000;
/** The last stage of a release, and the checks of a new leader, follow within this time. */
const aftermathMs = 5_000;
const writesPerSecond = 100;
/** The term of the first leader of a new replica set. */
const firstTerm = 2;

/** `npm run bench -- --spaces`. Resolves to the report. Rejects with LoadError if `start` exits, or refuses a saved field. */
export async function measureSpaces(
  plan: SpacesPlan,
  options: ClusterOptions,
  output: Output,
): Promise<string> {
  const { spaceCount, rounds } = plan;
  const largeShape = {
    spaceCount,
    fieldCount: Math.min(maxFieldsPerSpace, Math.floor(maxFieldsInAll / spaceCount)),
  };
  const create = (shape: Shape): Promise<StartedProject> => {
    const directory = join(options.directory, `${shape.spaceCount}-${shape.fieldCount}`);
    return StartedProject.create(shape, { ...options, directory, signal: output.signal });
  };
  const small: Subject = { project: await create(smallShape), samples: new Map(), idleShare: 0 };
  const large: Subject = { project: await create(largeShape), samples: new Map(), idleShare: 0 };
  // The speed of a machine changes within minutes, so the two projects take turns at each step.
  for (const { label, count, run } of listSteps(rounds)) {
    const takeTurns = async () => {
      for (let round = 0; round < count; round += 1) {
        await run(small);
        await run(large);
      }
    };
    await output.terminal.showProgress(`Measuring ${label}`, takeTurns());
  }

  const lines = Array.from(small.samples.keys(), (label) => {
    const figure = summarize(small, label);
    const other = summarize(large, label);
    return [label, formatFigure(figure), formatFigure(other), figure > 0 ? (other / figure).toFixed(2) : '-'];
  });
  const table = alignColumns([['', describe(smallShape), describe(largeShape), 'ratio'], ...lines]);
  return [
    '',
    ...table,
    '',
    'CPU time is that of start and its three nodes. That of a step is without what they use while idle.',
  ].join('\n');
}

const describe = ({ spaceCount, fieldCount }: Shape): string => `${spaceCount} spaces of ${fieldCount}`;

const formatFigure = (figure: number): string =>
  figure.toFixed(Number.isInteger(figure) || figure >= 100 ? 0 : 2);

function record({ samples }: Subject, label: string, figure: number): void {
  samples.set(label, [...(samples.get(label) ?? []), figure]);
}

/** Returns the worst round for a count of faults, and otherwise the median. */
function summarize({ samples }: Subject, label: string): number {
  const figures = samples.get(label) ?? [];
  return /elections|failed/.test(label) ? Math.max(...figures) : percentile(figures, 0.5);
}

const listSteps = (rounds: number) => [
  { label: 'the first start', count: 1, run: measureFirstStart },
  { label: 'saved fields', count: Math.min(rounds, maxNewFields - 1), run: measureSave },
  { label: 'the warm-up', count: 1, run: warmUp },
  { label: 'requests', count: 3 * rounds, run: measureRequests },
  { label: 'a saved field under load', count: 1, run: measureSaveUnderLoad },
  { label: 'killed leaders', count: rounds, run: measureKill },
  { label: 'the restart', count: 1, run: measureRestart },
];

function recordWork(subject: Subject, step: string, { durationMs, cpuMs, quietAfterMs }: Work): void {
  record(subject, `${step}, s`, durationMs / 1_000);
  record(subject, `${step}, CPU s`, (cpuMs - subject.idleShare * quietAfterMs) / 1_000);
}

function recordDisturbance(
  subject: Subject,
  step: string,
  { slowestMs, elections, failures }: Disturbance,
): void {
  record(subject, `${step}, slowest write ms`, slowestMs);
  record(subject, `${step}, elections`, elections);
  record(subject, `${step}, failed attempts`, failures);
}

async function measureFirstStart(subject: Subject): Promise<void> {
  const { project } = subject;
  const work = await measureStart(project);
  const furtherElections = (await project.readTerm()) - firstTerm;
  await measureIdle(subject);
  recordWork(subject, 'first start', work);
  record(subject, 'first start, further elections', furtherElections);
}

async function measureIdle(subject: Subject): Promise<void> {
  subject.idleShare = await measureCpuShare(subject.project, () => delay(idleMs));
  record(subject, 'idle, CPU ms per s', subject.idleShare * 1_000);
}

async function measureSave(subject: Subject): Promise<void> {
  const { project } = subject;
  await measureIdle(subject);
  const work = await measureWork(project, () => project.saveField(), await project.readCpuMs());
  recordWork(subject, 'saved field', work);
}

async function measureSaveUnderLoad(subject: Subject): Promise<void> {
  const { project } = subject;
  recordDisturbance(
    subject,
    'saved field under load',
    await disturbWrites(project, () => project.saveField()),
  );
}

async function measureKill(subject: Subject): Promise<void> {
  const { project } = subject;
  recordDisturbance(subject, 'killed leader', await disturbWrites(project, () => project.killLeader()));
}

async function measureRestart(subject: Subject): Promise<void> {
  const { project } = subject;
  const termBefore = await project.readTerm();
  await project.stop();
  recordWork(subject, 'restart', await measureStart(project));
  record(subject, 'restart, elections', (await project.readTerm()) - termBefore);
  await project.stop();
}

interface Work {
  /** Until the user can go on. */
  readonly durationMs: number;
  /** Until the background work has ended too. `cpuMs` is for this time. */
  readonly quietAfterMs: number;
  readonly cpuMs: number;
}

const measureStart = (project: StartedProject): Promise<Work> =>
  measureWork(project, () => project.start(), 0);

async function measureWork(
  project: StartedProject,
  step: () => Promise<void>,
  cpuMsBefore: number,
): Promise<Work> {
  const startedAt = performance.now();
  await step();
  const durationMs = performance.now() - startedAt;
  await project.waitUntilQuiet();
  const cpuMs = (await project.readCpuMs()) - cpuMsBefore;
  return { durationMs, quietAfterMs: performance.now() - startedAt, cpuMs };
}

/** Resolves to the CPU time per time. */
async function measureCpuShare(project: StartedProject, wait: () => Promise<unknown>): Promise<number> {
  const cpuMsBefore = await project.readCpuMs();
  const startedAt = performance.now();
  await wait();
  return ((await project.readCpuMs()) - cpuMsBefore) / (performance.now() - startedAt);
}

/** Resolves to the number of requests. */
async function saturate({ url }: StartedProject, durationMs: number): Promise<number> {
  const traffic = new Traffic(readsAndWrites, [url]);
  const count = await traffic.saturate(durationMs);
  await stopTraffic(traffic);
  return count;
}

async function warmUp({ project }: Subject): Promise<void> {
  await saturate(project, warmUpMs);
}

async function measureRequests(subject: Subject): Promise<void> {
  const { project } = subject;
  const cpuMsBefore = await project.readCpuMs();
  const count = await saturate(project, roundMs);
  record(subject, 'request, CPU ms', ((await project.readCpuMs()) - cpuMsBefore) / count);
}

interface Disturbance {
  readonly slowestMs: number;
  readonly failures: number;
  readonly elections: number;
}

/** Runs a step while writes arrive at a rate. */
async function disturbWrites(project: StartedProject, step: () => Promise<void>): Promise<Disturbance> {
  const termBefore = await project.readTerm();
  const traffic = new Traffic(writes, [project.url]);
  traffic.setRate(writesPerSecond);
  try {
    await delay(roundMs);
    await step();
    await delay(aftermathMs);
    await traffic.waitForOpenRequests();
  } finally {
    await stopTraffic(traffic);
  }
  const elections = (await project.readTerm()) - termBefore;
  await project.startMissingNodes();
  await project.waitUntilQuiet();
  return {
    slowestMs: Math.max(...traffic.arrivals.map(({ latencyMs }) => latencyMs)),
    failures: [...traffic.failures.values()].reduce((sum, count) => sum + count, 0),
    elections,
  };
}

async function stopTraffic(traffic: Traffic): Promise<void> {
  await traffic.stop();
  const [problem] = traffic.problems;
  if (problem !== undefined) throw new LoadError(`a request has failed: ${problem}`);
  const answered = traffic.arrivals.filter(({ latencyMs }) => latencyMs < Infinity);
  assertExamined('successful requests', answered.length);
}
