import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { createClient } from 'graphql-ws';
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest';
import { WebSocket } from 'ws';
import { waitForSchema } from '../../../tools/testkit/wait-for-schema.js';
import { waitFor } from '../../../tools/testkit/wait-for.js';
import { commandFor, expectExit } from '../../support/backups.js';
import { type Caller, callerOf } from '../../support/callers.js';
import { onLeader } from '../../support/changes.js';
import { useCluster, withSettings } from '../../support/cluster.js';
import { fieldsOf } from '../../support/existing-spaces.js';
import { audience, issuer, TokenIssuer } from '../../support/fakes/token-issuer.js';
import { GatewayProcess } from '../../support/processes/gateway-process.js';

/* Releases of `access` to a real node and a real gateway, which never restart. Each test continues the previous test. */

const plain = { fields: fieldsOf('id:unsigned name:string') };
const first = {
  spaces: { rooms: plain },
  access: { visitors: ['rooms:read'], roles: { admin: ['*:read', '*:write'] } },
};
const withLabels = {
  spaces: { rooms: plain, labels: plain },
  access: { users: ['labels:read'], roles: first.access.roles },
};

const cluster = useCluster({ names: ['instance001'], adjust: withSettings(first) });
let environment: Record<string, string>;
let gateway: GatewayProcess;
let visitor: Caller;
let user: Caller;
let admin: Caller;

const command = (args: string[], changes = {}) =>
  expectExit(commandFor(cluster(), args, { ...environment, ...changes }), 0);

async function release(settings: object): Promise<string> {
  await cluster().reconfigure(withSettings(settings));
  return command(['release']);
}

beforeAll(async () => {
  await using tokens = await TokenIssuer.start();
  const keyFile = join(cluster().directory, 'key.json');
  await writeFile(keyFile, JSON.stringify(tokens.newest.publicJwk));
  environment = {
    JWT_KEY_FILE: keyFile,
    JWT_ISSUER: issuer,
    JWT_AUDIENCE: audience,
    // The first file lacks this space.
    JWT_ROLE_PERMISSIONS: 'editor=labels:write',
    ANONYMOUS_PERMISSIONS: 'none',
  };
  await waitForSchema(cluster());
  gateway = await GatewayProcess.start(cluster().definition.path, environment);
  visitor = callerOf(gateway.url);
  user = callerOf(gateway.url, await tokens.token({ claims: { roles: [] } }));
  admin = callerOf(gateway.url, await tokens.token({ claims: { roles: ['admin'] } }));
});
afterAll(() => gateway.end('SIGKILL'));

const addRoom = 'mutation { addRoom(input: { name: "Hall" }) { room { id } } }';

test('open connections and cached tokens follow a release', async () => {
  const live = visitor.subscribe('query @live { rooms { totalCount } }');
  const changes = user.subscribe('subscription { roomChanged { __typename } }');
  const socket = createClient({
    url: user.url.replace('http', 'ws'),
    webSocketImpl: WebSocket,
    connectionParams: user.headers,
    lazy: false,
    retryAttempts: 0,
  });
  onTestFinished(async () => {
    await Promise.all([live.stop(), changes.stop(), socket.dispose()]);
  });
  await waitFor('the subscription is open', async () => {
    expect(await admin.codesOf(addRoom)).toEqual([]);
    return changes.events.length > 0 && live.events.length > 0;
  });
  expect(await user.codesOf('{ rooms { totalCount } }')).toEqual([]);

  expect(await release(withLabels)).toContain(
    [
      'Permissions',
      '  visitors lose rooms:read',
      '  users gain labels:read',
      '  users lose rooms:read',
      '  users with the role admin gain labels:write (by *:write)',
    ].join('\n'),
  );

  await waitFor('the live query has ended', () => live.events.at(-1) === 'FORBIDDEN');
  const deliveredCount = changes.events.filter((event) => event !== 'FORBIDDEN').length;
  expect(await admin.codesOf(addRoom)).toEqual([]);
  await waitFor('the subscription has ended', () => changes.events.at(-1) === 'FORBIDDEN');
  expect(changes.events).toHaveLength(deliveredCount + 1);
  expect(await user.codesOf('{ rooms { totalCount } }')).toEqual(['FORBIDDEN']);
  const { value } = await socket.iterate({ query: '{ labels { totalCount } }' }).next();
  expect(value).toEqual({ data: { labels: { totalCount: 0 } } });
});

test('a setting that names a removed space does not block the rollback', async () => {
  const output = await release(first);
  expect(output).toContain('visitors gain rooms:read');
  expect(output).toContain('unknown permission "labels:write"; it grants nothing');
  expect(await visitor.codesOf('{ rooms { totalCount } }')).toEqual([]);

  const countStored = `return box.space._schema:pairs():filter(function(row)
    return row[1]:startswith('records_access_') end):length()`;
  await waitFor('the former access is removed', async () => (await onLeader(cluster(), countStored)) === 1);
});

test('a backup keeps access, and restore compares it', async () => {
  const folder = join(cluster().directory, 'backup');
  await command(['backup', folder]);
  expect(await command(['backup', '--declaration', folder])).toMatch(/access:[^]*visitors:\s+- rooms:read/);

  await cluster().reconfigure(withSettings({ ...first, access: { visitors: ['*:write'] } }));
  const output = await command(['restore', folder, 'instance001'], {
    DATA_DIR: join(cluster().directory, 'restored'),
  });
  expect(output).toContain('visitors gain rooms:write (by *:write)');
});
