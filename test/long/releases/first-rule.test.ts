import { copyFile } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { repeatUntilAborted } from '../../../tools/testkit/repeat-until-aborted.js';
import { launch } from '../../support/adopted.js';
import { callerOf } from '../../support/callers.js';
import { fieldsOf } from '../../support/existing-spaces.js';
import { GatewayProcess } from '../../support/processes/gateway-process.js';
import { useProject } from './project.js';

const fields = fieldsOf('id:unsigned owner:string');
const read = { owner: { claim: 'sub' } };
const { cluster, post, release, save } = useProject(
  { notes: { fields }, memos: { fields } },
  { names: ['a1'] },
);

/** Resolves to the distinct errors of an older client that reads and writes during the release. */
async function collectErrorsDuring(changed: object, operations: readonly string[]) {
  const messages = new Set<string>();
  const ended = new AbortController();
  const clients = operations.map((operation) =>
    repeatUntilAborted(ended.signal, 5, async () => {
      const { errors = [] } = await post(operation);
      for (const { message } of errors) messages.add(message);
    }),
  );
  await release(changed).finally(() => ended.abort());
  await Promise.all(clients);
  return [...messages];
}

test('no request fails during a release with a first rule, a renamed field and a new one', async () => {
  const memos = {
    fields: fieldsOf('id:unsigned author:string title:string?', { author: { renamed_from: 'owner' } }),
    read: { author: { claim: 'sub' } },
    write: true,
  };
  const errors = await collectErrorsDuring({ memos }, [
    '{ memos(filter: { owner: { eq: "ann" } }) { nodes { owner } } }',
    'mutation { addMemo(input: { owner: "ann" }) { memo { owner } } }',
  ]);
  expect(errors).toEqual([]);
});

test('the nodes get a first rule only when a gateway whose file is late has it', async () => {
  const { path } = cluster().definition;
  const latePath = join(cluster().directory, 'late.yaml');
  await copyFile(path, latePath);
  const late = await GatewayProcess.start(latePath);
  onTestFinished(async () => {
    await late.end('SIGKILL');
  });
  await save({ notes: { fields, read, write: true } });
  const command = launch(['release'], { CLUSTER_CONFIG: path });
  await command.waitForOutput(/Waiting for the gateways/);
  const { errors } = await callerOf(late.url).post('{ notes { totalCount } }');
  await copyFile(path, latePath);
  expect(await command.exit(), command.output).toBe(0);
  expect(errors).toBeUndefined();
});
