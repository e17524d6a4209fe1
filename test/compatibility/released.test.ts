import { existsSync } from 'node:fs';
import { parseEnv } from 'node:util';
import { buildSchema, findBreakingChanges } from 'graphql';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { readClusterConfig } from '../../src/config/cluster-config.js';
import { readConfiguration } from '../../src/config/configuration.js';
import { buildGatewaySchema, printGatewaySchema } from '../../src/graphql/build-schema.js';
import { employees, follow } from '../support/changes.js';
import { isTarantoolAtLeast, needs } from '../support/needs.js';
import { findTestTarantool } from '../support/tarantool.js';
import {
  type Recorded,
  type RecordedChanges,
  lastRelease,
  readReleased,
  releasedFile,
  releases,
  withConfigOf,
} from './releases.js';
import { node, type Stage, startStage } from './stage.js';

/* Each released version, as it is recorded in releases/, against this one. */

/** What the last release had, and the changelog lists as removed. */
const removedNames = [
  /^export ProjectDefaults$/,
  /^Field \w+HistoryEntry\.(before|after) changed type from (\w+) to \2Version\.$/,
  /^topology --json \S+\.status\.(canRelay|canReadBatches)$/,
];

/** The names are recorded with Tarantool 3. Nodes of 2.6 do not report their health. */
const healthNames = /^metric \w+_node_(sick|long_pauses|longest_\w+)\{|\.status\.health\./;

const isPromised = (line: string): boolean => !removedNames.some((pattern) => pattern.test(line));

describe.each(releases)('version %s', (version) => {
  let engine: string;
  let stage: Stage;
  beforeAll(async () => {
    ({ engine } = await findTestTarantool());
    stage = await startStage(withConfigOf(version, engine), { data: releasedFile(version, engine, 'data') });
  });
  afterAll(() => stage.stop());

  test('its data opens whole: repeated mutations and queries get the same responses', async () => {
    const recorded: readonly Recorded[] = JSON.parse(readReleased(version, engine, 'operations.json'));
    for (const { query, variables, data } of recorded)
      expect(await stage.gateway.ask(query, variables)).toEqual(data);
  });

  if (existsSync(releasedFile(version, 'tarantool3', 'changes.json')))
    test('its cursor of changes resumes, with the same events, and then with new ones', async () => {
      const { list, changes }: RecordedChanges = JSON.parse(readReleased(version, engine, 'changes.json'));
      const live = await follow([stage.gateway], employees, list);
      await stage.gateway.ask('mutation { updateEmployee(input: {id: 1, salary: 1}) { bookmark } }');
      expect(await live.expectComplete()).toEqual([
        ...changes.map((change) => ({ ...change, cursor: expect.any(String) })),
        expect.objectContaining({ kind: 'UPDATED', id: '1' }),
      ]);
    });

  test('its idempotency keys are not free for other mutations', async () => {
    const input = '{name: "Other", position: "Other", salary: 1, idempotencyKey: "Employee-0"}';
    await expect(
      stage.gateway.ask(`mutation { addEmployee(input: ${input}) { bookmark } }`),
    ).rejects.toMatchObject({
      codes: ['IDEMPOTENCY_KEY_REUSED'],
    });
  });

  if (version !== lastRelease) return;

  test('its clients find every type, field and argument of the GraphQL schema', async () => {
    const { spaces } = await readClusterConfig(releasedFile(version, 'tarantool3', 'config.yaml'));
    const released = buildSchema(readReleased(version, 'schema.graphql'));
    const current = buildSchema(printGatewaySchema(buildGatewaySchema(spaces)));
    const changes = findBreakingChanges(released, current).map(({ description }) => description);
    expect(changes.filter(isPromised)).toEqual([]);
  });

  test('its commands, exports, settings, error codes, metrics, routes and JSON keys exist', async () => {
    const current = new Set(await stage.readSurface());
    const released = readReleased(version, 'surface.txt').trim().split('\n');
    const expected = engine === 'tarantool3' ? released : released.filter((line) => !healthNames.test(line));
    expect(expected.filter((line) => !current.has(line)).filter(isPromised)).toEqual([]);
  });

  test(
    'its system spaces are reported as outdated until they are upgraded',
    needs('Tarantool 3'),
    async () => {
      const diagnose = () => stage.cluster.call(node, 'records.diagnosis', { op: 'diagnose' });
      const hasNewerSchema = isTarantoolAtLeast('3.10');
      if (hasNewerSchema) expect(await diagnose()).toMatchObject({ needs_schema_upgrade: true });
      await stage.cluster.evaluate(node, 'box.schema.upgrade()');
      await expect.poll(diagnose).toMatchObject({ needs_schema_upgrade: false });
    },
  );

  test('its settings are valid', async () => {
    const configuration = readConfiguration(parseEnv(readReleased(version, 'settings.env')));
    await expect(configuration).resolves.toMatchObject({ settings: { port: 4001 } });
  });
});
