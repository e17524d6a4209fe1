import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { bundledApplicationDir } from '../../../src/node-setup/node-command.js';
import { waitForSchema } from '../../../tools/testkit/wait-for-schema.js';
import { run } from '../../support/adopted.js';
import { TestCluster, withSettings } from '../../support/cluster.js';
import { fieldsOf } from '../../support/existing-spaces.js';
import { needs } from '../../support/needs.js';
import { extractOlderApplication } from '../../support/older-versions.js';
import { waitForLinks } from '../../support/replication.js';

/* Releases while two nodes still have version 0.5.0, which must be in the Git history. Each test continues the previous test. */

const upgraded = 'instance001';
const declare = (fields: string) =>
  withSettings({ spaces: { books: { fields: fieldsOf(fields, { shelf: { index: true } }) } } });

describe('a release reaches nodes of version 0.5.0', needs('the Git history'), () => {
  let cluster: TestCluster;
  const command = (...words: string[]) => run(words, { CLUSTER_CONFIG: cluster.definition.path });

  beforeAll(async () => {
    cluster = await TestCluster.prepare({ adjust: declare('id:unsigned') });
    cluster.setApplication(extractOlderApplication('0.5.0', cluster.directory));
    await cluster.restart(...cluster.names);
    await waitForLinks(cluster);
    await waitForSchema(cluster);
    cluster.setApplication(bundledApplicationDir);
    await cluster.kill(upgraded, 'SIGTERM');
    await cluster.restart(upgraded);
    await waitForLinks(cluster);
  });
  afterAll(() => cluster.stop());

  test('access is refused before any node reloads', async () => {
    await cluster.reconfigure((config) => {
      declare('id:unsigned')(config);
      withSettings({ access: { users: ['books:read'] } })(config);
    });
    const { code, output } = await command('release');
    expect(code, output).toBe(1);
    expect(output).toContain('access: version 0.5.0 does not know this');
    expect(output).toContain('nodes with version 0.5.0: instance002, instance003');
    const hasAccess = `return require('records.releases.own_file').access ~= nil`;
    expect(await cluster.evaluate(upgraded, hasAccess)).toBe(false);
  });

  test.each([
    ['an upgraded', upgraded, 'id:unsigned shelf:string?'],
    ['an older', 'instance002', 'id:unsigned shelf:string? pages:unsigned?'],
  ])('under %s leader', async (_, leader, fields) => {
    const transfer = await command('transfer', leader);
    expect(transfer.code, transfer.output).toBe(0);
    await cluster.reconfigure(declare(fields));
    const release = await command('release');
    expect(release.code, release.output).toBe(0);
    await waitForLinks(cluster);
    const describeBooks = 'return {#box.space.books:format(), box.space.books.index.shelf ~= nil}';
    for (const name of cluster.names)
      expect(await cluster.evaluate(name, describeBooks)).toEqual([fields.split(' ').length, true]);
  });
});
