import { cp } from 'node:fs/promises';
import { findFreePorts } from '../../tools/testkit/free-ports.js';
import { type Adjust, writeOperations } from '../../tools/testkit/private-config.js';
import { TestCluster } from '../support/cluster.js';
import { type TestGateway, startGateway } from '../support/gateway.js';
import { readSurface } from './surface.js';

/** The only node: its data is all data. */
export const node = 'instance001';

/** One node and a gateway. */
export interface Stage {
  readonly cluster: TestCluster;
  readonly gateway: TestGateway;
  readSurface(): Promise<readonly string[]>;
  stop(): Promise<void>;
}

interface StageContent {
  /** A directory with the data of the node. Default: no data. */
  readonly data?: string;
  /** The source of custom operations. */
  readonly operations?: string;
}

export async function startStage(adjust: Adjust, { data, operations }: StageContent = {}): Promise<Stage> {
  const cluster = await TestCluster.prepare({ names: [node], adjust });
  if (operations !== undefined) await writeOperations(cluster.definition.path, operations);
  if (data !== undefined) await cp(data, cluster.dataDirectory(node), { recursive: true });
  await cluster.restart(node);
  await cluster.waitForLeader();
  const [port] = await findFreePorts(1);
  const metricsAddress = `127.0.0.1:${port}`;
  const gateway = await startGateway(cluster, { METRICS_ADDRESS: metricsAddress });
  return {
    cluster,
    gateway,
    readSurface: () =>
      readSurface({
        url: gateway.url,
        metricsUrl: `http://${metricsAddress}/metrics`,
        environment: { CLUSTER_CONFIG: cluster.definition.path },
      }),
    stop: async () => {
      await gateway.stop();
      await cluster.stop();
    },
  };
}
