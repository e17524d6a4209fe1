import { toInlineYaml } from '../../base/inline-yaml.js';
import { asObject } from '../../base/json.js';
import { snakeCase } from '../model/names.js';
import { flattenRule, type Rule } from '../model/rule.js';
import {
  findRule,
  getRelationName,
  listDeclaredSpaces,
  lookUpSpace,
  type MissingRule,
  type RuleKind,
  type Space,
  type SpaceField,
} from '../model/space.js';
import type { DeclaredMap } from './declared-entries.js';
import { addParsedRules } from './declared-rules.js';

/*
 * Proposes a safe rule in place of each missing one. It errs on the closed side, because users paste it:
 *
 * - To read a row, a caller must own it by each of its presets, and must see each row that it refers to.
 * - To write a row, a caller must own it. If it has no owner, the caller must be allowed to write the rows that it refers to.
 * - If nothing ties a row to a caller, or if the result would be invalid, as in a cycle of references, the rule is `false`.
 */

interface Gaps {
  readonly spaces: readonly Space[];
  readonly declaration: DeclaredMap;
  /** The kinds of rules that spaces lack, by their names. */
  readonly missingKinds: ReadonlyMap<string, readonly RuleKind[]>;
}

/** A rule as config.yaml has it. */
type DeclaredRule = false | DeclaredMap;

interface Owner {
  readonly field: string;
  readonly claim: string;
}

/** Returns the missing rules of each space, by its name. */
export function proposeSafeRules(gaps: Gaps): ReadonlyMap<string, readonly MissingRule[]> {
  const proposer = new Proposer(gaps);
  const proposals = new Map<string, Readonly<Record<string, DeclaredRule>>>();
  const completed: Record<string, unknown> = { ...gaps.declaration };
  for (const space of listDeclaredSpaces(gaps.spaces)) {
    const kinds = gaps.missingKinds.get(space.name);
    if (kinds === undefined) continue;
    const rules = Object.fromEntries(kinds.map((kind) => [kind, proposer.propose(space, kind)]));
    proposals.set(space.name, rules);
    completed[space.name] = { ...asObject(completed[space.name]), ...rules };
  }

  const trial = addParsedRules(gaps.spaces, completed).spaces;
  const entries = gaps.missingKinds.entries().map(([name, kinds]) => {
    const isValid = lookUpSpace(name, trial)?.ruleMistakes.length === 0;
    const format = (kind: RuleKind) => toInlineYaml(isValid && proposals.get(name)?.[kind]);
    return [name, kinds.map((kind) => ({ kind, safeRule: format(kind) }))] as const;
  });
  return new Map(entries);
}

class Proposer {
  readonly #gaps: Gaps;
  /** The spaces whose declared or proposed `read` rule shows some rows, and hides others. */
  readonly #selectiveSpaces: ReadonlySet<Space>;
  /** The spaces whose rows a rule looks for, as for memberships. Users who could add their own rows would give themselves access. */
  readonly #grantingNames: ReadonlySet<string>;

  constructor(gaps: Gaps) {
    this.#gaps = gaps;
    this.#selectiveSpaces = findSelectiveSpaces(gaps.spaces);
    const ruleParts = gaps.spaces.flatMap(({ rules }) => [...rules.values()].flatMap(flattenRule));
    this.#grantingNames = new Set(
      ruleParts.flatMap((part) => (part.kind === 'relation' && part.isList ? part.space : [])),
    );
  }

  propose(space: Space, kind: RuleKind): DeclaredRule {
    return kind === 'read' ? this.#proposeRead(space) : this.#proposeWrite(space);
  }

  #proposeRead(space: Space): DeclaredRule {
    if (!this.#selectiveSpaces.has(space)) return false;

    const owners = listPresetOwners(space);
    const parents = this.#listParents(space).filter(({ parent }) => findRule(parent, 'read') !== true);
    const isEachRowTied =
      owners.length > 0 ||
      parents.some(({ field, parent }) => !field.isNullable && this.#selectiveSpaces.has(parent));
    const references = parents.map(({ field }) => field);
    return { ...requireOwners(owners), ...inherit('readable', references, { allowsNull: isEachRowTied }) };
  }

  /** Under a parent, only a preset names an owner: a user whom the `read` rule names can be a mere recipient, as of an invitation. */
  #proposeWrite(space: Space): DeclaredRule {
    const parents = this.#listParents(space).filter(({ parent }) => this.#hasSelectiveWriters(parent));
    const references = parents.map(({ field }) => field);
    const hasRequiredParent = references.some(({ isNullable }) => !isNullable);

    const readers = hasRequiredParent ? [] : listAdmittedOwners(findRule(space, 'read') ?? true);
    const owners = [...listPresetOwners(space), ...readers];
    if (owners.length > 0 && !this.#grantingNames.has(space.name)) return requireOwners(owners);
    return references.length > 0 && inherit('writable', references, { allowsNull: hasRequiredParent });
  }

  /** True if `writable` is or will be valid for the space, and admits only some of its rows. */
  #hasSelectiveWriters(space: Space): boolean {
    const rule = findRule(space, 'write');
    if (typeof rule === 'object') return true;
    const willHaveRule = this.#gaps.missingKinds.get(space.name)?.includes('write') ?? false;
    return (rule === true || willHaveRule) && this.#selectiveSpaces.has(space);
  }

  /** Leaves out the references of a space to itself, because a rule cannot inherit itself. */
  #listParents(space: Space): readonly { readonly field: SpaceField; readonly parent: Space }[] {
    return space.fields.flatMap((field) => {
      const parent = field.references === null ? undefined : lookUpSpace(field.references, this.#gaps.spaces);
      return parent === undefined || parent === space ? [] : { field, parent };
    });
  }
}

const lacksReadRule = (space: Space) => findRule(space, 'read') === undefined;

/** A space without a `read` rule becomes selective by a preset, or by a reference to a selective space. */
function findSelectiveSpaces(spaces: readonly Space[]): ReadonlySet<Space> {
  const selectiveSpaces = new Set(
    spaces.filter((space) =>
      lacksReadRule(space) ? listPresetOwners(space).length > 0 : typeof findRule(space, 'read') === 'object',
    ),
  );
  // The loop also visits the spaces that it adds.
  for (const { referrers } of selectiveSpaces) {
    const children = referrers.flatMap(({ space }) => lookUpSpace(space, spaces) ?? []);
    for (const child of children.filter(lacksReadRule)) selectiveSpaces.add(child);
  }
  return selectiveSpaces;
}

/** A field that each update sets names the last editor, not an owner. */
const listPresetOwners = ({ fields }: Space): readonly Owner[] =>
  fields.flatMap(({ name, preset, isSetOnUpdate }) =>
    preset === null || isSetOnUpdate ? [] : { field: name, claim: preset },
  );

/** Lists the fields in which a claim gives access to a row. */
function listAdmittedOwners(rule: Rule): readonly Owner[] {
  if (typeof rule === 'boolean') return [];
  if (rule.kind === 'claim') return [rule];
  return 'rules' in rule ? rule.rules.flatMap(listAdmittedOwners) : [];
}

const requireOwners = (owners: readonly Owner[]): DeclaredMap =>
  Object.fromEntries(owners.map(({ field, claim }) => [field, { claim }]));

/** Returns the conditions under which the row of each reference matches a name. With `allowsNull`, a reference can also be null. */
function inherit(
  name: 'readable' | 'writable',
  references: readonly SpaceField[],
  { allowsNull }: { readonly allowsNull: boolean },
): DeclaredMap {
  const toEntry = (field: SpaceField) => [snakeCase(getRelationName(field)), name] as const;
  const optionalReferences = references.filter(({ isNullable }) => isNullable && allowsNull);
  const required = references.filter((field) => !optionalReferences.includes(field)).map(toEntry);
  const optional = optionalReferences.map((field) => ({
    or: [{ [field.name]: { is_null: true } }, Object.fromEntries([toEntry(field)])],
  }));
  return { ...Object.fromEntries(required), ...(optional.length > 1 ? { and: optional } : optional[0]) };
}
