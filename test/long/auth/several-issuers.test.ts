import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest';
import { waitForSchema } from '../../../tools/testkit/wait-for-schema.js';
import { commandFor, expectExit } from '../../support/backups.js';
import { callerOf } from '../../support/callers.js';
import { useCluster, withSettings } from '../../support/cluster.js';
import { audience, createSigner, TokenIssuer } from '../../support/fakes/token-issuer.js';
import { startGateway } from '../../support/gateway.js';
import { GatewayProcess } from '../../support/processes/gateway-process.js';

/* The issuers staff and partner each have a user 42. The tests continue each other. */

const bySubject = { author: { claim: 'sub' } };
const byBoth = { ...bySubject, issuer: { claim: 'iss' } };
const declareNotes = (rule: object) =>
  withSettings({
    access: { users: ['notes:read'] },
    spaces: {
      notes: {
        read: rule,
        write: rule,
        fields: [
          { name: 'id', type: 'unsigned' },
          { name: 'author', type: 'string' },
          { name: 'issuer', type: 'string' },
        ],
        rows: [[1, '42', 'staff']],
      },
    },
  });

const cluster = useCluster({ names: ['instance001'], adjust: declareNotes(byBoth) });
const tokens = await TokenIssuer.start();
const signers = { staff: await createSigner('ES256', 's'), partner: await createSigner('ES256', 'p') };
let environment: Record<string, string>;
let gateway: GatewayProcess;

async function countNotes(iss: keyof typeof signers, url = gateway.url): Promise<unknown> {
  const token = await tokens.token({ signer: signers[iss], claims: { iss, sub: '42' } });
  const { data } = await callerOf(url, token).post<{ notes: { totalCount: number } }>(
    '{ notes { totalCount } }',
  );
  return data?.notes.totalCount;
}

beforeAll(async () => {
  const keyFile = join(cluster().directory, 'keys.json');
  const keys = Object.entries(signers).map(([iss, { publicJwk }]) => ({ ...publicJwk, iss }));
  await writeFile(keyFile, JSON.stringify({ keys }));
  environment = { JWT_KEY_FILE: keyFile, JWT_ISSUER: 'staff,partner', JWT_AUDIENCE: audience };
  await waitForSchema(cluster());
  gateway = await GatewayProcess.start(cluster().definition.path, environment);
});
afterAll(() => Promise.all([gateway.end('SIGTERM'), tokens.close()]));

test('a rule that tests sub and iss tells the two users apart', async () => {
  expect([await countNotes('staff'), await countNotes('partner')]).toEqual([1, 0]);
});

test('check lists each rule that tests only sub, and release refuses them', async () => {
  await cluster().reconfigure(declareNotes(bySubject));

  const findings = await expectExit(commandFor(cluster(), ['check', '--settings'], environment), 1);
  expect(findings).toMatch(/error +issuers .*spaces\.notes\.read: tests the claim sub without iss/);
  expect(findings).toMatch(/error +issuers .*spaces\.notes\.write: /);
  expect(findings).toMatch(/Fix: .*claim: iss.*JWT_SHARED_SUBJECTS=on/);

  const plan = await expectExit(commandFor(cluster(), ['release'], environment), 1);
  expect(plan).toContain('spaces.notes.read: tests the claim sub without iss');
});

test('a running gateway does not load such a rule', async () => {
  gateway.signal('SIGHUP');
  await gateway.waitForOutput(/tests the claim sub without iss.*The last version is still served/);
  expect([await countNotes('staff'), await countNotes('partner')]).toEqual([1, 0]);
});

test('a gateway starts with such a rule only if the subjects are shared', async () => {
  const withFile = { ...environment, CLUSTER_CONFIG: cluster().definition.path };
  await expect(startGateway(cluster(), withFile)).rejects.toThrow('tests the claim sub without iss');

  const shared = { ...withFile, JWT_SHARED_SUBJECTS: 'on' };
  await gateway.end('SIGTERM');
  await expectExit(commandFor(cluster(), ['release'], shared), 0);
  const sharing = await startGateway(cluster(), shared);
  onTestFinished(() => sharing.stop());
  expect(await countNotes('partner', sharing.url)).toBe(1);
});
