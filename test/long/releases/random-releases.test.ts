import { setTimeout as delay } from 'node:timers/promises';
import { expect, onTestFinished, test } from 'vitest';
import type { Adjust } from '../../../tools/testkit/private-config.js';
import { SeededRandom } from '../../../tools/testkit/random.js';
import { repeatUntilAborted } from '../../../tools/testkit/repeat-until-aborted.js';
import { waitFor } from '../../../tools/testkit/wait-for.js';
import { run } from '../../support/adopted.js';
import { configWith } from '../../support/callers.js';
import { TestCluster, withSettings } from '../../support/cluster.js';
import { startGateway, type TestGateway } from '../../support/gateway.js';
import { scaleCases } from '../../support/full-size.js';
import { waitForLinks } from '../../support/replication.js';
import { seed } from '../../support/setup/seed.js';
import { bucketCount, ShardedCluster } from '../../support/sharded-cluster.js';
import {
  comparable,
  Declarations,
  declaredFields,
  spacesOf,
  valueOf,
  type Declaration,
  type Field,
} from './declarations.js';

const defaultRounds = scaleCases(10, 3);
const rounds = Number(process.env['RELEASES'] ?? defaultRounds);

/** What clients have written or seen. A value that was shown once stays, until its field is erased. */
class Rows {
  /** By id, and by the key of the field. */
  readonly #values = new Map<string, Map<number, string>>();
  readonly #defaults = new Map<number, Set<string>>();
  readonly #random = new SeededRandom(seed);
  readonly failures: string[] = [];
  #number = 1_000;

  /** Adds and updates rows until the returned function is called. */
  write(gateway: TestGateway, declaration: Declaration): () => Promise<void> {
    const type = declaration.name.replace('i', 'I');
    const stopped = new AbortController();
    const ids: string[] = [];
    const step = async () => {
      const id = this.#random.next() < 0.5 ? ids.pop() : undefined;
      // Every third field stays empty where it can.
      const fields = declaredFields(declaration).filter(
        ({ key, need }) => need === 'required' || key % 3 !== 0,
      );
      const given = fields.map((field) => [field, valueOf(field, (this.#number += 1))] as const);
      const verb = id === undefined ? 'add' : 'update';
      const query = `mutation ($input: ${id === undefined ? 'Add' : 'Update'}${type}Input!) {
        result: ${verb}${type}(input: $input) { row: ${declaration.name} { id } } }`;
      const input = { id, ...Object.fromEntries(given.map(([{ name }, value]) => [name, value])) };
      const { row } = Object(await gateway.ask(query, { input })).result;
      const values = this.#values.get(row.id) ?? new Map<number, string>();
      for (const [field, value] of given) values.set(field.key, comparable(field, value));
      this.#values.set(row.id, values);
      ids.push(row.id);
    };
    const done = repeatUntilAborted(stopped.signal, 20, () =>
      step().catch((error) => void this.failures.push(String(error))),
    );
    return () => (stopped.abort(), done);
  }

  note({ fields }: Declaration): void {
    for (const field of fields) {
      const defaults = this.#defaults.get(field.key) ?? new Set();
      if (typeof field.need === 'number') defaults.add(comparable(field, valueOf(field, field.need)));
      this.#defaults.set(field.key, defaults);
      if (field.state === 'removed') for (const values of this.#values.values()) values.delete(field.key);
    }
  }

  async verify(gateway: TestGateway, declaration: Declaration): Promise<void> {
    const fields = declaredFields(declaration);
    const rows = await list(gateway, declaration, '');
    expect(rows.map(({ id }) => id).toSorted()).toEqual([...this.#values.keys()].toSorted());
    for (const field of fields) {
      for (const row of rows) this.#verifyValue(row, field);
      const [value] = rows.flatMap((row) => row[field.name] ?? []);
      if (value === undefined) continue;
      const equal = rows.filter(
        (row) => row[field.name] !== null && comparable(field, row[field.name]) === comparable(field, value),
      );
      // A text that was a time has kept its form.
      if (field.family === 'time' && field.type === 'string') continue;
      const literal = field.type === 'enum' ? value : JSON.stringify(value);
      expect(
        await list(gateway, declaration, `filter: { ${field.name}: { eq: ${literal} } }`),
        field.name,
      ).toEqual(equal);
    }
  }

  #verifyValue(row: Row, field: Field): void {
    const [values, value] = [this.#values.get(row.id), row[field.name]];
    const [shown, known] = [value === null ? null : comparable(field, value), values?.get(field.key)];
    const possible =
      known === undefined
        ? [...(this.#defaults.get(field.key) ?? []), ...(field.need === 'optional' ? [null] : [])]
        : [known];
    if (!possible.includes(shown))
      throw new Error(`${field.name} of ${row.id} is ${shown}, not ${possible.join(' or ')}`);
    expect(row[field.renamedFrom ?? field.name]).toBe(value);
    if (shown !== null) values?.set(field.key, shown);
  }
}

type Row = { readonly id: string } & Readonly<Record<string, string | number | null>>;

interface Page {
  readonly nodes: readonly Row[];
  readonly pageInfo: { readonly hasNextPage: boolean; readonly endCursor: string | null };
}

async function list(gateway: TestGateway, declaration: Declaration, filter: string): Promise<readonly Row[]> {
  const names = declaredFields(declaration).flatMap(({ name, renamedFrom }) => [name, renamedFrom ?? name]);
  const query = `query ($after: String) { page: ${declaration.name}s(first: 100, after: $after, ${filter}) {
    nodes { id ${names.join(' ')} } pageInfo { hasNextPage endCursor } } }`;
  const rows: Row[] = [];
  for (let after: string | null = null, hasNextPage = true; hasNextPage;) {
    const { page }: { page: Page } = Object(await gateway.ask(query, { after }));
    rows.push(...page.nodes);
    ({ hasNextPage, endCursor: after } = page.pageInfo);
  }
  return rows;
}

interface Setting {
  readonly nodes: TestCluster;
  /** Runs while the command does. */
  readonly during?: (round: number) => Promise<void>;
  /** Can add nodes. */
  readonly after?: (round: number) => Promise<void>;
}

/** Each release is made while a gateway with the last declaration writes, and for a moment beside one with the next. */
async function releaseAtRandom(
  isSharded: boolean,
  start: (adjust: Adjust) => Promise<Setting>,
): Promise<void> {
  const random = new SeededRandom(seed + Number(isSharded));
  const [declarations, rows] = [new Declarations(random, isSharded), new Rows()];
  let current = declarations.first();
  let [previous, onHosts] = [current, current];
  const { nodes, during, after } = await start((config) =>
    withSettings({ spaces: spacesOf(onHosts, isSharded) })(config),
  );
  const serve = async (declaration: Declaration) =>
    startGateway(nodes, {
      CLUSTER_CONFIG: await configWith(nodes, spacesOf(declaration, isSharded)),
      RATE_LIMIT: '0',
    });
  const command = (name: string) => run([name], { CLUSTER_CONFIG: nodes.definition.path });
  let gateway = await serve(current);
  onTestFinished(async () => {
    await gateway.stop();
    await nodes.stop();
  });
  let released = 0;
  for (let round = 0; round < rounds; round += 1) {
    onHosts = previous !== current && random.next() < 0.3 ? previous : declarations.after(current);
    await nodes.reconfigure();
    const stopWriting = rows.write(gateway, current);
    const plan = await command('plan');
    const story = `Round ${round}: ${JSON.stringify([current, onHosts].map((each) => spacesOf(each, isSharded)))}\n${plan.output}`;
    expect(plan.code, story).toBeLessThan(2);
    if (plan.code === 0) {
      const [lastId, { hash }] = [(await announced(nodes))?.id, nodes.definition.declaration];
      const [release, fault] = [command('release'), during?.(round)];
      const isAnnounced = async () =>
        announced(nodes).then((now) => now?.id !== lastId && now?.hash === hash);
      await Promise.race([waitFor('the gateways may switch', isAnnounced, { timeoutMs: 60_000 }), release]);
      const [older, newer] = [gateway, await serve(onHosts)];
      gateway = newer;
      const stopNewer = rows.write(newer, onHosts);
      await delay(300);
      await stopWriting();
      await older.stop();
      await fault;
      const { code, output } = await release;
      await stopNewer();
      expect(code, `${story}\n${output}`).toBe(0);
      [previous, current, released] = [current, onHosts, released + 1];
    } else {
      await stopWriting();
      onHosts = current;
      await nodes.reconfigure();
    }
    if (after !== undefined) {
      await gateway.stop();
      await after(round);
      gateway = await serve(current);
    }
    expect(rows.failures, story).toEqual([]);
    rows.note(current);
    await rows
      .verify(gateway, current)
      .catch((cause: unknown) => Promise.reject(new Error(story, { cause })));
  }
  expect(released).toBeGreaterThan(rounds / 2);
}

async function announced(nodes: TestCluster) {
  const statuses = await nodes.truth();
  return statuses.findLast(({ writable }) => writable)?.declaration?.release;
}

/** A default is in many rows when its field becomes unique. */
const expectedErrors = /is unique, but/;

test('what plan passes is released and rolled back under writing clients, also while leaders die', () =>
  releaseAtRandom(false, async (adjust) => {
    const nodes = await TestCluster.start({ adjust, expectedErrors });
    const random = new SeededRandom(seed);
    const killLeader = async () => {
      await delay(random.between(500, 2_000));
      const leader = await nodes.waitForLeader();
      await nodes.kill(leader);
      await nodes.restart(leader);
      await waitForLinks(nodes);
    };
    return { nodes, during: (round) => (round % 3 === 1 ? killLeader() : Promise.resolve()) };
  }));

test('so it is with shards, also with one that is added later, and buckets then move', () =>
  releaseAtRandom(true, async (adjust) => {
    const cluster = await ShardedCluster.prepare({ spaces: {}, adjust });
    await cluster.start();
    const after = async (round: number) => {
      if (round === Math.floor(rounds / 2)) await cluster.addShard('shard-c');
      for (const [at, shard] of cluster.shards.entries())
        await cluster.moveBucket(2 + ((round * 7 + at * 11) % (bucketCount - 1)), shard);
    };
    return { nodes: cluster.nodes, after };
  }));
