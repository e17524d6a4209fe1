import { isDeepStrictEqual } from 'node:util';
import { listIdParts, type Id } from '../../model/ids.js';
import type { Row } from '../../model/row.js';
import type { Space, SpaceField } from '../../model/space.js';
import { toDependencyFilter } from '../../query/derived-reads.js';
import { everyRow, intersectFilters, withEqualCondition, type RowFilter } from '../../query/filter.js';
import { listGroupingFields } from '../../query/grouping.js';
import type { ReadMode } from '../../query/read-mode.js';
import type { Read } from '../../query/read.js';
import { findParent } from '../alike-reads.js';
import { TemplateCache } from '../batches/templates.js';
import { readJoinValue } from '../row-tests.js';
import { listNeededFields } from '../tested-fields.js';
import type { Impact, ImpactReceiver } from '../watches/router.js';
import { toValueCode } from '../watches/value-codes.js';
import { createWatches, type Watch, type WatchedRows } from '../watches/watch.js';
import type { Lookup } from './lookup.js';
import { PageBounds, unknownExtent } from './page-bounds.js';

/** Lookups by their keys. A key of several parts is serialized. */
export type Lookups = ReadonlyMap<unknown, Lookup>;

/** Returns the id of the row that a read is for, or of the parent of its list. Null for a list without a parent. */
export const getLookupKey = (read: Read): Id =>
  read.kind === 'row' ? read.id : (findParent(read)?.id ?? null);

export const toMapKey = (key: Id): unknown => (Array.isArray(key) ? JSON.stringify(key) : key);

/** The lookups whose results a change can have altered. */
export interface Effect {
  readonly lookups: readonly Lookup[];
  /** False if the change has only updated values that the query has read, but not used. */
  readonly isVisible: boolean;
}

interface WatchedReadOptions {
  readonly spaces: readonly Space[];
  readonly onImpact: (read: WatchedRead, impact: Impact) => void;
}

/**
 * The reads of a live query that differ only in their keys, such as the reactions of all messages on a page. They share their watches.
 * The object is passed on from run to run, for as long as the query makes such reads.
 */
export class WatchedRead implements ImpactReceiver {
  /** One of the reads. */
  readonly sample: Read;
  /** Null unless the reads are pages in a known order. */
  readonly bounds: PageBounds | null;
  readonly templates = new TemplateCache();
  /** The read that the execution has last asked for. The next run usually asks for an alike one. */
  lastRequested: Read;
  /** The lookups that the last run has used. */
  readonly lookups = new Map<unknown, Lookup>();
  /** Cover the keys of `lookups`. Replaced by another array when they change. */
  watches: readonly Watch[] = [];

  readonly #options: WatchedReadOptions;
  /** The fields whose values are the parts of a key. */
  readonly #keyFields: readonly SpaceField[];
  /** The rows that the reads depend on, for any key. Includes the rule. */
  readonly #filter: RowFilter;
  /** The indexes of the fields by which the reads filter, order or aggregate. */
  readonly #decidingFields: readonly number[];
  /** The indexes of the fields that the last run has accessed in the returned rows. */
  #usedFields: readonly number[] = [];
  /** What the ends of the page add to the filter. */
  #range: Pick<WatchedRows, 'excluded' | 'span'> = { span: null, excluded: [] };
  /** The lookups by the code of the first part of their keys. Null until a change needs it. */
  #lookupsByCode: ReadonlyMap<string | null, readonly Lookup[]> | null = null;

  /** Throws like `toDependencyFilter`. */
  constructor(sample: Read, options: WatchedReadOptions) {
    const { space, rule = everyRow } = sample;
    const parent = findParent(sample);
    this.sample = sample;
    this.lastRequested = sample;
    this.bounds = PageBounds.of(sample);
    this.#options = options;
    this.#keyFields = sample.kind === 'row' ? space.key : parent === null ? [] : [parent.field];

    const filter = toDependencyFilter({ ...sample, filter: parent?.sharedFilter ?? sample.filter });
    this.#filter = intersectFilters([filter, rule]);
    const testedFields = listNeededFields(space, this.#filter);
    const decidingFields = [...this.#keyFields, ...testedFields, ...listOrderOrGroupFields(sample)];
    this.#decidingFields = [...new Set(decidingFields.map(({ index }) => index))];
  }

  /** Returns the read for one key. The reads for all keys are alike, so that they share a request. */
  buildRead(key: Id, mode: ReadMode): Read {
    const { sample } = this;
    if (sample.kind === 'row') return Object.assign({}, sample, { mode, id: key });
    const parent = findParent(sample);
    if (parent === null) return Object.assign({}, sample, { mode });

    const { field, sharedFilter } = parent;
    const [id = null] = listIdParts(key);
    const filter = withEqualCondition(sharedFilter, field, id);
    return Object.assign({}, sample, { mode, filter, parent: { field, id, sharedFilter, filter } });
  }

  /** Copies what a run has used. Custom code can go on reading after its execution has failed. */
  adopt(lookups: Lookups, usedFields: ReadonlySet<number>): void {
    const hasSameKeys =
      lookups.size === this.lookups.size && [...lookups.keys()].every((key) => this.lookups.has(key));
    // Only a list without a parent has the key null, and so a single range.
    const extent = lookups.get(null)?.extent ?? unknownExtent;
    const span = this.bounds?.findSpan(extent) ?? null;
    const excluded = this.bounds?.listOutsideFilters(extent) ?? [];
    const hasSameRange = isDeepStrictEqual(
      [span?.ends, excluded],
      [this.#range.span?.ends, this.#range.excluded],
    );

    if (!hasSameKeys) this.lookups.clear();
    for (const [key, lookup] of lookups) this.lookups.set(key, lookup);
    this.#lookupsByCode = null;
    this.#usedFields = [...usedFields];
    this.#range = { span, excluded };
    if (!hasSameKeys || !hasSameRange) this.watches = this.#createWatches();
  }

  receive(impact: Impact): void {
    this.#options.onImpact(this, impact);
  }

  /** Finds the lookups that a change concerns, whether or not their results include it. */
  findEffect({ change, located }: Impact): Effect {
    if (located === null) return { lookups: [...this.lookups.values()], isVisible: true };

    const { locator, rows, isChangedRow } = located;
    // In a related space, the watch has tested the updated fields already.
    const changedFields = isChangedRow && locator.hasOwnRows ? change.changedFields : null;
    const isVisible = changedFields?.some((field) => this.#isUsed(field)) ?? true;
    const isSelected = changedFields?.some((field) => this.#isSelected(field)) ?? true;
    if (!isVisible && !isSelected) return { lookups: [], isVisible };

    // Such an update moves no row into a page, so it concerns only the pages that have the row.
    const keepsPlace = changedFields?.every((field) => !this.#decidingFields.includes(field)) ?? false;
    const lookups = rows.flatMap((row) => {
      const candidates = this.#findLookups(row, locator.keyField);
      if (!locator.hasOwnRows) return candidates;
      const staysOutside = ({ extent }: Lookup) => keepsPlace && this.bounds?.lacks(row, extent) === true;
      return candidates.filter((lookup) => !staysOutside(lookup) && this.#canContain(lookup, row));
    });
    return { lookups, isVisible };
  }

  /** False if a row sorts outside the page of a lookup, or if their composite keys differ after the first part. */
  #canContain({ key, extent }: Lookup, row: Row): boolean {
    if (!Array.isArray(key)) return this.bounds?.excludes(row, extent) !== true;
    return this.#keyFields.every((field, index) => {
      const ofRow = toValueCode(field, readJoinValue(row, field));
      const ofLookup = toValueCode(field, key[index]);
      return ofRow === null || ofLookup === null || ofRow === ofLookup;
    });
  }

  #isUsed(fieldIndex: number): boolean {
    return this.#decidingFields.includes(fieldIndex) || this.#usedFields.includes(fieldIndex);
  }

  #isSelected(fieldIndex: number): boolean {
    const { kind, fields } = this.sample;
    if (kind === 'count' || kind === 'groups') return false;
    return fields?.some(({ index }) => index === fieldIndex) ?? true;
  }

  /** Returns at least the lookups whose keys begin with the value that a row has in `keyField`. */
  #findLookups(row: Row, keyField: SpaceField | null): readonly Lookup[] {
    const code = keyField && toValueCode(keyField, readJoinValue(row, keyField));
    if (keyField === null || code === null) return [...this.lookups.values()];

    this.#lookupsByCode ??= Map.groupBy([...this.lookups.values()], ({ key }) =>
      toValueCode(keyField, listIdParts(key)[0]),
    );
    const withoutCode = this.#lookupsByCode.get(null) ?? [];
    return [...(this.#lookupsByCode.get(code) ?? []), ...withoutCode];
  }

  #createWatches(): readonly Watch[] {
    const keys = Array.from(this.lookups.values(), ({ key }) => listIdParts(key));
    const keyFilters = this.#keyFields.map(({ name }, index): RowFilter => {
      const values = new Set(keys.map((parts) => parts[index] ?? null));
      return { [name]: { in: [...values] } };
    });
    const rows = {
      space: this.sample.space,
      filter: intersectFilters([...keyFilters, this.#filter]),
      keyField: this.#keyFields[0] ?? null,
      orderFields: this.bounds?.orderFields ?? [],
      ...this.#range,
    };
    return createWatches(rows, this.#options.spaces);
  }
}

function listOrderOrGroupFields(read: Read): readonly SpaceField[] {
  if (read.kind === 'groups') return listGroupingFields(read.grouping);
  if (read.kind === 'page') return read.order.parts;
  return [];
}
