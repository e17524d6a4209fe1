import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { parse } from 'yaml';
import { bundledApplicationDir } from '../../../src/node-setup/node-command.js';
import { writeOperations } from '../../../tools/testkit/private-config.js';
import { repeatUntilAborted } from '../../../tools/testkit/repeat-until-aborted.js';
import { waitFor } from '../../../tools/testkit/wait-for.js';
import { waitForSchema } from '../../../tools/testkit/wait-for-schema.js';
import { launch, run } from '../../support/adopted.js';
import { startWithTokens, type Caller, type GatewayWithTokens } from '../../support/callers.js';
import { follow, textsOf, waitForList } from '../../support/changes.js';
import { TestCluster, withSettings } from '../../support/cluster.js';
import { needs } from '../../support/needs.js';
import { extractOlderApplication } from '../../support/older-versions.js';
import { Launched } from '../../support/processes/launched.js';
import { buildOlderVersion, startOlderGateway } from '../../support/processes/older-gateway.js';
import { waitForLinks } from '../../support/replication.js';

/* A project of 0.10.0 that relies on each unsafe default follows docs/upgrading.md under writes, and then goes back. */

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
events:
  search: [text]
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

const settings = { ANONYMOUS_PERMISSIONS: 'messages:write,events:read', STOP_TIMEOUT_MS: '100' };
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

async function expectCommand({ definition }: TestCluster, ...args: readonly string[]): Promise<string> {
  const { code, output } = await run(args, { CLUSTER_CONFIG: definition.path, ...settings });
  expect(code, output).toBe(0);
  return output;
}

/** Restarts a node with the commands of this version, as `deploy.sh restart` does. */
async function restartNode(cluster: TestCluster, name: string): Promise<void> {
  await expectCommand(cluster, 'transfer', '--from', name);
  await cluster.kill(name, 'SIGTERM');
  await cluster.restart(name);
  await expectCommand(cluster, 'wait');
}

/** Increments a counter and adds an event, again and again. */
class Traffic {
  readonly acknowledged: string[] = [];
  readonly errorCodes: string[] = [];
  readonly #stopped = new AbortController();
  #caller: Caller;
  #writing: Promise<void> | undefined;

  constructor(caller: Caller) {
    this.#caller = caller;
  }

  start(): void {
    this.#writing = repeatUntilAborted(this.#stopped.signal, 1, () => this.#write());
  }

  /** Resolves when the former gateway has no write in flight. */
  async switchTo(caller: Caller): Promise<void> {
    this.#caller = caller;
    await this.waitForWrites();
  }

  async waitForWrites(): Promise<void> {
    const count = this.acknowledged.length;
    await waitFor('further writes have ended', () => this.acknowledged.length > count + 1);
  }

  async stop(): Promise<void> {
    this.#stopped.abort();
    await this.#writing;
  }

  async #write(): Promise<void> {
    const text = `Event n${this.acknowledged.length}`;
    const codes = await this.#caller.codesOf(`mutation {
      updateArticle(input: { id: 2, increment: { views: 1 } }) { bookmark }
      addEvent(input: { text: "${text}" }) { bookmark }
    }`);
    this.errorCodes.push(...codes);
    this.acknowledged.push(text);
  }
}

async function serve(starting: Promise<GatewayWithTokens>) {
  const gateway = await starting;
  onTestFinished(() => gateway.stop());
  const bob = await gateway.as({ sub: 'bob' });
  return { bob, url: new URL(bob.url).origin, stop: () => gateway.stop() };
}

test(
  'check lists each change, 0.10.0 releases the lines, and no write or event is lost on the way up or back',
  needs('the Git history'),
  async () => {
    const olderRoot = await buildOlderVersion('0.10.0');
    const cluster = await TestCluster.prepare({ adjust: withSettings({ spaces: buildSpaces({}) }) });
    onTestFinished(() => cluster.stop());
    const { path } = cluster.definition;
    const olderApplication = extractOlderApplication('0.10.0', cluster.directory);
    cluster.setApplication(olderApplication);
    await cluster.restart(...cluster.names);
    await waitForLinks(cluster);
    await waitForSchema(cluster);
    await writeOperations(path, buildOperations({}));
    const older = await serve(startOlderGateway(cluster, olderRoot, settings));
    expect(await editAnnsArticle(older.bob)).toEqual([]);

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

    const emptyList = await waitForList(older.url, textsOf('event'));
    const traffic = new Traffic(older.bob);
    onTestFinished(() => traffic.stop());
    traffic.start();

    await cluster.reconfigure(withSettings({ spaces: buildSpaces(safeLines), ...safeSettings }));
    await writeOperations(path, buildOperations(safeLines));
    expect(await run(['release'], { CLUSTER_CONFIG: path })).toEqual({
      code: 1,
      output: expect.stringContaining('upgrade the nodes first'),
    });
    const olderProgram = join(olderRoot, 'dist/src/cli/employee-gateway.js');
    const release = new Launched([process.execPath, olderProgram, 'release'], { CLUSTER_CONFIG: path });
    expect(await release.exit(), release.output).toBe(0);
    expect(await editAnnsArticle(older.bob)).toEqual(['ARTICLE_FORBIDDEN']);
    expect(await listFindings(cluster)).toEqual([]);
    expect(await expectCommand(cluster, 'check', '--rows')).toContain('3 nodes have the same rows');

    const current = await serve(startWithTokens(cluster, settings));
    const { errors } = await current.bob.post('{ article(id: 2) { views } }');
    expect(errors).toMatchObject([
      { message: expect.stringContaining('upgrade the nodes first'), extensions: { code: 'NODE_OUTDATED' } },
    ]);
    const { subscriber } = await follow([older, current], textsOf('event'), emptyList);

    // Nodes of both versions lead in turn.
    const [first = '', second = '', third = ''] = cluster.names;
    cluster.setApplication(bundledApplicationDir);
    await restartNode(cluster, first);
    await expectCommand(cluster, 'transfer', first);
    await waitFor('a node of 0.10.0 trusts its word indexes', () =>
      cluster.evaluate(second, `return require('records.catalog.word_indexes').are_valid()`),
    );
    await traffic.waitForWrites();
    await expectCommand(cluster, 'transfer', second);
    await restartNode(cluster, second);
    await restartNode(cluster, third);

    await cluster.reconfigure(withSettings({ spaces: buildSpaces(safeLines), isolation: undefined }));
    expect(await run(['plan'], { CLUSTER_CONFIG: path })).toEqual({
      code: 1,
      output: expect.stringMatching(/needs newer gateways than version 0.10.0.*serializable by default/s),
    });
    await cluster.reconfigure(withSettings({ spaces: buildSpaces(safeLines), ...safeSettings }));

    await traffic.switchTo(current.bob);
    await older.stop();
    await traffic.waitForWrites();
    expect(await editAnnsArticle(current.bob)).toEqual(['ARTICLE_FORBIDDEN']);
    await traffic.stop();
    expect(traffic.errorCodes).toEqual([]);
    const { changes } = subscriber;
    const hasEnded = () =>
      subscriber.failure ?? changes.at(-1)?.row?.['text'] === traffic.acknowledged.at(-1);
    expect(await waitFor('the last event has arrived', hasEnded)).toBe(true);
    expect(changes.map(({ row }) => row?.['text'])).toEqual(traffic.acknowledged);

    const returned = await serve(startOlderGateway(cluster, olderRoot, settings));
    await current.stop();
    const laterTraffic = new Traffic(returned.bob);
    onTestFinished(() => laterTraffic.stop());
    laterTraffic.start();
    cluster.setApplication(olderApplication);
    for (const name of cluster.names) await restartNode(cluster, name);
    await laterTraffic.waitForWrites();
    await laterTraffic.stop();
    expect(laterTraffic.errorCodes).toEqual([]);

    const count = traffic.acknowledged.length + laterTraffic.acknowledged.length;
    const totals = '{ article(id: 2) { views } events(filter: { search: "event" }) { totalCount } }';
    expect(await returned.bob.post(totals)).toEqual({
      data: { article: { views: count }, events: { totalCount: count } },
    });
  },
);
