import { snakeCase } from '../model/names.js';
import { flattenRule, type Rule } from '../model/rule.js';
import {
  findRulePath,
  getRelationName,
  listChangeableFields,
  lookUpSpace,
  ruleKinds,
  type Space,
  type SpaceField,
} from '../model/space.js';

/*
 * Finds the row-level rules that a space needs, but does not declare. Without them, it would allow what no rule gave:
 * - Each reader of a row could write it, if the space has rules, but none for some kind of write.
 * - Each reader of the space would see the children of hidden rows, if the space has no `read` rule.
 */

interface Project {
  readonly spaces: readonly Space[];
  /** True if the nodes accept no writes. */
  readonly isSelectOnly: boolean;
}

type WriteKind = 'add' | 'update' | 'remove';

/** Returns the spaces with a mistake for each missing rule. The message has the safe line, and then the line that opens the space. */
export function addMissingRuleMistakes(project: Project): readonly Space[] {
  const hidingReferences = findHidingReferences(project.spaces);
  return project.spaces.map((space) => {
    const hidingReference = hidingReferences.get(space) ?? null;
    const mistakes = [
      describeMissingRead(space, hidingReference),
      describeMissingWrite(space, { ...project, hidingReferences }),
    ].filter((mistake) => mistake !== null);
    return mistakes.length === 0 ? space : { ...space, ruleMistakes: [...space.ruleMistakes, ...mistakes] };
  });
}

const getReadRule = (space: Space): Rule | undefined => space.rules.get(findRulePath(space, 'read') ?? '');

export const hidesRows = (space: Space): boolean => (getReadRule(space) ?? true) !== true;

const listRequiredReferences = ({ fields }: Space): readonly SpaceField[] =>
  fields.filter(({ references, isNullable }) => references !== null && !isNullable);

/**
 * Returns, for each space that lacks a needed `read` rule, its required reference to a space that hides rows. Such a space will hide rows
 * too, so that one run of `check` lists a whole chain of spaces.
 */
function findHidingReferences(spaces: readonly Space[]): ReadonlyMap<Space, SpaceField> {
  const references = new Map<Space, SpaceField>();
  const hidingSpaces = spaces.filter(hidesRows);
  for (const parent of hidingSpaces) {
    for (const child of spaces) {
      if (getReadRule(child) !== undefined || references.has(child)) continue;
      const reference = child.fields.find((field) => field.references === parent.name && !field.isNullable);
      if (reference === undefined) continue;
      references.set(child, reference);
      hidingSpaces.push(child);
    }
  }
  return references;
}

export const formatInheritance = (reference: SpaceField, name: 'readable' | 'writable'): string =>
  `{ ${snakeCase(getRelationName(reference))}: ${name} }`;

function describeMissingRead({ name }: Space, reference: SpaceField | null): string | null {
  if (reference === null) return null;
  const safeLine = `read: ${formatInheritance(reference, 'readable')}`;
  return `spaces.${name}.read: is missing, although ${reference.name} refers to rows that can be hidden; add \`${safeLine}\`, or \`read: true\` to show all rows`;
}

interface WriteContext extends Project {
  readonly hidingReferences: ReadonlyMap<Space, SpaceField>;
}

/** Lists the kinds of writes that are possible in a space, and that need a rule which the space lacks. */
function listUnruledWrites(space: Space, context: WriteContext): readonly WriteKind[] {
  if (context.isSelectOnly || space.isReadOnly || findRulePath(space, 'write') !== null) return [];
  const hasRule = ruleKinds.some((kind) => findRulePath(space, kind) !== null);
  if (!hasRule && !context.hidingReferences.has(space)) return [];
  return listWriteKinds(space).filter((kind) => findRulePath(space, kind) === null);
}

const listWriteKinds = (space: Space): readonly WriteKind[] =>
  listChangeableFields(space).length > 0 ? ['add', 'update', 'remove'] : ['add', 'remove'];

function describeMissingWrite(space: Space, context: WriteContext): string | null {
  const kinds = listUnruledWrites(space, context);
  if (kinds.length === 0) return null;

  // A new `write` rule would also narrow the kinds of writes that have their own rules.
  const keys = kinds.length === listWriteKinds(space).length ? ['write'] : kinds;
  const formatLines = (rule: string) => keys.map((key) => `\`${key}: ${rule}\``).join(' and ');
  const safeLines = formatLines(suggestWriteRule(space, context));
  return `spaces.${space.name}.${keys[0]}: is missing, so no rule says who may ${kinds.join(', ')}; add ${safeLines}, or ${formatLines('true')} to allow that for all visible rows`;
}

/**
 * Returns the text of a rule that admits only the owner of a row, or those who may write its parent, or else no caller. Under a parent, only a
 * preset names an owner: a user whom the `read` rule names can be a mere recipient, as of an invitation.
 */
function suggestWriteRule(space: Space, context: WriteContext): string {
  const formatOwner = (owners: readonly OwnerField[]): string | null => {
    const owner = owners.find(({ claim }) => claim === 'sub') ?? owners[0];
    if (owner === undefined || grantsAccess(space, context.spaces)) return null;
    return `{ ${owner.field}: { claim: ${formatClaim(owner.claim)} } }`;
  };
  const reference = listRequiredReferences(space).find(({ references }) => {
    const parent = lookUpSpace(references ?? '', context.spaces);
    return parent !== undefined && parent !== space && willHaveWriteRule(parent, context);
  });

  const authors = listPresetFields(space);
  const readers = reference === undefined ? listAdmittingFields(getReadRule(space) ?? true) : [];
  const parentRule = reference === undefined ? 'false' : formatInheritance(reference, 'writable');
  return formatOwner([...readers, ...authors]) ?? parentRule;
}

/** True if a rule looks for rows of this space, as for memberships. Users who could add their own rows would give themselves access. */
const grantsAccess = ({ name }: Space, spaces: readonly Space[]): boolean =>
  spaces
    .flatMap(({ rules }) => [...rules.values()].flatMap(flattenRule))
    .some((part) => part.kind === 'relation' && part.isList && part.space === name);

function willHaveWriteRule(space: Space, context: WriteContext): boolean {
  const declaredRule = space.rules.get(findRulePath(space, 'write') ?? '');
  if (declaredRule !== undefined) return declaredRule !== true;
  return listUnruledWrites(space, context).length === listWriteKinds(space).length;
}

interface OwnerField {
  readonly field: string;
  readonly claim: string;
}

/** Lists the fields in which a claim gives access to a row. */
function listAdmittingFields(rule: Rule): readonly OwnerField[] {
  if (typeof rule === 'boolean') return [];
  if (rule.kind === 'claim') return [rule];
  return 'rules' in rule ? rule.rules.flatMap(listAdmittingFields) : [];
}

const listPresetFields = ({ fields }: Space): readonly OwnerField[] =>
  fields.flatMap(({ name, preset, isSetOnUpdate, collation }) =>
    preset === null || isSetOnUpdate || collation !== null ? [] : { field: name, claim: preset },
  );

/** A claim that is a URL needs quotes in YAML. */
const formatClaim = (claim: string): string => (/^[\w.]+$/.test(claim) ? claim : JSON.stringify(claim));
