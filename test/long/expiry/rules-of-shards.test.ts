import { expect, onTestFinished, test } from 'vitest';
import { startWithTokens } from '../../support/callers.js';
import { fieldsOf } from '../../support/existing-spaces.js';
import { useShardedCluster } from '../../support/sharded-cluster.js';
import { runCommand } from './project.js';

/* A rule that leads to expired rows on other shards, which the gateway evaluates. A pause, as after a restore, keeps the rows. */

const isShared = { project: { shares: { user: { claim: 'sub' } } } };
const toProject = { project_id: { references: 'projects' } };
const spaces = {
  projects: { read: true, write: true, fields: fieldsOf('id:unsigned') },
  shares: {
    sharding_key: ['id'],
    expires: 'until',
    read: true,
    write: true,
    fields: fieldsOf('id:unsigned project_id:unsigned user:string until:datetime', toProject),
  },
  documents: {
    sharding_key: ['id'],
    read: isShared,
    write: isShared,
    fields: fieldsOf('id:unsigned project_id:unsigned', toProject),
  },
};
const cluster = useShardedCluster({ spaces });

const inSeconds = (seconds: number) => new Date(Date.now() + 1000 * seconds).toISOString();
const addDocument = (id: number) =>
  `mutation { addDocument(input: { id: ${id}, projectId: 1 }) { bookmark } }`;
const count = (consistency: string) => `{ documents(read: { consistency: ${consistency} }) { totalCount } }`;

test('reads, writes and live queries lose access when the real time passes', async () => {
  const gateway = await startWithTokens(cluster().nodes);
  onTestFinished(() => gateway.stop());
  const bob = await gateway.as({ sub: 'bob' });

  expect(await runCommand(cluster().nodes, 'tasks pause')).toMatchObject({ code: 0 });
  for (const mutation of [
    'mutation { addProject(input: { id: 1 }) { bookmark } }',
    `mutation { addShare(input: { id: 20, projectId: 1, user: "bob", until: "${inSeconds(3600)}" }) { bookmark } }`,
    addDocument(1),
    addDocument(20),
  ])
    expect(await bob.codesOf(mutation)).toEqual([]);
  const { events, ...live } = bob.subscribe('query @live { documents { totalCount } }');
  onTestFinished(() => live.stop());
  await expect.poll(() => events, { timeout: 10_000 }).toEqual([{ totalCount: 2 }]);

  await bob.post(`mutation { updateShare(input: { id: 20, until: "${inSeconds(1)}" }) { bookmark } }`);
  await expect.poll(() => events.at(-1), { timeout: 10_000 }).toEqual({ totalCount: 0 });
  for (const consistency of ['LEADER', 'REPLICA'])
    expect(await bob.post(count(consistency))).toEqual({ data: { documents: { totalCount: 0 } } });
  expect(await bob.codesOf(addDocument(2))).toEqual(['DOCUMENT_FORBIDDEN']);
  expect(await bob.post('{ shares { totalCount } }')).toEqual({ data: { shares: { totalCount: 1 } } });
});
