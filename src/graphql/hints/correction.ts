import {
  getNamedType,
  getNullableType,
  isEnumType,
  isLeafType,
  isListType,
  isNonNullType,
  isTypeSubTypeOf,
  type GraphQLEnumType,
  type GraphQLInputType,
  type GraphQLScalarType,
  type GraphQLType,
} from 'graphql';
import { isAcceptedBy } from '../../records/values/scalars.js';
import { scalarRules } from '../errors/coerce-arguments.js';
import type { Api } from './fields.js';
import { isCondition, isRowFilter, rewriteFilter, rewriteOperators } from './filters.js';
import {
  buildExample,
  isList,
  isRequired,
  isValues,
  listInputs,
  listNames,
  toList,
  Variable,
  type Field,
  type Input,
  type Values,
} from './forms.js';
import { isDeclaredNameOfId } from './keys.js';
import { isGroupOrder, isOrder, rewriteGroupOrder, rewriteOrder } from './orders.js';
import { findByName, findByTypo, inputSynonyms, normalizeName, valueSynonyms } from './vocabulary.js';

type Member = readonly [key: string, value: unknown];

/** Turns a client's input into a valid input, with the same meaning where the schema can express that meaning. */
export class Correction {
  /** Sentences about each part that was dropped, invented, or changed in its meaning. */
  readonly notes = new Set<string>();
  /** True if a name was taken for a typing mistake. */
  hasTypo = false;
  readonly #api: Api;

  constructor(api: Api) {
    this.#api = api;
  }

  correctArguments(given: Values, { name, args, type }: Field): Values {
    return this.#correctMembers(this.#renameKey(given, args, type), args, name);
  }

  /** Replaces the declared name of a key with `id`, unless that name is valid among the inputs. */
  #renameKey(given: Values, inputs: readonly Input[], type: GraphQLType): Values {
    if (Object.hasOwn(given, 'id')) return given;

    const meansId = (name: string) =>
      findByName(inputs, name) === undefined && isDeclaredNameOfId(name, type, this.#api.spaces);
    return Object.fromEntries(
      Object.entries(given).map(([name, value]) => [meansId(name) ? 'id' : name, value]),
    );
  }

  /** Corrects the arguments of a field, or the fields of an input object. `owner` names that field or object in notes. */
  #correctMembers(given: Values, inputs: readonly Input[], owner: string): Values {
    const placed = new Map<Input, unknown>();
    const members = Object.entries(given)
      .flatMap((member) => unwrap(member, inputs))
      .map((member) => rewriteWrite(member, inputs));
    for (const member of members) {
      const [key] = member;
      const place = this.#findPlace(member, inputs);
      if (place === null) {
        this.notes.add(`${owner} has no ${key}: it takes ${listNames(inputs) || 'no arguments'}.`);
        continue;
      }

      const { input, value } = place;
      const merged = placed.has(input) ? merge(placed.get(input), value) : value;
      if (merged === undefined) this.notes.add(`${key} belongs in ${input.name}, which already has a value.`);
      else placed.set(input, merged);
    }

    for (const input of inputs.filter(isRequired)) {
      if (!placed.has(input)) placed.set(input, null);
    }
    return Object.fromEntries(
      [...placed].map(([{ name, type }, value]) => [name, this.correct(value, type, name)]),
    );
  }

  /** Corrects one value. `name` names the value in notes. */
  correct(value: unknown, expectedType: GraphQLInputType, name: string): unknown {
    if (value instanceof Variable) return this.#keepVariable(value, expectedType);
    if (value == null) {
      return isNonNullType(expectedType) ? this.#replace(expectedType, `${name} is required.`) : null;
    }

    const type = getNullableType(expectedType);
    if (isListType(type)) {
      const items = toList(value).map((item) => this.correct(item, type.ofType, name));
      return Array.isArray(value) ? items : items[0];
    }
    if (isLeafType(type) && !isAcceptedBy(type, value)) {
      const operand = readOperand(value);
      if (operand !== undefined) return this.correct(operand, expectedType, name);
    }
    if (isEnumType(type)) return this.#correctEnum(value, type, name);
    if (isLeafType(type)) return this.#correctScalar(value, type, name);

    const renamed = isValues(value) ? this.#renameKey(value, listInputs(type), type) : value;
    const rewritten = this.#rewrite(renamed, type);
    if (!isValues(rewritten)) return this.#replace(type, `${name} must be an object.`);
    return this.#correctMembers(rewritten, listInputs(type), name);
  }

  /** Gives a filter, an order or a batch the gateway's structure. The values inside are corrected afterwards. */
  #rewrite(value: unknown, type: GraphQLInputType): unknown {
    if (isRowFilter(type)) return rewriteFilter(value, type, this.notes);
    if (isCondition(type)) return rewriteOperators(value, type, this.notes);
    if (isOrder(type)) return rewriteOrder(value, this.notes);
    if (isGroupOrder(type)) return rewriteGroupOrder(value);

    const container = findContainer(listInputs(type));
    const isBareBatch = Array.isArray(value) && container !== undefined && isList(container.type);
    return isBareBatch ? { [container.name]: value } : value;
  }

  /** Returns the input that a member belongs in, and the value for that input. */
  #findPlace([key, value]: Member, inputs: readonly Input[]): { input: Input; value: unknown } | null {
    const named = findByName(inputs, key, inputSynonyms) ?? this.#findByTypo(inputs, key);
    if (named !== undefined) return { input: named, value };

    // `employees(name: "Ann")`
    const filter = inputs.find(({ name }) => name === 'filter');
    if (filter !== undefined && findByName(listInputs(filter.type), key) !== undefined) {
      return { input: filter, value: { [key]: value } };
    }

    const container = findContainer(inputs);
    if (container === undefined) return null;

    return { input: container, value: fillsContainer([key, value], container) ? value : { [key]: value } };
  }

  #findByTypo<T extends { readonly name: string }>(candidates: readonly T[], guess: string): T | undefined {
    const found = findByTypo(candidates, guess);
    if (found !== undefined) this.hasTypo = true;
    return found;
  }

  #keepVariable(variable: Variable, type: GraphQLInputType): Variable {
    const fits = variable.type !== undefined && isTypeSubTypeOf(this.#api.schema, variable.type, type);
    if (!fits) this.notes.add(`Declare the variable as ($${variable.name}: ${String(type)}).`);
    return variable;
  }

  #correctEnum(value: unknown, type: GraphQLEnumType, name: string): unknown {
    const values = type.getValues();
    const text = typeof value === 'string' ? value : '';
    const guess = isDeclaredNameOfId(text, type, this.#api.spaces) ? 'id' : text;
    const found = findByName(values, guess, valueSynonyms) ?? this.#findByTypo(values, guess);
    return found?.name ?? this.#replace(type, `${name} must be one of ${listNames(values)}.`);
  }

  #correctScalar(value: unknown, type: GraphQLScalarType, name: string): unknown {
    const accepted = [value, toggleQuotes(value)].find((form) => isAcceptedBy(type, form));
    if (accepted !== undefined) return accepted;

    const isIntegerType = type.name === 'Int' || type.name === 'BigInt';
    if (isIntegerType && typeof value === 'number') {
      const whole = Math.trunc(value);
      if (!isAcceptedBy(type, whole)) return this.#replace(type, `${name} has too many digits for a number.`);
      this.notes.add(`${name} must be a whole number; fractions need a field of the type decimal.`);
      return whole;
    }
    return this.#replace(type, `${name} ${scalarRules[type.name] ?? `must be a valid ${type.name}`}.`);
  }

  #replace(type: GraphQLInputType, note: string): unknown {
    this.notes.add(note);
    return buildExample(type);
  }
}

/** Finds the only required object, such as `input` of a mutation, or the rows of a batch. */
function findContainer(inputs: readonly Input[]): Input | undefined {
  const [first, ...others] = inputs.filter(isRequired);
  if (first === undefined || others.length > 0) return undefined;
  return isLeafType(getNamedType(first.type)) ? undefined : first;
}

/** True if the member is the whole value of the container, as `data: $row` and `objects: [{ … }]` are. */
function fillsContainer([key, value]: Member, { type }: Input): boolean {
  if (!['data', 'object', 'objects', 'rows', 'items', 'values'].includes(key)) return false;
  if (Array.isArray(value)) return isList(type);

  const isInnermost = findContainer(listInputs(type)) === undefined;
  return value instanceof Variable && isInnermost;
}

/** Replaces a wrapper that the schema lacks, such as `data`, `_set` or `employeePatch`, with its members. */
function unwrap(member: Member, inputs: readonly Input[]): readonly Member[] {
  const [key, value] = member;
  if (!isValues(value) || findByName(inputs, key, inputSynonyms) !== undefined) return [member];

  const innerKeys = Object.keys(value);
  // A condition must not turn into a value to write, nor the id of a related row into the id of this row.
  const selectsRow = ['where', 'filter', 'pkcolumns'].includes(normalizeName(key));
  const hasOnlyId = innerKeys.every((innerKey) => innerKey === 'id');
  const isRelation = findByName(inputs, `${key}Id`) !== undefined;
  if (isRelation || (selectsRow && !hasOnlyId)) return [member];

  const isWrapper = innerKeys.some((innerKey) => findByName(inputs, innerKey) !== undefined);
  return isWrapper ? Object.entries(value) : [member];
}

/** Rewrites `salary: { increment: 5 }` in an update, and `ids: [1, 2]` in a batch. */
function rewriteWrite(member: Member, inputs: readonly Input[]): Member {
  const [key, value] = member;
  const increment = findByName(inputs, 'increment');
  const isNumberField = increment !== undefined && findByName(listInputs(increment.type), key) !== undefined;
  if (isNumberField && isValues(value) && Object.keys(value).length === 1) {
    if ('increment' in value) return [increment.name, { [key]: value['increment'] }];
    if (typeof value['decrement'] === 'number') return [increment.name, { [key]: -value['decrement'] }];
  }

  const rows = findContainer(inputs);
  const isIdList = key === 'ids' && Array.isArray(value) && findByName(inputs, key) === undefined;
  if (isIdList && rows !== undefined && isList(rows.type))
    return [rows.name, value.map((id: unknown) => ({ id }))];
  return member;
}

/** Merges two objects without common keys. Undefined for any other values. */
function merge(first: unknown, second: unknown): Values | undefined {
  if (!isValues(first) || !isValues(second)) return undefined;
  const overlaps = Object.keys(second).some((key) => Object.hasOwn(first, key));
  return overlaps ? undefined : { ...first, ...second };
}

/** Returns the value inside `{ set: … }` or `{ _eq: … }`, or else undefined. */
function readOperand(value: unknown): unknown {
  if (!isValues(value) || Object.keys(value).length > 1) return undefined;
  return value['set'] ?? value['eq'] ?? value['_eq'] ?? value['equals'];
}

/** `"5"` -> `5`, `5` -> `"5"`, `"true"` -> `true`. Any other value is returned unchanged. */
function toggleQuotes(value: unknown): unknown {
  if (value === 'true' || value === 'false') return value === 'true';
  if (typeof value === 'string' && /^-?\d+(\.\d+)?$/.test(value)) return Number(value);
  return Number.isSafeInteger(value) ? String(value) : value;
}
