import { randomUUID } from 'node:crypto';
import { join } from 'node:path';
import { Client } from 'pg';
import { packageRoot } from '../../../src/base/package-root.js';
import { startNode } from '../../../src/local/node-process.js';
import { findParentDeathWrapper } from '../../../src/local/parent-death-signal.js';
import { findFreePorts } from '../../testkit/free-ports.js';
import type { ClusterOptions } from '../harness/bench-cluster.js';
import { comparisonFlags, waitUntilCorrect } from '../harness/bench-targets.js';
import { startPostgres } from '../harness/postgres.js';
import { findPostgres } from '../pages/peer/programs.js';
import { type Ledger, type TableReader, createLedger } from './conditions.js';
import { generateTables } from './dataset.js';
import { generateRequests } from './requests.js';
import { addServer, type OrderSystem } from './rounds.js';
import { printTables, readSpaces } from './spaces.js';

interface Peers {
  readonly systems: readonly OrderSystem[];
  readonly ledger: Ledger;
  readonly readTable: TableReader;
}

const settings = [
  '--shared_buffers=512MB',
  '--statement_timeout=1min',
  // A serializable transaction would lock each small table as a whole, because the planner scans such tables.
  '--enable_seqscan=off',
  // Each serialization failure would be logged.
  '--log_min_messages=fatal',
];
const probe = { body: '{"query":"{ __typename }"}', expected: '{"data":{"__typename":"Query"}}' };

/** Starts an empty PostgreSQL, and two servers in front of it. `script` is below `dist/tools/bench`. */
export async function startPostgresPeer(script: string, options: ClusterOptions) {
  const { releases } = options;
  const postgres = await startPostgres(await findPostgres(process.env), { releases, settings });
  const client = new Client({
    host: postgres.directory,
    port: Number(postgres.port),
    user: 'postgres',
    database: 'postgres',
    ssl: false,
  });
  // After a lost connection, the next query reports the error.
  client.on('error', () => {});
  await client.connect();
  releases.defer(() => client.end());

  const password = randomUUID();
  await client.query(`alter user postgres password '${password}'`);
  // Over TCP, as a gateway reaches its nodes.
  const databaseUrl = `postgres://postgres:${password}@127.0.0.1:${postgres.port}/postgres`;
  const first = await startServer(script, databaseUrl, options);
  const second = await startServer(script, databaseUrl, options);
  return { client, databasePid: postgres.pid, ...first, second };
}

/** Starts one PostgreSQL with the first rows, and its servers for both kinds of isolation. */
export async function startPeers(options: ClusterOptions): Promise<Peers> {
  const { client, second, ...server } = await startPostgresPeer('orders/peer/server.js', options);
  await loadTables(client);

  const ledger = createLedger();
  const createSystem = (isolation: string): OrderSystem => ({
    ...server,
    name: `PostgreSQL, ${isolation}`,
    headers: { 'x-isolation': isolation },
    requests: generateRequests(),
    ledger,
  });
  const systems = [
    createSystem('serializable'),
    createSystem('row locks'),
    addServer(createSystem('row locks'), second),
  ];
  const readTable: TableReader = async (table, columns) =>
    (await client.query(`select ${columns.join()} from ${table}`)).rows;
  return { systems, ledger, readTable };
}

async function loadTables(client: Client): Promise<void> {
  await client.query(printTables(await readSpaces()));
  for (const [table, rows] of generateTables()) {
    const [first = {}] = rows;
    const isGenerated = (column: string) => column === 'id' && first[column] === null;
    const columns = Object.keys(first).filter((column) => !isGenerated(column));
    const selection = `select ${columns.join()} from json_populate_recordset(null::${table}, $1)`;
    await client.query(`insert into ${table} (${columns.join()}) ${selection}`, [JSON.stringify(rows)]);
  }
  await client.query('vacuum analyze');
}

async function startServer(
  script: string,
  databaseUrl: string,
  { directory, releases }: ClusterOptions,
): Promise<Pick<OrderSystem, 'url' | 'serverPid'>> {
  const [port] = await findFreePorts(1);
  const command = {
    name: 'The peer',
    program: process.execPath,
    args: [...comparisonFlags, join(packageRoot, 'dist/tools/bench', script)],
    cwd: directory,
    environment: {
      PATH: process.env['PATH'],
      NODE_ENV: 'production',
      DATABASE_URL: databaseUrl,
      PORT: String(port),
    },
    logPath: join(directory, `peer-${port}.log`),
  };
  const server = await startNode(command, await findParentDeathWrapper());
  releases.defer(async () => {
    server.signal('SIGKILL');
    await server.exited;
  });
  const url = `http://127.0.0.1:${port}`;
  await waitUntilCorrect(server, url, probe);
  return { url, serverPid: server.pid };
}
