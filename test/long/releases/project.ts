import { afterAll, beforeAll, expect } from 'vitest';
import { waitForSchema } from '../../../tools/testkit/wait-for-schema.js';
import { run } from '../../support/adopted.js';
import { callerOf } from '../../support/callers.js';
import { onLeader } from '../../support/changes.js';
import { useCluster, withSettings, type ClusterOptions } from '../../support/cluster.js';
import { GatewayProcess } from '../../support/processes/gateway-process.js';

export const patience = { timeoutMs: 30_000 };

interface ProjectOptions extends ClusterOptions {
  /** Settings of the role that every file has. */
  readonly settings?: object;
}

/** Real nodes and a gateway without tokens, whose declaration changes by the real commands. */
export function useProject(firstSpaces: object, { settings: lasting = {}, ...options }: ProjectOptions = {}) {
  const cluster = useCluster({ ...options, adjust: withSettings({ ...lasting, spaces: firstSpaces }) });
  let released = firstSpaces;
  let gateway: GatewayProcess;
  const lua = (chunk: string, ...args: readonly unknown[]) => onLeader(cluster(), chunk, ...args);

  beforeAll(async () => {
    await waitForSchema(cluster());
    gateway = await GatewayProcess.start(cluster().definition.path);
  });
  afterAll(() => gateway.end('SIGKILL'));

  const command = (line: string) => run(line.split(' '), { CLUSTER_CONFIG: cluster().definition.path });
  /** Puts a file on the hosts that has these spaces beside the released ones. A space that is undefined is left out. */
  const save = (changed: object, settings: object = {}) =>
    cluster().reconfigure(withSettings({ ...lasting, ...settings, spaces: { ...released, ...changed } }));
  const post = (query: string) => callerOf(gateway.url).post(query);
  return {
    cluster,
    gateway: () => gateway,
    lua,
    command,
    save,
    post,
    /** Resolves to the data of a response without errors. */
    send: async (query: string) => {
      const { data, errors } = await post(query);
      expect(errors).toBeUndefined();
      return Object(data);
    },
    plan: async (changed: object, settings?: object) => {
      await save(changed, settings);
      return command('plan');
    },
    /** Resolves to the output of a complete release. */
    release: async (changed: object, settings?: object) => {
      await save(changed, settings);
      const { code, output } = await command('release');
      expect(code === 0 ? '' : output).toBe('');
      released = { ...released, ...changed };
      return output;
    },
  };
}
