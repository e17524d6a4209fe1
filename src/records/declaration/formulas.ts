import {
  copyValueType,
  createDerivedField,
  createLookup,
  notInRows,
  widenNumberTypes,
  type Formula,
} from '../model/derived.js';
import { camelCase, snakeCase } from '../model/names.js';
import { listPermissionsToFollow, listPermissionsToSelect } from '../model/permissions.js';
import { listRuleTerms, type Rule } from '../model/rule.js';
import {
  isId,
  isNumeric,
  lookUpSpace,
  type ArithmeticKind,
  type Space,
  type SpaceField,
} from '../model/space.js';
import { listRelationKeys, type RelationKey } from '../query/filter-keys.js';
import { filterLimits } from '../query/parse-filter.js';
import { isExactNumber } from '../values/exact-number.js';
import { fieldTypes, getFieldType, type TypeName } from '../values/field-types.js';
import { isScale, maxScale } from '../values/scale.js';
import type { CheckedMap } from './declared-entries.js';
import { parseDerivedFilter, isTreeRelation, treeAdvice } from './declared-rules.js';
import { type derivedKeys, jsonPartTypes } from './derived-keys.js';

/* Parses what one derived field computes. Each function throws a FormulaError for the first mistake. */

/** The message has the form "<path in config.yaml>: <problem>". */
export class FormulaError extends Error {}

export interface FormulaContext {
  readonly space: Space;
  readonly spaces: readonly Space[];
  readonly path: string;
  /** Finds a stored or derived field. @throws FormulaError if that field is invalid, or depends on the field that is being parsed */
  readonly findField: (space: Space, name: string) => SpaceField | undefined;
}

type Keys = CheckedMap<typeof derivedKeys>;

const operations = [
  'from',
  'count',
  'sum',
  'average',
  'min',
  'max',
  'add',
  'subtract',
  'multiply',
  'divide',
] as const;
const maxTerms = 20;
const intLimits = fieldTypes.integer.limits?.defaults;

const createError = ({ path }: FormulaContext, problem: string) => new FormulaError(`${path}: ${problem}`);

export function parseFormula(keys: Keys, context: FormulaContext): Formula {
  const formula = parseOperation(keys, context);
  const { scale } = keys;
  const { type, isNullable = true } = formula.valueType;
  if (scale === undefined) {
    if (formula.derivation.kind !== 'divide' || type !== 'decimal') return formula;
    throw createError(context, 'needs the number of its decimal places, such as scale: 2');
  }
  if (type !== 'decimal')
    throw createError(context, `can have a scale only if it is a decimal, not of the type ${type}`);
  if (!isScale(scale)) throw createError(context, `scale must be a whole number from 0 to ${maxScale}`);

  const operand = toOperand(formula, 'unrounded', context);
  const { permissions } = formula.derivation;
  return {
    valueType: { type, scale, isNullable },
    derivation: { kind: 'round', operand, scale, permissions },
  };
}

/** Makes a field of a step in the formula that is being parsed. */
const toOperand = (formula: Formula, step: string, { path }: FormulaContext): SpaceField =>
  createDerivedField(formula, { name: `${step} ${path.split('.').at(-1)}`, index: notInRows });

function parseOperation(keys: Keys, context: FormulaContext): Formula {
  const [operation, ...others] = operations.filter((name) => name in keys);
  if (operation === undefined || others.length > 0)
    throw createError(context, `must have exactly one of ${operations.join(', ')}`);
  if ('type' in keys && operation !== 'from') throw createError(context, 'can have a type only with from');
  if ('collation' in keys && (keys.collation !== 'unicode_ci' || keys.type !== 'string'))
    throw createError(
      context,
      'can have only the collation unicode_ci, and only for a key in a JSON field with type: string',
    );

  if (operation === 'average') return parseAverage(keys, context);
  if (operation === 'count' || operation === 'sum' || operation === 'min' || operation === 'max')
    return parseTotal(operation, keys, context);
  if ('filter' in keys)
    throw createError(context, 'can have a filter only with count, sum, average, min or max');
  if (operation === 'from') return parseFrom(String(keys.from).split('.'), { ...keys, depth: 0 }, context);
  return parseArithmetic(operation, keys[operation] ?? [], context);
}

const findRelation = (space: Space, name: string): RelationKey | undefined =>
  listRelationKeys(space).find((key) => key.name === name || key.name === camelCase(name));

function listRelationNames(space: Space, { hasMany }: Pick<RelationKey, 'hasMany'>): string {
  const relations = listRelationKeys(space).filter((key) => key.hasMany === hasMany);
  return relations.map(({ name }) => snakeCase(name)).join(', ') || 'none';
}

function enterSpace(name: string, context: FormulaContext): FormulaContext {
  const space = lookUpSpace(name, context.spaces);
  if (space === undefined)
    throw createError(context, `leads to the space ${name}, which is missing or invalid`);
  return { ...context, space };
}

function requireField(name: string, context: FormulaContext): SpaceField {
  const { space } = context;
  const field = context.findField(space, name);
  if (field !== undefined) return field;
  const renamed = space.fields.find(({ renamedFrom }) => renamedFrom === name);
  if (renamed !== undefined) throw createError(context, `${name} was renamed; use ${renamed.name}`);
  const names = space.fields.map((candidate) => candidate.name).join(', ');
  throw createError(context, `${space.name} has no field "${name}"; use ${names}, or a derived field`);
}

interface PathOptions {
  readonly type?: string;
  readonly collation?: string;
  /** The number of relations before the rest of the path. */
  readonly depth: number;
}

function parseFrom(
  [name = '', ...rest]: readonly string[],
  options: PathOptions,
  context: FormulaContext,
): Formula {
  const { space } = context;
  const relation = findRelation(space, name);
  if (relation?.hasMany) throw createError(context, `${name} is a list; use count, sum, min or max`);
  if (rest.length === 0) throw createError(context, 'from must be a path, such as department.title');
  if (relation === undefined) {
    const operand = context.findField(space, name);
    if (operand !== undefined && fieldTypes[operand.type].isUnordered)
      return parseJsonPart({ operand, keys: rest }, options, context);
    const names = listRelationNames(space, { hasMany: false });
    throw createError(
      context,
      `"${name}" must be a JSON field of ${space.name}, or a relation to one row: ${names}`,
    );
  }
  if (options.depth === filterLimits.relations)
    throw createError(context, `can follow ${filterLimits.relations} relations at most`);

  const related = enterSpace(relation.space, context);
  if (rest.length > 1) {
    const formula = parseFrom(rest, { ...options, depth: options.depth + 1 }, related);
    // The same key of a JSON field can be read with several types. The messages of a node have the last word of the name.
    const operandName = `${options.collation ?? formula.valueType.type} of ${rest.join('.')}`;
    return createLookup(relation, createDerivedField(formula, { name: operandName, index: notInRows }));
  }
  const operand = requireField(rest.join(), related);
  if (options.type !== undefined && options.type !== operand.type)
    throw createError(
      context,
      `has the type ${operand.type} of ${operand.name}; remove type, which is for JSON`,
    );
  if (options.collation !== undefined)
    throw createError(context, `compares like ${operand.name}; give that field the collation`);
  return createLookup(relation, operand);
}

function parseJsonPart(
  { operand, keys }: { readonly operand: SpaceField; readonly keys: readonly string[] },
  options: PathOptions,
  context: FormulaContext,
): Formula {
  if (operand.type === 'array') throw createError(context, `${operand.name} is an array, which has no keys`);
  if (keys.includes('')) throw createError(context, 'from must not have an empty key');
  const type = jsonPartTypes.find((name) => name === options.type);
  if (type === undefined)
    throw createError(context, `needs the type of its JSON value: ${jsonPartTypes.join(', ')}`);

  const collation = options.collation === undefined ? null : 'unicode_ci';
  const isInteger = fieldTypes[type].numberKind === 'integer';
  return {
    // Like the values of another program, those inside JSON were never checked or normalized.
    valueType: { type, collation, isExisting: true, ...(isInteger && intLimits) },
    derivation: { kind: 'json', operand, keys, permissions: listPermissionsToSelect(operand) },
  };
}

const isQuantity = (field: SpaceField): boolean =>
  isNumeric(field) && !isId(field) && field.references === null;

/** The sum, divided by the number of the values that are not null. */
function parseAverage(keys: Keys, context: FormulaContext): Formula {
  const sum = parseTotal('average', keys, context);
  const { operand, filter, permissions } = sum.derivation;
  const hasValue: Rule = {
    kind: 'condition',
    field: operand?.name ?? '',
    operator: 'is_null',
    operand: false,
  };
  const count: Formula = {
    valueType: { type: 'integer' },
    derivation: {
      ...sum.derivation,
      take: 'count',
      operand: null,
      filter: { kind: 'and', rules: [filter, hasValue] },
    },
  };
  const terms = [toOperand(sum, 'sum of', context), toOperand(count, 'count of', context)];
  const type = widenNumberTypes([sum.valueType.type, 'decimal']);
  return { valueType: { type }, derivation: { kind: 'divide', terms, permissions } };
}

type TotalFormula = Formula & { readonly derivation: { readonly kind: 'related' } };

/** For `average`, returns the sum. */
function parseTotal(
  key: 'count' | 'sum' | 'average' | 'min' | 'max',
  keys: Keys,
  context: FormulaContext,
): TotalFormula {
  const take = key === 'average' ? 'sum' : key;
  const [listName = '', ...rest] = String(keys[key]).split('.');
  const relation = findRelation(context.space, listName);
  if (relation?.hasMany !== true) {
    if (isTreeRelation(listName)) throw createError(context, `${listName} ${treeAdvice}`);
    const names = listRelationNames(context.space, { hasMany: true });
    throw createError(context, `"${listName}" must be a list of ${context.space.name}: ${names}`);
  }
  const related = enterSpace(relation.space, context);
  const filter = 'filter' in keys ? parseFilter(keys.filter, related) : true;
  const permissions = [...listPermissionsToFollow(relation), ...listFilterPermissions(filter, related)];
  const derivation = { kind: 'related', take, relation, filter } as const;

  if (take === 'count') {
    if (rest.length > 0) throw createError(context, `count must name only a list: ${listName}`);
    const valueType = { type: 'integer', isNullable: false, ...intLimits } as const;
    return { valueType, derivation: { ...derivation, operand: null, permissions } };
  }

  if (rest.length !== 1)
    throw createError(
      context,
      `${key} must name a list and one field of its rows; to reach further, declare a derived field in ${relation.space}`,
    );
  const operand = requireField(rest.join(), related);
  permissions.push(...listPermissionsToSelect(operand));
  if (take === 'sum' && !isQuantity(operand)) throw createError(context, `${operand.name} must be a number`);
  if (!getFieldType(operand).operators.includes('range'))
    throw createError(
      context,
      `${operand.name} must be a number, a string, a date or a time, and neither an id nor an enum`,
    );

  const sumType = { type: widenNumberTypes([operand.type]), scale: operand.scale, isNullable: false };
  const valueType = take === 'sum' ? sumType : copyValueType(operand, relation.space);
  return { valueType, derivation: { ...derivation, operand, permissions } };
}

function parseFilter(given: unknown, context: FormulaContext): Rule {
  const { rule, mistakes } = parseDerivedFilter(given, { ...context, path: `${context.path}.filter` });
  const [mistake] = mistakes;
  if (mistake !== undefined) throw new FormulaError(mistake);
  return rule;
}

const listFilterPermissions = (filter: Rule, context: FormulaContext): readonly string[] =>
  listRuleTerms(filter).flatMap((term) => {
    if (term.kind === 'condition') return listPermissionsToSelect(requireField(term.field, context));
    if (term.kind !== 'relation')
      throw createError(
        context,
        `its filter cannot test a ${term.kind}; the rules of the caller apply by themselves`,
      );

    const related = enterSpace(term.space, context);
    const field = requireField(term.by, term.isList ? related : context);
    return [
      ...listPermissionsToFollow({ space: term.space, field }),
      ...listFilterPermissions(term.rule, related),
    ];
  });

function parseArithmetic(kind: ArithmeticKind, given: readonly unknown[], context: FormulaContext): Formula {
  if (kind === 'divide' && given.length !== 2)
    throw createError(context, 'divide must be a list of 2 fields or numbers');
  if (given.length < 2 || given.length > maxTerms)
    throw createError(context, `${kind} must be a list of 2 to ${maxTerms} fields and numbers`);
  const terms = given.map((term) => parseTerm(term, context));
  const permissions = terms.filter((term) => typeof term === 'object').flatMap(listPermissionsToSelect);
  if (kind === 'divide') {
    const type = widenNumberTypes([...terms.map(getTermType), 'decimal']);
    return { valueType: { type }, derivation: { kind, terms, permissions } };
  }
  const type = widenNumberTypes(terms.map(getTermType));
  return {
    valueType: { type, scale: type === 'decimal' ? combineScales(kind, terms) : null },
    derivation: { kind, terms, permissions },
  };
}

/** Returns the decimal places of a result whose terms are padded to their scales. Null if no term has a scale. */
function combineScales(
  kind: 'add' | 'subtract' | 'multiply',
  terms: readonly (SpaceField | string)[],
): number | null {
  if (terms.every((term) => typeof term === 'string' || term.scale === null)) return null;
  const places = terms.map(countDecimalPlaces);
  return kind === 'multiply' ? places.reduce((sum, count) => sum + count) : Math.max(...places);
}

function countDecimalPlaces(term: SpaceField | string): number {
  if (typeof term === 'object') return term.scale ?? 0;
  return /\.(\d+)/.exec(term)?.[1]?.length ?? 0;
}

/** Returns a field, or a constant as a string. */
function parseTerm(term: unknown, context: FormulaContext): SpaceField | string {
  if (typeof term === 'number' && isExactNumber(term)) return String(term);
  if (typeof term !== 'string')
    throw createError(
      context,
      'takes names of fields, and numbers of up to 15 digits; declare a step as a derived field',
    );
  if (/^-?\d{1,18}(\.\d{1,18})?$/.test(term)) return term;
  if (term.includes('.'))
    throw createError(context, `declare ${term} as a derived field with from, and use its name`);

  const field = requireField(term, context);
  if (!isQuantity(field)) throw createError(context, `${term} must be a number`);
  return field;
}

function getTermType(term: SpaceField | string): TypeName {
  if (typeof term === 'object') return term.type;
  return /^-?\d+$/.test(term) ? 'integer' : 'decimal';
}
