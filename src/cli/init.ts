import { existsSync } from 'node:fs';
import { mkdir, readdir, readFile, writeFile } from 'node:fs/promises';
import { basename, dirname, join, posix, relative, resolve } from 'node:path';
import { formatAddress } from '../base/address.js';
import { OperatorError, getErrorMessage } from '../base/errors.js';
import { asObject } from '../base/json.js';
import { packageRoot } from '../base/package-root.js';
import { readClusterConfig } from '../config/cluster-config.js';
import {
  adoptionAdvice,
  explainWayToProject,
  findPlainConfig,
  newProjectFolder,
  startNewProjectCommand,
} from '../config/plain-config.js';
import { findProjectConfig } from '../config/project-config.js';
import { writeSpaceTypes } from '../extensions/space-types.js';
import type { CommandArguments } from './command-arguments.js';
import { buildConfigFromPlain } from './config-from-plain.js';
import { exitCodes } from './exit-codes.js';
import { buildProjectConfigText } from './project-config-text.js';
import { buildProjectReadme, type ProjectContents } from './project-readme.js';
import type { Shutdown } from './run-command.js';

const exampleTest = 'test/salaries.test.mjs';
const exampleFiles = ['operations/salaries.ts', exampleTest];

const devContainerFiles = ['.devcontainer/devcontainer.json', '.devcontainer/Dockerfile'];
/** Where editors look for a dev container. Its files belong together, so none is added to an existing one. */
const devContainerPaths = ['.devcontainer', '.devcontainer.json'];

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
  const plainPath = args.getValue('--from-config');
  if (plainPath !== undefined) return initFromPlainConfig(plainPath, args);

  const { path: configPath = resolve('config.yaml'), problem } = await findProjectConfig(process.cwd());
  const foundPlainPath = await findPlainConfig('.');
  // `problem` says that a file was found, but is unusable. That matters only if the file is at `configPath`: a file with a similar name,
  // such as the config.yml of another program, is not in the way.
  if (problem !== undefined && existsSync(configPath)) throw await createRefusal(problem, foundPlainPath);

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
  if (args.has('--devcontainer')) await createDevContainer();
  printLine('\nNext: npx employee-gateway start');
  if (foundPlainPath !== null && isConfigNew) {
    printLine(`\nThat runs a new example with other ports and passwords. ${foundPlainPath} is not used.`);
    printLine(await explainWayToProject('.', foundPlainPath));
  }
  return exitCodes.success;
}

async function createRefusal(problem: string, plainPath: string | null): Promise<OperatorError> {
  const title = 'Cannot create a project here';
  if (plainPath === null) return new OperatorError(title, [`${problem}: run init in another folder`]);
  const reason = `${plainPath} describes only Tarantool nodes, which may run on it, so init does not change it`;
  return new OperatorError(title, [`${reason}.\n${await explainWayToProject('.', plainPath)}`]);
}

/** Creates the project in a new folder, and only reads the plain config.yaml. */
async function initFromPlainConfig(plainPath: string, args: CommandArguments): Promise<number> {
  if (args.has('--from'))
    throw new OperatorError('Conflicting options', ['give either --from or --from-config']);
  if (existsSync(newProjectFolder))
    throw new OperatorError(`${resolve(newProjectFolder)} exists already`, [
      'if it has your project, run start there; else rename it, or run init in another folder',
    ]);

  const { text, nodes, keptUsers, droppedOptions } = await buildConfigFromPlain(plainPath, newProjectFolder);
  const configPath = join(newProjectFolder, 'config.yaml');
  await createFile(configPath, text);
  await createGitignore(newProjectFolder);
  await createReadme({ configPath: resolve(configPath) });
  if (args.has('--devcontainer')) await createDevContainer(newProjectFolder);

  const addresses = nodes.map((node) => `${node.name} at ${formatAddress(node)}`);
  printLine(`\nTaken from ${plainPath}, which is unchanged:\n  ${addresses.join('\n  ')}`);
  if (keptUsers.length > 0) printLine(`  the passwords of ${keptUsers.join(', ')}`);
  if (droppedOptions.length > 0) printLine(`These options are not taken over: ${droppedOptions.join(', ')}`);
  printLine('Stored rows are not taken over: the new nodes begin with an empty space employees.');
  printLine(adoptionAdvice);
  printLine(`\nNext, when no other node has these ports: ${startNewProjectCommand}`);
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
  if (args.has('--devcontainer')) await createDevContainer();
  printLine(`\nA comment in ${basename(configPath)} marks each guess. Correct them before the first start.`);
  printLine('\nNext:\nnpx employee-gateway start');
  printLine(`\nThen, in another terminal:\n${importAdvice}`);
  return exitCodes.success;
}

async function createGitignore(folder = '.'): Promise<void> {
  const isNew = await createFile(join(folder, '.gitignore'), `${gitignoreLines.join('\n')}\n`);
  if (!isNew) await printMissingPatterns();
}

async function createReadme(contents: Omit<ProjectContents, 'hasExampleTest'>): Promise<void> {
  const folder = dirname(contents.configPath);
  const fileNames = await readdir(folder);
  const existingName = fileNames.find((fileName) => readmeName.test(fileName));
  if (existingName !== undefined) {
    printLine(`Kept  ${existingName}`);
    return;
  }

  const text = buildProjectReadme({ ...contents, hasExampleTest: existsSync(join(folder, exampleTest)) });
  await createFile(relative('.', join(folder, 'README.md')), text);
}

/** Copies the dev container of this package into the working directory, which has the package.json, also for a project in a subfolder. */
async function createDevContainer(projectFolder = '.'): Promise<void> {
  const existingPath = devContainerPaths.find((path) => existsSync(path));
  if (existingPath !== undefined) {
    printLine(`Kept  ${existingPath}. To compare it with ours, see ${join(packageRoot, '.devcontainer')}`);
    return;
  }

  for (const file of devContainerFiles) {
    const text = await readFile(join(packageRoot, file), 'utf8');
    await createFile(file, text.replaceAll('.data', posix.join(projectFolder, '.data')));
  }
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
