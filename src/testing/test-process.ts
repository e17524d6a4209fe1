/*
 * The entry point of the child process that runs a gateway and its Tarantool nodes for a project's tests. It works like the
 * command `start`, without file watchers and progress output, and then answers the calls of gateway-process.ts over IPC.
 */
import { spawn } from 'node:child_process';
import { mkdtempSync } from 'node:fs';
import { setSourceMapsSupport } from 'node:module';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { DevelopmentTokens } from '../auth/development-tokens.js';
import { type DevelopmentViewer, viewerSchema } from '../auth/viewer.js';
import { waitForFirstResponse } from '../cli/first-response.js';
import { type Clock, createTimeoutSignal, systemClock } from '../base/clock.js';
import { decideAccessMode, servesVisitors } from '../config/access-mode.js';
import type { Configuration } from '../config/configuration.js';
import { getErrorMessage } from '../base/errors.js';
import { surviveUnhandledRejections } from '../extensions/unhandled-rejections.js';
import type { LocalNodes } from '../local/local-nodes.js';
import { createNodeExitError, listProjectStackLines } from '../local/messages.js';
import { NodeControl } from '../local/node-control.js';
import { prepareNodes } from '../local/prepare-nodes.js';
import { createStartTimeoutError } from '../local/shard-reports.js';
import { findTarantool } from '../node-setup/tarantool-binary.js';
import { openTerminal } from '../base/terminal.js';
import type { TestProcessCall, TestProcessMessage } from './gateway-process.js';
import { MovedTime } from './moved-time.js';
import { shiftDate } from './shift-date.js';
import { TestClock } from './test-clock.js';
import { TestCluster } from './test-cluster.js';
import { readTestConfiguration } from './test-configuration.js';
import { TestTasks } from './test-tasks.js';

/** The time limit for the gateway's first response. The command `start` has the same limit. */
const startTimeoutMs = 60_000;
const maxLoggedErrors = 1_000;
/** The number of `warn` in a line of pino. */
const warningLevel = 40;

const movedTime = new MovedTime(Date.now);
/** The clock of the gateway itself. It must not read the real time from `Date`, which is shifted. */
const clock: Clock = { ...systemClock, date: () => movedTime.realDate(), projectTime: movedTime };

const terminal = openTerminal(process.stdout, process.env);
/** The latest errors in the gateway's log. Responses mask unexpected errors, so a test asks for them by request id. */
const loggedErrors: { readonly requestId: string | undefined; readonly text: string }[] = [];

function sendToParent(message: TestProcessMessage): void {
  // A send error is ignored: it means that the parent has ended, and then this process exits too.
  process.send?.(message, () => {});
}

function exitWithError(error: unknown): void {
  process.stderr.write(`${getErrorMessage(error)}\n`, () => process.exit(1));
}

/** Creates a directory that is removed when this process ends, even by SIGKILL. */
function createTemporaryDataDir(): string {
  const path = mkdtempSync(join(tmpdir(), 'test-gateway-'));
  // `read` blocks until the pipe from this process closes. The removal of the path (`$0`) is tried twice, because a node
  // that is being killed can still create a file.
  const script = 'read _; sleep 0.1; rm -rf "$0" 2>/dev/null || { sleep 1; rm -rf "$0"; }';
  // The shell inherits stderr. The parent waits for that stream to close, and thus for the removal.
  spawn('/bin/sh', ['-c', script, path], { detached: true, stdio: ['pipe', 'ignore', 'inherit'] });
  return path;
}

/** Prints a JSON line of the gateway's log, and keeps it in `loggedErrors`. Skips warnings, except the advice that a client has not got. */
function recordLoggedError(line: string): void {
  const { level, isAdvice, msg, err, requestId, taskId } = JSON.parse(line);
  if (level === warningLevel && isAdvice !== true) return;
  // The test gets the failure of a task from `runTasks`.
  if (taskId !== undefined) return;

  const text = [msg, ...listProjectStackLines(err?.stack)].join('\n  ');
  loggedErrors.push({ requestId, text });
  if (loggedErrors.length > maxLoggedErrors) loggedErrors.shift();
  terminal.say(text);
}

function describeLoggedErrors(requestId: string): string {
  const errors = loggedErrors.filter((error) => error.requestId === requestId);
  return errors.map(({ text }) => text).join('\n');
}

/** Starts the nodes and the gateway, and saves the initial rows for later resets. */
async function startCluster(configuration: Configuration, releases: AsyncDisposableStack) {
  const { settings } = configuration;
  const tarantool = await findTarantool({
    wanted: settings.tarantool,
    searchPath: process.env['PATH'] ?? '',
    // Tests never install a missing Tarantool.
    install: async () => false,
  });
  const nodes = await prepareNodes({ configuration, gateway: settings }, { tarantool, terminal, releases });
  process.on('exit', () => nodes.kill());

  // The exit of a node is fatal only during the start. Later, tests kill nodes on purpose.
  const stopWatchingExits = nodes.onUnexpectedExit(
    (node) => void createNodeExitError(node).then(exitWithError),
  );
  await nodes.start();
  const { gateway, url } = await startGateway(configuration, nodes);
  const testCluster = new TestCluster(nodes, gateway.shards, settings.dataDir);
  await testCluster.save();
  const testTasks = new TestTasks(gateway.tasks, testCluster);
  await testTasks.assertChangesAreRecorded();
  await testTasks.clear();
  stopWatchingExits();

  for (const warning of [...configuration.warnings, ...gateway.operationWarnings]) terminal.say(warning);
  const testClock = new TestClock(movedTime, testCluster);
  return { url, testCluster, testTasks, testClock };
}

/** Starts the gateway, and waits until it answers a query. */
async function startGateway(configuration: Configuration, nodes: LocalNodes) {
  const { settings, cluster } = configuration;
  // These large modules are imported only now, so that they load while the nodes boot.
  const [{ createGateway }, { createLog }] = await Promise.all([
    import('../gateway.js'),
    import('../observability/log.js'),
  ]);
  const logger = createLog({ logLevel: 'warn' }, { write: recordLoggedError });
  surviveUnhandledRejections((err, message) => logger.error({ err }, message));
  // The empty callback discards the progress output.
  const localNodes = new NodeControl(nodes, () => {});
  const gateway = await createGateway(configuration, logger, { clock, localNodes, startsTasks: false });
  const { url } = await gateway.start();

  const { shards } = gateway;
  const signal = createTimeoutSignal(startTimeoutMs);
  await waitForFirstResponse(url, { spaces: cluster.spaces, shards, signal }).catch((error: unknown) => {
    throw signal.aborted
      ? createStartTimeoutError(shards, { timeoutMs: startTimeoutMs }, settings.dataDir)
      : error;
  });
  return { gateway, url };
}

/** Creates a function that returns the token for a test user, or an empty string if the user needs no token. */
function createTokenSigner({ settings, cluster }: Configuration) {
  const tokens = new DevelopmentTokens({ settings, project: () => cluster, clock });
  // A visitor normally sends no token. But if the gateway gives anonymous requests full access, the visitor needs a token that restricts
  // it.
  const restrictsAnonymousRequests =
    servesVisitors(settings, cluster) || decideAccessMode(settings) === 'token-required';

  return (viewer: DevelopmentViewer) => {
    if (viewer.kind === 'visitor' && restrictsAnonymousRequests) return '';
    return tokens.sign(viewerSchema.parse(viewer));
  };
}

interface TestControls {
  readonly testCluster: TestCluster;
  readonly testTasks: TestTasks;
  readonly testClock: TestClock;
}

function createCallHandler(
  configuration: Configuration,
  { testCluster, testTasks, testClock }: TestControls,
) {
  const signToken = createTokenSigner(configuration);

  // Resets, failovers, moves of the clock and runs of tasks must not overlap, so each change waits until the previous change has settled.
  // Thus no move of the clock ends the lease of a running task.
  let previousChange: Promise<unknown> = Promise.resolve();
  const enqueueChange = <T>(change: () => Promise<T>): Promise<T> => {
    const result = previousChange.then(change);
    previousChange = result.catch(() => {});
    return result;
  };

  async function reset(): Promise<void> {
    // The clock comes first, or the restored rows could expire.
    await testClock.reset();
    await testCluster.reset();
    await testTasks.clear();
  }

  async function killLeader(shard: string | undefined): Promise<string> {
    const killedNode = await testCluster.killLeader(shard);
    await testClock.restore();
    return killedNode;
  }

  return async (call: TestProcessCall): Promise<string> => {
    if (call.kind === 'sign') return signToken(call.viewer);
    if (call.kind === 'explain') return describeLoggedErrors(call.requestId);
    if (call.kind === 'now') return String(movedTime.date().getTime());
    if (call.kind === 'killLeader') return enqueueChange(() => killLeader(call.shard));
    if (call.kind === 'runTasks') return JSON.stringify(await enqueueChange(() => testTasks.runDue()));
    if (call.kind === 'advanceClock') await enqueueChange(() => testClock.advance(call.ms));
    else await enqueueChange(reset);
    return '';
  };
}

async function serve(): Promise<void> {
  // Before the project's code is loaded, which can keep a reference to `Date`.
  shiftDate(globalThis, () => movedTime.offsetMs);

  // This stack is never disposed: it holds locks, which end with the process.
  const releases = new AsyncDisposableStack();
  const configuration = await readTestConfiguration(createTemporaryDataDir(), releases);
  const { url, ...controls } = await startCluster(configuration, releases);

  const handleCall = createCallHandler(configuration, controls);
  process.on('message', ({ id, call }: { id: number; call: TestProcessCall }) => {
    handleCall(call).then(
      (result) => sendToParent({ id, result }),
      (error: unknown) => sendToParent({ id, refusal: getErrorMessage(error) }),
    );
  });
  sendToParent({ url: `${url}/graphql`, requestTimeoutMs: configuration.settings.requestTimeoutMs });
}

setSourceMapsSupport(true, { nodeModules: true, generatedCode: true });
for (const event of ['disconnect', 'SIGINT', 'SIGTERM', 'SIGHUP']) process.on(event, () => process.exit());
await serve().catch(exitWithError);
