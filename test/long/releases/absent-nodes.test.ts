import { readFile, writeFile } from 'node:fs/promises';
import { describe, expect, test } from 'vitest';
import { launch } from '../../support/adopted.js';
import { useCluster, withSettings } from '../../support/cluster.js';
import { fieldsOf } from '../../support/existing-spaces.js';
import { needs } from '../../support/needs.js';
import { waitForLinks } from '../../support/replication.js';

/* Each test continues the one before. random-releases.test.ts kills leaders at any moment, on both engines. */

const declare = (fields: string, more: Readonly<Record<string, object>> = {}) =>
  withSettings({ spaces: { books: { fields: fieldsOf(`id:unsigned ${fields}`, more) } } });

describe('release, while a killed leader is down,', needs('Tarantool 3'), () => {
  const cluster = useCluster({ adjust: declare('title:string', { title: { index: true } }) });
  const release = (...options: readonly string[]) =>
    launch(['release', ...options], { CLUSTER_CONFIG: cluster().definition.path });

  async function killLeader(): Promise<string> {
    const leader = await cluster().waitForLeader();
    await cluster().kill(leader);
    return leader;
  }

  test('says that it waits for the node, and finishes when the node is back', async () => {
    const killed = await killLeader();
    await cluster().reconfigure(declare('title:string'));
    const command = release();
    await command.waitForOutput(new RegExp(`Waiting for ${killed}, which is unreachable, at most 60 s`));
    await cluster().restart(killed);
    expect(await command.exit(), command.output).toBe(0);
    await waitForLinks(cluster());
    expect(await cluster().evaluate(killed, 'return box.space.books.index.title == nil')).toBe(true);
  });

  test('names the node if it comes back with the former file', async () => {
    const { path } = cluster().definition;
    const formerFile = await readFile(path);
    const killed = await killLeader();
    await cluster().reconfigure(declare('title:string note:string?'));
    const command = release();
    await command.waitForOutput(new RegExp(`Waiting for ${killed}`));
    await writeFile(path, formerFile);
    await cluster().restart(killed);
    expect(await command.exit(), command.output).toBe(1);
    expect(command.output).toMatch(new RegExp(`${killed} has read the declaration[^]*put this config.yaml`));
    await cluster().reconfigure();
    await waitForLinks(cluster());
  });

  test('gives up after its --timeout, and says what is left', async () => {
    const killed = await killLeader();
    await cluster().waitForLeader();
    const command = release('--timeout', '1');
    expect(await command.exit(), command.output).toBe(1);
    expect(command.output).toMatch(new RegExp(`${killed} is unreachable: start it[^]*in part`));
  });
});
