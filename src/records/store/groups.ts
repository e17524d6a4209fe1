import { GraphQLError } from 'graphql';
import { InvalidStoredValueError } from '../model/errors.js';
import type { Row } from '../model/row.js';
import type { SpaceField } from '../model/space.js';
import { keyOfValue, toStored } from '../model/values.js';
import {
  groupsRequestOf,
  partialGroupMakerOf,
  type PartialGroup,
  type PartialSum,
} from '../protocol/groups.js';
import { comparisonOf } from '../query/group-order.js';
import type { Group, Grouping, GroupKey } from '../query/grouping.js';
import type { Read } from '../query/read.js';
import { firstSpellings } from '../values/collation.js';
import {
  addExact,
  exactOf,
  formatAverage,
  formatExact,
  parseExact,
  type Exact,
} from '../values/exact-sum.js';
import { isFloat } from '../values/field-types.js';
import type { GroupBudget } from './group-budget.js';
import { eachReply, type Part } from './lists.js';

/* Puts groups together from their parts in the replies of all calls and shards. */

/** The gateway holds all groups of a read until it can order them: about 40 MB, or the characters of their keys. */
const [maxGroups, maxKeyLength] = [100_000, 16 * 2 ** 20];
/** Estimated memory of a group and of each of its totals, without their strings. */
const overheadBytes = { group: 300, total: 50 };

/** The groups of a list, in no order. Rejects like its parts, and with LIMIT_EXCEEDED. */
export async function joinGroups(
  grouping: Grouping,
  parts: readonly Part<'groups'>[],
  budget: GroupBudget,
): Promise<readonly Group[]> {
  const table = new GroupTable(grouping, budget);
  await eachReply(parts, ({ groups }) => table.add(groups));
  return table.finish();
}

/** The same for rows that the gateway has tested itself. */
export async function groupRows(
  { space, grouping }: Read<'groups'>,
  rows: AsyncIterable<readonly Row[]>,
  budget: GroupBudget,
): Promise<readonly Group[]> {
  const table = new GroupTable(grouping, budget);
  const partOf = partialGroupMakerOf(space, groupsRequestOf(grouping));
  for await (const batch of rows) table.add(batch.map(partOf));
  return table.finish();
}

class Sum {
  readonly #field: SpaceField;
  #count = 0;
  #float = 0;
  #exact: Exact = { amount: 0n, exponent: 0 };

  constructor(field: SpaceField) {
    this.#field = field;
  }

  add([count, ...terms]: PartialSum): void {
    this.#count += count;
    for (let at = 0; at < terms.length; at += 2) {
      const [exponent, amount = 0] = [Number(terms[at]), terms[at + 1]];
      if (isFloat(this.#field.type)) this.#float += Number(amount);
      else this.#addExact(typeof amount === 'string' ? parseExact(amount) : exactOf(amount, exponent));
    }
  }

  #addExact(term: Exact | null): void {
    if (term === null) throw new InvalidStoredValueError(this.#field, 'has too large an exponent for a sum');
    this.#exact = addExact(this.#exact, term);
  }

  get total(): string | number | null {
    if (this.#count === 0) return null;
    return isFloat(this.#field.type) ? this.#float : formatExact(this.#exact);
  }

  get average(): string | number | null {
    if (this.#count === 0) return null;
    return isFloat(this.#field.type) ? this.#float / this.#count : formatAverage(this.#exact, this.#count);
  }
}

/** It formats its totals on first use: most groups of a top list are never shown. */
class JoinedGroup implements Group {
  readonly by: readonly unknown[];
  count = 0;
  readonly sums: readonly Sum[];
  readonly min: unknown[];
  readonly max: unknown[];
  #sum: Group['sum'] | null = null;
  #average: Group['average'] | null = null;

  constructor(by: readonly unknown[], { sum, min, max }: Grouping) {
    this.by = by;
    this.sums = sum.map((field) => new Sum(field));
    [this.min, this.max] = [min.map(() => null), max.map(() => null)];
  }

  get sum(): Group['sum'] {
    return (this.#sum ??= this.sums.map(({ total }) => total));
  }

  get average(): Group['average'] {
    return (this.#average ??= this.sums.map(({ average }) => average));
  }
}

/** Makes the function that returns the same text for equal values of a key. */
function identityOf({ field, period }: GroupKey): (value: unknown) => string | null {
  const firstSpellingOf = field.collation === null ? String : firstSpellings();
  return (value) => {
    if (typeof value === 'object') return value === null ? null : '';
    const isNumber = typeof value === 'number' && (period !== null || field.type !== 'decimal');
    return `=${isNumber ? value : firstSpellingOf(keyOfValue(toStored(value), field))}`;
  };
}

/** Makes the function that keeps the smaller values of two lists, or with -1 the larger ones. */
function extremesOf(
  fields: readonly SpaceField[],
  sign: number,
): (known: unknown[], values: readonly unknown[]) => void {
  const comparisons = fields.map(comparisonOf);
  return (known, values) => {
    for (const [at, compare] of comparisons.entries()) {
      const value = values[at] ?? null;
      if (value !== null && (known[at] === null || sign * compare(value, known[at]) < 0)) known[at] = value;
    }
  };
}

function countStringBytes(values: readonly unknown[]): number {
  let bytes = 0;
  for (const value of values) if (typeof value === 'string') bytes += Buffer.byteLength(value);
  return bytes;
}

const countExtremeBytes = ({ min, max }: JoinedGroup): number =>
  countStringBytes(min) + countStringBytes(max);

class GroupTable {
  readonly #budget: GroupBudget;
  readonly #groupOverheadBytes: number;
  readonly #grouping: Grouping;
  readonly #identities: readonly ReturnType<typeof identityOf>[];
  readonly #keep: Readonly<Record<'min' | 'max', ReturnType<typeof extremesOf>>>;
  readonly #groups = new Map<string, JoinedGroup>();
  #keyLength = 0;

  constructor(grouping: Grouping, budget: GroupBudget) {
    const totals = grouping.sum.length + grouping.min.length + grouping.max.length;
    this.#budget = budget;
    this.#groupOverheadBytes = overheadBytes.group + totals * overheadBytes.total;
    this.#grouping = grouping;
    this.#identities = grouping.by.map(identityOf);
    this.#keep = { min: extremesOf(grouping.min, 1), max: extremesOf(grouping.max, -1) };
  }

  add(parts: readonly PartialGroup[]): void {
    for (const [by, count, sums, min, max] of parts) {
      const group = this.#find(by);
      group.count += count;
      for (const [at, sum] of sums.entries()) group.sums[at]?.add(sum);
      const bytesBefore = countExtremeBytes(group);
      this.#keep.min(group.min, min);
      this.#keep.max(group.max, max);
      this.#budget.take(countExtremeBytes(group) - bytesBefore);
    }
  }

  /** Without keys there is one group, also of no rows. */
  finish(): readonly Group[] {
    return this.#identities.length === 0 ? [this.#find([])] : [...this.#groups.values()];
  }

  #find(by: readonly unknown[]): JoinedGroup {
    const key = JSON.stringify(this.#identities.map((identify, at) => identify(by[at] ?? null)));
    const known = this.#groups.get(key);
    if (known !== undefined) return known;
    this.#keyLength += key.length;
    if (this.#groups.size === maxGroups || this.#keyLength > maxKeyLength) {
      const message = `The rows may form ${maxGroups} groups at most, with ${maxKeyLength / 2 ** 20} MiB of keys: narrow the filter, or group by fewer fields`;
      throw new GraphQLError(message, {
        extensions: { code: 'LIMIT_EXCEEDED', limit: 'formedGroups', max: maxGroups },
      });
    }
    this.#budget.take(this.#groupOverheadBytes + Buffer.byteLength(key) + countStringBytes(by));
    const group = new JoinedGroup(by, this.#grouping);
    this.#groups.set(key, group);
    return group;
  }
}
