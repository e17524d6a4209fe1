import { describe, expect, test } from 'vitest';
import { accessKeys } from '../../../src/auth/declared-access.js';
import { changeLogKeys, roleKeys } from '../../../src/config/role-keys.js';
import { derivedKeys } from '../../../src/records/declaration/derived-keys.js';
import { fieldKeys } from '../../../src/records/declaration/field-key-definitions.js';
import { isBuiltInName, type BuiltInName } from '../../../src/records/declaration/inherited-rules.js';
import type { KeyDefinitions } from '../../../src/records/declaration/key-definition.js';
import { addMissingRules } from '../../../src/records/declaration/missing-rules.js';
import { spaceKeys } from '../../../src/records/declaration/space-keys.js';
import type { Rule, UpdateCase } from '../../../src/records/model/rule.js';
import { filterOperators } from '../../../src/records/values/filter-operators.js';
import { Dice } from '../../support/dice.js';
import {
  declareRole,
  declareWithoutRows,
  getRows,
  getSpace,
  isList,
  toList,
  toMap,
  toText,
  type Declaration,
  type Field,
  type Space,
  type Value,
} from '../../support/drawn/declaration.js';
import { drawDeclaration } from '../../support/drawn/draw-declaration.js';
import { omitRules } from '../../support/drawn/draw-omissions.js';
import { drawReleases } from '../../support/drawn/draw-releases.js';
import { listRefusals } from '../../support/drawn/missing-rules.js';
import { listDefaultSeeds, listSeeds, omissionSuite, suites } from '../../support/drawn/suites.js';
import { declare } from '../../support/spaces.js';

/* The default seeds must draw all that a declaration can have. A new key fails here until it is drawn, or exempted with a reason. */

type Exemptions = Readonly<Record<string, readonly string[]>>;

/** By their reason. */
const exemptions: Exemptions = {
  'It changes only names or texts of the GraphQL schema': [
    'space.description',
    'space.plural',
    'space.singular',
    'field.deprecated',
    'field.description',
    'field.enum_name',
    'derived.description',
  ],
  'It needs other nodes or the spaces of another program, which long/reads/nested draws for reads': [
    'space.existing',
    'space.is_sync',
    'space.sharding_key',
  ],
  'It forbids all writes, whatever the rules say': ['space.read_only'],
  'It removes rows by the clock, which long/rules/lives has': ['space.expires'],
  'It changes the names of permissions, which long/rules/lives draws': ['space.renamed_from'],
  'It leaves no rows that a rule could hide': ['role.removed_spaces'],
  'It computes from values of one row after the rules have hidden them': [
    'derived.add',
    'derived.subtract',
    'derived.multiply',
    'derived.divide',
    'derived.scale',
    'derived.type',
    'derived.collation',
  ],
  'It is the quotient of sum and count, which are drawn': ['derived.average'],
  'It limits the change log or the stored results, which these tests do not read': [
    'role.changes',
    'role.idempotency_max_records',
    'role.idempotency_ttl',
    'changes.max_bytes',
    'changes.max_rows',
    'changes.ttl',
  ],
  'The test of rebuilds sets it to 1': ['role.rebuild_min_rows'],
};

const exemptionsWithoutReleases: Exemptions = {
  'It has an effect only in a release': ['space.removed', 'field.renamed_from'],
};

/** By the name of the suite. */
const exemptionsOfSuites: Readonly<Record<string, Exemptions>> = {
  rules: { 'It decides no rule, and the other suites draw it': ['field.generated'] },
  live: {
    'A live query sees only the stored value, and the other suites draw it': ['default: a falsy value'],
  },
};

const definitions: Readonly<Record<string, KeyDefinitions>> = {
  role: roleKeys,
  access: accessKeys,
  changes: changeLogKeys,
  space: spaceKeys,
  field: fieldKeys,
  derived: derivedKeys,
};

/** The compiler demands an entry for each kind of rule of the product. The values are the words of config.yaml. */
const ruleWords = {
  and: ['and'],
  or: ['or'],
  not: ['not'],
  permission: ['permission'],
  claim: ['claim'],
  condition: filterOperators.map(({ name }) => name),
  relation: ['a reference', 'a list', 'ancestors', 'descendants'],
  readable: ['readable'],
  writable: ['writable'],
  named: ['a name of a related space', 'a name of its own space'],
  before: ['before'],
  after: ['after'],
} satisfies Record<
  Exclude<Rule, boolean>['kind'] | BuiltInName | 'named' | keyof UpdateCase,
  readonly string[]
>;

/** Lists each key, each value of a key that has a fixed set of values, and each word of rules. */
function listRequired(): readonly string[] {
  const keys = Object.entries(definitions).flatMap(([place, keysOfPlace]) =>
    Object.entries(keysOfPlace).flatMap(([key, { shape }]) => {
      const name = `${place}.${key}`;
      const values = place === 'derived' ? [] : toList(shape?.schema['enum']);
      return [name].concat(values.map((value) => `${name}: ${toText(value)}`));
    }),
  );
  const words = [...Object.values(ruleWords).flat(), 'true', 'false'].map((word) => `rule: ${word}`);
  const defaults = ['a claim', 'now', 'a falsy value', 'a truthy value'].map((kind) => `default: ${kind}`);
  return [...keys, ...words, ...defaults, 'unique: where'];
}

/** Lists the keys of a map of config.yaml, the values of these keys, and the words of its rules. */
function listUses(place: string, entry: Value | undefined, declaration: Declaration): readonly string[] {
  return Object.entries(toMap(entry)).flatMap(([key, value]) => {
    const isRule = definitions[place]?.[key]?.shape?.text === 'rule';
    const words = isRule ? listRuleWords(value, declaration).map((word) => `rule: ${word}`) : [];
    return [`${place}.${key}`, `${place}.${key}: ${toText(value)}`].concat(words);
  });
}

function listRuleWords(rule: Value, declaration: Declaration, owner = 'its own space'): readonly string[] {
  if (isList(rule)) return rule.flatMap((part) => listRuleWords(part, declaration, owner));
  if (typeof rule === 'string' && !isBuiltInName(rule)) return [`a name of ${owner}`];
  if (typeof rule !== 'object') return [String(rule)];
  const relations = declaration.spaces.flatMap((space) => space.relations);
  return Object.entries(toMap(rule)).flatMap(([key, value]) => {
    // An operand such as true is no rule.
    if ([...ruleWords.condition, 'claim', 'permission'].includes(key)) return key;
    const relation = relations.find(({ name, isRecursive }) => name === key && isRecursive !== true);
    const word = relation === undefined ? key : relation.isInverse ? 'a list' : 'a reference';
    return [word].concat(
      listRuleWords(value, declaration, relation === undefined ? owner : 'a related space'),
    );
  });
}

function describeDefault({ preset, default: value }: Field): string {
  if (preset !== undefined) return 'a claim';
  if (value === undefined) return 'none';
  if (value === 'now') return 'now';
  return value ? 'a truthy value' : 'a falsy value';
}

function listDrawn(declaration: Declaration): readonly string[] {
  const role = declareRole(declaration);
  const spaces = Object.values(toMap(role['spaces'])).map(toMap);
  const entries: (readonly [string, Value | undefined])[] = [
    ['role', role],
    ['access', role['access']],
    ['changes', role['changes']],
    ...spaces.map((space) => ['space', space] as const),
    ...spaces.flatMap((space) => toList(space['fields']).map((field) => ['field', field] as const)),
    ...spaces.flatMap((space) =>
      Object.values(toMap(space['derived'])).map((field) => ['derived', field] as const),
    ),
  ];
  const defaults = declaration.spaces.flatMap(({ fields }) =>
    fields.map((field) => `default: ${describeDefault(field)}`),
  );
  const conditions = declaration.spaces.flatMap(({ conditionalKeys = [] }) =>
    conditionalKeys.map(() => 'unique: where'),
  );
  return [
    ...entries.flatMap(([place, entry]) => listUses(place, entry, declaration)),
    ...defaults,
    ...conditions,
  ];
}

/** Returns the spaces of the product, with the mistakes of their rules. */
function parseSpaces(declaration: Declaration) {
  const declared = toMap(declareWithoutRows(declaration)['spaces']);
  return addMissingRules({ spaces: declare(declared), declaration: declared, isSelectOnly: false });
}

describe.each(Object.entries(suites))('the drawn declarations of %s', (name, suite) => {
  const hasReleases = name === 'rebuilds';
  const declarations = listDefaultSeeds(suite).flatMap((seed) => {
    const first = drawDeclaration(seed, suite);
    return [first].concat(hasReleases ? drawReleases(seed, first).map(({ declaration }) => declaration) : []);
  });

  test('have each key, type and kind of rule, except exactly those that are exempt', () => {
    const drawn = new Set(declarations.flatMap(listDrawn));
    const own = { ...exemptionsOfSuites[name], ...(!hasReleases && exemptionsWithoutReleases) };
    const exempt = Object.values({ ...exemptions, ...own }).flat();
    const missing = listRequired().filter((each) => !drawn.has(each));
    expect(missing.toSorted()).toEqual(exempt.toSorted());
  });

  test('are valid', () => {
    const spaces = declarations.flatMap(parseSpaces);
    expect(spaces.flatMap(({ ruleMistakes }) => ruleMistakes)).toEqual([]);
  });
});

test('a drawn declaration that omits rules is refused in exactly the spaces that the model names', () => {
  const outcomes = new Set<string>();
  for (const seed of listSeeds(omissionSuite)) {
    const [dice, complete] = [new Dice(seed), drawDeclaration(seed)];
    for (const declaration of dice.repeat(4, 4, () => omitRules(dice, complete))) {
      const refusals = listRefusals(declaration);
      const spaces = parseSpaces(declaration);
      const refused = spaces.filter(({ ruleMistakes }) => ruleMistakes.length > 0);
      const mistakes = refused.flatMap(({ ruleMistakes }) => ruleMistakes).join('\n');
      expect(refused.map(({ name }) => name).toSorted(), `DECLARATIONS=${seed}\n${mistakes}`).toEqual(
        [...refusals.keys()].toSorted(),
      );
      for (const causes of refusals.values()) outcomes.add(causes.join());
      if (refusals.size === 0) outcomes.add('valid');
    }
  }
  const alone = ['valid', 'no write rule', 'no read rule', 'inherits a missing rule'];
  expect([...outcomes]).toEqual(expect.arrayContaining(alone));
});

const listIndexedNames = ({ fields, indexes = [] }: Space): readonly string[] => [
  ...fields.filter(({ index }) => index === true).map(({ name }) => name),
  ...indexes.flat(),
];

test('the drawn rebuilds index required fields that have a truthy default and store false, 0 or an empty string', () => {
  const stored = listDefaultSeeds(suites.rebuilds).flatMap((seed) => {
    const first = drawDeclaration(seed);
    const rebuilt = drawReleases(seed, first)[0]?.declaration.spaces ?? [];
    return rebuilt.flatMap((space) => {
      const formerNames = listIndexedNames(getSpace(first, space.name));
      const newNames = listIndexedNames(space).filter((name) => !formerNames.includes(name));
      const fields = space.fields.filter(
        (field) => newNames.includes(field.name) && field.is_nullable !== true && Boolean(field.default),
      );
      return fields.flatMap(({ name, type }) =>
        getRows(first.firstRows, space).map((row) => `${type} ${JSON.stringify(row[name])}`),
      );
    });
  });
  expect(stored).toEqual(expect.arrayContaining(['boolean false', 'integer 0', 'string ""']));
});
