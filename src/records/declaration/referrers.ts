import { isFormerSpace } from '../model/former-names.js';
import {
  avoidTakenNames,
  listBuiltInNamesForFields,
  camelCase,
  capitalize,
  listOwnNames,
  NameRegistry,
  snakeCase,
} from '../model/names.js';
import { getRelationName, lookUpSpace, type Referrer, type Space, type SpaceField } from '../model/space.js';
import { listDerivedNames } from './declared-derived.js';
import type { DeclaredMap, ReportProblem } from './declared-entries.js';
import { hintAtName } from './hints.js';

/*
 * Links the declared spaces by their references, and checks that all GraphQL names are unique. A referrer of a space is a field that
 * refers to the space. The referrer `employees.department_id` creates two GraphQL fields: the relation `Employee.department`, and the
 * inverse list `Department.employees`.
 */

/** Field names that are used by the primary key, by the inputs of mutations, or by every JavaScript object. */
const reservedFields = [
  'id',
  'constructor',
  'expected',
  'hasOwnProperty',
  'idempotencyKey',
  'isPrototypeOf',
  'propertyIsEnumerable',
  'toLocaleString',
  'toString',
  'valueOf',
];

interface LinkContext {
  readonly spaces: readonly Space[];
  /** The referrers found so far, by the name of the space that they refer to. */
  readonly referrersByTarget: ReadonlyMap<string, Referrer[]>;
  /** The GraphQL names in use. The field of a row type is recorded as `space.field`. */
  readonly takenNames: NameRegistry;
  readonly report: ReportProblem;
}

/**
 * Returns the spaces with their referrers, and reports invalid references and conflicts of GraphQL names.
 * `declaration` also has the spaces that could not be parsed.
 */
export function addReferrers(
  spaces: readonly Space[],
  declaration: DeclaredMap,
  report: ReportProblem,
): readonly Space[] {
  const spaceNames = Object.keys(declaration).toSorted();
  const reservedNames = spaceNames.flatMap((name) => reservedFields.map((field) => `${name}.${field}`));
  const builtInNames = listBuiltInNamesForFields(spaces.flatMap(({ fields }) => fields));
  const context: LinkContext = {
    spaces,
    referrersByTarget: new Map(spaceNames.map((name) => [name, []])),
    takenNames: new NameRegistry(new Set([...builtInNames, ...reservedNames])),
    report: ignoreFormerSpaces(spaces, report),
  };

  for (const space of spaces) claimSpaceNames(space, context);
  for (const space of spaces) claimFieldNames(space, context);
  for (const space of spaces) registerReferences(space, context);
  for (const space of spaces) registerTree(space, context);
  for (const space of spaces) claimDerivedNames(space, listDerivedNames(space, declaration), context);

  return spaces.map((space) => {
    const referrers = context.referrersByTarget.get(space.renamedTo ?? space.name) ?? [];
    return { ...space, referrers };
  });
}

/** Wraps `report` so that it drops the problems of former spaces, which the user has not declared. */
function ignoreFormerSpaces(spaces: readonly Space[], report: ReportProblem): ReportProblem {
  const ignoredPrefixes = spaces.filter(isFormerSpace).map(({ name }) => `spaces.${name}.`);
  return (path, problem) => {
    const isIgnored = ignoredPrefixes.some((prefix) => `${path}.`.startsWith(prefix));
    if (!isIgnored) report(path, problem);
  };
}

const formatFieldPath = (space: Space, field: SpaceField): string =>
  `spaces.${space.name}.fields[${field.index}]`;

interface NameClaim {
  /** The entry of config.yaml that needs the name. */
  readonly path: string;
  /** The lines of config.yaml that would avoid a conflict. */
  readonly remedy?: readonly string[];
}

/** Takes a GraphQL name, or reports the conflict. Returns true if the name was free. */
function claimName(
  name: string,
  { path, remedy = [] }: NameClaim,
  { takenNames, report }: LinkContext,
): boolean {
  const owner = takenNames.claim(name, { place: path });
  if (owner === null) return true;

  const quotedLines = remedy.map((line) => `\`${line}\``);
  const example = remedy.length === 0 ? '' : `, such as ${quotedLines.join(' and ')}`;
  report(path, `the name ${name} in GraphQL is taken by ${owner}; use another name${example}`);
  return false;
}

/** Takes the names of the row type and the queries of a space, up to the first conflict. */
function claimSpaceNames(space: Space, context: LinkContext): void {
  const claim = { path: `spaces.${space.name}`, remedy: suggestSpaceNames(space, context.takenNames) };
  for (const name of listOwnNames(space.names)) {
    const wasFree = claimName(name, claim, context);
    if (!wasFree) return;
  }
}

/** Returns the lines that give a space other names in place of those that are taken. */
function suggestSpaceNames({ name, names }: Space, takenNames: NameRegistry): readonly string[] {
  const needsSingular = takenNames.has(names.type) || takenNames.has(`Query.${names.one}`);
  // With another singular, the default plural is the name of the space.
  const needsPlural = takenNames.has(`Query.${names.many}`) || names.many !== camelCase(name);

  const stem = snakeCase(names.one);
  const lines: string[] = [];
  if (needsSingular) lines.push(`singular: ${stem}_row`);
  if (needsPlural) lines.push(`plural: ${stem}_rows`);
  return lines;
}

function claimFieldNames(space: Space, context: LinkContext): void {
  for (const field of space.fields) {
    // `id` is among the reserved names, but a declared field may have that name. Such a field claims `id_` to avoid a false conflict.
    const name = avoidTakenNames(camelCase(field.name), ['id']);
    const remedy = [`name: ${snakeCase(field.name)}_value`];
    claimName(`${space.name}.${name}`, { path: formatFieldPath(space, field), remedy }, context);
  }
}

/** Records each valid reference of a space as a referrer of its target, and takes the names of both directions. */
function registerReferences(space: Space, context: LinkContext): void {
  for (const field of space.fields) {
    const target = field.references;
    if (target === null) continue;
    const path = formatFieldPath(space, field);
    const referrers = context.referrersByTarget.get(target);
    const targetSpace = lookUpSpace(target, context.spaces);
    const hasCompositeKey = targetSpace !== undefined && targetSpace.key.length > 1;

    if (referrers === undefined) {
      const spaceNames = context.spaces.map(({ name }) => name);
      context.report(`${path}.references`, `there is no space ${target}${hintAtName(target, spaceNames)}`);
    } else if (hasCompositeKey) {
      context.report(`${path}.references`, `the key of ${target} must be a single field`);
    } else if (!snakeCase(field.name).endsWith('_id')) {
      context.report(`${path}.name`, 'must end in _id: it refers to a space');
    } else {
      const stem = snakeCase(field.name).slice(0, -'_id'.length);
      claimName(
        `${space.name}.${getRelationName(field)}`,
        { path, remedy: [`name: ${stem}_ref_id`] },
        context,
      );

      const listName = nameInverseList(space, field);
      const listPath = field.inverse === null ? path : `${path}.inverse`;
      const remedy = [`inverse: ${snakeCase(space.names.many)}_of_${stem}`];
      const wasFree = claimName(`${target}.${listName}`, { path: listPath, remedy }, context);
      // If the name is taken, the list of a former space is left out silently. For a declared space, `claimName` has reported
      // the conflict, so the declaration is invalid anyway.
      const isLeftOut = !wasFree && isFormerSpace(space);
      if (!isLeftOut)
        referrers.push({
          space: space.name,
          field,
          graphqlName: listName,
          ...claimRowName(space, field, context),
        });
    }
  }
}

function claimRowName(space: Space, field: SpaceField, context: LinkContext): Pick<Referrer, 'rowName'> {
  if (field.inverseRow === null) return {};
  const rowName = camelCase(field.inverseRow);
  const wasFree = claimName(
    `${field.references}.${rowName}`,
    { path: `${formatFieldPath(space, field)}.inverse_row` },
    context,
  );
  return wasFree ? { rowName } : {};
}

/** Checks the field with `tree: true`, and takes the names of its relations. */
function registerTree(space: Space, context: LinkContext): void {
  for (const [position, field] of space.fields.filter(({ isTree }) => isTree).entries()) {
    const path = `${formatFieldPath(space, field)}.tree`;
    if (field.references !== space.name) {
      context.report(path, `is for a reference to its own space, ${space.name}`);
    } else if (position > 0) {
      context.report(path, 'can be true for only one field of a space');
    } else if (space.shardingKey !== null) {
      context.report(path, 'is not for a space with a sharding_key: a parent can be on another shard');
    } else {
      claimName(`${space.name}.ancestors`, { path }, context);
      claimName(`${space.name}.descendants`, { path }, context);
    }
  }
}

function claimDerivedNames(space: Space, names: readonly string[], context: LinkContext): void {
  for (const name of names) {
    const path = `spaces.${space.name}.derived.${name}`;
    claimName(`${space.name}.${camelCase(name)}`, { path }, context);
    const renamed = space.fields.find(({ renamedFrom }) => camelCase(renamedFrom ?? '') === camelCase(name));
    if (renamed !== undefined)
      context.report(path, `is the former name of ${renamed.name}; use another name`);
  }
}

/**
 * Returns the declared `inverse`, or the plural of the referring space, such as `tasks`. Further references to the same
 * target get longer names, such as `tasksByReviewer`, whether or not the first reference declares an `inverse`.
 */
function nameInverseList(space: Space, field: SpaceField): string {
  if (field.inverse !== null) return camelCase(field.inverse);

  const firstReference = space.fields.find(({ references }) => references === field.references);
  if (field === firstReference) return space.names.many;
  return `${space.names.many}By${capitalize(getRelationName(field))}`;
}
