import type { ClosableGenerator } from '../../closable-generator.js';
import { NotAvailableError } from '../../replicaset/errors.js';
import { attachToShards } from '../../shards/shards.js';
import { privatePermissionsOf, readOf } from '../model/permissions.js';
import type { Row } from '../model/row.js';
import type { Space, SpaceField } from '../model/space.js';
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
import { followDependent } from './changes/dependent-feed.js';
import { ChangeFeed, waitLimitMs, type LogSource } from './changes/feed.js';
import { readHistory, type HistoryPage } from './changes/history.js';
import { changeOf, type RowChange } from './changes/row-change.js';
import { rowMatcherOf, type PrepareRow } from './changes/row-matcher.js';
import { ShardedFeed } from './changes/sharded-feed.js';
import type { AttachSources } from './live/followed-space.js';
import { LiveQuery, type LiveRequest } from './live/live-query.js';
import { LiveScope } from './live/live-scope.js';
import type { Operation } from './operation.js';
import { homeNameOf, Reader, type Cluster } from './reader.js';
import { testRow, type TestScope } from './row-tests.js';
import { ShardedWrites, type IdDrawer } from './sharded/sharded-writes.js';
import { createWriter, type Writer } from './writer.js';

/** What the stores of one declaration have in common. */
interface Shared extends Pick<Cluster, 'spaces' | 'clock'> {
  readonly reader: Pick<Reader, 'read'>;
  readonly cluster: Cluster;
  readonly writer: Writer;
  readonly shardedWrites: ShardedWrites | null;
  readonly feed: ChangeFeed;
  readonly shardedFeed: ShardedFeed | null;
  readonly live: LiveScope;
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
  const shardedWrites = router && new ShardedWrites(router, { spaces, openUnrestricted });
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
    cluster,
    writer: createWriter(cluster, shardedWrites),
    shardedWrites,
    feed,
    shardedFeed,
    live: new LiveScope({ reader, spaces, clock, attachSources, countOthers: () => opened }),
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
    const access = needsAccess ? (known.get(caller) ?? new Access(spaces, caller)) : null;
    if (access !== null) known.set(caller, access);
    return new Store(shared, caller, access, operation);
  };
}

/**
 * The rows as one caller has them during one operation, and the only way to them. Callers share a call to a node only for the
 * reads that their stores pass on, and share anything made from rows only if their stores have the same `key`. A row has all its
 * fields: ask `shows` before you pass one on.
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
    return new Store(this.#shared, caller, new Access(spaces, caller, 'all'), this.#operation);
  }

  /** The filter of the rows that exist for the caller. Throws like `Access`. */
  ruleOf(space: Space): RowFilter {
    return this.#access?.rowsOf(space) ?? everyRow;
  }

  /** Throws like `Access`, and rejects like `Reader.read`. */
  read<Kind extends ReadKind>(read: Read<Kind>): Promise<Results[Kind]> {
    return this.#read(this.#access?.restrictRead(read) ?? read, this.#operation);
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

  /** False if its rule hides a field in this row. Its `permission` is checked by GraphQL. */
  shows(space: Space, field: SpaceField, row: Row, mode = leaderMode): boolean | Promise<boolean> {
    const rule = this.#access?.filterOf(space, field.readRule) ?? everyRow;
    return rule === everyRow || this.matches(space, rule, row, mode);
  }

  /** The fields of a row that `shows` denies. */
  async hiddenIn(space: Space, row: Row): Promise<readonly SpaceField[]> {
    const ruled = space.fields.filter(({ readRule }) => readRule !== null);
    const shown = await Promise.all(ruled.map(async (field) => this.shows(space, field, row)));
    return ruled.filter((_, at) => shown[at] === false);
  }

  /** The value that a new row of the caller gets if none is given. Throws like `Access.presetOf`. */
  presetOf(field: SpaceField): StoredValue {
    return this.#access?.presetOf(field, field.graphqlName) ?? null;
  }

  /** Like `Access.ruleOfStep`. Only the node decides on a write: this and `matches` predict it. */
  ruleOfStep(step: Step, kind: 'add' | 'update'): RowFilter {
    return this.#access?.ruleOfStep(step, kind) ?? everyRow;
  }

  /** Tests a rule on a row, which need not be stored. */
  matches(space: Space, rule: RowFilter, row: Row, mode = leaderMode): boolean | Promise<boolean> {
    const scope = this.#scope(() => this.#operation, mode);
    return testRow(space, rule, row, scope);
  }

  /**
   * A retry with the same key changes nothing, and gets the first outcome. `operation` names the write in the history. Throws like
   * `Access`, and rejects like `Writer`.
   */
  write(given: Write, idempotencyKey: string, operation: string): Promise<Written> {
    const { subject, permissions } = this.#caller;
    const { writer, privatePermissions } = this.#shared;
    const write = this.#access?.restrictWrite(given) ?? given;
    // A replay returns the first rows, and reveals whether its values equal the first ones.
    const isPersonal = this.#access?.isPersonal(write) === true;
    const repeatableBy =
      !isPersonal && privatePermissions.every((each) => permissions.has(each)) ? null : subject;
    return writer(
      write,
      { idempotencyKey, repeatableBy, permissions, author: { subject, operation } },
      this.#operation,
    );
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
    const { prepare, applyRules, rules, ...visible } = this.#viewOf(space, filter, scope);
    const eventOf = (entry: Parameters<typeof changeOf>[0], all?: Positions) => changeOf(entry, visible, all);
    const dependencies = this.#access?.dependenciesOf(space) ?? [];
    if (dependencies.length > 0 && prepare !== undefined && applyRules !== undefined)
      return followDependent(
        feed,
        { space, filter, rules, dependencies, after, prepare, applyRules, eventOf },
        scope,
      );
    return shardedFeed !== null && space.shardingKey !== null
      ? shardedFeed.subscribe(space, after, eventOf, prepare)
      : feed.subscribe(space, after && onlyPosition(after), eventOf, prepare);
  }

  /** Past changes. The rules are tested on each version of a row. Rejects like `readHistory`. */
  history(space: Space, read: HistoryRead): Promise<HistoryPage> {
    const operation = this.#operation;
    const { applyRules, rules, ...visible } = this.#viewOf(
      space,
      everyRow,
      this.#scope(() => operation, leaderMode),
    );
    return readHistory(this.#shared.cluster, read, {
      visible,
      operation,
      prepare: (row) => applyRules?.(row, rules),
    });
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

  /** What a subscriber sees of the rows of a space, once `prepare` has resolved for them. */
  #viewOf(space: Space, filter: RowFilter, scope: TestScope) {
    const { matches, prepare } = rowMatcherOf(space, filter);
    const fields = space.fields.filter(
      ({ permission }) => permission === null || this.#caller.permissions.has(permission),
    );
    const ruleOf = ({ readRule }: SpaceField) => this.#access?.filterOf(space, readRule) ?? everyRow;
    const ruled = fields.filter((field) => ruleOf(field) !== everyRow);
    const rules = [this.ruleOf(space), ...ruled.map(ruleOf)] as const;
    if (rules.every((rule) => rule === everyRow)) return { space, fields, matches, prepare, rules };
    const hidden = new WeakMap<Row, readonly SpaceField[]>();
    const applyRules = async (row: Row, filters: readonly RowFilter[]): Promise<void> => {
      const [exists, ...shown] = await Promise.all(
        filters.map(async (rule) => testRow(space, rule, row, scope)),
      );
      const fieldsToHide = ruled.filter((_, at) => !shown[at]);
      if (exists) hidden.set(row, fieldsToHide);
      else hidden.delete(row);
    };
    const prepareRules: PrepareRow = async (row, testText) => {
      await prepare?.(row, testText);
      await applyRules(row, rules);
    };
    const hiddenIn = (row: Row) => hidden.get(row) ?? null;
    return {
      space,
      fields,
      matches,
      prepare: prepareRules,
      applyRules,
      rules,
      hiddenIn,
      hidesRows: rules[0] !== everyRow,
    };
  }

  #scope(operationOf: () => Operation, mode: ReadMode): TestScope {
    return { spaces: this.#shared.spaces, mode, source: { read: (read) => this.#read(read, operationOf()) } };
  }
}
