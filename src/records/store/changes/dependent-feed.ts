import { createGenerator, type ClosableGenerator } from '../../../base/closable-generator.js';
import { NotAvailableError } from '../../../replicaset/errors.js';
import { presentSpaceName } from '../../model/former-names.js';
import type { Row } from '../../model/row.js';
import { findSpace, type Space } from '../../model/space.js';
import type { Entry } from '../../protocol/changes.js';
import { allOf, anyOf, everyRow, notOf, type RowFilter } from '../../query/filter.js';
import {
  CursorExpiredError,
  DeclarationReplacedError,
  ownLog,
  type Position,
  type Positions,
} from '../../query/position.js';
import { firstRows } from '../../query/read.js';
import { maxListLength } from '../../values/filter-operators.js';
import { testRow, type TestScope } from '../row-tests.js';
import type { ChangeFeed } from './feed.js';
import { canAffect, linkedRows, parentsIn, rewind, type RelatedChange } from './rewind.js';
import type { PrepareRow } from './row-matcher.js';

/*
 * The changes of a space whose rules have relations. A change is tested against the related rows as they are now. That is right
 * while no related change alters what the subscriber sees, so each round proves this before it yields, or ends with CURSOR_EXPIRED.
 * The cursor has a position in each log, so that the proof also covers the time without a connection. A parent that comes or goes
 * with its children needs no proof: their changes are tested as if it were still there.
 *
 * A client can edit its cursor, so its positions need not belong to one moment. The proof begins no later than the first change
 * that the subscriber gets.
 */

export interface Subscription<T> {
  readonly space: Space;
  readonly filter: RowFilter;
  /** The rule of the rows, then those of the fields. */
  readonly rules: readonly [RowFilter, ...RowFilter[]];
  /** The names of the related spaces. */
  readonly dependencies: readonly string[];
  readonly after: Position | Positions | null;
  readonly prepare: PrepareRow;
  /** Like `prepare`, for a row that has passed it, with other filters in place of `rules`. */
  readonly applyRules: (row: Row, rules: readonly RowFilter[]) => Promise<void>;
  readonly eventOf: (entry: Entry, positions: Positions) => T | null;
}

/** Of one round. */
const maxEntries = 500;
/** Beyond so many changes that a subscriber has not taken, loading its list again is cheaper than the proof. */
const maxUnsent = 10_000;

/** Like `ChangeFeed.subscribe`. @throws NotAvailableError if one of the spaces is sharded */
export function followDependent<T>(
  feed: ChangeFeed,
  subscription: Subscription<T>,
  scope: TestScope,
): ClosableGenerator<T> {
  const { space, dependencies } = subscription;
  const related = dependencies.map((name) => findSpace(name, scope.spaces));
  const sharded = [space, ...related].find(({ shardingKey }) => shardingKey !== null);
  // The proof needs one order of all changes, which the logs of several shards do not have.
  if (sharded !== undefined) {
    const message = `The changes of ${space.name} cannot be followed, because its rules have a relation, and ${sharded.name} is sharded: read the list again instead, or copy the field that the relation tests into ${space.name}`;
    throw new NotAvailableError({ message });
  }
  const follower = new Follower(feed, subscription, scope);
  const events = follower.run();
  return createGenerator(
    () => events.next(),
    () => follower.close(),
  );
}

/** The parents that were removed, while changes of their children can be unsent. */
interface GoneParents {
  /** For the key of each, whether it has mattered to the subscriber. */
  readonly keys: Map<string, boolean>;
  /** The removals that have mattered. */
  readonly changes: RelatedChange[];
  /** The changes of their children have numbers up to this one. */
  lastChild: number;
}

const noneGone = (): GoneParents => ({ keys: new Map(), changes: [], lastChild: 0 });

/** A cursor from before a release has the former name of a related space. */
const withPresentLogs = (positions: Positions, spaces: readonly Space[]): Positions =>
  new Map([...positions].map(([name, position]) => [presentSpaceName(name, spaces), position]));

class Follower<T> {
  readonly #subscription: Subscription<T>;
  readonly #scope: TestScope;
  readonly #own: LogReader;
  readonly #related: readonly LogReader[];
  /** Of what the subscriber has got. */
  readonly #positions: Map<string, Position>;
  readonly #parents: ReadonlySet<string>;
  readonly #feed: ChangeFeed;
  #gone = noneGone();
  #wake = (): void => {};
  #isClosed = false;

  constructor(feed: ChangeFeed, subscription: Subscription<T>, scope: TestScope) {
    const { space, dependencies, after, prepare } = subscription;
    [this.#subscription, this.#scope] = [subscription, scope];
    this.#feed = feed;
    this.#positions = new Map(
      after === null || 'number' in after ? [] : withPresentLogs(after, scope.spaces),
    );
    this.#parents = parentsIn(space, subscription.rules, scope.spaces);
    // The cursor is from other rules.
    if (after !== null && [ownLog, ...dependencies].some((name) => !this.#positions.has(name)))
      throw new CursorExpiredError();
    const wake = () => this.#wake();
    this.#own = new LogReader(feed, space, { wake, prepare });
    this.#related = dependencies.map((name) => new LogReader(feed, findSpace(name, scope.spaces), { wake }));
  }

  async *run(): ClosableGenerator<T> {
    try {
      await (this.#subscription.after === null ? this.#openAtEnd() : this.#openAtCursor());
      while (!this.#isClosed) {
        if (![this.#own, ...this.#related].some((log) => log.hasNews))
          await new Promise<void>((resolve) => (this.#wake = resolve));
        await this.#own.readToEnd(maxEntries);
        const { length } = this.#own.entries;
        await this.#checkRelated();
        const entries = this.#own.entries.splice(0, length);
        this.#advanceRelated();
        for (const entry of entries) {
          this.#positions.set(ownLog, entry);
          this.#advanceRelated();
          const event = this.#isClosed ? null : this.#subscription.eventOf(entry, this.#positions);
          if (event !== null) yield event;
        }
      }
    } catch (error) {
      if (this.#isClosed) return;
      throw error instanceof DeclarationReplacedError ? new DeclarationReplacedError(this.#positions) : error;
    } finally {
      this.close();
    }
  }

  close(): void {
    this.#isClosed = true;
    for (const log of [this.#own, ...this.#related]) log.close();
    this.#wake();
  }

  async #openAtEnd(): Promise<void> {
    // The related logs first, so that no change falls between the two.
    for (const log of this.#related) await this.#open(log, log.space.name);
    await this.#open(this.#own, ownLog);
  }

  async #openAtCursor(): Promise<void> {
    await this.#open(this.#own, ownLog);
    await this.#own.readToEnd(1);
    const at = this.#own.entries[0]?.at ?? Infinity;
    for (const log of this.#related) {
      const { space } = log;
      const from = this.#positions.get(space.name);
      if (from !== undefined && from.at >= at)
        this.#positions.set(space.name, await this.#feed.findPositionBefore(space, { at, from }));
      await this.#open(log, space.name);
    }
  }

  async #open(log: LogReader, name: string): Promise<void> {
    this.#positions.set(name, await log.open(this.#positions.get(name)));
  }

  /** A subscriber that resumes must find the removal of a parent again, until it has all earlier changes of the children. */
  #advanceRelated(): void {
    const lastSent = this.#positions.get(ownLog)?.number ?? 0;
    if (lastSent < this.#gone.lastChild) return;
    if (this.#gone.keys.size > 0) this.#gone = noneGone();
    for (const log of this.#related) this.#positions.set(log.space.name, log.position);
  }

  /** Resolves when all related changes so far are known to alter nothing. */
  async #checkRelated(): Promise<void> {
    // A check reads the current rows, so a change during it can hide an earlier one. Then both are checked again.
    for (let checked: RelatedChange[] = []; ;) {
      const [before, changes] = [this.#gone.changes.length, await this.#readRelated()];
      if (changes.length === 0 && this.#gone.changes.length === before) return;
      const others = [...checked, ...changes];
      if (others.length > 0) await this.#assertNoEffect([...others, ...this.#gone.changes]);
      else await this.#restoreParents();
      checked = changes;
    }
  }

  /** The new changes that can alter something, except for those of parents. */
  async #readRelated(): Promise<RelatedChange[]> {
    const { space, rules } = this.#subscription;
    const changes: RelatedChange[] = [];
    let hasRemovals = false;
    for (const log of this.#related) {
      for (let isAtEnd = false; !isAtEnd;) {
        isAtEnd = await log.readToEnd(maxEntries);
        for (const { previous, row } of log.entries.splice(0)) {
          const change = { space: log.space, previous, row };
          const matters = rules.some((rule) => canAffect(space, rule, change, this.#scope.spaces));
          const parent = this.#findParentKey(change);
          if (parent !== null) this.#noteParent(parent, change, { matters });
          else if (matters) changes.push(change);
          hasRemovals ||= parent !== null && row === null;
        }
        if (changes.length + this.#gone.keys.size > maxUnsent) throw new CursorExpiredError();
      }
    }
    if (hasRemovals) this.#gone.lastChild = (await this.#feed.endOf(space)).number;
    return changes;
  }

  /** Null unless the change adds or removes a parent. */
  #findParentKey({ space, previous, row }: RelatedChange): string | null {
    const parent = previous ?? row;
    const isUpdate = previous !== null && row !== null;
    return parent === null || isUpdate || !this.#parents.has(space.name)
      ? null
      : `${space.name} ${parent.id}`;
  }

  /** @throws CursorExpiredError if the children of two parents with one id could be confused */
  #noteParent(key: string, change: RelatedChange, { matters }: { readonly matters: boolean }): void {
    const hasMattered = this.#gone.keys.get(key);
    if (hasMattered !== undefined && (hasMattered || matters)) throw new CursorExpiredError();
    if (change.row !== null) return;
    this.#gone.keys.set(key, matters);
    if (matters) this.#gone.changes.push(change);
  }

  async #restoreParents(): Promise<void> {
    const [{ space, rules, applyRules }, { changes }] = [this.#subscription, this.#gone];
    if (changes.length > maxListLength || !(await this.#own.readToEnd(maxUnsent)))
      throw new CursorExpiredError();
    if (changes.length === 0) return;
    const earlier = await Promise.all(rules.map((rule) => rewind(space, rule, { ...this.#scope, changes })));
    await Promise.all(this.#unsentRows().map((row) => applyRules(row, earlier)));
  }

  #unsentRows(): readonly Row[] {
    return this.#own.entries.flatMap(({ previous, row }) => [previous ?? [], row ?? []].flat());
  }

  async #assertNoEffect(changes: readonly RelatedChange[]): Promise<void> {
    if (changes.length > maxListLength) throw new CursorExpiredError();
    const { space, filter, rules } = this.#subscription;
    const scope = { ...this.#scope, changes };
    const differences = await Promise.all(
      rules.map(async (now, at) => {
        const before = await rewind(space, now, scope);
        const differs = anyOf([allOf([before, notOf(now)]), allOf([now, notOf(before)])]);
        return allOf([linkedRows(space, now, scope), differs, at === 0 ? everyRow : rules[0]]);
      }),
    );
    const rule = allOf([filter, anyOf(differences)]);
    const { rows } = await scope.source.read(
      firstRows({ space, filter: everyRow, rule, mode: scope.mode }, 1),
    );
    // A row that was concerned can have changed or gone since.
    if (rows.length > 0 || !(await this.#own.readToEnd(maxUnsent))) throw new CursorExpiredError();
    const results = await Promise.all(
      this.#unsentRows().map(async (row) => testRow(space, rule, row, scope)),
    );
    if (results.includes(true)) throw new CursorExpiredError();
  }
}

/** Reads one log up to its current end, and tells when it has more. */
class LogReader {
  readonly space: Space;
  /** Read, and not taken yet. */
  readonly entries: Entry[] = [];
  /** Of the last entry that was read. */
  position: Position = { number: 0, at: 0 };
  readonly #feed: ChangeFeed;
  readonly #options: { readonly wake: () => void; readonly prepare?: PrepareRow };
  #log: ClosableGenerator<Entry> | null = null;
  #next: Promise<IteratorResult<Entry>> | undefined;
  #hasNext = false;
  #isClosed = false;

  constructor(
    feed: ChangeFeed,
    space: Space,
    options: { readonly wake: () => void; readonly prepare?: PrepareRow },
  ) {
    [this.#feed, this.space, this.#options] = [feed, space, options];
  }

  get hasNews(): boolean {
    return this.#hasNext || this.entries.length > 0;
  }

  /** Without a position, at the end. */
  async open(after: Position | undefined): Promise<Position> {
    this.position = after ?? (await this.#feed.endOf(this.space));
    if (this.#isClosed) throw new CursorExpiredError();
    this.#log = this.#feed.subscribe(this.space, this.position, (entry) => entry, this.#options.prepare);
    this.#awaitNext();
    return this.position;
  }

  /** Resolves to false if it has stopped because `entries` has `max`. */
  async readToEnd(max: number): Promise<boolean> {
    const end = await this.#feed.endOf(this.space);
    // What has arrived can also be an error.
    while (this.position.number < end.number || this.#hasNext) {
      if (this.entries.length >= max) return false;
      const next = await this.#next;
      if (next === undefined || next.done === true) throw new CursorExpiredError();
      this.entries.push((this.position = next.value));
      this.#awaitNext();
    }
    return true;
  }

  close(): void {
    this.#isClosed = true;
    void this.#log?.return(undefined);
  }

  #awaitNext(): void {
    const next = this.#log?.next();
    const notify = (): void => {
      this.#hasNext ||= this.#next === next;
      this.#options.wake();
    };
    [this.#next, this.#hasNext] = [next, false];
    next?.then(notify, notify);
  }
}
