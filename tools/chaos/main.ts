import { randomInt } from 'node:crypto';
import { mkdir, mkdtemp, readdir, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { OperatorError } from '../../src/base/errors.js';
import { type Shutdown, readOrReport, runCommand } from '../../src/cli/run-command.js';
import { type Terminal, openTerminal } from '../../src/base/terminal.js';
import { assertCanArchive } from '../testkit/archive/commands.js';
import { type ChaosArguments, parseArguments, usage } from './arguments.js';
import { type Verdict, judge } from './checks/check.js';
import { withRoomFor } from './drill/ballast.js';
import { evaluate } from './evaluation.js';
import { type Target, findBinary, findRunningCluster, startPrivateCluster } from './open-cluster.js';
import { type OverloadPlan, runOverloadTrial } from './overload/overload-trial.js';
import { renderChecks, renderReport, renderSummary } from './report.js';
import { summarize } from './results.js';
import { type Run, type RunPlan, runFaults } from './run.js';
import { type ScanPlan, runScanTrial } from './scans/scan-trial.js';
import { tarantool3Kinds } from './faults/schedule.js';

/** `npm run chaos`, and `npm run drill` with `drill` as the first argument. */
await runCommand(async (shutdown) => {
  const { signal } = shutdown;
  const terminal = openTerminal(process.stdout, process.env);
  const [, , first, ...others] = process.argv;
  const [mode, args] =
    first === 'drill' ? (['drill', others] as const) : (['chaos', process.argv.slice(2)] as const);
  const wanted = await readOrReport(() => parseArguments(mode, args, () => randomInt(2 ** 32)));
  if (wanted === null) return 2;
  if (wanted.kind === 'help') {
    terminal.say(usage[mode]);
    return 0;
  }
  if (wanted.plan.mode === 'scans' || wanted.plan.mode === 'overload')
    return runTrial({ ...wanted, plan: wanted.plan }, terminal, signal);
  const { json } = wanted;
  const plan = await fitToEngine(wanted.plan, terminal, signal);
  if (plan.mode === 'chaos')
    terminal.say(`Seed ${plan.seed}, ${plan.durationMs / 60_000} min of ${plan.kinds.join(', ')}`);
  const directory = await createDirectory(wanted.directory);
  let isEvidence = wanted.directory !== null;
  try {
    const target = await openTarget(plan, { terminal, shutdown, directory });
    const progress = { describe: () => 'starting the gateway' };
    const running = runFaults({ plan, target, directory, signal, progress });
    const run = await terminal
      .showProgress(() => progress.describe(), running)
      .catch((error: unknown) => {
        isEvidence ||= !signal.aborted;
        if (isEvidence) terminal.say(`The logs are in ${directory}`);
        throw error;
      });
    const checks = evaluate(run);
    const results = summarize(run, checks);
    terminal.say(renderReport(run, results, checks, terminal.paint));
    if (json !== null) await writeFile(json, `${JSON.stringify(results, null, 2)}\n`);
    isEvidence ||= !results.passed;
    if (isEvidence) {
      await writeEvidence(directory, run, checks);
      terminal.say(`History, faults, checks and logs are in ${directory}`);
    }
    if (run.remainingRows !== 0)
      terminal.say(
        `${run.remainingRows ?? 'Some'} employees whose names begin with "Chaos" remain in the cluster`,
      );
    terminal.say(renderSummary(results, terminal.paint));
    return results.passed ? 0 : 1;
  } finally {
    if (!isEvidence) await rm(directory, { recursive: true, force: true });
  }
});

/** Resolves to the exit code. */
async function runTrial(
  wanted: ChaosArguments<ScanPlan | OverloadPlan>,
  terminal: Terminal,
  signal: AbortSignal,
): Promise<number> {
  const { plan, json } = wanted;
  const tarantool = await findBinary(terminal, signal);
  const directory = await createDirectory(wanted.directory);
  if (plan.mode === 'scans')
    terminal.say(`Seed ${plan.seed}, ${plan.durationMs / 60_000} min of scans, in ${directory}`);
  const options = { tarantool, directory, terminal, signal };
  const unjudged = await (plan.mode === 'scans'
    ? runScanTrial(plan, options)
    : runOverloadTrial(plan, options));
  const checks = unjudged.map(judge);
  const passed = checks.every(({ hasPassed }) => hasPassed);
  const results = `${JSON.stringify({ mode: plan.mode, passed, checks }, null, 2)}\n`;
  terminal.say(renderChecks(checks, terminal.paint).join('\n'));
  if (json !== null) await writeFile(json, results);
  if (passed && wanted.directory === null) await rm(directory, { recursive: true, force: true });
  else await writeFile(join(directory, 'checks.json'), results);
  terminal.say(
    passed
      ? terminal.paint('green', 'Passed')
      : terminal.paint('red', `Failed: checks and logs are in ${directory}`),
  );
  return passed ? 0 : 1;
}

/** Leaves out the faults that the engine is not meant to handle. Rejects with OperatorError if none remains, or if the engine lacks what an option needs. */
async function fitToEngine(plan: RunPlan, terminal: Terminal, signal: AbortSignal): Promise<RunPlan> {
  if (plan.mode === 'drill') {
    if (plan.measuresLimit) await assertTarantool3('--limit', terminal, signal);
    return plan;
  }
  if (plan.hasArchive) assertCanArchive(await findBinary(terminal, signal));
  if (plan.hasRebuild) await assertTarantool3('--rebuild', terminal, signal);
  const omitted = plan.kinds.filter((kind) => tarantool3Kinds.includes(kind));
  if (omitted.length === 0) return plan;
  const { engine } = await findBinary(terminal, signal);
  if (engine === 'tarantool3') return plan;

  const problem = `${omitted.join(', ')} need Tarantool 3: name its binary in TARANTOOL`;
  const kinds = plan.kinds.filter((kind) => !omitted.includes(kind));
  if (kinds.length === 0) throw new OperatorError('No fault can be injected', [problem]);
  terminal.say(problem);
  return { ...plan, kinds };
}

async function assertTarantool3(option: string, terminal: Terminal, signal: AbortSignal): Promise<void> {
  if ((await findBinary(terminal, signal)).engine === 'tarantool3') return;
  throw new OperatorError(`${option} needs Tarantool 3`, ['name its binary in TARANTOOL']);
}

interface OpenOptions {
  readonly terminal: Terminal;
  readonly shutdown: Shutdown;
  readonly directory: string;
}

async function openTarget(plan: RunPlan, { terminal, shutdown, directory }: OpenOptions): Promise<Target> {
  const { signal } = shutdown;
  const { mode } = plan;
  const canUseRunningNodes = plan.mode === 'drill' && !plan.measuresLimit && plan.megabytes === 0;
  const running = canUseRunningNodes ? await findRunningCluster(terminal, signal) : null;
  if (running !== null) {
    shutdown.onForced = () => running.cluster.recoverNow();
    return running;
  }
  const tarantool = await findBinary(terminal, signal);
  const starting = startPrivateCluster({
    tarantool,
    directory,
    links: mode === 'drill' ? 'direct' : 'proxied',
    hasRebuild: plan.mode === 'chaos' && plan.hasRebuild,
    hasOwnClocks: plan.mode === 'chaos' && plan.stepsClocks,
    ...(plan.mode === 'drill' && { settings: withRoomFor(plan.megabytes) }),
  });
  return terminal.showProgress(`Starting three nodes of Tarantool ${tarantool.version}`, starting);
}

/** Rejects with OperatorError if a given directory is not empty: nodes would use the data in it. */
async function createDirectory(wanted: string | null): Promise<string> {
  if (wanted === null) return mkdtemp(join(tmpdir(), 'chaos-'));
  const directory = resolve(wanted);
  await mkdir(directory, { recursive: true });
  if ((await readdir(directory)).length === 0) return directory;
  throw new OperatorError(`${directory} is not empty`, ['give --keep a new or an empty directory']);
}

async function writeEvidence(
  directory: string,
  { history, faults, feed, archive }: Run,
  checks: readonly Verdict[],
): Promise<void> {
  const write = (name: string, lines: Iterable<string>) =>
    writeFile(join(directory, name), `${[...lines].join('\n')}\n`);
  await write('history.jsonl', history.toLines());
  await write(
    'faults.jsonl',
    faults.map((fault) => JSON.stringify(fault)),
  );
  for (const { name, subscriber } of feed?.lists ?? []) {
    const lines = subscriber.changes.map((change) => JSON.stringify(change));
    await write(`${name.replaceAll(' ', '-')}.jsonl`, lines);
  }
  if (archive !== null)
    await write(
      'transfers.jsonl',
      archive.transfers.map((transfer) => JSON.stringify(transfer)),
    );
  await write('checks.json', [JSON.stringify(checks, null, 2)]);
}
