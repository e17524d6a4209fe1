import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { afterAll, beforeAll } from 'vitest';
import { writeOperations } from '../../../../tools/testkit/private-config.js';
import { waitForSchema } from '../../../../tools/testkit/wait-for-schema.js';
import { transports, type Transport } from '../../../contract/http/transports.js';
import { startWithTokens, type Caller, type GatewayWithTokens } from '../../../support/callers.js';
import { useCluster, withExactSettings, type TestCluster } from '../../../support/cluster.js';
import { makeHistory, operations, spaces } from './project.js';

export interface User {
  readonly caller: Caller;
  /** The cursor of the notes before their first change. */
  readonly after: string;
  readonly transports: ReadonlyMap<string, Transport>;
}

async function signIn(caller: Caller): Promise<User> {
  const { data } = await caller.post<{ notes: { changesCursor: string } }>('{ notes { changesCursor } }');
  const address = { url: new URL(caller.url).origin, socketUrl: caller.url.replace('http', 'ws') };
  const shown = { authorization: caller.headers['authorization'] ?? '' };
  const opened = transports.map(({ name, open }) => [name, open(address, shown)] as const);
  return { caller, after: data?.notes.changesCursor ?? '', transports: new Map(opened) };
}

interface RunningProject {
  readonly cluster: TestCluster;
  readonly ann: User;
  readonly bob: User;
}

/** Runs the project for the tests of a suite. `plugins` is the text of its plugins.js. */
export function useProject(plugins?: string): () => RunningProject {
  const cluster = useCluster({ names: ['a1'], adjust: withExactSettings({ spaces }) });
  let gateway: GatewayWithTokens;
  let ann: User;
  let bob: User;

  beforeAll(async () => {
    await waitForSchema(cluster());
    await writeOperations(cluster().definition.path, operations);
    if (plugins !== undefined) await writeFile(join(cluster().directory, 'plugins.js'), plugins);
    gateway = await startWithTokens(cluster(), { FEDERATION: 'on', INTROSPECTION: 'on', WEB_UIS: 'console' });
    ann = await signIn(await gateway.as({ sub: 'ann' }, 'history:view', 'pins:read', 'diaries:read'));
    bob = await signIn(await gateway.as({ sub: 'bob' }, 'history:view'));
    await cluster().evaluate('a1', makeHistory);
  });
  afterAll(async () => {
    for (const transport of [...ann.transports.values(), ...bob.transports.values()]) transport.dispose();
    await gateway.stop();
  });
  return () => ({ cluster: cluster(), ann, bob });
}
