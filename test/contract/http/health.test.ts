import { afterEach, expect, test } from 'vitest';
import { UnauthenticatedError } from '../../../src/auth/errors.js';
import { systemClock } from '../../../src/base/clock.js';
import { withPermissions } from '../../support/fakes/identities.js';
import { type GatewayUnderTest, startGateway } from './gateway-under-test.js';

let gateway: GatewayUnderTest;
afterEach(() => gateway.stop());

async function probe(path: string): Promise<[number, unknown]> {
  const response = await fetch(gateway.url + path);
  return [response.status, await response.json()];
}

test('/livez is always 200, /readyz only while there is a writable leader', async () => {
  gateway = await startGateway();
  expect(await probe('/readyz')).toEqual([200, { status: 'ready', leader: 'instance001', term: 1 }]);
  gateway.replicaSet.loseLeader();
  expect(await probe('/readyz')).toEqual([503, { status: 'electing', term: 1 }]);
  expect(await probe('/livez')).toEqual([200, { status: 'alive' }]);
  gateway.replicaSet.elect('instance002');
  expect(await probe('/readyz')).toEqual([200, { status: 'ready', leader: 'instance002', term: 2 }]);
  expect(gateway.replicaSet.calls).toEqual([]);
});

test('/startupz is 200 when the state of every node is known', async () => {
  gateway = await startGateway();
  gateway.replicaSet.observeNode('instance003', { reach: 'unknown' });
  expect(await probe('/startupz')).toEqual([503, { status: 'starting' }]);
  gateway.replicaSet.observeNode('instance003', { reach: 'unreachable' });
  expect(await probe('/startupz')).toEqual([200, { status: 'started' }]);
});

test('/readyz/accepting is 200 without a leader, unless the gateway is cut off for as long as requests wait', async () => {
  gateway = await startGateway({ settings: { requestTimeoutMs: 60_000 } });
  gateway.replicaSet.loseLeader();
  expect(await probe('/readyz/accepting')).toEqual([200, { status: 'accepting' }]);
  gateway.replicaSet.cutOffSince = systemClock.now();
  expect(await probe('/readyz/accepting')).toEqual([200, { status: 'accepting' }]);
  gateway.replicaSet.cutOffSince -= 60_000;
  expect(await probe('/readyz/accepting')).toEqual([503, { status: 'electing' }]);
});

test('/readyz/accepting is 503 while the gateway starts, but not while it connects to a new member', async () => {
  gateway = await startGateway();
  gateway.replicaSet.observeNode('instance003', { reach: 'unknown' });
  expect(await probe('/readyz/accepting')).toEqual([200, { status: 'accepting' }]);
  gateway.replicaSet.observe({ state: 'no-quorum', leader: null, previousLeader: null });
  expect(await probe('/readyz/accepting')).toEqual([503, { status: 'starting' }]);
});

test('/readyz/accepting is 503 for a gateway that starts with a wrong password', async () => {
  gateway = await startGateway();
  const { replicaSet } = gateway;
  for (const { name } of replicaSet.view.nodes)
    replicaSet.observeNode(name, { reach: 'unreachable', refusesPassword: true });
  replicaSet.observe({ state: 'no-quorum', leader: null, previousLeader: null });
  expect(await probe('/readyz/accepting')).toEqual([503, { status: 'starting' }]);
});

test('/readyz is 503 until the leader has its spaces, while requests are accepted', async () => {
  gateway = await startGateway({ authenticator: withPermissions('employees:read') });
  gateway.replicaSet.observeNode('instance001', {}, { isStarting: true });
  expect(await probe('/readyz')).toEqual([503, { status: 'starting' }]);
  expect(await probe('/readyz/accepting')).toEqual([200, { status: 'accepting' }]);
});

test('the leader is shown with the permission cluster:read only, the status to all clients', async () => {
  gateway = await startGateway({ authenticator: withPermissions('employees:read') });
  expect(await probe('/readyz')).toEqual([200, { status: 'ready' }]);
  gateway.replicaSet.loseLeader();
  expect(await probe('/readyz')).toEqual([503, { status: 'electing' }]);
});

test('/readyz is 200 with the problems of declared spaces, which only clients with cluster:read get', async () => {
  const message = 'department_id of row 7 refers to no row of departments';
  const declarationProblems = [{ space: 'employees', path: 'spaces.employees.fields[4]', message }];
  gateway = await startGateway();
  gateway.replicaSet.observe({ declarationProblems });
  const ready = { status: 'ready', leader: 'instance001', term: 1 };
  expect(await probe('/readyz')).toEqual([200, { ...ready, declarationProblems }]);
  await gateway.stop();
  gateway = await startGateway({ authenticator: withPermissions('employees:read') });
  gateway.replicaSet.observe({ declarationProblems });
  expect(await probe('/readyz')).toEqual([200, { status: 'ready' }]);
});

test('a probe needs no token', async () => {
  const authenticator = {
    identify: () => {
      throw new UnauthenticatedError('Send a token');
    },
  };
  gateway = await startGateway({ authenticator });
  expect(await probe('/readyz')).toEqual([200, { status: 'ready' }]);
});
