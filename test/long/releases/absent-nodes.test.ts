import { readFile, writeFile } from 'node:fs/promises';
import { describe, expect, test } from 'vitest';
import { launch } from '../../support/adopted.js';
import { useCluster, withSettings } from '../../support/cluster.js';
import { fieldsOf } from '../../support/existing-spaces.js';
import { needs } from '../../support/needs.js';
import { waitForLinks } from '../../support/replication.js';

/* random-releases.test.ts kills leaders at any moment, on both engines. */

const declare = (fields: string, more: Readonly<Record<string, object>> = {}) =>
  withSettings({ spaces: { books: { fields: fieldsOf(`id:unsigned ${fields}`, more) } } });

describe('a node that is down', needs('Tarantool 3'), () => {
  const cluster = useCluster({ adjust: declare('title:string', { title: { index: true } }) });

  test('holds up no step of a release, and serves its declaration after a restart with the former file', async () => {
    const { path } = cluster().definition;
    const formerFile = await readFile(path);
    const killed = await cluster().waitForLeader();
    await cluster().kill(killed);

    await cluster().reconfigure(declare('title:string note:string?'));
    const command = launch(['release'], { CLUSTER_CONFIG: path });
    expect(await command.exit(), command.output).toBe(0);
    expect(command.output).toContain(`${killed} is unreachable: it gets the declaration when it is back`);

    await writeFile(path, formerFile);
    await cluster().restart(killed);
    await waitForLinks(cluster());
    const { hash } = cluster().definition.declaration;
    await expect.poll(async () => (await cluster().status(killed)).declaration?.hash).toBe(hash);
    expect(await cluster().evaluate(killed, 'return box.space.books.index.title == nil')).toBe(true);
    await cluster().reconfigure();
  });
});
