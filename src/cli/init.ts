import { existsSync } from 'node:fs';
import { mkdir, readFile, writeFile } from 'node:fs/promises';
import { basename, dirname, join, resolve } from 'node:path';
import { readClusterConfig } from '../config/cluster-config.js';
import { findProjectConfig } from '../config/project-config.js';
import { OperatorError, messageOf } from '../base/errors.js';
import { asObject } from '../base/json.js';
import { writeSpaceTypes } from '../extensions/space-types.js';
import { defaultClusterConfigIn, packageRoot } from '../base/package-root.js';

const docs = 'node_modules/employee-gateway/docs/';
const examples = ['operations/salaries.ts', 'test/salaries.test.mjs'];
/** The files of Tarantool begin with 0, unlike the snapshots of test runners. docs/backup.md uses the two folders. */
const dataPatterns = [
  '.data/',
  'backups/',
  'copy/',
  '0*.snap',
  '0*.run',
  '0*.index',
  '*.xlog',
  '*.vylog',
  '*.sortdata',
  '*.inprogress',
  '*.log',
  'applied-config.yaml',
  'development.key',
];
const gitignore = [
  'node_modules/',
  'var/',
  '*.env',
  '# Rows and hashes of passwords',
  ...dataPatterns,
  '',
].join('\n');

/** `employee-gateway init`: makes the working directory a project. Resolves to the exit code; rejects with OperatorError. */
export async function init(): Promise<number> {
  const { path = resolve('config.yaml'), problem } = await findProjectConfig(process.cwd());
  // The config.yml of another program is not in the way.
  if (problem !== undefined && existsSync(path))
    throw new OperatorError('Cannot create a project here', [`${problem}: run init in another folder`]);
  const config = withSpacesOnTop(await readFile(defaultClusterConfigIn(packageRoot), 'utf8'));
  // The examples need the space of this config.yaml.
  if (await create(basename(path), config.replaceAll('docs/', docs)))
    for (const file of examples)
      await create(file, await readFile(join(packageRoot, 'examples', file), 'utf8'));
  if (existsSync('operations') && !existsSync('operations/spaces.d.ts')) {
    await writeSpaceTypes(await readClusterConfig(path));
    say('Wrote operations/spaces.d.ts, the types of the spaces for editors and `tsc -p operations`');
  }
  if (!(await create('.gitignore', gitignore))) await listMissingPatterns();
  say('\nNext: npx employee-gateway start');
  return 0;
}

async function listMissingPatterns(): Promise<void> {
  const lines = (await readFile('.gitignore', 'utf8').catch(() => '')).split(/\r?\n/);
  const missing = dataPatterns.filter((pattern) => !lines.includes(pattern));
  if (missing.length > 0) say(`      It should list ${missing.join(' ')}, the data of the nodes`);
}

/** The spaces are what users edit. Blank lines separate the sections of the shipped file. */
function withSpacesOnTop(config: string): string {
  return config.replace(/^([^]*?\n\n)(roles:[^]*?\n\n)/, '$2$1');
}

/** Resolves to false if the file exists already. */
async function create(path: string, text: string): Promise<boolean> {
  try {
    await mkdir(dirname(path), { recursive: true });
    await writeFile(path, text, { flag: 'wx' });
    say(`Wrote ${path}`);
    return true;
  } catch (cause) {
    const { code, syscall } = asObject(cause);
    if (code !== 'EEXIST' || syscall !== 'open')
      throw new OperatorError(`Cannot write ${path}`, [messageOf(cause)], { cause });
    say(`Kept  ${path}`);
    return false;
  }
}

const say = (line: string): void => void process.stdout.write(`${line}\n`);
