/** @module-tag tarantool-2 Each version has its own code for the start of a node. */
import { expect, onTestFinished, test } from 'vitest';
import { type Adjust, sectionOf } from '../../../../tools/testkit/private-config.js';
import { waitFor } from '../../../../tools/testkit/wait-for.js';
import { commandFor, expectExit } from '../../../support/backups.js';
import { TestCluster } from '../../../support/cluster.js';
import { findTestTarantool } from '../../../support/tarantool.js';

const node = 'instance001';
const isTarantool3 = (await findTestTarantool()).engine === 'tarantool3';

/** To the product, `127.1` is the name of some host. It resolves to 127.0.0.1, so these nodes stay off the network. */
const expose: Adjust = (config) => {
  config['groups'] = JSON.parse(JSON.stringify(config['groups']).replace('127.0.0.1', '127.1'));
};

const exposeWithPasswords =
  (passwords: Readonly<Record<string, string>>): Adjust =>
  (config) => {
    expose(config);
    for (const user of ['admin', 'replicator', 'gateway'])
      sectionOf(config, 'credentials', 'users', user)['password'] = passwords[user] ?? `secret-of-${user}`;
  };

async function startEmpty(adjust: Adjust): Promise<TestCluster> {
  const cluster = await TestCluster.prepare({ names: [node], adjust, expectedErrors: /Refusing to listen/ });
  onTestFinished(() => cluster.stop());
  await cluster.restart(node);
  return cluster;
}

const responds = (cluster: TestCluster): Promise<boolean> =>
  cluster.status(node).then(
    ({ writable }) => writable,
    () => false,
  );

/** Resolves to the log of a node that has exited, or to `started`. */
async function waitForOutcome(cluster: TestCluster): Promise<string> {
  await waitFor('the node responds or exits', () => cluster.process(node).hasExited() || responds(cluster));
  return cluster.process(node).hasExited() ? cluster.readLogs() : 'started';
}

test.for([
  ['admin', 'admin'],
  ['replicator', 'development-0123456789ab'],
] as const)(
  'a node without data does not start on a network address if %s has the password %s',
  async ([user, password]) => {
    const cluster = await startEmpty(exposeWithPasswords({ [user]: password }));
    expect(await waitForOutcome(cluster)).toContain(`change the default passwords of ${user}`);
  },
);

test('with passwords of its own, it starts there', async () => {
  const cluster = await startEmpty(exposeWithPasswords({}));
  expect(await waitForOutcome(cluster)).toBe('started');
});

test('a node with data starts there, and check fails', async () => {
  const cluster = await TestCluster.start({ names: [node] });
  onTestFinished(() => cluster.stop());
  await cluster.kill(node, 'SIGTERM');
  await cluster.reconfigure(expose);
  await cluster.restart(node);
  expect(await waitForOutcome(cluster)).toBe('started');

  const findings = await expectExit(commandFor(cluster, ['check']), 1);
  expect(findings).toMatch(/^error +passwords/m);
  expect(findings).toMatch(isTarantool3 ? /^ok +version/m : /^error +version/m);
});
