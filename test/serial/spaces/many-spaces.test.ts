import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { declareManySpaces, writes } from '../../../tools/testkit/many-spaces.js';
import { runToEnd, startGateway } from '../../../tools/testkit/project-commands.js';
import { Traffic } from '../../../tools/testkit/traffic.js';
import { waitForSchema } from '../../../tools/testkit/wait-for-schema.js';
import { waitFor } from '../../../tools/testkit/wait-for.js';
import { TestCluster } from '../../support/cluster.js';
import { needs } from '../../support/needs.js';
import { waitForLinks } from '../../support/replication.js';

const shape = { spaceCount: 200, fieldCount: 12 };
const timeoutMs = 180_000;
const writesPerSecond = 20;

/** Functions that a node calls once or more for each space whose work it does. */
const countedFunctions = {
  bindings: ['records.catalog.binding', 'bind'],
  comparisons: ['records.catalog.served_space', 'of_this_project'],
  loads: ['records.declaration.declared_space', 'load'],
  namings: ['records.declaration.names', 'snake'],
  plans: ['records.schema.alterations', 'list_steps'],
};

/** Counts the catalogs that a node builds although its last one has the same declaration and schema, and cannot depend on rows. */
const countRepeatedCatalogs = `
  local catalog = require('records.catalog.catalog')
  local build, last = catalog.new, {}
  calls.catalogs = 0
  catalog.new = function(source)
    local built = build(source)
    if source.own == nil and source.outline == nil then
      local is_repeated = last.declared == source.declared and last.version == box.info.schema_version
      calls.catalogs = calls.catalogs + (is_repeated and not last.depends_on_rows and 1 or 0)
      last = {declared = source.declared, version = box.info.schema_version, depends_on_rows = built.depends_on_rows}
    end
    return built
  end`;

const countCalls = ([key, [module, name]]: [string, string[]]) => `
  local module = require('${module}')
  local original = module.${name}
  calls.${key} = 0
  module.${name} = function(...)
    calls.${key} = calls.${key} + 1
    return original(...)
  end`;

const startCounting = [
  `rawset(_G, 'calls', {})`,
  ...Object.entries(countedFunctions).map(countCalls),
  countRepeatedCatalogs,
].join('');

const countDecodedFormats = countCalls(['formats', ['records.catalog.formats', 'decode']]);

describe('with 200 spaces', needs('Tarantool 3'), () => {
  const releases = new AsyncDisposableStack();
  let cluster: TestCluster;
  let firstTerm: number;
  let url: string;

  const getProject = () => ({ configPath: cluster.definition.path, signal: AbortSignal.timeout(timeoutMs) });
  const readTerm = async () => (await cluster.status(await cluster.waitForLeader())).term;

  beforeAll(async () => {
    cluster = await TestCluster.prepare({ adjust: declareManySpaces(shape) });
    releases.defer(() => cluster.stop());
    await cluster.restart(...cluster.names);
    firstTerm = await readTerm();
    await waitForSchema(cluster, { timeoutMs });
    url = await startGateway(getProject(), { releases, settings: { RATE_LIMIT: '0' } });
  }, timeoutMs);
  afterAll(() => releases.disposeAsync());

  /** Runs a step under writes, and resolves to the number of elections. */
  async function expectNoWriteDisturbed(step: () => Promise<void>): Promise<number> {
    const termBefore = await readTerm();
    const traffic = new Traffic(writes, [url]);
    traffic.setRate(writesPerSecond);
    try {
      await waitFor('writes are acknowledged', () =>
        traffic.arrivals.some(({ latencyMs }) => latencyMs < Infinity),
      );
      await step();
      await traffic.waitForOpenRequests();
    } finally {
      await traffic.stop();
    }
    expect([...traffic.failures, ...traffic.problems]).toEqual([]);
    expect(Math.max(...traffic.arrivals.map(({ latencyMs }) => latencyMs))).toBeLessThan(1_000);
    return (await readTerm()) - termBefore;
  }

  test('the first leader creates all of them', async () => {
    expect(await readTerm()).toBe(firstTerm);
  });

  test('a new field causes no election', { timeout: timeoutMs }, async () => {
    for (const name of cluster.names) await cluster.evaluate(name, startCounting);

    const elections = await expectNoWriteDisturbed(async () => {
      await cluster.reconfigure(declareManySpaces(shape, ['remark']));
      await runToEnd(getProject(), ['release']);
    });

    expect(elections).toBe(0);
  });

  test.each(Object.keys(countedFunctions))('that field has caused no %s of the other spaces', async (key) => {
    // The changed space alone takes dozens of namings. Each other space would add at least two.
    const limit = key === 'namings' ? 2 * shape.spaceCount : shape.spaceCount / 2;
    for (const name of cluster.names)
      expect(await cluster.evaluate(name, `return calls.${key}`)).toBeLessThan(limit);
  });

  test('that field has caused no catalog that a node had already', async () => {
    for (const name of cluster.names) expect(await cluster.evaluate(name, 'return calls.catalogs')).toBe(0);
  });

  test('a node compares a changed space before a request has to', { timeout: timeoutMs }, async () => {
    const leader = await cluster.waitForLeader();
    // Status polls get no chance to do the work.
    await cluster.evaluate(
      leader,
      `local schema = require('records.schema.schema')
      rawset(_G, 'list_problems', schema.problems)
      schema.problems = function() return {} end
      local served_space = require('records.catalog.served_space')
      local compare = served_space.of_this_project
      served_space.of_this_project = function(...)
        rawset(_G, 'comparing_fiber', require('fiber').name())
        return compare(...)
      end
      box.space.ab_records:create_index('by_hand', {parts = {'id', 'title'}})`,
    );
    try {
      await waitFor('the space is compared in the background', () =>
        cluster.evaluate(leader, `return rawget(_G, 'comparing_fiber') == 'catalogs'`),
      );
    } finally {
      await cluster.evaluate(leader, `require('records.schema.schema').problems = list_problems`);
    }
  });

  test('a killed leader causes one election, and its restart none', { timeout: timeoutMs }, async () => {
    const leader = await cluster.waitForLeader();
    for (const name of cluster.names) await cluster.evaluate(name, countDecodedFormats);
    const electionsOfKill = await expectNoWriteDisturbed(async () => {
      await cluster.kill(leader);
      await waitForSchema(cluster, { timeoutMs });
    });
    const electionsOfRestart = await expectNoWriteDisturbed(async () => {
      await cluster.restart(leader);
      await waitForLinks(cluster);
    });

    expect([electionsOfKill, electionsOfRestart]).toEqual([1, 0]);
  });

  test('the new leader has not decoded a format for each field', async () => {
    const count = await cluster.evaluate(await cluster.waitForLeader(), 'return calls.formats');

    expect(count).toBeLessThan(5 * shape.spaceCount);
  });
});
