import { asObject, isObject } from '../../base/json.js';
import { nameFieldInPath } from '../model/field-paths.js';
import { camelCase, snakeCase } from '../model/names.js';
import type { Rule } from '../model/rule.js';
import {
  getRelationName,
  hasReferentialIntegrity,
  listDeclaredSpaces,
  lookUpSpace,
  ruleKinds,
  type Space,
  type SpaceField,
  isDerived,
  toRelationRule,
} from '../model/space.js';
import { listFilterKeys, type FilterKey, type RelationKey } from '../query/filter-keys.js';
import { listFieldOperators } from '../query/filter.js';
import { filterLimits } from '../query/parse-filter.js';
import { parseRuleOperand } from '../query/rule-filter.js';
import { getFieldType } from '../values/field-types.js';
import { maxListLength } from '../values/filter-operators.js';
import { asDeclaredList, isNonEmptyMap, isPermission, type DeclaredMap } from './declared-entries.js';
import {
  findExpansionProblem,
  findRuleNameProblem,
  InheritableRules,
  isBuiltInName,
  labelRule,
  listInheritedKeys,
  maxNamedRules,
  toRuleKey,
  toRulePath,
  type ParsedRule,
} from './inherited-rules.js';
import { isRowState, parseUpdateCases, summarizeCases } from './update-cases.js';
import { hintAtName } from './hints.js';

/*
 * Parses the row-level security rules of a space in config.yaml. A rule is true, false, the name of another rule, or a filter that can
 * refer to the permissions and token claims of the caller. Only the gateway reads rules: the nodes get the resulting filter for each caller.
 *
 * A GraphQL filter ignores empty parts. In a rule, empty and null parts are mistakes, because ignoring them would expose
 * more rows than intended.
 */

/** What all rules of a declaration share. */
interface RuleScope {
  readonly spaces: readonly Space[];
  /** Null in the filter of a derived field. */
  readonly inheritable: InheritableRules | null;
  /** Finds a stored or derived field. Absent in a rule, which can test only stored fields. */
  readonly findField?: (space: Space, name: string) => SpaceField | undefined;
}

/** The position of the parser inside a rule. */
interface RuleContext extends RuleScope {
  /** The space whose fields the current part of the rule tests. */
  readonly space: Space;
  /** The path of the whole rule, with the name of its field in place of the position. */
  readonly rulePath: string;
  /** The path of the current part, for messages. */
  readonly path: string;
  /** The number of enclosing filters. */
  readonly depth: number;
  /** The number of enclosing relations. */
  readonly relationDepth: number;
  /** Collects the messages about invalid parts. */
  readonly mistakes: string[];
  /** Collects the rules that names such as `readable` stand for. */
  readonly inherited: Rule[];
}

type MistakeContext = Pick<RuleContext, 'path' | 'mistakes'>;

type FieldOperator = ReturnType<typeof listFieldOperators>[number];

/**
 * Returns copies of the spaces with their rules, and with the mistakes in those rules. `declaration` has the YAML of all
 * spaces, by name. Rules can follow relations, so all `spaces` must already have their `referrers`.
 */
export function addParsedRules(
  spaces: readonly Space[],
  declaration: DeclaredMap,
): { readonly spaces: readonly Space[]; readonly warnings: readonly string[] } {
  // The rules of a former space are declared under the new name.
  const getEntry = (space: Space): DeclaredMap => asObject(declaration[space.renamedTo ?? space.name]);

  const inheritable: InheritableRules = new InheritableRules(getEntry, (value, place) =>
    parseWholeRule(value, place, { spaces, inheritable }),
  );
  const withRules = spaces.map((space) => addRulesToSpace(space, getEntry(space), { spaces, inheritable }));
  // An invalid rule is not parsed to its end, so some of its names would seem unused.
  const hasMistakes = withRules.some(({ ruleMistakes }) => ruleMistakes.length > 0);
  return { spaces: withRules, warnings: hasMistakes ? [] : warnOfUnusedRules(spaces, inheritable) };
}

/** The author of an unused rule may believe that it restricts its space. */
function warnOfUnusedRules(spaces: readonly Space[], inheritable: InheritableRules): readonly string[] {
  return listDeclaredSpaces(spaces).flatMap((space) => {
    const keys = inheritable.listDeclaredNames(space).map(toRuleKey);
    const unusedKeys = keys.filter((key) => !inheritable.isUsed(space, key));
    const problem = 'restricts nothing, because no other rule uses its name; use it, or delete it';
    return unusedKeys.map((key) => `${toRulePath(space.name, key)}: ${problem}`);
  });
}

/** Parses the `filter` of a derived field, which has the syntax of a rule. */
export const parseDerivedFilter = (
  value: unknown,
  { spaces, findField, ...place }: Required<Pick<RuleContext, 'space' | 'path' | 'spaces' | 'findField'>>,
): ParsedRule => parseWholeRule(value, place, { spaces, findField, inheritable: null });

function addRulesToSpace(
  space: Space,
  entry: DeclaredMap,
  scope: RuleScope & { readonly inheritable: InheritableRules },
): Space {
  const rules = new Map<string, Rule>();
  const ruleLabels = new Map<string, string>();
  const mistakes: string[] = [];
  const addRule = (path: string, parsed: ParsedRule): void => {
    rules.set(path, parsed.rule);
    if (parsed.label != null) ruleLabels.set(path, parsed.label);
    mistakes.push(...parsed.mistakes);
  };
  const parseAndAddRule = (path: string, value: unknown): void =>
    addRule(path, parseWholeRule(value, { space, path }, scope));

  const updateCases = parseUpdateCases(entry['update'], `spaces.${space.name}.update`, {
    space,
    parseRule(value, path) {
      const parsed = parseWholeRule(value, { space, path }, scope);
      mistakes.push(...parsed.mistakes);
      return parsed.rule;
    },
    report: (path, problem) => recordMistake({ path, mistakes }, problem),
  });

  checkRuleNames(entry['rules'], { path: `spaces.${space.name}.rules`, mistakes });
  for (const key of scope.inheritable.listDeclaredNames(space).map(toRuleKey))
    addRule(toRulePath(space.name, key), scope.inheritable.get(space, key));

  for (const kind of ruleKinds) {
    if (!(kind in entry)) continue;
    const path = `spaces.${space.name}.${kind}`;
    if (kind === 'read' || kind === 'write') addRule(path, scope.inheritable.get(space, kind));
    else if (kind === 'update' && updateCases !== null) rules.set(path, summarizeCases(updateCases));
    else parseAndAddRule(path, entry[kind]);
  }

  const fieldEntries = asDeclaredList(entry['fields']).map(asObject);
  for (const field of space.fields) {
    const fieldEntry = fieldEntries[field.index] ?? {};
    // `readRule`, `writeRule` and `updateRule` hold the paths of the rules.
    if (field.readRule !== null) parseAndAddRule(field.readRule, fieldEntry['read']);
    if (field.writeRule !== null) parseAndAddRule(field.writeRule, fieldEntry['write']);
    if (field.updateRule !== null) parseAndAddRule(field.updateRule, fieldEntry['update']);

    const defaultPath = `spaces.${space.name}.fields[${field.index}].default`;
    checkClaimDefault(fieldEntry['default'], field, { path: defaultPath, mistakes });
  }

  const hasRules = declaresRule(entry) || fieldEntries.some(declaresRule);
  const isRestricted = rules.values().some((rule) => rule !== true);
  const ruleMistakes = [...new Set(mistakes)];
  return { ...space, rules, ruleLabels, updateCases, hasRules, isRestricted, ruleMistakes };
}

/** Checks the keys of `rules`, which can have no value. */
function checkRuleNames(namedRules: unknown, { path, mistakes }: MistakeContext): void {
  if (namedRules == null) return;
  if (!isObject(namedRules)) {
    const example = '{ owned: { owner: { claim: sub } } }';
    recordMistake({ path, mistakes }, `must be a map of rules by their names, such as ${example}`);
    return;
  }

  const names = Object.keys(namedRules);
  if (names.length > maxNamedRules)
    recordMistake({ path, mistakes }, `must have ${maxNamedRules} rules at most, not ${names.length}`);
  for (const name of names) {
    const problem = findRuleNameProblem(name);
    if (problem !== null) recordMistake({ path: `${path}.${name}`, mistakes }, problem);
  }
}

/** Parses the rule at a path of config.yaml, with the rules that it inherits in place of their names. */
function parseWholeRule(
  value: unknown,
  { space, path }: Pick<RuleContext, 'space' | 'path'>,
  scope: RuleScope,
): ParsedRule {
  const mistakes: string[] = [];
  const inherited: Rule[] = [];
  const rulePath = nameFieldInPath(path, space);
  const context = { space, rulePath, path, depth: 0, relationDepth: 0, mistakes, inherited, ...scope };
  const rule = parseRule(value, context);

  const problem = inherited.length > 0 ? findExpansionProblem(rule) : null;
  return {
    rule: problem === null ? rule : recordMistake(context, problem),
    mistakes,
    label: labelRule(value),
  };
}

/** Named rules do not count, because they restrict nothing by themselves. */
const declaresRule = (entry: DeclaredMap): boolean => ruleKinds.some((kind) => kind in entry);

/** Checks that a default which is a map has exactly the form `{ claim: name }`. `field.preset` is that name, or null if it is invalid. */
function checkClaimDefault(value: unknown, field: SpaceField, context: MistakeContext): void {
  if (!isNonEmptyMap(value)) return;
  if (Object.keys(value).length > 1 || !field.preset)
    recordMistake(context, 'must be a value, or name a claim: { claim: sub }');
}

/** Records a mistake, and returns the rule `false` to stand in for the invalid part. */
function recordMistake({ path, mistakes }: MistakeContext, problem: string): Rule {
  mistakes.push(`${path}: ${problem}`);
  return false;
}

const extendPath = (context: RuleContext, suffix: string): RuleContext => ({
  ...context,
  path: context.path + suffix,
});

function combineWithAnd(rules: readonly Rule[]): Rule {
  if (rules.length > 1) return { kind: 'and', rules };
  return rules[0] ?? false;
}

function parseRule(rule: unknown, context: RuleContext): Rule {
  if (typeof rule === 'boolean') return rule;
  if (typeof rule === 'string') return parseRuleName(rule, context);
  if (!isNonEmptyMap(rule)) return recordMistake(context, explainInvalidRule(rule, context));
  if (context.depth > filterLimits.depth)
    return recordMistake(context, `must be nested ${filterLimits.depth} levels deep at most`);

  const nested = { ...context, depth: context.depth + 1 };
  const parts = Object.entries(rule).map(([name, value]) =>
    parseKey(name, value, extendPath(nested, `.${name}`)),
  );
  return combineWithAnd(parts);
}

/** Returns the names that can stand in place of a filter at this position. */
function listRuleNames({ inheritable, space, relationDepth }: RuleContext): readonly string[] {
  if (inheritable === null) return [];
  return relationDepth > 0 ? inheritable.listNames(space) : inheritable.listDeclaredNames(space);
}

/** Parses the name of a rule. It tests the row that the nearest enclosing relation leads to, or else the row itself. */
function parseRuleName(name: string, context: RuleContext): Rule {
  const { inheritable, space, relationDepth } = context;
  if (inheritable === null || !listRuleNames(context).includes(name))
    return recordMistake(context, explainInvalidRule(name, context));

  // The row itself must match `read` anyway. Without it here, `read` can use the names of its own space.
  const keys = relationDepth > 0 ? listInheritedKeys(name) : [toRuleKey(name)];
  const { rule, mistakes } = inheritable.inherit(space, keys, { ...context, name });
  context.mistakes.push(...mistakes);
  context.inherited.push(rule);
  return rule;
}

/** Says what can stand in place of a value that is neither a filter nor a known name. */
function explainInvalidRule(value: unknown, context: RuleContext): string {
  if (isBuiltInName(value)) {
    if (!isInRule(context)) return `must be a filter; ${value} is for rules only`;
    return `must name the relation to inherit from, as in { organization: ${value} }`;
  }

  const choices = [...listRuleNames(context), 'true', 'false'].join(', ');
  const example = isInRule(context) ? '{ author: { claim: sub } }' : '{ status: { eq: OPEN } }';
  const hint = typeof value === 'string' ? hintAtRuleName(value, context) : '';
  return `must be ${choices}, or a filter such as ${example}${hint}`;
}

/** The name can be misspelled, or can belong to a space that the tested space refers to. */
function hintAtRuleName(name: string, context: RuleContext): string {
  const reference = context.space.fields.find((field) => canInheritThrough(field, name, context));
  if (reference === undefined) return hintAtName(name, listRuleNames(context));
  return `; for the rule of ${reference.references}, write { ${snakeCase(getRelationName(reference))}: ${name} }`;
}

function canInheritThrough({ references }: SpaceField, name: string, context: RuleContext): boolean {
  const target = references === null ? undefined : lookUpSpace(references, context.spaces);
  return target !== undefined && context.inheritable?.listNames(target).includes(name) === true;
}

/** Parses one key of a filter: `permission`, a field, a relation, `not`, `and` or `or`. */
function parseKey(name: string, value: unknown, context: RuleContext): Rule {
  const filterKeys = listFilterKeys(context.space);
  const hasName = (candidate: SpaceField) => candidate.name === name;
  const field = context.space.fields.find(hasName) ?? context.findField?.(context.space, name);

  // A field can also be named `permission`, but the conditions on a field are never a string.
  const meansPermission = name === 'permission' && (field === undefined || typeof value === 'string');
  if (meansPermission) return parsePermission(value, context);
  if (field !== undefined) return parseConditions(value, field, context);
  if (context.space.derived.some(hasName))
    return recordMistake(
      context,
      'is a derived field, which itself depends on rules; test the stored field through its relation',
    );

  const key = filterKeys.find((candidate) => matchesName(candidate, name));
  if (key?.kind === 'relation') return parseRelation(value, key, context);
  if (key?.kind === 'not') return { kind: 'not', rule: parseRule(value, context) };
  if (key?.kind === 'and' || key?.kind === 'or') return parseRuleList(key.kind, value, context);
  if (isTreeRelation(name)) return recordMistake(context, treeAdvice);
  if (isRowState(name))
    return recordMistake(
      context,
      'is only for the rule update of a space, and can be nested only in `and` and `or`',
    );
  const allowedKeys = [...listAllowedKeys(filterKeys), ...(isInRule(context) ? ['permission'] : [])];
  return recordMistake(context, `is unknown; use ${allowedKeys.join(', ')}${hintAtName(name, allowedKeys)}`);
}

export const isTreeRelation = (name: string): boolean => name === 'ancestors' || name === 'descendants';
export const treeAdvice = 'needs tree: true on a reference of the space to itself';

/** False in the filter of a derived field, which cannot test the caller. */
const isInRule = ({ inheritable }: RuleContext): boolean => inheritable !== null;

/** True if `name` denotes the key. A relation can also be written in snake case. */
const matchesName = (key: FilterKey, name: string): boolean =>
  key.name === name || (key.kind === 'relation' && key.name === camelCase(name));

/** Returns the filter keys that a rule can use, as config.yaml spells them. */
function listAllowedKeys(keys: readonly FilterKey[]): readonly string[] {
  return keys
    .filter(({ kind }) => kind !== 'id' && kind !== 'search')
    .filter((key) => key.kind !== 'field' || !isDerived(key.field))
    .map((key) => (key.kind === 'field' ? key.field.name : snakeCase(key.name)));
}

function parsePermission(value: unknown, context: RuleContext): Rule {
  if (!isPermission(value)) return recordMistake(context, 'must have the form salaries:read');
  return { kind: 'permission', permission: value };
}

function parseRuleList(kind: 'and' | 'or', value: unknown, context: RuleContext): Rule {
  if (!Array.isArray(value) || value.length === 0)
    return recordMistake(context, 'must be a list of at least one rule');
  const rules = value.map((item, index) => parseRule(item, extendPath(context, `[${index}]`)));
  return { kind, rules };
}

/** Parses a rule that a related row must match. */
function parseRelation(value: unknown, relation: RelationKey, context: RuleContext): Rule {
  if (context.relationDepth === filterLimits.relations)
    return recordMistake(
      context,
      `must be ${filterLimits.relations} relations deep at most; to reach further, inherit a rule by a name such as readable`,
    );

  const relatedSpace = context.spaces.find(({ name }) => name === relation.space);
  // The related space is missing or invalid, which has been reported already.
  if (relatedSpace === undefined) return false;

  const relatedContext = { ...context, space: relatedSpace, relationDepth: context.relationDepth + 1 };
  // An empty filter is allowed only here: `department: {}` requires just that a related row exists.
  const acceptsAnyRow = JSON.stringify(value) === '{}';
  const rule = acceptsAnyRow ? true : parseRule(value, relatedContext);

  const { field, isList } = relation;
  const isEnforced = hasReferentialIntegrity(context.space) && hasReferentialIntegrity(relatedSpace);
  // A relation that is written out always asks for its row: `department: {}` has no other purpose.
  const isInherited = typeof value === 'string';
  // For a rule, an expired row is missing.
  const canBeMissing = !isEnforced || isList || field.isNullable || relatedSpace.expires !== null;
  const alwaysExists = isInherited && !canBeMissing;
  return { ...toRelationRule(relation, rule), alwaysExists };
}

/** Parses the conditions on one field, such as `{ eq: 1 }` or `{ claim: sub }`. All conditions must match. */
function parseConditions(conditions: unknown, field: SpaceField, context: RuleContext): Rule {
  if (typeof conditions === 'string' && canInheritThrough(field, conditions, context)) {
    const relationName = snakeCase(getRelationName(field));
    return recordMistake(
      context,
      `must be a condition; to inherit a rule, write ${relationName}: ${conditions}`,
    );
  }
  if (!isNonEmptyMap(conditions))
    return recordMistake(
      context,
      `must be a condition, such as { eq: … }${isInRule(context) ? ' or { claim: sub }' : ''}`,
    );

  const operators = listFieldOperators(field);
  const allowsClaim = getFieldType(field).operators.includes('equality');
  const allowedNames: string[] = operators.map(({ name }) => name);
  if (allowsClaim && isInRule(context)) allowedNames.push('claim');

  const rules = Object.entries(conditions).map(([name, value]) => {
    const nested = extendPath(context, `.${name}`);
    if (name === 'claim' && allowsClaim) return parseClaim(value, field, nested);

    const operator = operators.find((candidate) => candidate.name === snakeCase(name));
    if (operator === undefined)
      return recordMistake(nested, `is unknown; use ${allowedNames.join(', ') || 'another field'}`);
    return parseComparison(value, { field, operator }, nested);
  });
  return combineWithAnd(rules);
}

function parseClaim(claim: unknown, field: SpaceField, context: RuleContext): Rule {
  if (typeof claim !== 'string' || claim === '') return recordMistake(context, 'must be the name of a claim');
  const comparison: Rule = { kind: 'claim', field: field.name, claim };
  if (field.collation === null) return comparison;

  const refusal = recordMistake(
    context,
    `cannot test ${context.space.name}.${field.name}, whose collation would give jose@exämple.com the rows of jose@example.com; delete \`collation: ${field.collation}\` from that field`,
  );
  // The field still holds owners, which a new `lowercase` must not merge.
  return combineWithAnd([refusal, comparison]);
}

/** Parses the comparison of a field with a constant: a boolean flag, one value or a list, depending on the operator. */
function parseComparison(
  value: unknown,
  { field, operator }: { readonly field: SpaceField; readonly operator: FieldOperator },
  context: RuleContext,
): Rule {
  if ('claim' in asObject(value))
    return recordMistake(context, `must be a value; for a claim, write ${field.name}: { claim: … }`);

  const condition = { kind: 'condition', field: field.name, operator: operator.name } as const;
  if (operator.operand === 'flag') {
    if (typeof value !== 'boolean') return recordMistake(context, 'must be true or false');
    return { ...condition, operand: value };
  }

  const isBelowUnsigned = field.type === 'unsigned' && Number.isInteger(value) && Number(value) < 0;
  if (operator.group === 'range' && isBelowUnsigned) {
    // As in a filter, the bound becomes 0, because nodes would cast a negative number to unsigned.
    const isLowerBound = operator.name === 'gt' || operator.name === 'gte';
    return { ...condition, operator: isLowerBound ? 'gte' : 'lt', operand: 0 };
  }

  const expected = field.values === null ? `of type ${field.type}` : `of ${field.values.join(', ')}`;
  if (operator.operand === 'value') {
    const operand = parseRuleOperand(value, field);
    if (operand == null) return recordMistake(context, `must be a value ${expected}`);
    return { ...condition, operand };
  }

  const items = Array.isArray(value) ? value : [value];
  const operands = items.map((item) => parseRuleOperand(item, field));
  if (operands.includes(null) || items.length > maxListLength)
    return recordMistake(context, `must be a list of up to ${maxListLength} values ${expected}`);
  return { ...condition, operand: operands };
}
