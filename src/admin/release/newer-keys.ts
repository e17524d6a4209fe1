import { asObject } from '../../base/json.js';
import type { ClusterDefinition } from '../../config/cluster-config.js';
import { roleKeys } from '../../config/role-keys.js';
import { asDeclaredList } from '../../records/declaration/declared-entries.js';
import { derivedKeys } from '../../records/declaration/derived-keys.js';
import { fieldKeys } from '../../records/declaration/field-key-definitions.js';
import type { KeyDefinitions } from '../../records/declaration/key-definition.js';
import { spaceKeys } from '../../records/declaration/space-keys.js';
import { toNamedFieldPath } from '../../records/model/field-paths.js';
import { listYieldedNames } from '../../records/model/names.js';
import { listDeclaredSpaces, type Space } from '../../records/model/space.js';
import { listNewerCode, type NewerKey, type ReleasedCode } from './newer-code.js';

/* Finds what a project uses that version 0.5.0 does not know. The definition of each key says since which version it exists. */

export interface ReleasedProject
  extends Pick<ClusterDefinition, 'readOwnWrites' | 'rebuildMinRows'>, Partial<ReleasedCode> {
  readonly declaration: Pick<ClusterDefinition['declaration'], 'given' | 'givenAccess' | 'removedSpaces'>;
  readonly spaces?: readonly Space[];
}

export function listNewerKeys(project: ReleasedProject): readonly NewerKey[] {
  const { declaration, spaces = [], readOwnWrites, rebuildMinRows } = project;
  const settings = {
    access: declaration.givenAccess,
    read_own_writes: readOwnWrites,
    rebuild_min_rows: rebuildMinRows,
    removed_spaces: declaration.removedSpaces,
  };
  // `before` and `after` can also be the names of fields, so only the parsed rule tells.
  const withUpdateCases = listDeclaredSpaces(spaces).filter(({ updateCases }) => updateCases !== null);
  return [
    ...findInEntry(settings, roleKeys, ''),
    ...withUpdateCases.map(({ name }) => ({ version: '0.7.0', place: `spaces.${name}.update` })),
    ...spaces.flatMap(findYieldedNames),
    ...Object.entries(asObject(declaration.given)).flatMap(([name, space]) => findInSpace(space, name)),
    ...listNewerCode(project, readOwnWrites),
  ];
}

/** Earlier versions refuse a declaration in which a support type must give way. */
const findYieldedNames = ({ name, names }: Space): readonly NewerKey[] =>
  listYieldedNames(names).map((type) => ({
    version: '0.10.0',
    place: `spaces.${name}: its type ${type} gives way to another type`,
  }));

function findInSpace(space: unknown, spaceName: string): readonly NewerKey[] {
  const prefix = `spaces.${spaceName}.`;
  const { fields, derived } = asObject(space);
  const inFields = asDeclaredList(fields).flatMap((field) => {
    const path = toNamedFieldPath(spaceName, String(asObject(field)['name']));
    return findInEntry(field, fieldKeys, `${path}.`);
  });
  const inDerived = Object.entries(asObject(derived)).flatMap(([name, field]) =>
    findInEntry(field, derivedKeys, `${prefix}derived.${name}.`),
  );
  return [
    ...findInEntry(space, spaceKeys, prefix),
    ...inFields,
    // The key `derived` stands for all that came with it.
    ...inDerived.filter(({ version }) => version !== spaceKeys.derived.since),
  ];
}

function findInEntry(given: unknown, definitions: KeyDefinitions, prefix: string): readonly NewerKey[] {
  const entry = asObject(given);
  const found: NewerKey[] = [];
  for (const [key, value] of Object.entries(entry)) {
    const definition = Object.hasOwn(definitions, key) ? definitions[key] : undefined;
    if (value === undefined || definition === undefined) continue;
    const { since, newerForm } = definition;
    if (since !== '0.5.0') found.push({ version: since, place: prefix + key });
    if (newerForm === undefined) continue;
    for (const suffix of newerForm.find(value, entry))
      found.push({ version: newerForm.since, place: prefix + key + suffix });
  }
  return found;
}
