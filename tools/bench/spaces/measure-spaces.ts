import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { alignColumns } from '../../../src/base/terminal.js';
import { readsAndWrites, writes, type Shape } from '../../testkit/many-spaces.js';
import { percentile } from '../../testkit/percentile.js';
import { Traffic } from '../../testkit/traffic.js';
import type { ClusterOptions } from '../harness/bench-cluster.js';
import { LoadError } from '../harness/bench-targets.js';
import type { Output } from '../harness/compare.js';
import { StartedProject } from './started-project.js';

export interface SpacesPlan {
  /** The number of spaces in the large project. */
  readonly spaceCount: number;
  /** How often the requests are timed, and the leader is killed. */
  readonly rounds: number;
}

/** A label and a figure, for each line of the report. */
type Figures = Map<string, number>;

const smallShape: Shape = { spaceCount: 16, fieldCount: 12 };
/** The limits of a declaration. */
const maxFieldsInAll = 5_000;
const maxFieldsPerSpace = 100;
const idleMs = 10_000;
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
  const measure = async (shape: Shape): Promise<Figures> => {
    const directory = join(options.directory, `${shape.spaceCount}-${shape.fieldCount}`);
    const project = await StartedProject.create(shape, { ...options, directory, signal: output.signal });
    return output.terminal.showProgress(`Measuring ${describe(shape)}`, measureProject(project, rounds));
  };
  const small = await measure(smallShape);
  const large = await measure(largeShape);

  const lines = Array.from(small, ([label, figure]) => {
    const other = large.get(label) ?? NaN;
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

async function measureProject(project: StartedProject, rounds: number): Promise<Figures> {
  const firstStart = await measureStart(project);
  const furtherElections = (await project.readTerm()) - firstTerm;
  const idleShare = await measureCpuShare(project, () => delay(idleMs));
  const toStepSeconds = ({ cpuMs, quietAfterMs }: Work) => (cpuMs - idleShare * quietAfterMs) / 1_000;

  const save = await measureWork(project, () => project.saveField(), await project.readCpuMs());
  const requestMs = await measureRequests(project, rounds);
  const release = await disturbWrites(project, () => project.saveField());
  const kills: Disturbance[] = [];
  while (kills.length < rounds) kills.push(await disturbWrites(project, () => project.killLeader()));

  const termBeforeRestart = await project.readTerm();
  await project.stop();
  const restart = await measureStart(project);
  const restartElections = (await project.readTerm()) - termBeforeRestart;
  await project.stop();

  return new Map([
    ['first start, s', firstStart.durationMs / 1_000],
    ['first start, CPU s', toStepSeconds(firstStart)],
    ['first start, further elections', furtherElections],
    ['restart, s', restart.durationMs / 1_000],
    ['restart, CPU s', toStepSeconds(restart)],
    ['restart, elections', restartElections],
    ['idle, CPU ms per s', idleShare * 1_000],
    ['request, CPU ms', requestMs],
    ['saved field, s', save.durationMs / 1_000],
    ['saved field, CPU s', toStepSeconds(save)],
    ['saved field under load, slowest write ms', release.slowestMs],
    ['saved field under load, elections', release.elections],
    [
      'killed leader, slowest write ms',
      percentile(
        kills.map(({ slowestMs }) => slowestMs),
        0.5,
      ),
    ],
    ['killed leader, most elections', Math.max(...kills.map(({ elections }) => elections))],
    ['failed attempts to write', [release, ...kills].reduce((sum, { failures }) => sum + failures, 0)],
  ]);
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

/** Resolves to the median CPU time of a request. */
async function measureRequests(project: StartedProject, rounds: number): Promise<number> {
  const traffic = new Traffic(readsAndWrites, [project.url]);
  await traffic.saturate(warmUpMs);
  const costs: number[] = [];
  while (costs.length < rounds) {
    const cpuMsBefore = await project.readCpuMs();
    const count = await traffic.saturate(roundMs);
    costs.push(((await project.readCpuMs()) - cpuMsBefore) / count);
  }
  await stopTraffic(traffic);
  return percentile(costs, 0.5);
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
}
