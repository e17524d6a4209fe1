import { setImmediate } from 'node:timers/promises';
import { GraphQLError } from 'graphql';
import { InvalidStoredValueError } from '../model/errors.js';
import type { Row } from '../model/row.js';
import type { SpaceField } from '../model/space.js';
import { hasType, toEqualityKey, toStored } from '../model/values.js';
import {
  buildGroupsRequest,
  createPartialGroupMapper,
  type PartialGroup,
  type PartialSum,
} from '../protocol/groups.js';
import { getValueComparator } from '../query/group-order.js';
import type { RowGroup, RowGrouping, RowGroupKey } from '../query/grouping.js';
import type { Read } from '../query/read.js';
import { createSpellingUnifier } from '../values/collation.js';
import {
  addExact,
  createExactDecimal,
  formatAverage,
  formatExact,
  parseExact,
  type ExactDecimal,
} from '../values/exact-sum.js';
import { isFloat } from '../values/field-types.js';
import { padToScale } from '../values/scale.js';
import type { GroupBudget } from './group-budget.js';
import { forEachReply, type ListPart } from './lists.js';

/*
 * Completes an aggregation (GROUP BY). Each reply of a node has partial groups, which cover only the rows of one
 * call on one shard. This file merges the partial groups that have equal keys.
 */

const mebibyte = 2 ** 20;
/** The gateway holds all groups of a read until it can sort them. This many groups need about 40 MB. */
const maxGroups = 100_000;
/** The limit for the characters of all group keys of a read. */
const maxTotalKeyLength = 16 * mebibyte;
/** Estimated memory of a group and of each of its totals, without their strings. */
const overheadBytes = { group: 300, total: 50 };
/** Merging this many groups takes about a millisecond. Other requests are served between such parts of a larger reply. */
export const groupsPerSlice = 500;

/**
 * Takes the first reply of each shard (`parts`), fetches all further replies, and returns the merged groups, unsorted.
 * Rejects like a read, or with LIMIT_EXCEEDED.
 */
export async function mergePartialGroups(
  grouping: RowGrouping,
  parts: readonly ListPart<'groups'>[],
  budget: GroupBudget,
): Promise<readonly RowGroup[]> {
  const table = new GroupTable(grouping, budget);
  try {
    await forEachReply(parts, ({ groups }) => addInSlices(table, groups));
  } catch (error) {
    // The aggregation can begin again.
    table.refund();
    throw error;
  }
  return table.finish();
}

async function addInSlices(table: GroupTable, groups: readonly PartialGroup[]): Promise<void> {
  for (let start = 0; start < groups.length; start += groupsPerSlice) {
    if (groups.length > groupsPerSlice) await setImmediate();
    table.add(groups.slice(start, start + groupsPerSlice));
  }
}

/** Returns the groups of a list that has only one reply, unsorted. @throws LIMIT_EXCEEDED */
export function completeGroups(
  grouping: RowGrouping,
  groups: readonly PartialGroup[],
  budget: GroupBudget,
): readonly RowGroup[] {
  const table = new GroupTable(grouping, budget);
  table.add(groups);
  return table.finish();
}

/**
 * Aggregates rows that the gateway has filtered itself, and returns the groups, unsorted. Can reject with
 * LIMIT_EXCEEDED.
 */
export async function groupRows(
  { space, grouping }: Read<'groups'>,
  rows: AsyncIterable<readonly Row[]>,
  budget: GroupBudget,
): Promise<readonly RowGroup[]> {
  const table = new GroupTable(grouping, budget);
  const toPartialGroup = createPartialGroupMapper(space, buildGroupsRequest(grouping));
  for await (const batch of rows) table.add(batch.map(toPartialGroup));
  return table.finish();
}

const zero: ExactDecimal = { amount: 0n, exponent: 0 };
/** Shared by all groups without minimums or maximums. */
const noExtremes: unknown[] = [];

/**
 * The running sum of one field in one group. Integers and decimals are summed exactly. Without values, the results
 * are null.
 */
class SumAccumulator {
  readonly #field: SpaceField;
  #count = 0;
  #float = 0;
  #exact = zero;

  constructor(field: SpaceField) {
    this.#field = field;
  }

  /**
   * Adds a partial sum of the form `[count, exponent, amount, exponent, amount, …]`. Each pair stands for `amount * 10^exponent`,
   * so `[3, -2, 1250, 0, 7]` means that three values add up to 12.50 + 7. An amount can also be a float, or a decimal string
   * such as "12.50". Its exponent is then 0.
   */
  add(sum: PartialSum): void {
    this.#count += sum[0];
    for (let index = 1; index < sum.length; index += 2) {
      const exponent = Number(sum[index]);
      const amount = sum[index + 1] ?? 0;
      if (isFloat(this.#field.type)) this.#float += Number(amount);
      else if (typeof amount === 'string') this.#addExact(parseExact(amount));
      else this.#addExact(createExactDecimal(amount, exponent));
    }
  }

  #addExact(term: ExactDecimal | null): void {
    if (term === null) throw new InvalidStoredValueError(this.#field, 'has too large an exponent for a sum');
    this.#exact = this.#exact === zero ? term : addExact(this.#exact, term);
  }

  get total(): string | number | null {
    if (this.#count === 0) return null;
    if (isFloat(this.#field.type)) return this.#float;
    return padToScale(formatExact(this.#exact), this.#field.scale ?? 0);
  }

  get average(): string | number | null {
    if (this.#count === 0) return null;
    return isFloat(this.#field.type) ? this.#float / this.#count : formatAverage(this.#exact, this.#count);
  }
}

/** A group whose sums and averages are formatted on first use, because a top-N query discards most groups. */
class MergedGroup implements RowGroup {
  readonly by: readonly unknown[];
  count = 0;
  readonly accumulators: readonly SumAccumulator[];
  readonly min: unknown[];
  readonly max: unknown[];
  #sum: RowGroup['sum'] | null = null;
  #average: RowGroup['average'] | null = null;

  constructor(by: readonly unknown[], { sum, min, max }: RowGrouping) {
    this.by = by;
    this.accumulators = sum.map((field) => new SumAccumulator(field));
    this.min = min.length === 0 ? noExtremes : min.map(() => null);
    this.max = max.length === 0 ? noExtremes : max.map(() => null);
  }

  get sum(): RowGroup['sum'] {
    this.#sum ??= this.accumulators.map(({ total }) => total);
    return this.#sum;
  }

  get average(): RowGroup['average'] {
    this.#average ??= this.accumulators.map(({ average }) => average);
    return this.#average;
  }
}

type NormalKey = string | number | null;

/**
 * Maps the values of one group key to strings or numbers, which are equal for the values of one group. Null stays
 * null.
 */
type KeyNormalizer = (value: unknown) => NormalKey;

function createKeyNormalizer({ field, period }: RowGroupKey): KeyNormalizer {
  // With a collation, different spellings such as "Ann" and "ann" can be equal.
  const toCanonicalSpelling = field.collation === null ? String : createSpellingUnifier();
  // A number can normally be used as it is. But the same decimal can arrive as a number or as a string, so it needs `toEqualityKey`.
  const hasCanonicalNumbers = period !== null || field.type !== 'decimal';
  const isNumeric = field.type === 'unsigned' || field.type === 'integer' || isFloat(field.type);

  return (value) => {
    if (value === null) return null;
    // Nodes send an object in place of a stored value of a wrong type. It maps to '', whereas all valid strings begin with "=".
    if (typeof value === 'object') return '';
    if (typeof value === 'number' && hasCanonicalNumbers) return value;

    // Another program can store a year that JavaScript cannot parse. Nodes send each time in one spelling.
    const isDistantTime = field.type === 'datetime' && !hasType(value, field.type);
    const key = isDistantTime ? String(toStored(value)) : toEqualityKey(toStored(value), field);
    // An integer can also arrive as a bigint or a string.
    if (isNumeric && String(Number(key)) === key) return Number(key);
    return `=${toCanonicalSpelling(key)}`;
  };
}

/** Replaces each minimum or maximum in `extremes` that the candidate at the same index surpasses. Nulls are ignored. */
type ExtremesUpdater = (extremes: unknown[], candidates: readonly unknown[]) => void;

function createExtremesUpdater(fields: readonly SpaceField[], kind: 'min' | 'max'): ExtremesUpdater {
  const comparisons = fields.map(getValueComparator);
  const sign = kind === 'min' ? 1 : -1;

  return (extremes, candidates) => {
    for (const [index, compare] of comparisons.entries()) {
      const candidate = candidates[index] ?? null;
      if (candidate === null) continue;

      const current = extremes[index];
      if (current === null || sign * compare(candidate, current) < 0) extremes[index] = candidate;
    }
  };
}

function countStringBytes(values: readonly unknown[]): number {
  let bytes = 0;
  for (const value of values) if (typeof value === 'string') bytes += Buffer.byteLength(value);
  return bytes;
}

const countExtremeBytes = ({ min, max }: MergedGroup): number =>
  countStringBytes(min) + countStringBytes(max);

/** Collects groups by their keys, and charges their memory to the budget of the operation. */
class GroupTable {
  readonly #budget: GroupBudget;
  readonly #groupOverheadBytes: number;
  readonly #grouping: RowGrouping;
  readonly #keyNormalizers: readonly KeyNormalizer[];
  readonly #updateMinimums: ExtremesUpdater;
  readonly #updateMaximums: ExtremesUpdater;
  readonly #groups = new Map<NormalKey, MergedGroup>();
  #totalKeyLength = 0;
  #chargedBytes = 0;

  constructor(grouping: RowGrouping, budget: GroupBudget) {
    const totals = grouping.sum.length + grouping.min.length + grouping.max.length;
    this.#budget = budget;
    this.#groupOverheadBytes = overheadBytes.group + totals * overheadBytes.total;
    this.#grouping = grouping;
    this.#keyNormalizers = grouping.by.map(createKeyNormalizer);
    this.#updateMinimums = createExtremesUpdater(grouping.min, 'min');
    this.#updateMaximums = createExtremesUpdater(grouping.max, 'max');
  }

  add(parts: readonly PartialGroup[]): void {
    for (const [by, count, sums, min, max] of parts) {
      const group = this.#findOrAddGroup(by);
      group.count += count;
      sums.forEach((sum, index) => group.accumulators[index]?.add(sum));
      if (min.length === 0 && max.length === 0) continue;

      const bytesBefore = countExtremeBytes(group);
      this.#updateMinimums(group.min, min);
      this.#updateMaximums(group.max, max);
      this.#charge(countExtremeBytes(group) - bytesBefore);
    }
  }

  /** Returns all groups. An aggregation without keys always has one group, even if no row matches. */
  finish(): readonly RowGroup[] {
    return this.#keyNormalizers.length === 0 ? [this.#findOrAddGroup([])] : [...this.#groups.values()];
  }

  /** Gives the memory of a table that is no longer used back to the budget. */
  refund(): void {
    this.#budget.refund(this.#chargedBytes);
  }

  #charge(bytes: number): void {
    this.#chargedBytes += bytes;
    this.#budget.charge(bytes);
  }

  #findOrAddGroup(by: readonly unknown[]): MergedGroup {
    const keyParts = this.#keyNormalizers.map((normalize, index) => normalize(by[index] ?? null));
    const key = keyParts.length > 1 ? JSON.stringify(keyParts.map(String)) : (keyParts[0] ?? null);
    const known = this.#groups.get(key);
    if (known !== undefined) return known;

    const text = typeof key === 'string' ? key : '';
    this.#totalKeyLength += text.length;
    if (this.#groups.size === maxGroups || this.#totalKeyLength > maxTotalKeyLength) {
      const message = `The rows may form ${maxGroups} groups at most, with ${maxTotalKeyLength / mebibyte} MiB of keys: narrow the filter, or group by fewer fields`;
      throw new GraphQLError(message, {
        extensions: { code: 'LIMIT_EXCEEDED', limit: 'formedGroups', max: maxGroups },
      });
    }
    this.#charge(this.#groupOverheadBytes + Buffer.byteLength(text) + countStringBytes(by));

    const group = new MergedGroup(by, this.#grouping);
    this.#groups.set(key, group);
    return group;
  }
}
