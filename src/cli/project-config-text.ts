import { readFile } from 'node:fs/promises';
import { getDefaultClusterConfigPath, packageRoot } from '../base/package-root.js';

const installedDocsFolder = 'node_modules/employee-gateway/docs/';

/** Makes editors complete and check the file. */
const schemaComment = '# yaml-language-server: $schema=node_modules/employee-gateway/config.schema.json\n';

/** Shows the forms that most projects need. */
const sampleSpaceLines = [
  '# expenses:',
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
 * Adapts the config.yaml of this package to a project that has installed the package. `spaceLines` replace the spaces of the
 * example.
 */
export async function buildProjectConfigText(spaceLines?: readonly string[]): Promise<string> {
  const shippedText = await readFile(getDefaultClusterConfigPath(packageRoot), 'utf8');
  const projectText = moveSpacesToTop(addNewerSettings(shippedText));
  const text = schemaComment + projectText.replaceAll('docs/', installedDocsFolder);

  return text.replace(declaredSpaces, (shippedSpaces, indentation: string) => {
    const indent = (lines: readonly string[]) => lines.map((line) => `${indentation}  ${line}\n`).join('');
    return spaceLines === undefined ? shippedSpaces + indent(sampleSpaceLines) : indent(spaceLines);
  });
}

/** Adds the settings that the package's own config.yaml must lack, because nodes of older versions read that file during an upgrade. */
function addNewerSettings(configText: string): string {
  const lines = ['# Tasks and routes see their own writes, as mutations do.', 'read_own_writes: true'];
  return configText.replace(/^( +)isolation: .*$/m, (isolationLine, indentation: string) =>
    [isolationLine, ...lines].join(`\n${indentation}`),
  );
}

/** Moves the section from `roles:` to the next blank line to the top of the file. It has the spaces, which users edit most. */
function moveSpacesToTop(configText: string): string {
  return configText.replace(
    /^(?<earlierSections>.*?\n\n)(?<rolesSection>roles:.*?\n\n)/s,
    '$<rolesSection>$<earlierSections>',
  );
}
