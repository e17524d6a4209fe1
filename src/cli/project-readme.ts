import { existsSync } from 'node:fs';
import { basename, dirname, join, relative } from 'node:path';

export interface ProjectContents {
  /** The absolute path of config.yaml or config.yml. */
  readonly configPath: string;
  /** True if the project has the example test of `init`. */
  readonly hasExampleTest: boolean;
  /** The command that imports the files from which the spaces were declared, with its comments. */
  readonly importAdvice?: string;
}

const installedManual = 'node_modules/employee-gateway/docs/README.md';

/** Returns the README.md of a project: its commands, and a link to the manual in the installed package. */
export function buildProjectReadme({ configPath, hasExampleTest, importAdvice }: ProjectContents): string {
  const folder = dirname(configPath);
  const manualPath = findManual(folder);
  const commands = [
    manualPath === null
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

  const link = manualPath === null ? installedManual : relative(folder, manualPath);
  paragraphs.push(`After \`npm install\`, the manual is at [${link}](${link}).`);
  return `${paragraphs.join('\n\n')}\n`;
}

/** Looks in the folders above too, because the projects of a workspace share one `node_modules`. Null if the package is not installed. */
function findManual(folder: string): string | null {
  const path = join(folder, installedManual);
  if (existsSync(path)) return path;
  const parent = dirname(folder);
  return parent === folder ? null : findManual(parent);
}

const formatCommands = (commands: string): string => ['```sh', commands, '```'].join('\n');
