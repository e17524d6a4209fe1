import { once } from 'node:events';
import { copyFile, mkdir } from 'node:fs/promises';
import { createServer, type RequestListener } from 'node:http';
import { join } from 'node:path';
import { findFreePorts } from '../../testkit/free-ports.js';
import type { PrivateCluster } from '../../testkit/private-cluster.js';
import { writeOperations } from '../../testkit/private-config.js';
import { KilledGateway } from './killed-gateway.js';

/** A client gives up a frozen gateway after this time. */
const mutationTimeoutMs = 1_000;

export interface TrialOptions {
  readonly cluster: PrivateCluster;
  readonly seed: number;
  readonly releases: AsyncDisposableStack;
  /** Further variables of the gateways. */
  readonly environment: Readonly<Record<string, string>>;
}

interface TaskProject {
  readonly name: string;
  /** The source of its tasks, which call the URL in RECEIVER_URL. */
  readonly operations: string;
  readonly receive: RequestListener;
  readonly gatewayCount: number;
}

/** Starts the receiver and the gateways of a project, which run until the end of the trial. */
export async function startTaskProject(
  { name, operations, receive, gatewayCount }: TaskProject,
  { cluster, releases, environment }: TrialOptions,
): Promise<readonly KilledGateway[]> {
  const project = join(cluster.directory, name);
  await mkdir(project);
  await copyFile(cluster.gatewayDefinition.path, join(project, 'config.yaml'));
  await writeOperations(join(project, 'config.yaml'), operations);

  const [receiverPort = 0, ...ports] = await findFreePorts(1 + gatewayCount);
  const server = createServer(receive);
  releases.defer(() => {
    server.closeAllConnections();
    server.close();
  });
  await once(server.listen(receiverPort, '127.0.0.1'), 'listening');

  const receiverUrl = `http://127.0.0.1:${receiverPort}`;
  const gateways = ports.map((port) => new KilledGateway({ project, port, receiverUrl, environment }));
  for (const gateway of gateways) {
    releases.defer(() => gateway.stop());
    await gateway.start();
  }
  return gateways;
}

/** Sends a field of a mutation that returns true. Resolves to true if it is acknowledged. Never rejects. */
export async function sendMutation(url: string, field: string): Promise<boolean> {
  try {
    const response = await fetch(`${url}/graphql`, {
      method: 'POST',
      headers: { 'content-type': 'application/json' },
      body: JSON.stringify({ query: `mutation { isDone: ${field} }` }),
      signal: AbortSignal.timeout(mutationTimeoutMs),
    });
    return (await response.text()).includes('"isDone":true');
  } catch {
    return false;
  }
}
