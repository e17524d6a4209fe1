import { existsSync } from 'node:fs';
import { basename, dirname, join, resolve } from 'node:path';

export interface ProjectContents {
  /** The absolute path of config.yaml or config.yml. */
  readonly configPath: string;
  /** True if the project has the example test of `init`. */
  readonly hasExampleTest: boolean;
  /** The command that imports the files from which the spaces were declared, with its comments. */
  readonly importAdvice?: string;
}

export const installedPackage = 'node_modules/employee-gateway';
const manual = 'docs/README.md';

/** Returns the README.md of a project: its commands, and a link to the manual in the installed package. */
export function buildProjectReadme({ configPath, hasExampleTest, importAdvice }: ProjectContents): string {
  const folder = dirname(configPath);
  const packagePath = findInstalledPackage(folder);
  const commands = [
    packagePath === null
      ? 'npm install PACKAGE            # the tarball or git URL of employee-gateway'
      : 'npm install                    # once, in a fresh clone',
    'npx employee-gateway start     # runs the nodes and the gateway, and prints their URLs',
    'npx employee-gateway --help    # lists all commands',
  ];
  if (hasExampleTest) commands.push('node --test                    # runs the tests');

  const paragraphs = [
    `# ${basename(folder)}`,
    `A GraphQL backend on employee-gateway. \`${basename(configPath)}\` declares its data and its nodes.`,
    formatCommands(commands.join('\n')),
  ];
  if (importAdvice !== undefined)
    paragraphs.push(
      'While `start` runs, import the files in another terminal:',
      formatCommands(importAdvice),
    );

  const link = `${packagePath ?? installedPackage}/${manual}`;
  paragraphs.push(`After \`npm install\`, the manual is at [${link}](${link}).`);
  return `${paragraphs.join('\n\n')}\n`;
}

/**
 * Returns the path of the installed package, relative to the folder; null if the package is not installed. Looks in the folders above
 * too, because the projects of a workspace share one `node_modules`.
 */
export function findInstalledPackage(folder: string): string | null {
  if (existsSync(join(folder, installedPackage, manual))) return installedPackage;
  const parent = resolve(folder, '..');
  if (parent === resolve(folder)) return null;
  const pathFromParent = findInstalledPackage(parent);
  return pathFromParent === null ? null : `../${pathFromParent}`;
}

const formatCommands = (commands: string): string => ['```sh', commands, '```'].join('\n');
