import { afterEach, beforeEach, expect, onTestFinished, test } from 'vitest';
import { GraphQLClient } from '../../../tools/testkit/graphql-client.js';
import { useCluster } from '../../support/cluster.js';
import { HAProxy } from '../../support/hosts/haproxy.js';
import { GatewayProcess } from '../../support/processes/gateway-process.js';
import { waitForReplication } from '../../support/replication.js';

/* Which gateways the shipped configuration of HAProxy uses. Only the links of gateway1 can be cut. */

const cluster = useCluster({ links: 'proxied' });
const environment = { REQUEST_TIMEOUT_MS: '1500', DANGEROUSLY_ALLOW_UNAUTHENTICATED: 'true' };
let gateways: GatewayProcess[] = [];
let haproxy: HAProxy;

beforeEach(async () => {
  const { gatewayDefinition, definition, directory, names, running, links } = cluster();
  links.healAll();
  await cluster().restart(...names.filter((name) => !running.includes(name)));
  await cluster().waitForLeader();
  await waitForReplication(cluster());
  gateways = await Promise.all(
    [gatewayDefinition, definition].map(({ path }) => GatewayProcess.start(path, environment)),
  );
  await Promise.all(gateways.map((gateway) => gateway.waitForOutput(/New leader/)));
  haproxy = await HAProxy.start(
    directory,
    gateways.map(({ port }) => port),
  );
});
afterEach(async () => {
  await haproxy?.stop();
  await Promise.all(gateways.map((gateway) => gateway.end('SIGKILL')));
});

const ask = (query: string) => new GraphQLClient(haproxy.url).ask({ query });
const write = () =>
  ask('mutation { addEmployee(input: {name: "Ada", position: "Engineer", salary: 1}) { employee { id } } }');

test.each(['a follower', 'the leader'])(
  'if only %s is left, replica reads work and writes get a typed error',
  async (left) => {
    const { names } = cluster();
    const leader = await cluster().waitForLeader();
    const survivor = left === 'the leader' ? leader : names.find((name) => name !== leader);
    await Promise.all(names.filter((name) => name !== survivor).map((name) => cluster().kill(name)));
    await Promise.all(gateways.map((gateway) => gateway.waitForOutput(/Lost leader/)));
    // Each write waits for REQUEST_TIMEOUT_MS.
    for (let round = 0; round < 3; round++) {
      expect(await write()).toMatchObject({ code: 'CLUSTER_UNAVAILABLE' });
      expect(await ask('{ employee(id: 1, read: {consistency: REPLICA}) { name } }')).toEqual({
        kind: 'data',
        data: { employee: { name: 'John Doe' } },
      });
    }
  },
);

/** Makes a node refuse tunnels, until it restarts. */
const refuseTunnels = `
  local status = replicaset.status
  replicaset.status = function(request, ...)
      if type(request) == 'table' and request.op == 'tunnel' then
          return {status = 'rejected', code = 'TUNNEL_FAILED', message = 'The test allows no tunnel'}
      end
      return status(request, ...)
  end`;

test.each(['the leader', 'all nodes'])('a gateway is not used while it is cut off from %s', async (from) => {
  const { names, links } = cluster();
  const leader = await cluster().waitForLeader();
  // Otherwise the gateway would take a detour.
  for (const name of names) await cluster().evaluate(name, refuseTunnels);
  const nodes = from === 'the leader' ? [leader] : names;
  await Promise.all(nodes.map((name) => links.partition('gateway', name)));
  await haproxy.waitForOutput(/gateway1 is DOWN.*code: 503/);
  expect(await Promise.all([write(), write()])).toMatchObject([{ kind: 'data' }, { kind: 'data' }]);
  links.healAll();
  await haproxy.waitForOutput(/gateway1 is UP, reason: Layer7/);
});

test('a gateway is used again at another address', async () => {
  await Promise.all(gateways.map((gateway) => gateway.end('SIGKILL')));
  await haproxy.waitForOutput(/gateway1 is DOWN/);
  const moved = { ...environment, HOST: '127.0.0.2', PORT: String(gateways[0]?.port) };
  gateways.push(await GatewayProcess.start(cluster().definition.path, moved));
  haproxy.dns.addresses.set('gateway1', moved.HOST);
  await haproxy.waitForOutput(/gateway1 is UP, reason: Layer7/);
  expect(await write()).toMatchObject({ kind: 'data' });
});

const readStatus = async ({ url }: HAProxy, path: string) => (await fetch(`${url}${path}`)).status;

test('only the staff reaches other paths than those of the API', async () => {
  for (const path of ['/', '/readyz', '/spaces.json', '/graphqlx', '/export/employees.csv'])
    expect(await readStatus(haproxy, path), path).toBe(403);
  expect(await readStatus(haproxy, '/routes/unknown')).toBe(404);

  const ports = gateways.map(({ port }) => port);
  const forStaff = await HAProxy.start(cluster().directory, ports, {
    paths: [],
    staff: ['fd00::/8', '127.0.0.0/8'],
  });
  onTestFinished(() => forStaff.stop());
  expect(await readStatus(forStaff, '/startupz')).toBe(200);
});
