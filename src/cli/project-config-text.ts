import { randomInt } from 'node:crypto';
import { existsSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import { join, resolve } from 'node:path';
import { getDefaultClusterConfigPath, packageRoot } from '../base/package-root.js';
import { isPortFree } from '../local/ports.js';
import { generateDevelopmentPassword, isDefaultPassword } from '../config/access-mode.js';
import { readClusterConfig } from '../config/cluster-config.js';
import { loadDotEnv } from '../config/dot-env.js';
import { chooseDefaultDataDir } from '../config/variables.js';
import { getAppliedConfigPath } from '../local/applied-config.js';
import { findInstalledPackage, installedPackage } from './project-readme.js';

interface ProjectChoices {
  /** These lines replace the spaces of the example. */
  readonly spaceLines?: readonly string[];
  /** The folder of the project. Default: the working directory. */
  readonly folder?: string;
}

/** Shows the forms that most projects need. */
const sampleSpaceLines = [
  '# expenses:',
  '#   read: { author: { claim: sub } }',
  '#   write: { author: { claim: sub } }',
  '#   update: { before: { status: { eq: OPEN } } }',
  '#   add: { status: { eq: OPEN } }',
  '#   remove: { status: { eq: OPEN } }',
  '#   fields:',
  '#     - { name: id, type: unsigned }',
  '#     - { name: amount, type: decimal, scale: 2 }',
  '#     - { name: comment, type: text, is_nullable: true }',
  '#     - { name: status, type: string, values: [OPEN, CLOSED], default: OPEN }',
  '#     - { name: author, type: string, default: { claim: sub }, write: false }',
  '#     - { name: created_at, type: datetime, default: now, write: false }',
];

/** Matches the lines below `spaces:`, and captures the indentation of that key. */
const declaredSpaces = /(?<=^(?<indentation> +)spaces:\n).*?\n(?=\n)/ms;

/**
 * Adapts the config.yaml of this package to a project that has installed the package. The project gets its own ports and
 * passwords, so that it runs beside other projects, and cannot log in to their nodes.
 */
export async function buildProjectConfigText({
  spaceLines,
  folder = '.',
}: ProjectChoices = {}): Promise<string> {
  const shippedText = await readFile(getDefaultClusterConfigPath(packageRoot), 'utf8');
  const ownText = await replacePorts(await replacePasswords(shippedText, resolve(folder)));
  const packagePath = findInstalledPackage(folder) ?? installedPackage;
  // Makes editors complete and check the file.
  const schemaComment = `# yaml-language-server: $schema=${packagePath}/config.schema.json\n`;
  const text = schemaComment + ownText.replaceAll('docs/', `${packagePath}/docs/`);

  return text.replace(declaredSpaces, (shippedSpaces, indentation: string) => {
    const indent = (lines: readonly string[]) => lines.map((line) => `${indentation}  ${line}\n`).join('');
    return spaceLines === undefined ? shippedSpaces + indent(sampleSpaceLines) : indent(spaceLines);
  });
}

/** Matches a password, and captures its user. */
export const userPassword = /(?<=^ +(\w+): \{ password: ')[^']+/gm;

/** The nodes of an earlier `start` have stored their passwords. With other passwords, they could not connect to elect a leader. */
async function replacePasswords(configText: string, folder: string): Promise<string> {
  const dataDir = await findDataDir(folder);
  const hasData = existsSync(join(dataDir, 'instance001'));
  if (!hasData) return configText.replaceAll(userPassword, generateDevelopmentPassword);

  const applied = await readClusterConfig(getAppliedConfigPath(dataDir)).catch(() => null);
  return configText.replaceAll(userPassword, (shipped, user: string) => {
    const stored = applied?.users.get(user) ?? shipped;
    // Any other password can be a secret, which must not get into a new file.
    return isDefaultPassword(user, stored) ? stored : shipped;
  });
}

async function findDataDir(folder: string): Promise<string> {
  const environment = { ...process.env };
  // `start` reports an invalid .env.
  await loadDotEnv(environment).catch(() => {});
  return environment['DATA_DIR'] || chooseDefaultDataDir(folder, undefined);
}

/** Ten ports per project leave room for further nodes. The range ends below the ports of test gateways, and of outgoing connections. */
const portBlocks = { firstPort: 10_000, size: 10, count: 400 };
const maxPortAttempts = 20;

async function replacePorts(configText: string): Promise<string> {
  let port = await choosePortBlock();
  return configText.replaceAll(/(?<=uri: '127\.0\.0\.1:)\d+/g, () => {
    port += 1;
    return String(port);
  });
}

/** Resolves to the first port of a free block. The choice is random, because the ports of stopped projects are free too. */
async function choosePortBlock(): Promise<number> {
  const { firstPort, size, count } = portBlocks;
  for (let attempt = 1; ; attempt += 1) {
    const blockStart = firstPort + size * randomInt(count);
    const ports = Array.from({ length: size }, (_, offset) => blockStart + offset);
    const areFree = await Promise.all(ports.map((port) => isPortFree({ host: '127.0.0.1', port })));
    // A process that may not listen at all still gets its project.
    if (areFree.every(Boolean) || attempt === maxPortAttempts) return blockStart;
  }
}
