import {
  checkKeys,
  identifierRule,
  isEntry,
  isIdentifier,
  parseField,
  problemWith,
  type Report,
} from './declared-field.js';
import { checkFirstRows, type FirstRows } from './first-rows.js';
import {
  builtInNames,
  camelCase,
  graphqlNamesOf,
  hasCertainSingular,
  namesOf,
  pascalCase,
  singularOf,
} from './names.js';
import { relationNameOf, type Referrer, type Space, type SpaceField } from './space.js';

/*
 * The spaces that config.yaml declares. The nodes read the same declaration (records/declaration.lua) and report the same
 * problems; a test compares the two.
 */

export interface Declaration {
  readonly spaces: readonly Space[];
  /** Each begins with the path of an entry. */
  readonly problems: readonly string[];
  /** Formatted like the problems. The declaration is still valid. */
  readonly warnings: readonly string[];
}

const spaceKeys = { description: 'string', fields: 'any', rows: 'list', singular: 'string' } as const;
const maxFields = 100;
/** Each field costs memory for the schema. */
const maxFieldsInAll = 5000;
/** Tarantool's limit per space. */
const maxIndexes = 128;
/** Used by internal spaces, permissions (`cluster:read`), and fields of payloads and inputs. */
const reservedNames = [
  'bookmark',
  'changes',
  'cluster',
  'constructor',
  'election_terms',
  'idempotency_key',
  'requests',
];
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
  const parsed = names.flatMap((name) => parseSpace(name, given[name], report) ?? []);
  const count = parsed.reduce((sum, { space }) => sum + space.fields.length, 0);
  report(
    'spaces',
    count > maxFieldsInAll && `must have up to ${maxFieldsInAll} fields together, not ${count}`,
  );
  const spaces = addReferrers(
    parsed.map(({ space }) => space),
    names,
    report,
  );
  for (const { space, rows } of parsed) {
    if (rows !== null) checkFirstRows({ name: space.name, fields: space.fields, rows }, report);
  }
  const warnings = spaces.flatMap(({ name, names: { one } }) =>
    hasCertainSingular(name) || Object(given[name]).singular !== undefined
      ? []
      : `spaces.${name}: GraphQL calls one of its rows ${JSON.stringify(one)}; set singular to a better name, or to this one`,
  );
  return { spaces, problems, warnings };
}

interface ParsedSpace {
  readonly space: Space;
  /** Null if a field is invalid. */
  readonly rows: FirstRows['rows'] | null;
}

function parseSpace(name: string, given: unknown, report: Report): ParsedSpace | null {
  const path = `spaces.${name}`;
  const nameProblem = problemWithName(name);
  report(path, nameProblem);
  if (!isEntry(given)) {
    report(path, 'must be a map with fields');
    return null;
  }
  const keys = checkKeys(given, spaceKeys, path, report);
  const list: readonly unknown[] = Array.isArray(keys.fields) ? keys.fields : [];
  const { rows = [], singular = singularOf(name), description = null } = keys;
  const singularProblem =
    singular === name
      ? `must be set to a name for one row that differs from ${name}`
      : problemWithName(singular);
  report(`${path}.singular`, nameProblem === null && singularProblem);
  if (list.length < 2 || list.length > maxFields) {
    report(`${path}.fields`, `must be a list of 2 to ${maxFields} fields`);
    return null;
  }
  const fields = list.flatMap(
    (field, index) => parseField(field, index, `${path}.fields[${index}]`, report) ?? [],
  );
  const indexes = fields
    .filter(({ index }) => index > 0)
    .reduce((sum, { isIndexed, isUnique }) => sum + Number(isIndexed) + Number(isUnique), 1);
  report(
    `${path}.fields`,
    indexes > maxIndexes &&
      `need ${indexes} indexes, but a space can have ${maxIndexes}: index: true needs one, unique: true two`,
  );
  const firstRows = fields.length === list.length ? parseRows(fields, rows, `${path}.rows`, report) : null;
  const [primaryKey, ...others] = fields;
  if (primaryKey === undefined || nameProblem !== null || singularProblem !== null) return null;
  const space: Space = {
    name,
    names: namesOf({ name, singular }),
    description,
    fields: [primaryKey, ...others],
    referrers: [],
  };
  return { space, rows: firstRows };
}

function problemWithName(name: string): string | null {
  if (!isIdentifier(name)) return identifierRule;
  return reservedNames.includes(name) ? 'is a reserved name' : null;
}

function parseRows(
  fields: readonly SpaceField[],
  rows: readonly unknown[],
  path: string,
  report: Report,
): FirstRows['rows'] {
  return rows.map((row, index) => {
    if (!Array.isArray(row) || row.length > fields.length) {
      report(`${path}[${index}]`, `must be a list of up to ${fields.length} values`);
      return null;
    }
    const values = fields.map((field) => row[field.index] ?? field.default);
    const problems = fields.map((field) => problemWith(values[field.index], field));
    for (const [place, problem] of problems.entries()) report(`${path}[${index}][${place}]`, problem);
    return problems.every((problem) => problem === null) ? values : null;
  });
}

const pathOf = (space: Space, field: SpaceField): string => `spaces.${space.name}.fields[${field.index}]`;

/**
 * Adds to each space the fields that refer to it, and reports conflicts of GraphQL names. A second reference to the same space
 * gets a longer name for its list. `names` has all spaces, including invalid ones.
 */
function addReferrers(spaces: readonly Space[], names: readonly string[], report: Report): readonly Space[] {
  const referrers = new Map<string, Referrer[]>(names.map((name) => [name, []]));
  const reserved = names.flatMap((name) => reservedFields.map((field) => `${name}.${field}`));
  const owners = new Map([...builtInNames, ...reserved].map((name) => [name, 'the gateway']));
  /** Returns whether the name was free. */
  const take = (name: string, path: string): boolean => {
    const owner = owners.get(name);
    if (owner === undefined) owners.set(name, path);
    else report(path, `the name ${name} in GraphQL is taken by ${owner}; use another name`);
    return owner === undefined;
  };
  for (const space of spaces) graphqlNamesOf(space.names).every((name) => take(name, `spaces.${space.name}`));
  for (const space of spaces) {
    for (const field of space.fields) {
      if (field.index > 0 || field.name !== 'id')
        take(`${space.name}.${camelCase(field.name)}`, pathOf(space, field));
    }
  }
  for (const space of spaces) {
    const seen = new Set<string>();
    for (const field of space.fields) {
      const { references } = field;
      if (references === null) continue;
      const path = pathOf(space, field);
      const known = referrers.get(references);
      if (known === undefined) {
        report(`${path}.references`, `there is no space ${references}`);
        continue;
      }
      if (!field.name.endsWith('_id')) {
        report(`${path}.name`, 'must end in _id: it refers to a space');
      } else {
        const relation = relationNameOf(field);
        const many = space.names.many + (seen.has(references) ? `By${pascalCase(relation)}` : '');
        take(`${space.name}.${relation}`, path);
        take(`${references}.${many}`, path);
        known.push({ space: space.name, field, graphqlName: many });
      }
      seen.add(references);
    }
  }
  return spaces.map((space) => ({ ...space, referrers: referrers.get(space.name) ?? [] }));
}
