import { formatAddress } from '../../base/address.js';
import type { Proposal, SpaceEntry } from './proposal.js';
import { proposeRelation } from './relations.js';
import type { Layout } from './shards.js';
import type { SurveyedNode } from './survey.js';

/** What `adopt` has found. */
export interface Findings extends Layout, Proposal {
  readonly user: string;
  /** Of all replica sets. */
  readonly nodes: readonly SurveyedNode[];
}

/** A config.yaml for the gateway, without a password. */
export function renderConfig(findings: Findings): string {
  const { user, replicaSets, bucketCount, entries } = findings;
  return [
    '# For the gateway only. Without `roles` it reads the cluster as it is: docs/existing-data.md.',
    '# Clients can read every field below: remove the spaces that they must not see, or give fields a `permission`.',
    'credentials:',
    '  users:',
    `    ${inline(user)}: {} # with TARANTOOL_PASSWORD_FILE or TARANTOOL_PASSWORD`,
    '',
    ...(bucketCount === null ? [] : [`sharding: ${inline({ bucket_count: bucketCount })}`, '']),
    'groups:',
    '  adopted:',
    ...(bucketCount === null ? [] : ['    sharding: { roles: [storage] }']),
    '    replicasets:',
    ...replicaSets.flatMap(({ name, nodes }) => [
      `      ${inline(name)}:`,
      '        instances:',
      ...nodes.map(
        (node) =>
          `          ${inline(node.name)}: ${inline({ iproto: { listen: [{ uri: formatAddress(node) }] } })}`,
      ),
    ]),
    '',
    'roles_cfg:',
    '  roles.records:',
    '    spaces:',
    ...[...entries]
      .flatMap(([owner, entry]) => renderSpace(entry, owner, findings))
      .map((line) => `      ${line}`),
    '',
  ].join('\n');
}

function renderSpace(
  { fields, ...options }: SpaceEntry,
  owner: string,
  proposal: Proposal,
): readonly string[] {
  const firstParts = [options.key, ...(options.indexes ?? []), ...(options.unique ?? [])].map(
    ([first]) => first,
  );
  return [
    `${inline(owner)}:`,
    ...Object.entries(options).map(([key, value]) => `  ${key}: ${inline(value)}`),
    '  fields:',
    ...fields.map((field) => {
      const [line, relation] = [`    - ${inline(field)}`, proposeRelation(field, owner, proposal)];
      if (relation === null) return line;
      const isIndexed = field.index ?? field.unique ?? firstParts.includes(field.name);
      const needs = [relation.problem ?? [], isIndexed ? [] : 'needs an index'].flat().join('; ');
      return `${line} # references: ${inline(relation.target)}${needs && ` (${needs})`}`;
    }),
  ];
}

/** YAML on one line. Tarantool also takes `no` for a boolean, and `nan` and `inf` for numbers. */
function inline(value: unknown): string {
  if (Array.isArray(value)) return `[${value.map(inline).join(', ')}]`;
  if (typeof value === 'object' && value !== null)
    return `{ ${Object.entries(value)
      .map(([key, item]) => `${key}: ${inline(item)}`)
      .join(', ')} }`;
  const isWord =
    typeof value === 'string' &&
    /^(?!(true|false|yes|no|on|off|null|nan|inf|infinity)$)[a-z][\w-]*$/i.test(value);
  return isWord ? value : JSON.stringify(value);
}
