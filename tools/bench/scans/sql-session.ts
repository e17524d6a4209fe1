import { spawn } from 'node:child_process';
import { createInterface } from 'node:readline';
import { text } from 'node:stream/consumers';
import { findPostgres } from '../pages/peer/programs.js';
import { LoadError } from '../harness/bench-targets.js';
import type { ClusterOptions } from '../harness/bench-cluster.js';
import { buildPsqlCommand, startPostgres } from '../harness/postgres.js';
import type { Answer } from './answers.js';

/** One connection to PostgreSQL, for one call at a time. Both calls reject with LoadError. */
export interface SqlSession {
  readonly serverPid: number;
  query(sql: string): Promise<Answer>;
  copy(table: string, csvPath: string): Promise<unknown>;
}

/** Strings compare by their bytes, as on the nodes. With the character type C, `ilike` would fold only ASCII letters. */
const locale = ['--lc-collate=C', '--lc-ctype=C.UTF-8'];
/** One core for a query, and all rows and groups in memory, as on a node. */
const settings = [
  '--max_parallel_workers_per_gather=0',
  '--shared_buffers=1GB',
  '--work_mem=64MB',
  '--timezone=UTC',
  '--statement_timeout=10min',
];
const outputFormat = ['--quiet', '--no-align', '--tuples-only', '--field-separator=\t', '--pset=null=null'];
const endMark = 'end of the answer';

/** Starts a private PostgreSQL. The connection stays open, because the first queries of a new connection are slower. */
export async function startSqlSession({ releases }: ClusterOptions): Promise<SqlSession> {
  const server = await startPostgres(await findPostgres(process.env), { releases, locale, settings });
  const [program = '', ...args] = buildPsqlCommand(server);
  const psql = spawn(program, [...args, ...outputFormat], { env: { PATH: process.env['PATH'] } });
  releases.defer(() => void psql.kill());
  // After an exit of psql, `send` reports the reason.
  psql.stdin.on('error', () => {});
  const errors = text(psql.stderr);
  const lines = createInterface({ input: psql.stdout })[Symbol.asyncIterator]();

  async function send(command: string): Promise<Answer> {
    psql.stdin.write(`${command}\n\\echo ${endMark}\n`);
    const rows: string[][] = [];
    for (let line = await lines.next(); line.done !== true; line = await lines.next()) {
      if (line.value === endMark) return rows;
      rows.push(line.value.split('\t'));
    }
    throw new LoadError(`psql has exited: ${await errors}`);
  }

  return {
    serverPid: server.pid,
    query: (sql) => send(`${sql};`),
    copy: (table, csvPath) => send(`\\copy ${table} from '${csvPath.replaceAll("'", "''")}' csv header`),
  };
}
