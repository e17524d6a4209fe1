import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { type Client, type FormattedExecutionResult, createClient } from 'graphql-ws';
import { parse } from 'yaml';
import { asObject } from '../../../src/base/json.js';
import { packageRoot } from '../../../src/base/package-root.js';
import { createSocket } from '../../../src/client/client.js';
import { findFreePorts } from '../../testkit/free-ports.js';
import { writeOperations } from '../../testkit/private-config.js';
import { Tokens } from '../../testkit/tokens.js';
import { BenchCluster, type ClusterOptions } from '../harness/bench-cluster.js';
import { startGateway } from '../harness/bench-targets.js';
import { formatInspectOption, recordCpuProfile } from '../harness/cpu-profile.js';
import { insertTables } from '../harness/insert-tables.js';
import { ExactCpuTime } from '../harness/process-usage.js';
import type { ChatModel } from './model.js';
import { customOperations, liveQueries, sendMutation } from './queries.js';
import { type ChatClient, CountedSockets, type Side } from './side.js';

interface GatewayOptions extends ClusterOptions {
  readonly signal: AbortSignal;
  /** The beginning of the paths of CPU profiles. Null for no profiles. */
  readonly profilePrefix: string | null;
}

/** Enough for a million messages. A node takes only what it needs. */
const memoryBytes = 2 ** 31;
const probe = {
  body: JSON.stringify({ query: '{ __typename }' }),
  expected: JSON.stringify({ data: { __typename: 'Query' } }),
};

/** Starts one node with the rows of the model, and a gateway. */
export async function startGatewaySide(model: ChatModel, options: GatewayOptions): Promise<Side> {
  const { directory, releases, profilePrefix } = options;
  const cluster = await startLoadedNode(model, options);
  const tokens = new Tokens();
  const [inspectorPort = 0] = await findFreePorts(1);
  const settings = {
    RATE_LIMIT: '0',
    ANONYMOUS_PERMISSIONS: 'none',
    ...(await tokens.writeKey(directory)),
    ...(profilePrefix !== null && { NODE_OPTIONS: formatInspectOption(inspectorPort) }),
  };
  const { name, pid, url } = await startGateway({ cluster, directory, releases, probe }, settings);

  const sockets = new CountedSockets();
  return {
    name,
    processes: { gateway: new ExactCpuTime(pid), node: new ExactCpuTime(cluster.leaderPids[0] ?? 0) },
    sockets,
    connect(userId, onError) {
      const socket = openSocket(`${url}/graphql`, tokens.sign(userId), sockets);
      return createChatClient(socket, userId, onError);
    },
    profile(label, work) {
      if (profilePrefix === null) return work();
      return recordCpuProfile({ port: inspectorPort, path: `${profilePrefix}-${label}.cpuprofile` }, work);
    },
  };
}

async function startLoadedNode(
  model: ChatModel,
  { tarantool, directory, releases, signal }: GatewayOptions,
): Promise<BenchCluster> {
  const declaration = await readFile(join(packageRoot, 'tools/bench/chat/declaration.yaml'), 'utf8');
  const settings = { ...asObject(parse(declaration)), names: ['instance001'], memoryBytes };
  const cluster = await BenchCluster.start(tarantool, directory, settings);
  releases.defer(() => cluster.stop());
  await insertTables(cluster, model.listTables(), signal);
  await writeOperations(cluster.configPath, customOperations);
  return cluster;
}

/** The client that docs/clients.md recommends. It stays connected without a query, as that of the peer does. */
const openSocket = (url: string, token: string, { WebSocket }: CountedSockets): Client =>
  createSocket((options) => createClient({ ...options, webSocketImpl: WebSocket, lazy: false }), {
    url,
    getToken: () => token,
  });

function createChatClient(socket: Client, userId: string, onError: (error: unknown) => void): ChatClient {
  return {
    watch(view, onResult) {
      const { query, schema } = liveQueries[view.name];
      const variables = view.name === 'page' ? { channelId: view.channelId } : { userId };
      function next({ data, errors }: FormattedExecutionResult<unknown, unknown>): void {
        const parsed = schema.safeParse(data);
        if (errors === undefined && parsed.success) onResult(parsed.data);
        else onError(errors ?? parsed.error);
      }
      return socket.subscribe({ query, variables }, { next, error: onError, complete() {} });
    },
    async send({ id, channelId, parentId, body, createdAt, mentionedId }) {
      const variables = { id, channelId, parentId, body, createdAt, mentionedId };
      for await (const { errors } of socket.iterate({ query: sendMutation, variables })) {
        if (errors !== undefined) throw new Error(JSON.stringify(errors));
      }
    },
    close: () => socket.dispose(),
  };
}
