import { execFile } from 'node:child_process';
import { existsSync } from 'node:fs';
import { readdir } from 'node:fs/promises';
import { delimiter, join, resolve } from 'node:path';
import { promisify } from 'node:util';
import { OperatorError } from '../../../../src/base/errors.js';
import { packageRoot } from '../../../../src/base/package-root.js';
import type { Output } from '../../harness/compare.js';
import { installPeer } from '../../harness/peer-packages.js';

export interface PeerPrograms {
  /** The folder of initdb, postgres and psql. */
  readonly postgresFolder: string;
  /** The server of the peer, beside its packages. */
  readonly script: string;
  /** One line for the report. */
  readonly versions: string;
}

const run = promisify(execFile);
const project = join(packageRoot, 'tools/bench/pages/peer/project');
const versionTimeoutMs = 10_000;

/** Finds PostgreSQL, and installs the peer's packages once. Rejects with an OperatorError that says what to install. */
export async function preparePeerPrograms(
  environment: NodeJS.ProcessEnv,
  output: Output,
): Promise<PeerPrograms> {
  const postgresFolder = await findPostgres(environment);

  const folder = await installPeer({ name: 'PostGraphile', project }, environment, output);

  const postgresVersion = await readVersion(join(postgresFolder, 'postgres'));
  const versions = `PostgreSQL ${postgresVersion}`;
  return { postgresFolder, script: join(folder, 'server.js'), versions };
}

/** Resolves to the folder of initdb, postgres and psql. Rejects with an OperatorError that says what to install. */
export async function findPostgres({ POSTGRES_BIN, PATH = '' }: NodeJS.ProcessEnv): Promise<string> {
  const folders = POSTGRES_BIN
    ? [POSTGRES_BIN]
    : [...PATH.split(delimiter), ...(await listBinFolders('/usr/lib/postgresql'))];
  const found = folders.find((folder) =>
    ['initdb', 'postgres', 'psql'].every((name) => existsSync(join(folder, name))),
  );
  if (found !== undefined) return resolve(found);
  throw new OperatorError('PostgreSQL was not found', [
    'run "apt-get install postgresql", or set POSTGRES_BIN to the folder of initdb, postgres and psql',
  ]);
}

/** The `bin` of each folder in `parent`, which need not exist. */
async function listBinFolders(parent: string): Promise<readonly string[]> {
  const names = await readdir(parent).catch(() => []);
  return names.map((name) => join(parent, name, 'bin'));
}

async function readVersion(program: string): Promise<string> {
  const { stdout } = await run(program, ['--version'], { timeout: versionTimeoutMs });
  return /\d[\d.]*/.exec(stdout)?.[0] ?? '';
}
