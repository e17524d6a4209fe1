import { createClient } from 'graphql-ws';
import { expect, onTestFinished, test } from 'vitest';
import { WebSocket } from 'ws';
import { createSocket } from '../../../../src/client/client.js';
import { waitForSchema } from '../../../../tools/testkit/wait-for-schema.js';
import { TestCluster, withSettings } from '../../../support/cluster.js';
import { needs } from '../../../support/needs.js';
import { buildOlderVersion, startOlderGateway } from '../../../support/processes/older-gateway.js';

const fields = [
  { name: 'id', type: 'unsigned' },
  { name: 'text', type: 'string' },
];
const spaces = { notes: { fields, rows: [[1, 'first']] } };

test(
  'a client that asks for patches gets whole results from a gateway of 0.8.0',
  needs('the Git history'),
  async () => {
    const root = await buildOlderVersion('0.8.0');
    const cluster = await TestCluster.start({ names: ['a1'], adjust: withSettings({ spaces }) });
    onTestFinished(() => cluster.stop());
    await waitForSchema(cluster);
    const gateway = await startOlderGateway(cluster, root);
    onTestFinished(() => gateway.stop());
    const { url, headers } = await gateway.as({ sub: 'ann' });
    const getToken = () => headers['authorization']?.replace('Bearer ', '');
    const socket = createSocket((options) => createClient({ ...options, webSocketImpl: WebSocket }), {
      url,
      getToken,
    });
    onTestFinished(() => socket.dispose());

    const ofQuery = socket.iterate({ query: 'query @live { note(id: 1) { text } }' });
    const ofSubscription = socket.iterate({ query: 'subscription { live { note(id: 1) { text } } }' });
    async function expectNext(text: string): Promise<void> {
      expect((await ofQuery.next()).value).toEqual({ data: { note: { text } } });
      expect((await ofSubscription.next()).value).toEqual({ data: { live: { note: { text } } } });
    }

    await expectNext('first');
    await cluster.evaluate('a1', `box.space.notes:replace({1, 'second'})`);
    await expectNext('second');
  },
);
