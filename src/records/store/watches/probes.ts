import type { WideWatchReason } from '../../../observability/operation-observer.js';
import type { Row } from '../../model/row.js';
import type { Space, SpaceField } from '../../model/space.js';
import { everyRow } from '../../query/filter.js';
import { chooseProjection } from '../../query/projection.js';
import { getStampedMode } from '../../query/read-mode.js';
import { createFirstRowsRead, type Read } from '../../query/read.js';
import { maxListLength } from '../../values/filter-operators.js';
import type { StoredValue } from '../../values/stored-value.js';
import { probeSubject } from '../batches/fair-queue.js';
import { buildValuesFilter, splitIntoChunks } from '../joins/substitution.js';
import type { StoreOperation } from '../operation.js';
import type { Reader } from '../reader.js';
import { readJoinValue } from '../row-tests.js';
import type { FollowedSpace } from './followed-space.js';
import type { Journal } from './journal.js';
import { LogStamps } from './log-stamps.js';
import type { Link, LinkedTest } from './patterns.js';

/*
 * A probe reads the rows that are linked to a changed row, on the leader and without rules.
 *
 * A probe sees a later state than the change did. A transaction can remove a message together with Alice's membership in its channel:
 * then neither row is found from the other. So after each read, a probe waits until the gateway has the change log up to that read, and
 * adds the rows that were replaced or removed since its own change arrived. Of the changes that break a chain of links, the first to
 * arrive thus finds the whole chain.
 */

/** The way to some linked rows, and the values that are needed of them. */
export interface ProbeTarget extends Pick<LinkedTest, 'passesWithoutRow' | 'path'> {
  readonly fields: readonly SpaceField[];
  /** Equal for equal targets. */
  readonly key: string;
}

/** The linked rows, or the reason why they are unknown. */
export type ProbeResult = readonly Row[] | WideWatchReason;

export interface ProbeScope {
  readonly reader: Pick<Reader, 'read'>;
  readonly journal: Journal;
  readonly findFollowedSpace: (space: Space) => FollowedSpace | undefined;
}

/** Reading more rows for one change would cost about as much as running the queries. */
export const maxLinkedRows = 1_000;

class TooManyRowsError extends Error {}

/** Stops reads that examine far more rows than they may return, as when the node must sort all rows with a value. */
class ReadBudget {
  error: Error | null = null;
  #rowsLeft = 0;

  addRead(): void {
    this.#rowsLeft += 4 * maxLinkedRows;
  }

  addExamined(rows: number): void {
    this.#rowsLeft -= rows;
    if (this.#rowsLeft < 0) this.error ??= new TooManyRowsError();
  }
}

/** The reads for one link, which share a request because they have one operation. */
interface LinkReads {
  readonly operation: StoreOperation;
  readonly stamps: LogStamps;
  readonly budget: ReadBudget;
}

/** The probes for the changes that have arrived together. Each target is read once for each value. */
export class Probes {
  readonly #scope: ProbeScope;
  readonly #offset: number;
  readonly #deadlineAt: number;
  readonly #results = new Map<string, Promise<ProbeResult>>();
  readonly #readsByLink = new Map<Link, LinkReads>();

  /** `offset` is that of the first of the changes in the journal, which must be held meanwhile. */
  constructor(scope: ProbeScope, { offset, deadlineAt }: { offset: number; deadlineAt: number }) {
    this.#scope = scope;
    this.#offset = offset;
    this.#deadlineAt = deadlineAt;
  }

  /** Finds the rows that are linked to a row which has `value` at the start of the path. Never rejects. */
  find(target: ProbeTarget, value: StoredValue): Promise<ProbeResult> {
    const key = `${target.key} ${value}`;
    return this.#results.getOrInsertComputed(key, () => this.#followPath(target, value).catch(toWideReason));
  }

  async #followPath({ path, fields }: ProbeTarget, value: StoredValue): Promise<ProbeResult> {
    if (!path.every(({ isExact }) => isExact)) return 'collation';

    let values: readonly StoredValue[] = [value];
    for (const [index, link] of path.entries()) {
      const next = path[index + 1];
      const rows = await this.#followLink(link, values, next === undefined ? fields : [next.from]);
      if (next === undefined || typeof rows === 'string') return rows;
      values = listJoinValues(rows, next.from);
    }
    return [];
  }

  /** Follows a link once, or in a tree level by level. */
  async #followLink(
    link: Link,
    startValues: readonly StoredValue[],
    fields: readonly SpaceField[],
  ): Promise<ProbeResult> {
    const { repeatsFrom } = link;
    const neededFields = repeatsFrom === null ? fields : [...fields, repeatsFrom];
    const found: Row[] = [];
    const visited = new Set<StoredValue>();

    let values = startValues;
    while (values.length > 0) {
      const rows = await this.#readLevel(link, values, neededFields);
      if (typeof rows === 'string') return rows;
      found.push(...rows);
      if (found.length > maxLinkedRows) return 'many_rows';
      if (repeatsFrom === null) break;

      for (const value of values) visited.add(value);
      values = listJoinValues(rows, repeatsFrom).filter((value) => !visited.has(value));
    }
    return found;
  }

  /** Finds the rows that have one of the values now, or had it before a change in the journal. */
  async #readLevel(
    link: Link,
    values: readonly StoredValue[],
    fields: readonly SpaceField[],
  ): Promise<ProbeResult> {
    const { reader, journal, findFollowedSpace } = this.#scope;
    const { space, to: field } = link;
    const { operation, stamps, budget } = this.#getReads(link);
    const reads = splitIntoChunks(values, maxListLength).map((chunk) => buildLinkRead(link, chunk, fields));
    const send = (read: Read<'page'>) => {
      budget.addRead();
      return reader.read(read, operation);
    };
    const pages = await Promise.all(reads.map(send));
    const rows = pages.flatMap((page) => page.rows);
    if (rows.length > maxLinkedRows) return 'many_rows';

    const hasCaughtUp = await findFollowedSpace(space)?.waitForStamps(stamps);
    if (hasCaughtUp !== true || !journal.hasAllSince(this.#offset)) return 'backlog';
    const replacedRows = values.flatMap((value) =>
      journal.listReplacedRows({ space, field, value }, this.#offset),
    );
    return [...rows, ...replacedRows];
  }

  #getReads(link: Link): LinkReads {
    const known = this.#readsByLink.get(link);
    if (known !== undefined) return known;

    const stamps = new LogStamps([link.space.name]);
    const budget = new ReadBudget();
    const operation: StoreOperation = {
      meter: budget,
      deadlineAt: this.#deadlineAt,
      subject: probeSubject,
      onStamp: (shard, stamp) => stamps.add(shard, stamp),
    };
    const reads = { operation, stamps, budget };
    this.#readsByLink.set(link, reads);
    return reads;
  }
}

const toWideReason = (error: unknown): WideWatchReason =>
  error instanceof TooManyRowsError ? 'many_rows' : 'error';

/** Returns the distinct values of a field by which rows can be joined. */
export function listJoinValues(rows: readonly Row[], field: SpaceField): readonly StoredValue[] {
  const values = new Set(rows.map((row) => readJoinValue(row, field)));
  values.delete(null);
  return [...values];
}

function buildLinkRead(
  { space, to: field }: Link,
  values: readonly StoredValue[],
  fields: readonly SpaceField[],
): Read<'page'> {
  const filter = buildValuesFilter(field, values);
  const mode = getStampedMode([space.name]);
  // With a parent, the reads for the values of many changes share one request.
  const parent =
    values.length === 1 ? { field, id: values[0] ?? null, sharedFilter: everyRow, filter } : undefined;
  return {
    ...createFirstRowsRead(
      { space, filter, rule: space.hasRules ? everyRow : undefined, mode },
      maxLinkedRows + 1,
    ),
    parent,
    fields: chooseProjection(space, fields),
    omitsPosition: true,
    // Another program's space can lack the index. Then the probe fails, instead of scanning the space for each change.
    isTentative: space.isExisting && !field.isIndexed,
  };
}
