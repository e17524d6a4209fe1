import type { ClosableGenerator } from '../../base/closable-generator.js';
import { historyPermission, toReadPermission } from '../model/permissions.js';
import { getRowClass, type Row } from '../model/row.js';
import type { Rule } from '../model/rule.js';
import type { Space, SpaceField } from '../model/space.js';
import type { ChangeLogEntry } from '../protocol/changes.js';
import { type DerivedDefinition, DerivedDefinitions, type Viewpoint } from '../query/derived-definitions.js';
import { hasDerivedFields, mention } from '../query/derived-reads.js';
import { everyRow, hasConditions, intersectFilters, type RowFilter } from '../query/filter.js';
import type { HistoryRead } from '../query/history.js';
import type { Order } from '../query/order.js';
import {
  CursorExpiredError,
  encodeChangesCursor,
  requireSinglePosition,
  ruleTimeName,
  toRuleTimePosition,
  type ChangeLogPosition,
  type ChangeLogPositions,
  type CursorSeal,
  type ProgressListener,
} from '../query/position.js';
import { withOrderFields } from '../query/projection.js';
import { leaderMode, type ReadMode } from '../query/read-mode.js';
import { type Read, type ReadKind, type ReadResults, type SharedMoment } from '../query/read.js';
import {
  lastProbeMs,
  type ProbeWrite,
  type WriteStep,
  type Write,
  type CommittedWrite,
} from '../query/write.js';
import type { StoredValue } from '../values/stored-value.js';
import { Access, bypasses, type Bypass, type StoreCaller } from './access.js';
import { CallerView } from './changes/caller-view.js';
import { followWithRelatedRules } from './changes/dependent-feed.js';
import { feedTimeoutMs } from './changes/feed.js';
import { readHistory, type HistoryPage } from './changes/history.js';
import { toRowChange, type RowChange } from './changes/row-change.js';
import { RuleTimeline } from './changes/rule-timeline.js';
import { followWithSleep, type FeedSubscription } from './changes/sleeping-feed.js';
import { createRowTotals, type RowTotals } from '../query/row-totals.js';
import { GroupBudget } from './group-budget.js';
import { findKeyOwner } from './key-owner.js';
import { type ExternalRead, LiveQuery, type LiveRequest } from './live/live-query.js';
import {
  FieldMask,
  listFinallyHidden,
  maskLike,
  unmaskRow,
  type MaskedRow,
  type MaskedWritten,
} from './masks.js';
import { meterOperation, meterServices } from './metered-reads.js';
import { withoutMoment, type ReadMeter, type StoreOperation } from './operation.js';
import { PrivateFields, type CodeAccess } from './private-fields.js';
import { runAtOneMoment } from './query-moment.js';
import type { StoreCluster } from './reader.js';
import { testRow, type RowTestScope } from './row-tests.js';
import { createStoreServices, type StoreOptions, type StoreServices } from './store-services.js';
import { StoreTransaction, type TransactionOptions } from './transaction/transaction.js';
import { Alarm } from './watches/alarm.js';

/** Creates the services that all stores share, and returns the function that opens a store. */
export function createStores(
  cluster: StoreCluster,
  options: StoreOptions,
): (caller: StoreCaller, operation: StoreOperation) => Store {
  let openedStores = 0;
  const services = createStoreServices(cluster, { ...options, countOpenedStores: () => openedStores });

  // All requests with the same token have the same `StoreCaller` object, so its filters are built once.
  const accessByCaller = new WeakMap<StoreCaller, Access>();
  const getAccess = (caller: StoreCaller): Access => {
    return accessByCaller.getOrInsertComputed(caller, () => new Access(services.accessOptions, caller));
  };

  const needsAccess = cluster.spaces.some(dependsOnClaims);
  return (caller, operation) => {
    openedStores += 1;
    const access = needsAccess ? getAccess(caller) : null;
    return new Store(services, caller, access, operation);
  };
}

/** True if a space has row-level rules, even invalid ones, or a field that a claim fills. */
const dependsOnClaims = ({ hasRules, ruleMistakes, fields }: Space): boolean =>
  hasRules ||
  ruleMistakes.length > 0 ||
  fields.some(({ preset, updateClaim }) => preset !== null || updateClaim !== null);

interface CallerOfStore extends StoreCaller {
  /** Set only for custom code. */
  readonly privateFields?: PrivateFields;
}

/** The lists of one moment also share the time of their rules. Otherwise an export could lack its later rows without an error. */
const accessByMoment = new WeakMap<SharedMoment, Access>();

/**
 * Reads, writes and follows rows for one caller during one operation. It is the only way to rows, so row-level
 * rules are applied in one place, and each returned row is a `MaskedRow`, which lacks the values that rules hide.
 *
 * Reads of different callers are batched only after their rules were added. Anything that is computed from rows
 * may be shared only between callers whose stores have the same `key`.
 */
export class Store {
  readonly #services: StoreServices;
  readonly #caller: CallerOfStore;
  /** The rules of the caller. Null if the declaration has neither rules nor fields that a claim fills. */
  readonly #access: Access | null;
  /** The time of the rules when the store was opened, and so not later than that of any read. */
  readonly #firstRuleTime: number | undefined;
  /** Computes derived fields in a declaration without rules. Null until a read has such a field. */
  #viewpointWithoutRules: Access | null = null;
  readonly #operation: StoreOperation;

  constructor(
    services: StoreServices,
    caller: CallerOfStore,
    access: Access | null,
    operation: StoreOperation,
  ) {
    this.#services = services;
    this.#caller = caller;
    this.#access = access;
    this.#firstRuleTime = this.ruleTime;
    this.#operation = operation;
    operation.subject = caller.subject;
  }

  /** The rules of the caller at the present time. A store can live for hours, as that of a task does. */
  get #currentAccess(): Access | null {
    return this.#access?.current ?? null;
  }

  /** The time at which the rules now treat related rows as expired. Undefined if no rule leads into a space with `expires`. */
  get ruleTime(): number | undefined {
    return this.#currentAccess?.time;
  }

  /** A string that is equal for callers that get the same results at the same `ruleTime`. */
  get key(): string {
    const permissions = this.#services.summarizePermissions(this.#caller.permissions);
    return JSON.stringify([permissions, this.#currentAccess?.key]);
  }

  /** True if the operation has read a large page or row, so that its response can exceed the limit. */
  get hasReadMuch(): boolean {
    return this.#operation.bytes !== undefined;
  }

  /** All permissions that a caller can have. */
  get projectPermissions(): readonly string[] {
    return this.#services.permissions;
  }

  get isSelectOnly(): boolean {
    return this.#services.cluster.isSelectOnly === true;
  }

  /** The fields that are withheld from custom code. Null if it may use all fields, and for the generated API. */
  get privateFields(): PrivateFields | null {
    return this.#caller.privateFields ?? null;
  }

  /** Returns a store of the same caller for another operation, such as one event of a subscription. */
  during(operation: StoreOperation): Store {
    const { observer, moment } = this.#operation;
    return new Store(this.#services, this.#caller, this.#access, { observer, moment, ...operation });
  }

  /**
   * Runs code that only reads, with a store whose reads see one moment, except in select-only mode. Repeats the code if that moment is
   * lost, and settles like the last run. Each run has the whole limits of the operation.
   */
  readAtOneMoment<T>(run: (store: Store) => T | Promise<T>): T | Promise<T> {
    if (this.isSelectOnly) return run(this);
    const { deadlineAt, signal = null, observer } = this.#operation;
    return runAtOneMoment({ clock: this.#services.clock, deadlineAt }, (moment) => {
      const operation = { deadlineAt, signal, observer, moment, groupBudget: new GroupBudget() };
      return run(new Store(this.#services, this.#caller, this.#access, operation));
    });
  }

  /** Returns a store whose deadline is at most `ms` from now. */
  withTimeLimit(ms: number): Store {
    const { deadlineAt } = this.#operation;
    return this.during({
      ...this.#operation,
      deadlineAt: Math.min(deadlineAt, this.#services.clock.now() + ms),
    });
  }

  /** Returns a store whose reads a meter counts, and can stop. */
  withMeter(meter: ReadMeter): Store {
    const services = meterServices(this.#services, meter);
    return new Store(services, this.#caller, this.#access, meterOperation(this.#operation, meter));
  }

  /** Returns the same counters to all custom code of this operation. */
  shareRowTotals(): RowTotals {
    this.#operation.rowTotals ??= createRowTotals();
    return this.#operation.rowTotals;
  }

  /** Begins a transaction, and returns it with a store whose reads belong to it, including those that evaluate field rules. */
  begin(options: TransactionOptions): { readonly transaction: StoreTransaction; readonly store: Store } {
    const transaction = new StoreTransaction(options, {
      services: this.#services,
      access: this.#access,
      permissions: this.#caller.permissions,
      // Each run has the whole limit of bytes, if it can be repeated.
      operation: options.isSerializable || options.readsOwnWrites ? { ...this.#operation } : this.#operation,
    });
    return { transaction, store: this.during(Object.assign({ transaction }, this.#operation)) };
  }

  /** Returns a store whose reads see the latest rows in a query, and cause no conflict in serializable code. */
  withoutIsolation(): Store {
    return this.during({ ...this.#operation, isUnchecked: true, moment: undefined });
  }

  /** Returns a store that bypasses the rules of all spaces, or of some. Its errors can reach the caller, so they still name no hidden row. */
  withAllRows(bypass: Bypass = 'all'): Store {
    const access = this.#currentAccess;
    if (access === null) return this;

    // An error names a row only if the caller has the read permission for its space. So the new store drops that permission
    // for each bypassed space in which a rule hides rows. The remaining rules still see all permissions.
    const { spaces, accessOptions } = this.#services;
    const { permissions } = this.#caller;
    const isLimitedByRule = (permission: string) =>
      spaces.some(
        (space) =>
          permission === toReadPermission(space.name) &&
          bypasses(bypass, space) &&
          access.getReadFilter(space) !== everyRow,
      );
    const hasPermission = (permission: string) => permissions.has(permission) && !isLimitedByRule(permission);

    const caller = { ...this.#caller, permissions: { has: hasPermission } };
    return new Store(
      this.#services,
      caller,
      new Access(accessOptions, this.#caller, bypass),
      this.#operation,
    );
  }

  /** Returns the store for custom code, which bypasses the rules of some spaces, and guards the private fields of the others. */
  forCustomCode({ bypass, onRefusal }: CodeAccess): Store {
    const store = bypass === 'all' || bypass.length > 0 ? this.withAllRows(bypass) : this;
    const { spaces } = this.#services;
    const { permissions } = this.#caller;
    const privateFields = PrivateFields.of({ spaces, permissions, bypass, onRefusal });
    if (privateFields === null) return store;
    return new Store(this.#services, { privateFields, ...store.#caller }, store.#access, this.#operation);
  }

  /** Returns the filter of the rows that the caller can see. Throws if the rules of the space are invalid. */
  ruleOf(space: Space): RowFilter {
    return this.#currentAccess?.getReadFilter(space) ?? everyRow;
  }

  /** Returns the stamp of the caller's read rules, and the secret, which belong into each cursor of changes. */
  getCursorSeal(space: Space): CursorSeal {
    return {
      stamp: this.#currentAccess?.getRuleStamp(space) ?? new Map(),
      secret: this.#services.cursorKeys.secret,
    };
  }

  /** Makes the cursor of changes for the positions of a page. Rejects like `CursorKeys.load`. */
  async issueCursor(space: Space, position: ChangeLogPosition | ChangeLogPositions): Promise<string> {
    await this.#services.cursorKeys.load(space);
    const seal = this.getCursorSeal(space);
    const time = this.#firstRuleTime;
    if (time === undefined || 'number' in position || this.#currentAccess?.dependsOnTime(space) !== true)
      return encodeChangesCursor(space, position, seal);
    return encodeChangesCursor(space, new Map(position).set(ruleTimeName, toRuleTimePosition(time)), seal);
  }

  /**
   * Resolves when a subscription after a cursor may begin, and its cursors can be signed. Rejects like `CursorKeys.waitForKey`, and with
   * CursorExpiredError for a constructed cursor, unless the caller may read the history anyway.
   */
  async admitCursor(space: Space, cursor: string | null, signal: AbortSignal): Promise<void> {
    const { cursorKeys } = this.#services;
    const needsSignature = cursor !== null && !this.#caller.permissions.has(historyPermission);
    if (!needsSignature) return cursorKeys.waitForKey(space, signal);
    if (!(await cursorKeys.isIssued(space, cursor, signal))) throw new CursorExpiredError();
    return undefined;
  }

  /**
   * Reads the rows that the caller can see. Fields with a rule have no value until `reveal` is called. Throws like
   * `Access.restrictRead` and `PrivateFields.assertRead`, and rejects like `Reader.read`.
   */
  read<Kind extends ReadKind>(read: Read<Kind>): Promise<ReadResults<MaskedRow>[Kind]>;
  read(requested: Read): Promise<ReadResults[ReadKind]> {
    this.#caller.privateFields?.assertRead(requested);
    const read = this.completeRead(requested);
    // Counts and groups have no rows to mask, and `restrictRead` has masked or refused any use of a hidden field.
    const isPlain = read.kind === 'count' || read.kind === 'groups' || !this.hasFieldRules(read.space);
    if (isPlain) return this.#readUnmasked(read, this.#operation);

    const mask = this.#getFieldMask(read.space);
    if (read.kind === 'row')
      return this.#readUnmasked(read, this.#operation).then((row) => row && mask.withhold(row));
    return this.#readUnmasked(read, this.#operation).then((page) => ({
      ...page,
      rows: page.rows.map((row) => mask.withhold(row)),
    }));
  }

  /** Returns a read as the nodes get it: with the caller's rules, and with the fields that these need. Throws like `Access.restrictRead`. */
  completeRead(requested: Read): Read {
    const access = this.#chooseAccess(requested);
    if (access === null) return this.#withViewpoint(requested, null);
    const read: Read = this.#withViewpoint(access.restrictRead(requested), access);
    if (read.kind === 'count' || read.kind === 'groups' || !this.hasFieldRules(read.space)) return read;

    // A masked field of the order spares `reveal` its reads.
    const withOrder = read.kind === 'page' && read.viewpoint ? withOrderFields(read) : read;
    return access.getFieldMask(read.space).withRuleFields(withOrder);
  }

  #chooseAccess({ sharedMoment }: Read): Access | null {
    const access = this.#currentAccess;
    if (sharedMoment === undefined || access?.time === undefined) return access;
    return accessByMoment.getOrInsert(sharedMoment, access);
  }

  #withViewpoint(read: Read, access: Access | null): Read {
    if (!hasDerivedFields(read, this.#services.spaces)) return read;
    return Object.assign({}, read, { viewpoint: access ?? this.#getViewpointWithoutRules() });
  }

  #getViewpointWithoutRules(): Viewpoint {
    this.#viewpointWithoutRules ??= new Access(this.#services.accessOptions, this.#caller);
    return this.#viewpointWithoutRules;
  }

  /** Returns how the nodes compute the derived and masked ones of these fields for this caller. */
  defineDerived(space: Space, fields: readonly SpaceField[]): readonly DerivedDefinition[] {
    const definitions = new DerivedDefinitions(this.#currentAccess ?? this.#getViewpointWithoutRules());
    for (const field of fields) definitions.add(space, field);
    return definitions.list;
  }

  /** Returns the order that a read of this caller must have, and by which its cursors are made. Throws like `Access.maskOrder`. */
  maskOrder(space: Space, order: Order): Order {
    return space.isRestricted && this.#currentAccess !== null
      ? this.#currentAccess.maskOrder(space, order)
      : order;
  }

  #readUnmasked<Kind extends ReadKind>(
    read: Read<Kind>,
    operation: StoreOperation,
  ): Promise<ReadResults[Kind]> {
    const { transaction, isUnchecked } = operation;
    if (transaction === undefined) return this.#services.reader.read(read, operation);
    return isUnchecked === true ? transaction.readUnchecked(read) : transaction.read(read);
  }

  /** True if a rule can hide a field of the space from the caller. */
  hasFieldRules(space: Space): boolean {
    return space.isRestricted && this.#currentAccess !== null && this.#getFieldMask(space).rules.size > 0;
  }

  /**
   * Masks a row that custom code has made. If it is a copy of a revealed row, it hides the same fields as that
   * `original`.
   */
  mask(space: Space, row: Row, original?: MaskedRow): MaskedRow {
    return original === undefined ? this.#getFieldMask(space).withhold(row) : maskLike(space, row, original);
  }

  /** Returns what a stored result keeps of a row. Its values must reach a caller only through `maskAgain`. */
  unmaskForRetries(
    space: Space,
    row: Row,
  ): { readonly unmasked: Row; readonly hiddenFields: readonly SpaceField[] } {
    return { unmasked: unmaskRow(row), hiddenFields: listFinallyHidden(space, row) };
  }

  /** Masks a row of a stored result. The fields that were `hidden` stay so, because custom code can have changed what their rules test. */
  maskAgain(space: Space, row: Row, hidden: readonly SpaceField[]): MaskedRow {
    return this.#getFieldMask(space).withhold(row, hidden);
  }

  /**
   * Evaluates the rules of `fields`, and returns the row with the values that the caller may see. `Row.hides`
   * tells which fields stay hidden. Returns a promise only if a node must be asked.
   */
  reveal(
    space: Space,
    row: MaskedRow,
    { fields = space.fields, mode = leaderMode }: { fields?: readonly SpaceField[]; mode?: ReadMode } = {},
  ): MaskedRow | Promise<MaskedRow> {
    return this.#getFieldMask(space).reveal(row, fields, (rule, stored) =>
      this.matches(space, rule, stored, mode),
    );
  }

  /** Reveals fields in many rows concurrently, so that the related rows which their rules need are read in batches. */
  async revealAll(
    space: Space,
    rows: readonly MaskedRow[],
    fields: readonly SpaceField[] = space.fields,
  ): Promise<readonly MaskedRow[]> {
    if (fields.every(({ readRule }) => readRule === null)) return rows;
    return Promise.all(rows.map(async (row) => this.reveal(space, row, { fields })));
  }

  #getFieldMask(space: Space): FieldMask {
    return this.#currentAccess?.getFieldMask(space) ?? new FieldMask(space, null);
  }

  /**
   * Returns the value that a new row takes from the caller's token if the field is omitted, or null.
   * @throws BadInputError
   */
  presetOf(field: SpaceField): StoredValue {
    return this.#currentAccess?.getPreset(field, field.graphqlName) ?? null;
  }

  /** Returns the values of all presets of these spaces, by their claims. Throws like `presetOf`. */
  collectPresets(spaces: readonly Space[]): ReadonlyMap<string, StoredValue> {
    const fields = spaces.flatMap((space) => space.fields);
    return new Map(
      fields.flatMap((field) => (field.preset === null ? [] : [[field.preset, this.presetOf(field)]])),
    );
  }

  /** Lists the filters of all row-level rules that can apply to a step. */
  listRulesOfStep(step: WriteStep): readonly RowFilter[] {
    return this.#currentAccess?.listStepFilters(step) ?? [];
  }

  /** Returns the filter of the rows in which a rule matches for the caller. */
  toRuleFilter(space: Space, rule: Rule): RowFilter {
    return this.#currentAccess?.toRuleFilter(space, rule) ?? everyRow;
  }

  /** True if a row, which need not be stored, matches a rule. Returns a promise only if a node must be asked. */
  matches(space: Space, rule: RowFilter, row: Row, mode = leaderMode): boolean | Promise<boolean> {
    // The moment of another shard can be older than the row, and so older than a loss of access.
    const hasShards = this.#services.cluster.router !== null;
    const operation = hasShards ? withoutMoment(this.#operation) : this.#operation;
    const scope = this.#createRuleScope(() => operation, mode);
    return testRow(space, rule, unmaskRow(row), scope);
  }

  /**
   * Applies a write as one transaction. A retry with the same key changes nothing, and gets the result of the first attempt.
   * `operation` names the write in the history. Throws like `Access`, and rejects like `Writer`.
   */
  write(requested: Write, idempotencyKey: string, operation: string): Promise<MaskedWritten>;
  write(requested: Write, idempotencyKey: string, operation: string): Promise<CommittedWrite> {
    const { subject, permissions, skipsTasks } = this.#caller;
    const { writer, spaces } = this.#services;
    const write = this.#currentAccess?.restrictWrite(requested) ?? requested;
    const { subject: repeatableBy, issuer } = findKeyOwner(this.#caller, write);
    const sent = issuer === undefined ? write : Object.assign({ issuer }, write);

    const author = {
      subject,
      operation,
      skipsTasks,
      declarationHash: spaces[0]?.declarationHash,
    };
    const attempt = { idempotencyKey, repeatableBy, permissions, author };
    const writing = writer(sent, attempt, this.#operation);
    return this.#currentAccess === null ? writing : writing.then((written) => this.#maskWritten(written));
  }

  /** For a mutation that gives up: resolves to the outcome of an earlier attempt, or to null if no reachable leader returns one. */
  async findStored(
    probe: ProbeWrite,
    idempotencyKey: string,
    operation: string,
  ): Promise<MaskedWritten | null> {
    const { cluster, clock } = this.#services;
    if (cluster.router === null && cluster.home.view.leader === null) return null;
    const store = this.during({ ...this.#operation, deadlineAt: clock.now() + lastProbeMs });
    try {
      return await store.write(
        { ...probe, presets: this.collectPresets(probe.spaces) },
        idempotencyKey,
        operation,
      );
    } catch {
      // The mutation reports why it has given up.
      return null;
    }
  }

  #maskWritten(written: CommittedWrite): CommittedWrite {
    const withhold = (row: Row): Row => {
      const space = this.#services.spacesWithFieldRules.find(
        (candidate) => row instanceof getRowClass(candidate),
      );
      return space === undefined ? row : this.#getFieldMask(space).withhold(row);
    };
    return { ...written, rows: written.rows?.map(withhold) ?? null };
  }

  /**
   * Subscribes to the changes of matching rows after a position, or from now on if `after` is null. The
   * subscription outlives the operation. Throws like `ChangeFeed.subscribe`.
   */
  follow(
    space: Space,
    filter: RowFilter,
    {
      after,
      progress,
    }: { after: ChangeLogPosition | ChangeLogPositions | null; progress?: ProgressListener | undefined },
  ): ClosableGenerator<RowChange> {
    const { feed, shardedFeed, clock, watcher, spaces, cursorKeys } = this.#services;
    const { subject } = this.#caller;
    const scope = this.#createRuleScope(
      () => ({ subject, deadlineAt: clock.now() + feedTimeoutMs }),
      leaderMode,
    );
    const view = new CallerView(space, filter, {
      permissions: this.#caller.permissions,
      access: this.#currentAccess,
    });
    // Evaluates the filter and the rules on a changed row before it becomes an event.
    const timeline = this.#createRuleTimeline(space);
    const prepare = view.createPreparer(scope, () => timeline?.latest.rules ?? view.rules);
    const onProgress = (getPosition: () => ChangeLogPosition | ChangeLogPositions) =>
      progress?.notePosition(() =>
        encodeChangesCursor(space, getPosition(), { stamp: view.ruleStamp, secret: cursorKeys.secret }),
      );
    const onPosition = (position: ChangeLogPosition | ChangeLogPositions) => onProgress(() => position);
    const toEvent = (entry: ChangeLogEntry, positions?: ChangeLogPositions) => {
      const event = toRowChange(entry, view, { positions, secret: cursorKeys.secret });
      if (event === null) onPosition(positions ?? entry);
      else progress?.noteEvent(event.cursor);
      return event;
    };

    const [rowRule, ...fieldRules] = view.rules;
    const seenRows = intersectFilters([filter, rowRule]);
    const { observer } = this.#operation;
    const createAlarm = () => {
      const watchedRows = intersectFilters([seenRows, mention(...fieldRules)]);
      return new Alarm({ watcher, spaces, space, filter: watchedRows, observer });
    };

    // If rules read other spaces, a change in those spaces can also show or hide rows.
    const dependencies = this.#currentAccess?.listRuleDependencies(space) ?? [];
    if (dependencies.length > 0 && prepare !== undefined) {
      const applyRules = (row: Row, rules: readonly RowFilter[]) => view.applyRules(row, rules, scope);
      const { rules } = view;
      return followWithRelatedRules(
        feed,
        {
          space,
          filter,
          rules,
          timeline,
          dependencies,
          after,
          prepare,
          applyRules,
          toEvent,
          onProgress,
          createAlarm,
        },
        scope,
      );
    }

    const hooks = { prepare, onStart: onPosition };
    const subscribe: FeedSubscription<RowChange>['subscribe'] = (position, convert) =>
      shardedFeed !== null && space.shardingKey !== null
        ? shardedFeed.subscribe(space, position, convert, hooks)
        : feed.subscribe(space, position && requireSinglePosition(position), convert, hooks);
    if (!hasConditions(seenRows)) return subscribe(after, toEvent);
    return followWithSleep({ subscribe, after, toEvent, onProgress, createAlarm });
  }

  /** Returns null if the passing of time cannot alter what the caller sees of a space. */
  #createRuleTimeline(space: Space): RuleTimeline | null {
    const access = this.#currentAccess;
    const { ruleClock } = this.#services.accessOptions;
    if (ruleClock === undefined || access?.dependsOnTime(space) !== true) return null;
    return new RuleTimeline(space, { access, ruleClock });
  }

  /** Reads past changes. The rules are evaluated on each version of a row. Rejects like `readHistory`. */
  history(space: Space, read: HistoryRead): Promise<HistoryPage> {
    const operation = this.#operation;
    const view = new CallerView(space, everyRow, {
      permissions: this.#caller.permissions,
      access: this.#currentAccess,
    });
    const scope = this.#createRuleScope(() => operation, leaderMode);
    return readHistory(this.#services.cluster, read, { view, scope, operation });
  }

  /** Reads a value that no declared space has. A live query runs again when that value changes. */
  readExternal<T>(external: ExternalRead<T>): Promise<T> {
    return this.#services.readExternal?.(external) ?? external.read();
  }

  /**
   * Creates a live query, which calls `execute` with a new store whenever the rows that it has read may have
   * changed.
   */
  live<T>(
    request: Omit<LiveRequest<T>, 'execute'>,
    execute: (store: Store, deadlineAt: number) => Promise<T>,
  ): LiveQuery<T> {
    // The query outlives this operation, so its callback must not keep `this` alive.
    const services = this.#services;
    const caller = this.#caller;
    const access = this.#access;
    return new LiveQuery(services.live, {
      ...request,
      observer: this.#operation.observer,
      execute: (reader, deadlineAt, readExternal) => {
        // All reads of a run have the same time.
        const accessOfRun = access?.current ?? null;
        const store = new Store({ ...services, reader, readExternal }, caller, accessOfRun, { deadlineAt });
        return execute(store, deadlineAt);
      },
    });
  }

  /** Creates the context in which rules are evaluated. Its reads of related rows are not restricted by rules. */
  #createRuleScope(getOperation: () => StoreOperation, mode: ReadMode): RowTestScope {
    const { spaces, judge } = this.#services;
    return { spaces, judge, mode, source: { read: (read) => this.#readUnmasked(read, getOperation()) } };
  }
}
