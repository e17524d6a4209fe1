import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { parse } from 'yaml';
import { bundledApplicationDir } from '../../../src/node-setup/node-command.js';
import { writeOperations } from '../../../tools/testkit/private-config.js';
import { waitFor } from '../../../tools/testkit/wait-for.js';
import { waitForSchema } from '../../../tools/testkit/wait-for-schema.js';
import { launch } from '../../support/adopted.js';
import { startWithTokens, type Caller } from '../../support/callers.js';
import { TestCluster, withSettings } from '../../support/cluster.js';
import { needs } from '../../support/needs.js';
import { extractOlderApplication } from '../../support/older-versions.js';
import { Launched } from '../../support/processes/launched.js';
import { buildOlderVersion, startOlderGateway } from '../../support/processes/older-gateway.js';
import { waitForLinks } from '../../support/replication.js';

/* A project of 0.10.0 that relies on each unsafe default follows docs/upgrading.md. */

/** The safe line of each place that `check` must list, and then the line that keeps the behavior of 0.10.0. */
const places = {
  articles: ['write: { author: { claim: sub } }', 'write: true'],
  readComments: ['read: { article: readable }', 'read: true'],
  writeComments: ['write: { article: writable }', 'write: true'],
  updateMessages: ['update: { permission: "messages:read" }', 'read: { author: { claim: sub } }'],
  removeMessages: ['remove: { permission: "messages:read" }', 'read: { author: { claim: sub } }'],
  addMessages: ['add: true', 'read: { author: { claim: sub } }'],
  salary: ['update: { permission: "salaries:read" }', 'write: true'],
  editor: ['write: { editor: { claim: sub } }', 'write: true'],
  until: ['update: false', 'write: true'],
  task: ["as: 'caller'", "as: 'task'"],
} as const;

type Lines = Partial<Record<keyof typeof places, string>>;
const safeLines: Lines = Object.fromEntries(Object.entries(places).map(([name, [safe]]) => [name, safe]));

const buildSpaces = (lines: Lines) =>
  parse(`
articles:
  read: { or: [{ is_public: { eq: true } }, { author: { claim: sub } }] }
  ${lines.articles ?? ''}
  fields:
    - { name: id, type: unsigned }
    - { name: author, type: string }
    - { name: is_public, type: boolean }
    - { name: views, type: unsigned, default: 0 }
  rows: [[1, ann, true], [2, bob, false]]
comments:
  ${lines.readComments ?? ''}
  ${lines.writeComments ?? ''}
  fields:
    - { name: id, type: unsigned }
    - { name: article_id, type: unsigned, references: articles }
messages:
  ${lines.addMessages ?? ''}
  ${lines.updateMessages ?? ''}
  ${lines.removeMessages ?? ''}
  fields:
    - { name: id, type: unsigned }
    - { name: text, type: string }
jobs:
  expires: until
  write: true
  remove: false
  fields:
    - { name: id, type: unsigned }
    - { name: salary, type: unsigned, permission: 'salaries:read', ${lines.salary ?? ''} }
    - { name: editor, type: string, default: { claim: sub }, ${lines.editor ?? ''} }
    - { name: until, type: datetime, is_nullable: true, ${lines.until ?? ''} }
`);

const buildOperations = (lines: Lines) => `
import { t, task } from 'employee-gateway';
export const purge = task({ args: { id: t.id }, writes: ['articles'], ${lines.task ?? ''} }, ({ id }, db) =>
  db.articles.remove(id));`;

const safeSettings = { isolation: 'serializable', read_own_writes: true };

const settings = { ANONYMOUS_PERMISSIONS: 'messages:write' };
const editAnnsArticle = (caller: Caller) =>
  caller.codesOf('mutation { updateArticle(input: { id: 1, views: 1 }) { bookmark } }');

/** Resolves to the text and the fix of each finding about access, by the `check` of this version. */
async function listFindings({ definition }: TestCluster): Promise<readonly string[]> {
  const command = launch(['check', '--json'], { CLUSTER_CONFIG: definition.path, ...settings });
  await command.exit();
  const findings: readonly Readonly<Record<string, string>>[] = JSON.parse(command.output).findings;
  return findings
    .filter(({ item, level }) => level !== 'ok' && (item === 'rules' || item === 'upgrade'))
    .map(({ text, fix }) => `${text} ${fix}`);
}

test(
  'check lists each change, 0.10.0 releases the lines, and no write fails',
  needs('the Git history'),
  async () => {
    const olderRoot = await buildOlderVersion('0.10.0');
    const cluster = await TestCluster.prepare({ adjust: withSettings({ spaces: buildSpaces({}) }) });
    onTestFinished(() => cluster.stop());
    const { path } = cluster.definition;
    cluster.setApplication(extractOlderApplication('0.10.0', cluster.directory));
    await cluster.restart(...cluster.names);
    await waitForLinks(cluster);
    await waitForSchema(cluster);
    await writeOperations(path, buildOperations({}));
    const older = await startOlderGateway(cluster, olderRoot, settings);
    onTestFinished(() => older.stop());
    let bob = await older.as({ sub: 'bob' });
    expect(await editAnnsArticle(bob)).toEqual([]);

    const findings = await listFindings(cluster);
    const settingLines = [
      ['isolation: serializable', 'isolation: none'],
      ['read_own_writes: true', 'read_own_writes: false'],
    ];
    for (const [safe, keeping] of [...Object.values(places), ...settingLines]) {
      const hasBothInOrder = (text: string) => text.split(`\`${safe}\``)[1]?.includes(`\`${keeping}\``);
      expect(findings.filter(hasBothInOrder), `${safe} in ${findings.join('\n')}`).toHaveLength(1);
    }
    expect(findings).toHaveLength(10);

    let acknowledged = 0;
    const errorCodes: string[] = [];
    const traffic = new AbortController();
    onTestFinished(() => traffic.abort());
    const writing = (async () => {
      while (!traffic.signal.aborted) {
        const input = '{ id: 2, increment: { views: 1 } }';
        errorCodes.push(...(await bob.codesOf(`mutation { updateArticle(input: ${input}) { bookmark } }`)));
        acknowledged += 1;
      }
    })();

    await cluster.reconfigure(withSettings({ spaces: buildSpaces(safeLines), ...safeSettings }));
    await writeOperations(path, buildOperations(safeLines));
    const olderProgram = join(olderRoot, 'dist/src/cli/employee-gateway.js');
    const release = new Launched([process.execPath, olderProgram, 'release'], { CLUSTER_CONFIG: path });
    expect(await release.exit(), release.output).toBe(0);
    expect(await editAnnsArticle(bob)).toEqual(['ARTICLE_FORBIDDEN']);
    expect(await listFindings(cluster)).toEqual([]);

    cluster.setApplication(bundledApplicationDir);
    for (const name of cluster.names) {
      await cluster.kill(name, 'SIGTERM');
      await cluster.restart(name);
      await waitForLinks(cluster);
    }
    const current = await startWithTokens(cluster, settings);
    onTestFinished(() => current.stop());
    bob = await current.as({ sub: 'bob' });
    const acknowledgedByOlder = acknowledged;
    await waitFor('the new gateway has written', () => acknowledged > acknowledgedByOlder + 1);
    traffic.abort();
    await writing;

    expect(errorCodes).toEqual([]);
    expect(await bob.post('{ article(id: 2) { views } }')).toEqual({
      data: { article: { views: acknowledged } },
    });
    expect(await editAnnsArticle(bob)).toEqual(['ARTICLE_FORBIDDEN']);
  },
);
