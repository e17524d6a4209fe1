import { formatId, type Id } from '../../../src/records/model/ids.js';
import { parseRows } from '../../../src/records/model/row.js';
import { listSpaceUniqueKeys, type Space, type SpaceField } from '../../../src/records/model/space.js';
import { createPartialGroupMapper, type GroupsRequest } from '../../../src/records/protocol/groups.js';
import type { FieldConditions, RowFilter } from '../../../src/records/query/filter.js';
import { compareCollated } from '../../../src/records/values/collation.js';
import { filterOperators } from '../../../src/records/values/filter-operators.js';
import { toSearchableText, createWordSearch } from '../../../src/records/values/words.js';
import type { NodeRequest } from '../../../src/tarantool/operations.js';
import type { Reply } from '../../../src/tarantool/reply.js';
import { answerBatch } from './fake-batches.js';
import { FakeChangeLog } from './fake-change-log.js';

/*
 * What the operations `read` and `write` of cluster/ promise, over rows in memory: the same requests, the same replies. Written for plainness,
 * to be compared with.
 */

export type Value = string | number | boolean | null;
export type Row = readonly Value[];
type Key = readonly Value[];
export type Filter = RowFilter;

interface Scan {
  readonly space: string;
  readonly filter: Filter;
  readonly after: Key | null;
}

export interface PageRequest extends Scan {
  readonly order: string;
  readonly then?: readonly string[];
  readonly then_by?: readonly { readonly field: string; readonly descending: boolean }[];
  readonly descending: boolean;
  readonly before?: Key | null;
  readonly limit: number;
}

export interface CountRequest extends Scan {
  readonly groups?: GroupsRequest;
}

interface ScannedList<Result> {
  readonly result: Result;
  /** The key from which an incomplete list continues. */
  readonly scannedTo: Key | null;
}

interface Write {
  readonly space: string;
  readonly operation: 'add' | 'update' | 'remove' | 'update_many' | 'remove_many' | 'batch';
  readonly arguments: {
    readonly rows?: readonly (readonly Value[])[];
    readonly id?: Id;
    readonly changes?: Readonly<Record<string, Value>>;
    readonly expected?: Readonly<Record<string, Value>>;
    readonly items?: readonly Write['arguments'][];
    readonly writes?: readonly Write[];
  };
}

interface WriteRequest extends Write {
  readonly request_id: string;
  readonly presets?: Readonly<Record<string, string>>;
  readonly repeatable_by?: string;
  readonly identity?: string;
  readonly response?: string;
}

/** As Tarantool orders values: null first, strings by their collation or their bytes. Great integers and decimals are text. */
export function compareValues(a: Value, b: Value, field?: SpaceField): number {
  const type = field?.type;
  if (a === null || b === null) return Number(a !== null) - Number(b !== null);
  if (type === 'unsigned' || type === 'integer') return Number(BigInt(a) - BigInt(b));
  if (type === 'decimal' || typeof a !== 'string') return Number(a) - Number(b);
  if (field?.collation) return compareCollated(a, String(b));
  return Buffer.compare(Buffer.from(a), Buffer.from(String(b)));
}

const isValue = (value: unknown): value is Value => typeof value !== 'object' || value === null;

function passes(value: Value, name: string, operand: Value | readonly Value[], field: SpaceField): boolean {
  const operator = filterOperators.find((each) => each.name === name);
  if (operator === undefined) throw new Error(`No operator is named ${name}`);
  if (value === null && operator.group !== 'null') return operator.isNegation ?? false;
  const compare = (a: unknown, b: unknown) => (isValue(a) && isValue(b) ? compareValues(a, b, field) : NaN);
  return operator.test(operand, { compare, isCollated: field.collation !== null })(value);
}

const valueOf = (row: readonly Value[], field: SpaceField): Value => row[field.index] ?? field.default;

/** The key of a row in `FakeSpace.rows`. */
const slotOf = (id: Id): number | string => (typeof id === 'number' ? id : formatId(id));

/** The rows of one space. */
class FakeSpace {
  readonly space: Space;
  readonly rows = new Map<number | string, Row>();
  readonly log = new FakeChangeLog();
  /** The last one that was generated. */
  lastId = 0;

  constructor(space: Space) {
    this.space = space;
  }

  fieldOf(name: string): SpaceField {
    const field = this.space.fields.find((each) => each.name === name);
    if (field === undefined) throw new Error(`${this.space.name} has no field ${name}`);
    return field;
  }

  idOf(row: Row): Id {
    const { key } = this.space;
    return key.length === 1 ? valueOf(row, key[0]) : key.map((field) => valueOf(row, field));
  }

  put(row: Row): void {
    this.rows.set(slotOf(this.idOf(row)), row);
  }

  matches(row: Row, filter: Filter): boolean {
    const { $search } = filter;
    const texts = $search?.fields.map((name) => valueOf(row, this.fieldOf(name))) ?? [];
    if ($search !== undefined && !createWordSearch($search.text)(toSearchableText(texts.join(' '))))
      return false;
    return Object.entries<FieldConditions>(filter).every(([name, tests]) => {
      if (name.startsWith('$')) return true;
      const field = this.fieldOf(name);
      return Object.entries(tests).every(([test, wanted]) =>
        passes(valueOf(row, field), test, wanted, field),
      );
    });
  }

  has(row: Row, expected: Readonly<Record<string, Value>>): boolean {
    return Object.entries(expected).every(([name, value]) => {
      const field = this.fieldOf(name);
      return compareValues(valueOf(row, field), value, { ...field, collation: null }) === 0;
    });
  }

  nextId(): number {
    do this.lastId += 1;
    while (this.rows.has(this.lastId));
    return this.lastId;
  }
}

export class FakeRecords {
  /** How many rows one call examines before it says where it stopped. */
  examinedPerCall = 500;
  readonly #spaces: ReadonlyMap<string, FakeSpace>;
  readonly #requests = new Map<
    string,
    { readonly fingerprint: string; readonly issuer: unknown; readonly reply: Reply }
  >();

  constructor(spaces: readonly Space[], rows: Readonly<Record<string, readonly Row[]>> = {}) {
    this.#spaces = new Map(spaces.map((space) => [space.name, new FakeSpace(space)]));
    for (const [name, own] of Object.entries(rows)) {
      for (const row of own) this.space(name).put(row);
    }
  }

  space(name: string): FakeSpace {
    const space = this.#spaces.get(name);
    if (space === undefined) throw new Error(`No space is named ${name}`);
    return space;
  }

  matches(name: string, row: Row, filter: Filter): boolean {
    const { $and = [], $or = [{}], $not, $related = [] } = filter;
    const own = this.space(name);
    const holds = (part: Filter): boolean => Object.keys(part).length === 0 || this.matches(name, row, part);
    const hasRelated = $related.every(({ space, by, is_list: isList, filter: inner }) => {
      const other = this.space(space);
      const isRelated = (each: Row): boolean =>
        isList
          ? valueOf(each, other.fieldOf(by)) === own.idOf(row)
          : valueOf(row, own.fieldOf(by)) === other.idOf(each);
      return [...other.rows.values()].some((each) => isRelated(each) && this.matches(space, each, inner));
    });
    return (
      own.matches(row, filter) && $and.every(holds) && $or.some(holds) && !($not && holds($not)) && hasRelated
    );
  }

  call(sent: NodeRequest, wallClockMs: number): Reply {
    // As after a journey over the wire: no undefined, no references that are shared.
    const request = JSON.parse(JSON.stringify(sent));
    if (sent.op === 'read') return answerBatch(this, request.reads);
    if (sent.op === 'write') return this.#write(request, wallClockMs);
    throw new Error(`No operation is named ${sent.op}`);
  }

  findRow(space: string, id: Id): Row | null {
    return this.space(space).rows.get(slotOf(id)) ?? null;
  }

  readPage(request: PageRequest): ScannedList<readonly Row[]> {
    const { space, filter, limit } = request;
    if (limit < 1) throw new Error('A limit is from 1 on');
    const rows: Row[] = [];
    const lastKey = this.#scan(request, (row) => {
      if (this.matches(space, row, filter)) rows.push(row);
      return rows.length >= limit;
    });
    return { result: rows, scannedTo: rows.length < limit ? lastKey : null };
  }

  /** The number of the matching rows, or one partial group for each. */
  count({ space, filter, after, groups }: CountRequest): ScannedList<unknown> {
    const rows: Row[] = [];
    const scannedTo = this.#scan(
      { space, after, order: this.space(space).space.key[0].name, descending: false },
      (row) => {
        if (this.matches(space, row, filter)) rows.push(row);
        return false;
      },
    );
    if (groups === undefined) return { result: rows.length, scannedTo };
    const declared = this.space(space).space;
    const parts = parseRows(declared, rows).map(createPartialGroupMapper(declared, groups));
    return { result: parts, scannedTo };
  }

  /** Returns the place of the last row that was examined; null if there are no more. */
  #scan(
    {
      space,
      order,
      then = [],
      then_by: thenBy = [],
      descending,
      after,
      before = null,
    }: Omit<PageRequest, 'filter' | 'limit'>,
    isEnough: (row: Row) => boolean,
  ): Key | null {
    const own = this.space(space);
    const { key } = own.space;
    const named = [order, ...then, ...thenBy.map(({ field }) => field)].map((name) => own.fieldOf(name));
    const parts: readonly SpaceField[] =
      order === key[0].name && thenBy.length === 0 ? key : [...named, ...key];
    const signOf = (i: number): number => ((thenBy[i - 1]?.descending ?? descending) ? -1 : 1);
    const keyOf = (row: Row): Key =>
      parts.map((field, i) => (thenBy[i - 1] ? valueOf(row, field) : (row[field.index] ?? null)));
    const compare = (a: Key, b: Key): number =>
      parts.reduce(
        (found, field, i) => found || signOf(i) * compareValues(a[i] ?? null, b[i] ?? null, field),
        0,
      );
    const rows = [...own.rows.values()]
      .toSorted((a, b) => compare(keyOf(a), keyOf(b)))
      .filter((row) => after === null || compare(keyOf(row), after) > 0)
      .filter((row) => before === null || compare(keyOf(row), before) < 0);
    for (const [index, row] of rows.entries()) {
      if (isEnough(row) || index + 1 >= this.examinedPerCall) return keyOf(row);
    }
    return null;
  }

  #write(request: WriteRequest, wallClockMs: number): Reply {
    const issuer = request.presets?.['$issuer'];
    if ('is_trial' in request) return { status: 'rejected', code: 'TRIAL_PASSED' };
    const { space, operation, identity, repeatable_by: repeatableBy } = request;
    const fingerprint = JSON.stringify([space, operation, identity ?? request.arguments, repeatableBy]);
    const known = this.#requests.get(request.request_id);
    if (known !== undefined) {
      const isOtherIssuer = known.issuer !== undefined && issuer !== undefined && known.issuer !== issuer;
      return known.fingerprint === fingerprint && !isOtherIssuer
        ? known.reply
        : { status: 'rejected', code: 'IDEMPOTENCY_KEY_REUSED' };
    }
    if ('is_probe' in request) return { status: 'rejected', code: 'KEY_UNUSED' };
    const before = [...this.#spaces.values()].map(({ rows, log }) => ({ rows, log, copy: new Map(rows) }));
    const { response } = request;
    const reply: Reply = {
      ...this.#apply(request),
      applied_at: Math.floor(wallClockMs),
      ...(response !== undefined && { response }),
    };
    if (reply.status === 'rejected') {
      for (const { rows, copy } of before) {
        rows.clear();
        for (const [id, row] of copy) rows.set(id, row);
      }
    }
    for (const { rows, log, copy } of before) {
      for (const [id, row] of copy) if (!rows.has(id)) log.append(row, null);
      for (const [id, row] of rows) if (copy.get(id) !== row) log.append(copy.get(id) ?? null, row);
    }
    this.#requests.set(request.request_id, { fingerprint, issuer, reply });
    return reply;
  }

  #apply(write: Write): Reply {
    switch (write.operation) {
      case 'add':
        return this.#add(write);
      case 'update':
        return this.#update(write);
      case 'remove':
        return this.#remove(write);
      case 'update_many':
        return this.#each(write, 'update');
      case 'remove_many':
        return this.#each(write, 'remove');
      case 'batch':
        return this.#batch(write);
      default:
        return write.operation satisfies never;
    }
  }

  #add({ space, arguments: { rows = [] } }: Write): Reply {
    const own = this.space(space);
    const added: Row[] = [];
    for (const [place, given] of rows.entries()) {
      const row = own.space.fields.map(
        (field) => valueOf(given, field) ?? (field.isKey ? own.nextId() : null),
      );
      const id = own.idOf(row);
      if (own.rows.has(slotOf(id))) return rejected(own.space, 'EXISTS', { id, place });
      const conflict = this.#conflictOf(own, row);
      if (conflict !== null) return { ...conflict, place };
      own.put(row);
      added.push(row);
    }
    return { status: 'ok', rows: added };
  }

  #update({ space, arguments: { id = 0, changes = {}, expected = {} } }: Write): Reply {
    const own = this.space(space);
    const row = own.rows.get(slotOf(id));
    if (row === undefined) return rejected(own.space, 'NOT_FOUND', { id });
    if (!own.has(row, expected)) return rejected(own.space, 'CHANGED', { id });
    const updated = own.space.fields.map((field) => {
      const change = changes[field.name];
      return change === undefined ? valueOf(row, field) : change;
    });
    const conflict = this.#conflictOf(own, updated);
    if (conflict !== null) return conflict;
    own.put(updated);
    return { status: 'ok', rows: [updated] };
  }

  #remove({ space, arguments: { id = 0, expected = {} } }: Write): Reply {
    const own = this.space(space);
    const isUsed = own.space.referrers.some(({ space: name, field }) =>
      [...this.space(name).rows.values()].some(
        (row) => row[field.index] === id && (name !== space || own.idOf(row) !== id),
      ),
    );
    if (isUsed) return rejected(own.space, 'IN_USE', { id });
    const row = own.rows.get(slotOf(id));
    if (row === undefined) return rejected(own.space, 'NOT_FOUND', { id });
    if (!own.has(row, expected)) return rejected(own.space, 'CHANGED', { id });
    own.rows.delete(slotOf(id));
    return { status: 'ok', rows: [row] };
  }

  #each({ space, arguments: { items = [] } }: Write, operation: 'update' | 'remove'): Reply {
    const writes = items.map((item) => ({ space, operation, arguments: item }));
    const reply = this.#batch({ space, operation: 'batch', arguments: { writes } });
    return reply.status === 'ok' ? { ...reply, rows: Object(reply['rows']).flat() } : reply;
  }

  #batch({ arguments: { writes = [] } }: Write): Reply {
    const rows: unknown[] = [];
    for (const [place, write] of writes.entries()) {
      const reply = this.#apply(write);
      if (reply.status !== 'ok') return { ...reply, place };
      rows.push(reply['rows']);
    }
    return { status: 'ok', rows };
  }

  /** A value that another row has, where it must be unique; or a reference to nothing. */
  #conflictOf(own: FakeSpace, row: Row): Reply | null {
    const { space, rows } = own;
    const itself = rows.get(slotOf(own.idOf(row)));
    for (const key of listSpaceUniqueKeys(space)) {
      const isEqual = (each: Row) =>
        key.every(
          (field) =>
            row[field.index] != null && compareValues(valueOf(each, field), valueOf(row, field), field) === 0,
        );
      const other = [...rows.values()].find((each) => each !== itself && isEqual(each));
      const field = key.length === 1 ? key[0].name : key.map(({ name }) => name);
      if (other !== undefined) return rejected(space, 'EXISTS', { id: own.idOf(other), field });
    }
    for (const field of space.fields) {
      const value = row[field.index] ?? null;
      if (value === null || field.references === null) continue;
      const target = this.space(field.references);
      const isItself = target.space === space && value === own.idOf(row);
      if (!isItself && !target.rows.has(slotOf(value))) {
        return rejected(target.space, 'NOT_FOUND', { id: value, field: field.name });
      }
    }
    return null;
  }
}

const rejected = ({ names }: Space, reason: string, details: Readonly<Record<string, unknown>>): Reply => ({
  status: 'rejected',
  code: `${names.code}_${reason}`,
  ...details,
});
