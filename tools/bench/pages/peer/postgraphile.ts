import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { startNode } from '../../../../src/local/node-process.js';
import { findParentDeathWrapper } from '../../../../src/local/parent-death-signal.js';
import { findFreePorts } from '../../../testkit/free-ports.js';
import type { ClusterOptions } from '../../harness/bench-cluster.js';
import {
  comparisonFlags,
  createTarget,
  startLoadProcess,
  waitUntilCorrect,
} from '../../harness/bench-targets.js';
import { peerQueries } from '../queries.js';
import { probe } from '../requests.js';
import { type PageServer, busyConnections } from '../rounds.js';
import { Tokens } from '../../../testkit/tokens.js';
import { startLoadedPostgres } from './postgres.js';
import type { PeerPrograms } from './programs.js';

const name = 'PostGraphile';

/** Starts PostgreSQL and PostGraphile, and resolves when they serve the rows of the pages. */
export async function startPeer(
  programs: PeerPrograms,
  { directory, releases }: ClusterOptions,
): Promise<PageServer> {
  const postgres = await startLoadedPostgres(programs.postgresFolder, releases);
  const tokens = new Tokens();
  const keyPath = join(directory, 'peer-key.json');
  await writeFile(keyPath, tokens.jwk);

  const [port] = await findFreePorts(1);
  const environment = {
    PATH: process.env['PATH'],
    NODE_ENV: 'production',
    GRAPHILE_ENV: 'production',
    DATABASE_URL: postgres.url,
    JWT_KEY_FILE: keyPath,
    PORT: String(port),
  };
  const logPath = join(directory, 'peer.log');
  const command = {
    name,
    program: process.execPath,
    args: [...comparisonFlags, programs.script],
    cwd: directory,
    environment,
    logPath,
  };
  const server = await startNode(command, await findParentDeathWrapper());
  releases.defer(async () => {
    server.signal('SIGKILL');
    await server.exited;
  });
  const url = `http://127.0.0.1:${port}`;
  await waitUntilCorrect(server, url, probe);

  const target = createTarget(
    { name, pid: server.pid, url },
    await startLoadProcess(releases),
    busyConnections,
  );
  return { target, databasePids: [postgres.pid], tokens, queries: peerQueries };
}
