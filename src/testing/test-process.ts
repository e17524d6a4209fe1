/* The process of one test gateway: `start` without its watchers and its output. A file of its own in the bundle. */
import { spawn } from 'node:child_process';
import { mkdtempSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { DevelopmentTokens } from '../auth/development-tokens.js';
import { viewerSchema } from '../auth/viewer.js';
import { waitForFirstResponse } from '../cli/first-response.js';
import { systemClock, timeoutSignal } from '../base/clock.js';
import { accessModeOf } from '../config/access-mode.js';
import type { Configuration } from '../config/configuration.js';
import { DisposeStack } from '../base/dispose-stack.js';
import { messageOf } from '../base/errors.js';
import { describeFailedNode, stackInProject } from '../local/messages.js';
import { NodeControl } from '../local/node-control.js';
import { prepareNodes } from '../local/prepare-nodes.js';
import { describeLateStart } from '../local/shard-reports.js';
import { findTarantool } from '../node-setup/tarantool-binary.js';
import { openTerminal } from '../base/terminal.js';
import type { Call, Message } from './gateway-process.js';
import { TestCluster } from './test-cluster.js';
import { readTestConfiguration } from './test-configuration.js';

/** As for `start`. */
const startTimeoutMs = 60_000;

const terminal = openTerminal(process.stdout, process.env);
const send = (message: Message): void => void process.send?.(message, () => {});
/** The last unexpected errors. */
let logged: readonly { readonly requestId: string | undefined; readonly text: string }[] = [];

function fail(error: unknown): void {
  process.stderr.write(`${messageOf(error)}\n`, () => process.exit(1));
}

/** A shell removes it when its input closes: also after a SIGKILL of this process. It holds stderr, so that `stop` waits for it. */
function createDataDir(): string {
  const path = mkdtempSync(join(tmpdir(), 'test-gateway-'));
  // A node that is being killed can still create a file.
  const script = 'read _; sleep 0.1; rm -rf "$0" 2>/dev/null || { sleep 1; rm -rf "$0"; }';
  spawn('/bin/sh', ['-c', script, path], { detached: true, stdio: ['pipe', 'ignore', 'inherit'] });
  return path;
}

function keepError(line: string): void {
  const { msg, err, requestId } = JSON.parse(line);
  const text = [msg, ...stackInProject(err?.stack)].join('\n  ');
  logged = [...logged.slice(-999), { requestId, text }];
  terminal.say(text);
}

async function startCluster(configuration: Configuration, releases: DisposeStack) {
  const { settings, cluster } = configuration;
  const search = { wanted: settings.tarantool, searchPath: process.env['PATH'] ?? '' };
  const tarantool = await findTarantool({ ...search, install: async () => false });
  const nodes = await prepareNodes({ configuration, gateway: settings }, { tarantool, terminal, releases });
  process.on('exit', () => nodes.kill());
  const stopFailing = nodes.onLost((node) => void describeFailedNode(node).then(fail));
  await nodes.start();
  const [{ createGateway }, { createLog }] = await Promise.all([
    import('../gateway.js'),
    import('../observability/log.js'),
  ]);
  const logger = createLog({ logLevel: 'error' }, { write: keepError });
  const localNodes = new NodeControl(nodes, () => {});
  const gateway = await createGateway(configuration, logger, { localNodes });
  const [{ url }, { shards }] = [await gateway.start(), gateway];
  const signal = timeoutSignal(startTimeoutMs);
  await waitForFirstResponse(url, { spaces: cluster.spaces, shards, signal }).catch((error: unknown) => {
    throw signal.aborted ? describeLateStart(shards, startTimeoutMs, settings.dataDir) : error;
  });
  const testCluster = new TestCluster(nodes, shards, settings.dataDir);
  await testCluster.save();
  stopFailing();
  for (const warning of [...configuration.warnings, ...gateway.operationWarnings]) terminal.say(warning);
  return { url, testCluster };
}

async function serve(): Promise<void> {
  // Never released: the locks end with the process.
  const releases = new DisposeStack();
  const configuration = await readTestConfiguration(createDataDir(), releases);
  const { url, testCluster } = await startCluster(configuration, releases);
  const { settings, cluster } = configuration;
  const tokens = new DevelopmentTokens({ settings, spaces: () => cluster.spaces, clock: systemClock });
  // Otherwise a request without a token is unrestricted.
  const knowsVisitors = settings.anonymousPermissions !== null || accessModeOf(settings) === 'token-required';
  let lastChange: Promise<unknown> = Promise.resolve();
  const run = async (call: Call): Promise<string> => {
    if (call.kind === 'sign')
      return call.viewer.kind === 'visitor' && knowsVisitors
        ? ''
        : tokens.sign(viewerSchema.parse(call.viewer));
    if (call.kind === 'explain')
      return logged.flatMap(({ requestId, text }) => (requestId === call.requestId ? text : [])).join('\n');
    const change = lastChange.then(() =>
      call.kind === 'reset' ? testCluster.reset().then(() => '') : testCluster.killLeader(call.shard),
    );
    lastChange = change.catch(() => {});
    return change;
  };
  process.on('message', ({ id, call }: { id: number; call: Call }) => {
    run(call).then(
      (result) => send({ id, result }),
      (error: unknown) => send({ id, refusal: messageOf(error) }),
    );
  });
  send({ url: `${url}/graphql`, requestTimeoutMs: settings.requestTimeoutMs });
}

process.setSourceMapsEnabled(true);
for (const event of ['disconnect', 'SIGINT', 'SIGTERM', 'SIGHUP']) process.on(event, () => process.exit());
await serve().catch(fail);
