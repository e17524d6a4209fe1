import { asObject } from '../../base/json.js';
import {
  avoiding,
  builtInNamesWith,
  camelCase,
  graphqlNamesOf,
  Names,
  capitalize,
  namesOf,
  snakeCase,
} from '../model/names.js';
import { formerSingularOf, hasDoubtfulSingular } from '../model/plurals.js';
import { relationNameOf, type Referrer, type Space, type SpaceField } from '../model/space.js';
import { isEntry, type Entry, type Report } from './declared-entries.js';
import { withRules } from './declared-rules.js';
import { parseSpace } from './declared-space.js';
import { nameEnums } from './declared-values.js';
import { checkFirstRows } from './first-rows.js';
import { checkFormerNames, withFormerSpaces } from './former-names.js';

/*
 * The spaces that config.yaml declares. The nodes read the same declaration (declaration/declaration.lua) and report the same
 * problems; a test compares the two.
 */

export interface Declaration {
  readonly spaces: readonly Space[];
  /** Each begins with the path of an entry. */
  readonly problems: readonly string[];
  /** Formatted like the problems. The declaration is still valid. */
  readonly warnings: readonly string[];
}

/** Each field costs memory for the schema. */
const maxFieldsInAll = 5000;
/** Used by the primary key, by the inputs of mutations, and by every JavaScript object. */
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

/** Reads `spaces` of `roles_cfg["roles.records"]`. */
export function parseDeclaration(given: unknown): Declaration {
  const problems: string[] = [];
  const report: Report = (path, problem) => {
    if (problem) problems.push(`${path}: ${problem}`);
  };
  if (!isEntry(given))
    return { spaces: [], problems: ['spaces: must be a map with at least one space'], warnings: [] };
  const names = Object.keys(given).toSorted();
  const parsed = names.flatMap((name) => parseSpace(name, given, report) ?? []);
  const count = parsed.reduce((sum, { space }) => sum + space.fields.length, 0);
  report(
    'spaces',
    count > maxFieldsInAll && `must have up to ${maxFieldsInAll} fields together, not ${count}`,
  );
  const declared = parsed.map(({ space }) => space);
  const named = declared.map((space) => withFreeSingular(space, asObject(given[space.name]), declared));
  const related = addReferrers(nameEnums(withFormerSpaces(named, given)), names, report);
  const spaces = related.map((space) =>
    withRules(space, asObject(given[space.renamedTo ?? space.name]), related),
  );
  for (const { space, rows } of parsed) checkFirstRows(space, rows, report);
  checkFormerNames(parsed, given, report);
  const warnings = named.flatMap(({ name, names: { one } }, at) =>
    named[at] === declared[at] &&
    (one === camelCase(name) ||
      !hasDoubtfulSingular(snakeCase(name)) ||
      asObject(given[name])['singular'] !== undefined)
      ? []
      : `spaces.${name}: GraphQL calls one of its rows ${JSON.stringify(one)}; set singular to a better name${named[at] === declared[at] ? `, such as ${JSON.stringify(snakeCase(name))}` : ''}, or to this one`,
  );
  return { spaces, problems, warnings };
}

/** English singulars are newer than declared spaces, so they give way: beside `movie_orders`, one of `movies` is a `Movy`. */
function withFreeSingular(space: Space, given: Entry, spaces: readonly Space[]): Space {
  const { name, names } = space;
  const singular = formerSingularOf(name);
  const isDerived = [given['singular'], given['plural'], given['existing']].every((key) => key === undefined);
  if (!isDerived || name !== snakeCase(name) || singular === name || camelCase(singular) === names.one)
    return space;
  const taken = new Set(spaces.flatMap((other) => (other === space ? [] : graphqlNamesOf(other.names))));
  const isTaken = graphqlNamesOf(names).some((each) => taken.has(each));
  return isTaken ? { ...space, names: namesOf({ plural: name, singular }) } : space;
}

const pathOf = (space: Space, field: SpaceField): string => `spaces.${space.name}.fields[${field.index}]`;

/**
 * Adds to each space the fields that refer to it, and reports conflicts of GraphQL names. A second reference to the same space
 * gets a longer name for its list, whether or not the first has an `inverse`. `names` has all spaces, including invalid ones.
 */
function addReferrers(
  spaces: readonly Space[],
  names: readonly string[],
  reportAll: Report,
): readonly Space[] {
  // The former API of a space comes last, and gives way.
  const former = spaces.flatMap(({ name, renamedTo }) => (renamedTo === null ? [] : `spaces.${name}.`));
  const report: Report = (path, problem) =>
    reportAll(path, !former.some((prefix) => `${path}.`.startsWith(prefix)) && problem);
  const referrers = new Map<string, Referrer[]>(names.map((name) => [name, []]));
  const reserved = names.flatMap((name) => reservedFields.map((field) => `${name}.${field}`));
  const builtIn = builtInNamesWith(spaces.flatMap(({ fields }) => fields));
  const taken = new Names([...builtIn, ...reserved]);
  /** Returns whether the name was free. */
  const take = (name: string, path: string): boolean => {
    const owner = taken.claim(name, { place: path });
    report(path, owner && `the name ${name} in GraphQL is taken by ${owner}; use another name`);
    return owner === null;
  };
  for (const space of spaces) graphqlNamesOf(space.names).every((name) => take(name, `spaces.${space.name}`));
  for (const space of spaces) {
    for (const field of space.fields) {
      take(`${space.name}.${avoiding(camelCase(field.name), ['id'])}`, pathOf(space, field));
    }
  }
  for (const space of spaces) {
    const seen = new Set<string>();
    for (const field of space.fields) {
      const { references, inverse } = field;
      if (references === null) continue;
      const path = pathOf(space, field);
      const known = referrers.get(references);
      if (known === undefined) {
        report(`${path}.references`, `there is no space ${references}`);
        continue;
      }
      if (spaces.some(({ name, key }) => name === references && key.length > 1)) {
        report(`${path}.references`, `the key of ${references} must be a single field`);
      } else if (!snakeCase(field.name).endsWith('_id')) {
        report(`${path}.name`, 'must end in _id: it refers to a space');
      } else {
        const relation = relationNameOf(field);
        const derived = space.names.many + (seen.has(references) ? `By${capitalize(relation)}` : '');
        const many = inverse === null ? derived : camelCase(inverse);
        take(`${space.name}.${relation}`, path);
        const isFree = take(`${references}.${many}`, inverse === null ? path : `${path}.inverse`);
        if (isFree || space.renamedTo === null) known.push({ space: space.name, field, graphqlName: many });
      }
      seen.add(references);
    }
  }
  return spaces.map((space) => ({ ...space, referrers: referrers.get(space.renamedTo ?? space.name) ?? [] }));
}
