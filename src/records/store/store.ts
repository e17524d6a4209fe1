import type { ClosableGenerator } from '../../base/closable-generator.js';
import { NotAvailableError } from '../../replicaset/errors.js';
import { attachToShards } from '../../shards/shards.js';
import { privatePermissionsOf, readOf } from '../model/permissions.js';
import { rowClassOf, type Row } from '../model/row.js';
import type { Space, SpaceField } from '../model/space.js';
import type { Entry } from '../protocol/changes.js';
import { digestOf } from '../protocol/reads.js';
import { everyRow, type RowFilter } from '../query/filter.js';
import type { HistoryRead } from '../query/history.js';
import { onlyPosition, type Position, type Positions } from '../query/position.js';
import { leaderMode, repeatableMode, type ReadMode } from '../query/read-mode.js';
import {
  isEmpty,
  type Read,
  type Readable,
  type ReadKind,
  type ReadLog,
  type Results,
} from '../query/read.js';
import type { Step, Write, Written } from '../query/write.js';
import type { StoredValue } from '../values/stored-value.js';
import { Access, type Caller } from './access.js';
import { CallerView } from './changes/caller-view.js';
import { followDependent } from './changes/dependent-feed.js';
import { ChangeFeed, waitLimitMs, type LogSource } from './changes/feed.js';
import { readHistory, type HistoryPage } from './changes/history.js';
import { changeOf, type RowChange } from './changes/row-change.js';
import { ShardedFeed } from './changes/sharded-feed.js';
import type { AttachSources } from './live/followed-space.js';
import { LiveQuery, type LiveRequest } from './live/live-query.js';
import { LiveScope } from './live/live-scope.js';
import { FieldMask, maskLike, storedRowBehind, type MaskedRow, type MaskedWritten } from './masks.js';
import type { Operation } from './operation.js';
import { homeNameOf, Reader, type Cluster } from './reader.js';
import { testRow, type TestScope } from './row-tests.js';
import { ShardedWrites, type IdDrawer } from './sharded/sharded-writes.js';
import type { TextJudge } from './text-judge.js';
import { createWriter, type Writer } from './writer.js';

/** What the stores of one declaration have in common. */
interface Shared extends Pick<Cluster, 'spaces' | 'clock'> {
  readonly reader: Pick<Reader, 'read'>;
  readonly judge: TextJudge;
  readonly cluster: Cluster;
  readonly writer: Writer;
  readonly shardedWrites: ShardedWrites | null;
  readonly feed: ChangeFeed;
  readonly shardedFeed: ShardedFeed | null;
  readonly live: LiveScope;
  readonly spacesWithFieldRules: readonly Space[];
  readonly permissions: readonly string[];
  /** Those of single fields. */
  readonly privatePermissions: readonly string[];
}

interface StoreOptions extends Pick<LogSource, 'isReplaced'> {
  /** All that a caller can have. */
  readonly permissions: readonly string[];
}

/** Makes the function that opens a store. */
export function createStores(
  cluster: Cluster,
  { permissions, isReplaced }: StoreOptions,
): (caller: Caller, operation: Operation) => Store {
  const { spaces, home, router, clock } = cluster;
  const reader = new Reader(cluster);
  const openUnrestricted = (operation: Operation): Readable => ({
    read: (read) => reader.read(read, operation),
  });
  const shardedWrites =
    router && new ShardedWrites(router, { spaces, openUnrestricted, judge: reader.judge });
  const feed = new ChangeFeed({ replicaSet: home, clock, isReplaced });
  const shardedFeed = router && new ShardedFeed(router, clock, isReplaced);
  const attachSources: AttachSources = (space, attach) =>
    router === null || shardedFeed === null || space.shardingKey === null
      ? attach({ feed, shardName: () => homeNameOf(router) })
      : attachToShards(router.shards, (shard) =>
          attach({ feed: shardedFeed.feedOf(shard), shardName: () => shard.name }),
        );
  let opened = 0;
  const shared: Shared = {
    spaces,
    clock,
    reader,
    judge: reader.judge,
    cluster,
    writer: createWriter(cluster, shardedWrites),
    shardedWrites,
    feed,
    shardedFeed,
    live: new LiveScope({ reader, spaces, clock, attachSources, countOthers: () => opened }),
    spacesWithFieldRules: spaces.filter(({ fields }) => fields.some(({ readRule }) => readRule !== null)),
    permissions,
    privatePermissions: spaces.flatMap(({ fields }) => privatePermissionsOf(fields)),
  };
  const needsAccess = spaces.some(
    ({ hasRules, ruleMistakes, fields }) =>
      hasRules || ruleMistakes.length > 0 || fields.some(({ preset }) => preset !== null),
  );
  // The requests of one token have the same caller.
  const known = new WeakMap<Caller, Access>();
  return (caller, operation) => {
    opened += 1;
    const access = needsAccess ? (known.get(caller) ?? new Access(cluster, caller)) : null;
    if (access !== null) known.set(caller, access);
    return new Store(shared, caller, access, operation);
  };
}

/**
 * The rows as one caller has them during one operation, and the only way to them. Callers share a call to a node only for the
 * reads that their stores pass on, and share anything made from rows only if their stores have the same `key`. Each row that leaves
 * it is a `MaskedRow`.
 */
export class Store {
  readonly #shared: Shared;
  readonly #caller: Caller;
  /** Null if the declaration has no rules. */
  readonly #access: Access | null;
  readonly #operation: Operation;

  constructor(shared: Shared, caller: Caller, access: Access | null, operation: Operation) {
    this.#shared = shared;
    this.#caller = caller;
    this.#access = access;
    this.#operation = operation;
  }

  /** Equal for callers that get the same results. */
  get key(): string {
    const permissions = this.#shared.permissions.filter((each) => this.#caller.permissions.has(each));
    return JSON.stringify([permissions, this.#access?.key]);
  }

  /** True if the operation has read a large page or row, so that its response can exceed the limit. */
  get hasReadMuch(): boolean {
    return this.#operation.bytes !== undefined;
  }

  /** The store of the same caller for another operation, such as one event of a subscription. */
  during(operation: Operation): Store {
    const { observer } = this.#operation;
    return new Store(this.#shared, this.#caller, this.#access, { observer, ...operation });
  }

  /** The store of the same operation, for reads that may take `ms` at most. */
  withTimeLimit(ms: number): Store {
    const { deadlineAt } = this.#operation;
    return this.during({
      ...this.#operation,
      deadlineAt: Math.min(deadlineAt, this.#shared.clock.now() + ms),
    });
  }

  /** The store of the same operation, whose reads are logged: also those by which rules hide fields. */
  withLog(log: ReadLog): Store {
    return this.during(Object.assign({ log }, this.#operation));
  }

  /** The store of the same caller without its rules. Its errors still name no row that these can hide. */
  withAllRows(): Store {
    const [{ spaces }, own, { permissions }] = [this.#shared, this.#access, this.#caller];
    if (own === null) return this;
    const isPartial = (name: string) =>
      spaces.some((space) => name === readOf(space.name) && own.rowsOf(space) !== everyRow);
    const caller = {
      ...this.#caller,
      permissions: { has: (name: string) => permissions.has(name) && !isPartial(name) },
    };
    return new Store(this.#shared, caller, new Access(this.#shared.cluster, caller, 'all'), this.#operation);
  }

  /** The filter of the rows that exist for the caller. Throws like `Access`. */
  ruleOf(space: Space): RowFilter {
    return this.#access?.rowsOf(space) ?? everyRow;
  }

  /** Throws like `Access`, and rejects like `Reader.read`. */
  read<Kind extends ReadKind>(read: Read<Kind>): Promise<Results<MaskedRow>[Kind]>;
  read(given: Read): Promise<Results[ReadKind]> {
    if (this.#access === null) return this.#read(given, this.#operation);
    const read: Read = this.#access.restrictRead(given);
    const mask = this.#access.maskFor(read.space);
    if (mask.rules.size === 0 || read.kind === 'count' || read.kind === 'groups')
      return this.#read(read, this.#operation);
    if (read.kind === 'row')
      return this.#read(read, this.#operation).then((row) => row && mask.withhold(row));
    return this.#read(read, this.#operation).then((page) => ({
      ...page,
      rows: page.rows.map((row) => mask.withhold(row)),
    }));
  }

  #read<Kind extends ReadKind>(read: Read<Kind>, operation: Operation): Promise<Results[Kind]> {
    const [{ reader }, { log }] = [this.#shared, operation];
    return log === undefined ? reader.read(read, operation) : this.#readLogged(read, operation, log);
  }

  #readLogged<Kind extends ReadKind>(
    read: Read<Kind>,
    operation: Operation,
    log: ReadLog,
  ): Promise<Results[Kind]>;
  async #readLogged(read: Read, operation: Operation, log: ReadLog): Promise<Results[ReadKind]> {
    if (read.kind === 'groups' || (read.kind === 'page' && read.offset !== undefined)) {
      const message = `A serializable mutation cannot read ${read.space.name} in groups or with an offset: declare isolation: 'none'`;
      throw new NotAvailableError({ message });
    }
    await log.before(read);
    const result = await this.#shared.reader.read({ ...read, mode: repeatableMode }, operation);
    if (!isEmpty(read)) log.reads.push({ read, result: digestOf(result) });
    return result;
  }

  /** True if a rule can hide a field of the space from the caller. */
  hasFieldRules(space: Space): boolean {
    return space.hasRules && this.#maskFor(space).rules.size > 0;
  }

  /** Masks a row that custom code has made. If it is a copy of a revealed row, it hides the same fields as that `original`. */
  mask(space: Space, row: Row, original?: MaskedRow): MaskedRow {
    return original === undefined ? this.#maskFor(space).withhold(row) : maskLike(space, row, original);
  }

  /** The row with those of its fields that their rules show; `Row.hides` tells the others. A promise only if a node must be asked. */
  reveal(
    space: Space,
    row: MaskedRow,
    { fields = space.fields, mode = leaderMode }: { fields?: readonly SpaceField[]; mode?: ReadMode } = {},
  ): MaskedRow | Promise<MaskedRow> {
    return this.#maskFor(space).reveal(row, fields, (rule, stored) =>
      this.matches(space, rule, stored, mode),
    );
  }

  /** Like `reveal`, for all rows at once, so that the rows that their rules relate to are read in batches. */
  async revealAll(
    space: Space,
    rows: readonly MaskedRow[],
    fields: readonly SpaceField[] = space.fields,
  ): Promise<readonly MaskedRow[]> {
    if (fields.every(({ readRule }) => readRule === null)) return rows;
    return Promise.all(rows.map(async (row) => this.reveal(space, row, { fields })));
  }

  #maskFor(space: Space): FieldMask {
    return this.#access?.maskFor(space) ?? new FieldMask(space, null);
  }

  /** The value that a new row of the caller gets if none is given. Throws like `Access.presetOf`. */
  presetOf(field: SpaceField): StoredValue {
    return this.#access?.presetOf(field, field.graphqlName) ?? null;
  }

  /** Like `Access.ruleOfStep`. */
  ruleOfStep(step: Step, kind: 'add' | 'update'): RowFilter {
    return this.#access?.ruleOfStep(step, kind) ?? everyRow;
  }

  /** Tests a rule on a row, which need not be stored. */
  matches(space: Space, rule: RowFilter, row: Row, mode = leaderMode): boolean | Promise<boolean> {
    const scope = this.#scope(() => this.#operation, mode);
    return testRow(space, rule, storedRowBehind(row), scope);
  }

  /**
   * A retry with the same key changes nothing, and gets the first outcome. `operation` names the write in the history. Throws like
   * `Access`, and rejects like `Writer`.
   */
  write(given: Write, idempotencyKey: string, operation: string): Promise<MaskedWritten>;
  write(given: Write, idempotencyKey: string, operation: string): Promise<Written> {
    const { subject, permissions } = this.#caller;
    const { writer, privatePermissions } = this.#shared;
    const write = this.#access?.restrictWrite(given) ?? given;
    // A replay returns the first rows, and reveals whether its values equal the first ones.
    const isPersonal = this.#access?.isPersonal(write) === true;
    const repeatableBy =
      !isPersonal && privatePermissions.every((each) => permissions.has(each)) ? null : subject;
    const writing = writer(
      write,
      { idempotencyKey, repeatableBy, permissions, author: { subject, operation } },
      this.#operation,
    );
    return this.#access === null ? writing : writing.then((written) => this.#maskWritten(written));
  }

  #maskWritten(written: Written): Written {
    const withhold = (row: Row): Row => {
      const space = this.#shared.spacesWithFieldRules.find((each) => row instanceof rowClassOf(each));
      return space === undefined ? row : this.#maskFor(space).withhold(row);
    };
    return { ...written, rows: written.rows?.map(withhold) ?? null };
  }

  /** For the random ids of one write, whose `steps` can still grow. */
  createIdDrawer(write: Pick<Write, 'spaces' | 'steps'>): IdDrawer {
    const reads = this.#operation.log?.reads;
    return this.#shared.shardedWrites?.createIdDrawer({ ...write, reads }) ?? ((_space, draw) => draw());
  }

  /** The changes of matching rows after a position, or from now on, beyond the end of the operation. Throws like `ChangeFeed.subscribe`. */
  follow(space: Space, filter: RowFilter, after: Position | Positions | null): ClosableGenerator<RowChange> {
    const { feed, shardedFeed, clock } = this.#shared;
    const scope = this.#scope(() => ({ deadlineAt: clock.now() + waitLimitMs }), leaderMode);
    const view = new CallerView(space, filter, {
      permissions: this.#caller.permissions,
      access: this.#access,
    });
    const prepare = view.createPreparer(scope);
    const eventOf = (entry: Entry, all?: Positions) => changeOf(entry, view, all);
    const dependencies = this.#access?.dependenciesOf(space) ?? [];
    if (dependencies.length > 0 && prepare !== undefined) {
      const applyRules = (row: Row, rules: readonly RowFilter[]) => view.applyRules(row, rules, scope);
      const { rules } = view;
      return followDependent(
        feed,
        { space, filter, rules, dependencies, after, prepare, applyRules, eventOf },
        scope,
      );
    }
    return shardedFeed !== null && space.shardingKey !== null
      ? shardedFeed.subscribe(space, after, eventOf, prepare)
      : feed.subscribe(space, after && onlyPosition(after), eventOf, prepare);
  }

  /** Past changes. The rules are tested on each version of a row. Rejects like `readHistory`. */
  history(space: Space, read: HistoryRead): Promise<HistoryPage> {
    const operation = this.#operation;
    const view = new CallerView(space, everyRow, {
      permissions: this.#caller.permissions,
      access: this.#access,
    });
    const scope = this.#scope(() => operation, leaderMode);
    return readHistory(this.#shared.cluster, read, { view, scope, operation });
  }

  /** Makes a query that calls `execute` with a new store whenever what it has read can differ. */
  live<T>(
    request: Omit<LiveRequest<T>, 'execute'>,
    execute: (store: Store, deadlineAt: number) => Promise<T>,
  ): LiveQuery<T> {
    const [shared, caller, access] = [this.#shared, this.#caller, this.#access];
    return new LiveQuery(shared.live, {
      ...request,
      observer: this.#operation.observer,
      execute: (reader, deadlineAt) =>
        execute(new Store({ ...shared, reader }, caller, access, { deadlineAt }), deadlineAt),
    });
  }

  #scope(operationOf: () => Operation, mode: ReadMode): TestScope {
    const { spaces, judge } = this.#shared;
    return { spaces, judge, mode, source: { read: (read) => this.#read(read, operationOf()) } };
  }
}
