import { existsSync } from 'node:fs';
import { mkdir, readdir, readFile, writeFile } from 'node:fs/promises';
import { basename, dirname, join, resolve } from 'node:path';
import { OperatorError, getErrorMessage } from '../base/errors.js';
import { asObject } from '../base/json.js';
import { packageRoot } from '../base/package-root.js';
import { readClusterConfig } from '../config/cluster-config.js';
import { findProjectConfig } from '../config/project-config.js';
import { writeSpaceTypes } from '../extensions/space-types.js';
import type { CommandArguments } from './command-arguments.js';
import { exitCodes } from './exit-codes.js';
import { buildProjectConfigText } from './project-config-text.js';
import { buildProjectReadme, type ProjectContents } from './project-readme.js';
import type { Shutdown } from './run-command.js';

const exampleTest = 'test/salaries.test.mjs';
const exampleFiles = ['operations/salaries.ts', exampleTest];

/** Matches a README in any case, with any ending or none. */
const readmeName = /^readme(?:\.|$)/i;

/**
 * Patterns of .gitignore for the data of the nodes. Tarantool names its files with zero-padded numbers, so `0*.snap` matches its
 * snapshots, but not the snapshots of test runners.
 * `backups/` and `copy/` are the folders in the examples of docs/backup.md.
 */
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
/** Environment files, and the copies that editors and other tools make of them. */
const secretPatterns = ['*.env', '*.env.*', '*.env~', '*.env#', '!*.env.example', '!*.env.*[jt]s'];
const gitignoreLines = [
  'node_modules/',
  'var/',
  ...secretPatterns,
  '# Rows and hashes of passwords',
  ...dataPatterns,
];

/** `employee-gateway init`: makes the working directory a project, and overwrites no file. Rejects with OperatorError. */
export async function runInitCommand(
  args: CommandArguments,
  { signal }: Pick<Shutdown, 'signal'>,
): Promise<number> {
  const { path: configPath = resolve('config.yaml'), problem } = await findProjectConfig(process.cwd());
  // `problem` says that a file was found, but is unusable. That matters only if the file is at `configPath`: a file with a similar name,
  // such as the config.yml of another program, is not in the way.
  if (problem !== undefined && existsSync(configPath))
    throw new OperatorError('Cannot create a project here', [`${problem}: run init in another folder`]);

  const folder = args.getValue('--from');
  if (folder !== undefined) return initFromFiles(folder, { configPath, args, signal });

  const isConfigNew = await createFile(basename(configPath), await buildProjectConfigText());
  // The examples use a space that an existing config.yaml may not have.
  if (isConfigNew) await copyExamples();

  if (existsSync('operations') && !existsSync('operations/spaces.d.ts')) {
    await writeSpaceTypes(await readClusterConfig(configPath));
    printLine('Wrote operations/spaces.d.ts, the types of the spaces for editors and `tsc -p operations`');
  }

  await createGitignore();
  await createReadme({ configPath });
  printLine('\nNext: npx employee-gateway start');
  return exitCodes.success;
}

/** Declares a space for each file of the folder, in place of the example. */
async function initFromFiles(
  folder: string,
  { configPath, args, signal }: { configPath: string; args: CommandArguments; signal: AbortSignal },
): Promise<number> {
  if (existsSync(configPath))
    throw new OperatorError(`${basename(configPath)} exists already`, [
      'to add spaces to it, copy them from the output of adopt --files; to start over, remove it',
    ]);

  const { adoptFiles, createNoTableError } = await import('./adopt-files.js');
  const { configText, report, importAdvice } = await adoptFiles(folder, args, signal);
  printLine(`${report}\n`);
  if (configText === null) throw createNoTableError(folder);

  await createFile(basename(configPath), configText);
  await createGitignore();
  await createReadme({ configPath, importAdvice });
  printLine(`\nA comment in ${basename(configPath)} marks each guess. Correct them before the first start.`);
  printLine('\nNext:\nnpx employee-gateway start');
  printLine(`\nThen, in another terminal:\n${importAdvice}`);
  return exitCodes.success;
}

async function createGitignore(): Promise<void> {
  const isNew = await createFile('.gitignore', `${gitignoreLines.join('\n')}\n`);
  if (!isNew) await printMissingPatterns();
}

async function createReadme(contents: Omit<ProjectContents, 'hasExampleTest'>): Promise<void> {
  const fileNames = await readdir('.');
  const existingName = fileNames.find((fileName) => readmeName.test(fileName));
  if (existingName !== undefined) {
    printLine(`Kept  ${existingName}`);
    return;
  }

  const text = buildProjectReadme({ ...contents, hasExampleTest: existsSync(exampleTest) });
  await createFile('README.md', text);
}

async function copyExamples(): Promise<void> {
  for (const file of exampleFiles) {
    const text = await readFile(join(packageRoot, 'examples', file), 'utf8');
    await createFile(file, text);
  }
}

async function printMissingPatterns(): Promise<void> {
  const gitignore = await readFile('.gitignore', 'utf8').catch(() => '');
  const lines = gitignore.split(/\r?\n/);
  const missingPatterns = dataPatterns.filter((pattern) => !lines.includes(pattern));
  if (missingPatterns.length > 0)
    printLine(`      It should list ${missingPatterns.join(' ')}, the data of the nodes`);
}

/** Writes a new file, and says so. Resolves to false if the file exists already. */
async function createFile(path: string, text: string): Promise<boolean> {
  try {
    await mkdir(dirname(path), { recursive: true });
    await writeFile(path, text, { flag: 'wx' });
    printLine(`Wrote ${path}`);
    return true;
  } catch (cause) {
    // mkdir also fails with EEXIST, if a file has the name of the folder.
    const { code, syscall } = asObject(cause);
    const fileExists = code === 'EEXIST' && syscall === 'open';
    if (!fileExists) throw new OperatorError(`Cannot write ${path}`, [getErrorMessage(cause)], { cause });

    printLine(`Kept  ${path}`);
    return false;
  }
}

function printLine(line: string): void {
  process.stdout.write(`${line}\n`);
}
