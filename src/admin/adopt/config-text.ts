import { formatAddress } from '../../base/address.js';
import { toInlineYaml } from '../../base/inline-yaml.js';
import type { FieldEntry, Proposal, SpaceEntry } from './proposal.js';
import { proposeRelation } from './relations.js';
import type { ClusterLayout } from './shards.js';
import type { SurveyedNode } from './survey.js';

/** What the command `adopt` has found in a running cluster, and the spaces that it proposes to serve. */
export interface AdoptionFindings extends ClusterLayout, Proposal {
  /** The Tarantool user as which the cluster was read. */
  readonly user: string;
  /** The nodes of all replica sets. */
  readonly nodes: readonly SurveyedNode[];
}

/** Renders a config.yaml with which the gateway can read the cluster. The file has no password. */
export function renderConfig(findings: AdoptionFindings): string {
  const { user, entries } = findings;
  const spaceLines = [...entries].flatMap(([name, entry]) => renderSpace(name, entry, findings));
  return [
    '# For the gateway only. Without `roles` it reads the cluster as it is: docs/existing-data.md.',
    '# Clients can read every field below: remove the spaces that they must not see, or give fields a `permission`.',
    'credentials:',
    '  users:',
    `    ${toInlineYaml(user)}: {} # with TARANTOOL_PASSWORD_FILE or TARANTOOL_PASSWORD`,
    '',
    ...renderTopology(findings),
    '',
    'roles_cfg:',
    '  roles.records:',
    '    spaces:',
    ...spaceLines.map((line) => `      ${line}`),
    '',
  ].join('\n');
}

/** Renders the sections `sharding` and `groups`. */
function renderTopology({ replicaSets, bucketCount }: ClusterLayout): readonly string[] {
  const isSharded = bucketCount !== null;
  const lines: string[] = [];
  if (isSharded) lines.push(`sharding: ${toInlineYaml({ bucket_count: bucketCount })}`, '');
  lines.push('groups:', '  adopted:');
  if (isSharded) lines.push('    sharding: { roles: [storage] }');

  lines.push('    replicasets:');
  for (const { name, nodes } of replicaSets) {
    lines.push(`      ${toInlineYaml(name)}:`, '        instances:');
    for (const node of nodes) {
      const options = { iproto: { listen: [{ uri: formatAddress(node) }] } };
      lines.push(`          ${toInlineYaml(node.name)}: ${toInlineYaml(options)}`);
    }
  }
  return lines;
}

/**
 * Renders the entry of a space. A likely relation of a field is only suggested, in a comment at the end of
 * its line.
 */
function renderSpace(name: string, entry: SpaceEntry, proposal: Proposal): readonly string[] {
  const { fields, ...options } = entry;
  const optionLines = Object.entries(options).map(([key, value]) => `  ${key}: ${toInlineYaml(value)}`);
  const fieldLines = fields.map((field) => {
    const line = `    - ${toInlineYaml(field)}`;
    const relation = proposeRelation(field, name, proposal);
    if (relation === null) return line;

    const requirements: string[] = [];
    if (relation.problem !== null) requirements.push(relation.problem);
    if (!isIndexed(field, entry)) requirements.push('needs an index');
    const note = requirements.length > 0 ? ` (${requirements.join('; ')})` : '';
    return `${line} # references: ${toInlineYaml(relation.target)}${note}`;
  });
  return [`${toInlineYaml(name)}:`, ...optionLines, '  fields:', ...fieldLines];
}

/** True if the field has an index of its own, or is the first part of the primary key or of a composite index. */
function isIndexed(field: FieldEntry, { key, indexes = [], unique = [] }: SpaceEntry): boolean {
  if (field.index || field.unique) return true;
  return [key, ...indexes, ...unique].some((parts) => parts[0] === field.name);
}
