/*
 * Each stated limit, through a gateway in front of three nodes: a request at the limit succeeds, and one far above it is refused cheaply.
 * @module-tag tarantool-2 Version 2.6 has its own election, and a fixed limit for the memory of Lua.
 */
import { appendFile, mkdtemp, rm, stat, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest';
import { bundledProgram } from '../../../tools/testkit/bundled-program.js';
import { findFreePorts } from '../../../tools/testkit/free-ports.js';
import { sectionOf, writeOperations, writePrivateConfig } from '../../../tools/testkit/private-config.js';
import { waitForSchema } from '../../../tools/testkit/wait-for-schema.js';
import { type Caller, type GatewayWithTokens, startWithTokens } from '../../support/callers.js';
import { useCluster, withSettings } from '../../support/cluster.js';
import { insertRows } from '../../support/insert-rows.js';
import { isTarantoolAtLeast } from '../../support/needs.js';
import { GatewayProcess } from '../../support/processes/gateway-process.js';
import { Launched } from '../../support/processes/launched.js';
import * as project from './project.js';
import { send } from './send.js';
import { declarationStories } from './stories/declarations.js';
import { stories } from './stories/stories.js';
import { fillingText } from './stories/writes.js';
import {
  type Change,
  type Declared,
  graphql,
  mebibyte,
  type Outcome,
  type Request,
  type StatedLimit,
  type Story,
  times,
} from './story.js';
import { startMeter } from './usage.js';

/** What one refusal may take: at least twice what the most expensive ones need. CPU time stands for speed, because it ignores other load. */
const caps = {
  gateway: { cpuMs: 3_000, growthMiB: 192 },
  node: { cpuMs: 2_000, growthMiB: 128 },
};
const gatewayHeapMiB = 512;
/** The lowest value of Tarantool 3, and the only one of Tarantool 2.6. */
const luaMemoryBytes = isTarantoolAtLeast('3') ? 256 * mebibyte : 2 ** 31;

const imports = `import { mutation, query, route, t, task } from 'employee-gateway';`;
const atTheLimits = declarationStories
  .filter(({ isApart }) => !isApart)
  .map(({ declare, max }) => declare(max));

const cluster = useCluster({
  adjust: (config) => {
    const spaces = Object.assign({}, project.spaces, ...atTheLimits.map((declared) => declared.spaces));
    withSettings({ spaces })(config);
    sectionOf(config, 'memtx')['memory'] = 1024 * mebibyte;
    if (isTarantoolAtLeast('3')) config['lua'] = { memory: luaMemoryBytes };
  },
});

let gatewayProcess: GatewayProcess;
let gateway: GatewayWithTokens;
let auditor: Caller;

beforeAll(async () => {
  await waitForSchema(cluster());
  for (const rows of project.rows) await insertRows(cluster(), rows);
  const { path } = cluster().definition;
  await writeOperations(
    path,
    [imports, project.operations, ...atTheLimits.map(({ operations }) => operations)].join('\n'),
  );

  const settings = { FEDERATION: 'on', NODE_OPTIONS: `--max-old-space-size=${gatewayHeapMiB}` };
  gateway = await startWithTokens(cluster(), settings, async (_cluster, environment) => {
    gatewayProcess = await GatewayProcess.start(path, environment);
    return { url: gatewayProcess.url, stop: async () => void (await gatewayProcess.end('SIGTERM')) };
  });
  auditor = await gateway.as({ sub: 'auditor' }, 'history:view', 'notes:all');
});
afterAll(() => gateway.stop());

let preparedCount = 0;

/** Inserts the rows of a story. Resolves to its request, with a caller that has sent no other. */
async function prepare(story: Story, size: number) {
  preparedCount += 1;
  // Far from the generated ids.
  const firstId = 1_000_000 * preparedCount;
  for (const rows of story.rows?.(size, firstId) ?? []) await insertRows(cluster(), rows);
  const request = story.request(size, firstId);
  const claims = { sub: `user-${preparedCount}`, ...request.claims };
  return { request, subject: claims.sub, caller: await gateway.as(claims, 'cluster:read') };
}

async function audit<Data>(query: string, variables?: object): Promise<Data> {
  const { data, errors } = await auditor.post<Data>(query, variables);
  if (data == null || errors !== undefined)
    throw new Error(`The audit has failed: ${JSON.stringify(errors)}`);
  return data;
}

interface HistoryPage {
  readonly noteHistory: { readonly nodes: readonly object[]; readonly nextCursor: string | null };
}

/** Resolves to the newest changes of notes, or to those of a subject. */
async function readHistory(count: number, subject?: string): Promise<readonly object[]> {
  const query = `query ($first: Int, $after: String, $subject: String) {
    noteHistory(first: $first, after: $after, subject: $subject) { nodes { kind subject operation transaction } nextCursor } }`;
  const entries: object[] = [];
  let after: string | null = null;
  do {
    const first = Math.min(200, count - entries.length);
    const { noteHistory }: HistoryPage = await audit(query, { first, after, subject });
    entries.push(...noteHistory.nodes);
    after = noteHistory.nextCursor;
  } while (after !== null && entries.length < count);
  return entries;
}

/** Compares the history and the stored rows. A new row has its author as a preset, and an updated row as its editor. */
async function expectChange({ operation, kind, count, values = {} }: Change, subject: string): Promise<void> {
  const entries = await readHistory(count, subject);
  expect(entries, 'the changes of the author').toMatchObject(
    times(count, () => ({ kind, subject, operation })),
  );
  if (kind === 'REMOVED') return;

  const authors = kind === 'ADDED' ? { owner: subject, editor: null } : { owner: 'seed', editor: subject };
  const filter = kind === 'ADDED' ? { owner: { eq: subject } } : { editor: { eq: subject } };
  const query = `query ($filter: NoteFilter) {
    notes(filter: $filter, first: 200) { totalCount nodes { owner editor ${Object.keys(values).join(' ')} } } }`;
  const nodes = times(Math.min(count, 200), () => ({ ...authors, ...values }));
  expect(await audit(query, { filter })).toEqual({ notes: { totalCount: count, nodes } });
}

function expectNoErrors({ status, errors, ...others }: Outcome): void {
  expect(
    { status, error: errors?.[0] ?? Object(others).problems?.[0] },
    JSON.stringify(errors?.[0] ?? others).slice(0, 400),
  ).toEqual({ status: 200, error: undefined });
}

async function expectSuccess(story: Story): Promise<void> {
  const size = story.below ?? story.max;
  const { request, caller, subject } = await prepare(story, size);
  const termsBefore = await readTerms();
  const outcome = await send(caller, request);
  expectNoErrors(outcome);
  expect(outcome).toMatchObject(story.outcome(size));
  expect(await readTerms(), 'the terms').toEqual(termsBefore);
  if (story.change !== undefined) await expectChange(story.change(size), subject);
}

const readTerms = () => Promise.all(cluster().names.map(async (name) => (await cluster().status(name)).term));

async function expectCheapRefusal(story: Story, size: number): Promise<void> {
  const { request, caller } = await prepare(story, size);
  const leader = await cluster().waitForLeader();
  const termsBefore = await readTerms();
  const newestChange = await readHistory(1);
  const meters = {
    gateway: await startMeter(gatewayProcess.pid),
    node: await startMeter(cluster().process(leader).pid),
  };

  const outcome = await send(caller, request);

  const usages = { gateway: await meters.gateway(), node: await meters.node() };
  if ('outcome' in story.refusal) {
    expect(outcome).toMatchObject(story.refusal.outcome);
  } else {
    const { message = '', ...extensions } = story.refusal;
    const errors = outcome.errors?.filter((error) => Object(error.extensions).code !== 'TRANSACTION_ABORTED');
    expect(errors?.[0], JSON.stringify(errors?.[0] ?? outcome).slice(0, 400)).toMatchObject({
      message: expect.stringContaining(message),
      extensions,
    });
  }
  expect(await readTerms(), 'the terms').toEqual(termsBefore);
  expect(await readHistory(1), 'the newest change').toEqual(newestChange);
  const { capFactor = 1 } = story;
  for (const process of ['gateway', 'node'] as const) {
    expect(usages[process].cpuMs, `the CPU time of the ${process}`).toBeLessThan(
      capFactor * caps[process].cpuMs,
    );
    expect(usages[process].growthMiB, `the memory of the ${process}`).toBeLessThan(
      capFactor * caps[process].growthMiB,
    );
  }
}

function nameOf({ stated, variant, max }: StatedLimit & Pick<Story, 'variant'>): string {
  return `${stated.replace(' |', '')} (${variant ?? max})`;
}

function testStories(selected: readonly Story[]): void {
  describe.each(selected.map((story) => [nameOf(story), story] as const))('%s', (_name, story) => {
    test('succeeds just below the limit', () => expectSuccess(story));

    test('is refused far above the limit', async () => {
      if (story.below === undefined) await expectCheapRefusal(story, story.max + 1);
      await expectCheapRefusal(story, story.farAbove);
    });
  });
}

describe('A request', () => testStories(stories));

/** Starts a gateway for another project, whose only node does not run. */
async function launch({ spaces, operations, configBytes, manifestBytes }: Declared): Promise<Launched> {
  const folder = await mkdtemp(join(cluster().directory, 'project-'));
  const path = join(folder, 'config.yaml');
  const [port = 0] = await findFreePorts(1);
  const addresses = { ports: new Map([['absent', port]]) };
  await writePrivateConfig(path, { reader: null, addresses, adjust: spaces && withSettings({ spaces }) });
  if (operations !== undefined) await writeOperations(path, `${imports}\n${operations}`);
  if (configBytes !== undefined) await appendFile(path, '#'.repeat(configBytes - (await stat(path)).size));

  const environment: NodeJS.ProcessEnv = { CLUSTER_CONFIG: path, PORT: '0' };
  if (manifestBytes !== undefined) {
    const manifest = join(folder, 'manifest.json');
    await writeFile(manifest, JSON.stringify({ first: '{ __typename }' }).padEnd(manifestBytes));
    Object.assign(environment, { TRUSTED_DOCUMENTS: 'enforce', TRUSTED_DOCUMENTS_MANIFEST: manifest });
  }
  const launched = new Launched(
    [process.execPath, `--max-old-space-size=${gatewayHeapMiB}`, bundledProgram, 'serve'],
    environment,
    folder,
  );
  onTestFinished(async () => {
    launched.signal('SIGKILL');
    await launched.exit();
    await rm(folder, { recursive: true });
  });
  return launched;
}

describe('A declaration', () => {
  describe.each(declarationStories.map((story) => [nameOf(story), story] as const))('%s', (_name, story) => {
    test('works at the limit', async () => {
      if (story.isApart) await (await launch(story.declare(story.max))).waitForOutput(/Listening on http/);
      else expectNoErrors(await send(auditor, story.request ?? graphql('{ __typename }')));
    });

    test('is refused far above the limit', async () => {
      const launched = await launch(story.declare(story.farAbove));
      await launched.waitForOutput(story.refusal);
    });
  });
});

describe('While the memory of Lua is scarce', () => {
  // lua_memory.lua calls it scarce above a quarter.
  beforeAll(async () => {
    const addBallast = "rawset(_G, 'ballast', require('ffi').new('char[?]', ...))";
    await cluster().evaluate(await cluster().waitForLeader(), addBallast, luaMemoryBytes / 4);
  });

  testStories(stories.filter(({ change, isLargeRead }) => change !== undefined || isLargeRead));

  test('more large writes at once than a node admits all succeed, each with its own author', async () => {
    const values = { body: fillingText(1) };
    const request: Request = graphql(
      'mutation ($input: AddNoteInput!) { addNote(input: $input) { __typename } }',
      { input: values },
    );
    const subjects = times(40, (number) => `writer-${number}`);
    const callers = await Promise.all(subjects.map((sub) => gateway.as({ sub })));

    const outcomes = await Promise.all(callers.map((caller) => send(caller, request)));

    for (const outcome of outcomes) expectNoErrors(outcome);
    for (const subject of subjects)
      await expectChange({ operation: 'addNote', kind: 'ADDED', count: 1, values }, subject);
  });
});
