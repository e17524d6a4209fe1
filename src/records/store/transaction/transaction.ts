import type { Id } from '../../model/ids.js';
import { listPermissionsToReveal, toReadPermission, type Permissions } from '../../model/permissions.js';
import { readRowId, Row } from '../../model/row.js';
import { hasSerialIds, type Space } from '../../model/space.js';
import { buildDerivedKeys } from '../../protocol/reads.js';
import { digestReadResult, parseRowsAndRecordDigests } from '../../protocol/repeated-reads.js';
import { FieldUse, type FieldSet } from '../../query/field-use.js';
import { everyRow } from '../../query/filter.js';
import { leaderMode, repeatableMode } from '../../query/read-mode.js';
import {
  createRowRead,
  selectsNoRows,
  type PlacedRead,
  type PredictedRow,
  type Read,
  type ReadKind,
  type ReadLog,
  type ReadResults,
  type SeenRead,
  toPageRead,
  toRowKey,
} from '../../query/read.js';
import type { CodeWrite, DryRun, DryRunWrite, StepLocator, WriteStep } from '../../query/write.js';
import { WriteSize } from '../../query/write-size.js';
import type { Access } from '../access.js';
import { completeGroups } from '../groups.js';
import { skipRows } from '../offsets.js';
import { beginAggregation, chargeResponseBytes, type StoreOperation } from '../operation.js';
import { testRow } from '../row-tests.js';
import type { GrowingWrite, IdDrawer } from '../sharded/sharded-writes.js';
import type { StoreServices } from '../store-services.js';
import { DryRuns, type StepChooser } from './dry-runs.js';
import { expectsRefusal } from './expected-refusals.js';
import { isUpsertBySecondaryKey, PendingSteps } from './pending-steps.js';
import { predictValues } from './predicted-values.js';
import { ReadAhead } from './read-ahead.js';
import type { ReadPatterns } from '../../query/read-patterns.js';
import { ReadRows } from './read-rows.js';
import { findUpsertedRow } from './upserted-rows.js';

/*
 * The transaction of one run of custom code. The gateway has all its state, so it survives the loss of a node.
 *
 * 1. Each write of the code becomes a pending step.
 * 2. A read that no pending step can affect (pending-steps.ts) is an ordinary read. Any other read is a dry run (dry-runs.ts): the
 *    leader applies steps, reads, and rolls back. So only the leader knows what a step does. In a loop, the leader keeps a dry run open,
 *    as a cache of the steps so far (replays.ts).
 * 3. Dry runs fix the time and the generated ids (new-ids.ts) for the rest of the run.
 * 4. The commit has the steps, and the logged reads at their places between the steps. If a read now has another result, or an id is
 *    taken, the leader refuses the commit, and the code runs again.
 *
 * A serializable transaction logs all reads. Any other logs its dry runs, because they show what it will store.
 * A dry run can see the unconfirmed writes of other clients. If a failover undoes them, the code runs again.
 * For code that does not see its own writes, every read has its place before the first step.
 */

export interface TransactionOptions extends Required<StepLocator> {
  /** The spaces that the code can change. */
  readonly spaces: readonly Space[];
  readonly log: ReadLog;
  /** The arguments of the call, and what earlier calls of its operation have read for theirs. */
  readonly args: object;
  readonly readPatterns: ReadPatterns;
  readonly isSerializable: boolean;
  readonly readsOwnWrites: boolean;
  /** True if updates leave the fields with `on_update` unchanged. */
  readonly keepsTimes?: boolean;
  readonly start: GrowingWrite['start'];
  /** Called when another transaction can have changed what a loop has read. A rejection fails the transaction. */
  readonly verifyReads?: (() => Promise<void>) | undefined;
  /** Called if code that does not see its own writes reads rows that it has written. Its error fails the read. */
  readonly onStaleRead: (space: Space) => void;
}

interface TransactionScope {
  readonly services: StoreServices;
  readonly access: Access | null;
  readonly permissions: Permissions;
  readonly operation: StoreOperation;
}

/** The logged result of a read whose dry run has refused a step. No answer of a node equals it. */
const refusedResult = 'refused';

export class StoreTransaction {
  /** Picks a random id that keeps the transaction on one shard. */
  readonly drawRandomId: IdDrawer;
  readonly #options: TransactionOptions;
  readonly #scope: TransactionScope;
  readonly #pending: PendingSteps;
  readonly #dryRuns: DryRuns;
  readonly #readRows = new ReadRows();
  readonly #size = new WriteSize();
  /** The results of `resolveId`, by the index of their step. */
  readonly #ids = new Map<number, Promise<Id>>();
  readonly #readAhead: ReadAhead | null;
  #failure: { readonly error: unknown } | null = null;

  constructor(options: TransactionOptions, scope: TransactionScope) {
    const { shardedWrites, spaces } = scope.services;
    this.#options = options;
    this.#scope = scope;
    this.#readAhead = options.isSerializable ? this.#createReadAhead() : null;
    this.#pending = new PendingSteps(spaces);
    this.drawRandomId = shardedWrites?.createIdDrawer(this.#placement) ?? ((_space, draw) => draw());
    this.#dryRuns = new DryRuns(this.#pending, {
      clock: scope.services.clock,
      codeKind: options.codeKind,
      sendDryRun: (dryRun) => this.#sendDryRun(dryRun),
      presetOf: (field) => scope.access?.getPreset(field, field.graphqlName) ?? null,
      drawRandomId: this.drawRandomId,
      onFailure: (error) => this.fail(error),
      onLostRun: () => this.#verifyReads(),
    });
  }

  async #verifyReads(): Promise<void> {
    try {
      await this.#options.verifyReads?.();
    } catch (error) {
      this.fail(error);
      throw error;
    }
  }

  #createReadAhead(): ReadAhead {
    const { log, args, readPatterns } = this.#options;
    const { services, operation } = this.#scope;
    return new ReadAhead({
      log,
      args,
      // A wrong prediction would make the code wait for a shard that it does not need.
      patterns: services.shardedWrites ? null : readPatterns,
      // With the copy, a row that is read twice counts once for the limit of bytes.
      readStored: (read) => services.reader.read(read, { ...operation }),
      drawId: (space) => this.#dryRuns.newIds.drawEarly(space),
    });
  }

  get steps(): readonly WriteStep[] {
    return this.#pending.steps;
  }

  /** The first refusal of a write. The transaction must then not commit, even if the code has caught the error. */
  get failure(): { readonly error: unknown } | null {
    return this.#failure;
  }

  fail(error: unknown): void {
    this.#failure ??= { error };
  }

  /** To be called when the code has returned. */
  noteSuccess(): void {
    this.#readAhead?.noteSuccess();
  }

  /** Throws like `WriteSize`. Throws like `Access.restrictWrite` if the code sees its own writes; otherwise the commit does. */
  addStep(step: WriteStep): void {
    if (this.#options.readsOwnWrites) this.#scope.access?.current.checkStep(step);
    this.#size.addStep(step);
    this.#dryRuns.newIds.addStep(step);
  }

  /** Resolves to the id of the row that a step adds or upserts. Null if the leader completes a key of several fields. */
  resolveId(index: number): Promise<Id> {
    return this.#ids.getOrInsertComputed(index, () => this.#findOrDrawId(index));
  }

  async #findOrDrawId(index: number): Promise<Id> {
    const { newIds } = this.#dryRuns;
    const step = this.#pending.at(index);
    const isUpsert = isUpsertBySecondaryKey(step);
    const foundId = isUpsert ? await this.#findUpsertedRow(step, index) : null;
    if (foundId !== null) {
      newIds.cancel(index);
    } else if (newIds.findId(step) === null) {
      if (hasSerialIds(step.space)) this.#readAhead?.noteNewId(step.space);
      await this.#dryRuns.drawIds();
    }

    const id = foundId ?? newIds.findId(this.#pending.at(index));
    if (isUpsert && id !== null) this.#pending.noteRow(index, id);
    return id;
  }

  /** Returns why the code has run out of time, if its dry runs are the cause. */
  explainTimeout(): string | null {
    return this.#dryRuns.explainTimeout();
  }

  /** True if the caller may learn the position of a step. The code can have chosen or sorted its rows by values that are hidden. */
  mayRevealPositions(): boolean {
    const spaces = [...new Set(this.steps.map(({ space }) => space))];
    const needed = spaces.flatMap(({ name, fields }) => [
      toReadPermission(name),
      ...listPermissionsToReveal(fields),
    ]);
    return needed.every((permission) => this.#scope.permissions.has(permission));
  }

  /** Returns what the steps so far can change in the result of a read. */
  findChangedFields({ read, use }: SeenRead): FieldSet {
    const ids = read.kind === 'row' ? [read.id] : (use?.rows ?? []).map((row) => readRowId(read.space, row));
    return this.#pending.findChangedFields(read, ids);
  }

  /** Returns what the steps so far make of the rows of a read. Leaves out a row that was read after its first step. */
  predictRows({ read, stepCount, use }: SeenRead): readonly PredictedRow[] {
    const { space } = read;
    const predicted: PredictedRow[] = [];
    if (use === undefined || !this.#pending.canChangeSpace(space, this.steps.length)) return predicted;
    for (const row of use.rows) {
      const id = readRowId(space, row);
      const indexes = this.#pending.listStepsOfRow(space, id, this.steps.length);
      if (indexes.some((index) => index < stepCount)) continue;
      const steps = indexes.map((index) => this.#pending.at(index));
      const values = predictValues(row, steps);
      if (values.size === 0) continue;
      predicted.push({
        key: toRowKey(space, id),
        values,
        expectsRefusal: expectsRefusal(space, row, values),
      });
    }
    return predicted;
  }

  /** Returns the parts of the write that commits this transaction. */
  toWrite(): Pick<CodeWrite, 'spaces' | 'steps' | 'reads' | 'transaction' | keyof StepLocator> {
    const { spaces, log, codeKind, inputAt, onRefusal, readsOwnWrites } = this.#options;
    // The lists are copies, because a failed function can still run.
    const reads = log.reads.toSorted((a, b) => a.stepCount - b.stepCount);
    const write = { spaces, codeKind, inputAt, onRefusal, reads, steps: [...this.steps] };
    if (!readsOwnWrites) return write;
    const { nowMs, idIssuers, openRunId } = this.#dryRuns.fixedValues;
    const transaction = { nowMs, openRunId, idIssuers: new Map(idIssuers), readRows: this.#readRows.list() };
    return Object.assign(write, { transaction });
  }

  /** Serves a read that already has the rule of the caller. The read follows all steps so far. */
  read<Kind extends ReadKind>(read: Read<Kind>): Promise<ReadResults[Kind]>;
  read(read: Read): Promise<ReadResults[ReadKind]> {
    const stepCount = this.steps.length;
    const serve = () => this.#serve(read, stepCount);
    return this.#readAhead === null ? serve() : this.#readAhead.track(read, serve);
  }

  /** Like `read`, but logs nothing for the commit, unless the steps can change the result: the code then sees what it will store. */
  readUnchecked<Kind extends ReadKind>(read: Read<Kind>): Promise<ReadResults[Kind]>;
  async readUnchecked(read: Read): Promise<ReadResults[ReadKind]> {
    if (this.#failure !== null || this.#canStepsChange(read, this.steps.length)) return this.read(read);
    const { services, operation } = this.#scope;
    const result = await services.reader.read(read, operation);
    this.#readRows.add(read, result);
    return result;
  }

  #canStepsChange(read: Read, stepCount: number): boolean {
    const pending = this.#pending;
    if (pending.canChangeRelatedRows(read, stepCount)) return true;
    const isPlainRow = read.kind === 'row' && read.viewpoint === undefined;
    if (isPlainRow) return pending.chooseForRow(read.space, read.id, stepCount) !== null;
    return pending.canChangeSpace(read.space, stepCount);
  }

  async #serve(read: Read, stepCount: number): Promise<ReadResults[ReadKind]> {
    if (this.#options.readsOwnWrites) {
      if (this.#failure !== null) throw this.#failure.error;
      const result = await this.#readAfter(read, stepCount);
      this.#readRows.add(read, result);
      return result;
    }

    const result = await this.#readAfter(read, 0);
    if (stepCount > 0 && this.#isStale(read, result, stepCount)) this.#options.onStaleRead(read.space);
    return result;
  }

  #isStale(read: Read, result: ReadResults[ReadKind], stepCount: number): boolean {
    const isWritten = (id: Id) => this.#pending.listStepsOfRow(read.space, id, stepCount).length > 0;
    if (read.kind === 'row') return isWritten(read.id);
    if (this.#pending.canChangeList(read, stepCount)) return true;
    const rows = typeof result === 'object' && result !== null && 'rows' in result ? result.rows : [];
    return rows.some((row) => isWritten(readRowId(read.space, row)));
  }

  #readAfter<Kind extends ReadKind>(read: Read<Kind>, stepCount: number): Promise<ReadResults[Kind]>;
  async #readAfter(read: Read, stepCount: number): Promise<ReadResults[ReadKind]> {
    if (selectsNoRows(read)) return this.#readStored(read);
    await this.#options.log.before(read);
    if (read.kind === 'row') return this.#readRow(read, stepCount);
    if (read.kind === 'page') return this.#readPage(read, stepCount);

    if (this.#pending.canChangeList(read, stepCount))
      return this.#readInDryRun({ read, stepCount }, () => this.#pending.chooseForList(read, stepCount));
    if (read.kind === 'count')
      return this.#logIfSerializable({ read, stepCount }, await this.#readStored(read));
    // Only groups from a single call have a digest.
    return this.#options.isSerializable
      ? this.#readInDryRun({ read, stepCount }, () => [])
      : this.#readStored(read);
  }

  async #readRow(read: Read<'row'>, stepCount: number): Promise<Row | null> {
    if (read.viewpoint !== undefined) {
      // In a transaction, a node computes derived fields only for a page.
      const { rows } = await this.#readPage(toPageRead(read), stepCount);
      return rows[0] ?? null;
    }

    const { space, id, rule = everyRow } = read;
    const choice = this.#pending.chooseForRow(space, id, stepCount);
    if (choice === null && !this.#pending.canChangeRelatedRows(read, stepCount))
      return this.#logIfSerializable({ read, stepCount }, await this.#readUnwrittenRow(read));

    if (choice !== null && rule === everyRow) return this.#readInDryRun({ read, stepCount }, () => choice);

    // The rule makes reads of its own, each of which depends on fewer steps, and can go to another shard.
    const row = await this.#readRow(createRowRead(space, id, leaderMode), stepCount);
    if (row === null) return null;
    const { spaces, judge } = this.#scope.services;
    const isVisible = await testRow(space, rule, row, {
      spaces,
      judge,
      mode: leaderMode,
      source: { read: (related) => this.#readAfter(related, stepCount) },
    });
    return isVisible ? row : null;
  }

  async #readUnwrittenRow(read: Read<'row'>): Promise<Row | null> {
    const stored = await this.#readStored(read);
    if (stored === null) return null;
    const [row = stored] = await this.#receiveRows(read, [stored]);
    return row;
  }

  /** Returns the rows that the code gets in place of stored rows. Derived values cannot be predicted. */
  #receiveRows({ space, viewpoint }: Read, stored: readonly Row[]): Promise<readonly Row[]> | readonly Row[] {
    const { log, isSerializable } = this.#options;
    if (!isSerializable || viewpoint !== undefined || stored.length === 0) return stored;
    return log.afterRows?.(space, stored) ?? stored;
  }

  async #readPage(read: Read<'page'>, stepCount: number): Promise<ReadResults['page']> {
    const { space, offset } = read;
    const needsDryRun = this.#pending.canChangeList(read, stepCount);
    if (offset !== undefined && (needsDryRun || this.#options.isSerializable))
      return skipRows(read, (fromStart) => this.#readPage(fromStart, stepCount), {});
    if (needsDryRun)
      return this.#readInDryRun({ read, stepCount }, () => this.#pending.chooseForList(read, stepCount));

    const page = await this.#readStored(read);
    const received = await this.#receiveRows(read, page.rows);
    const hasWrites = this.#pending.canChangeSpace(space, stepCount);
    const rows = hasWrites ? await this.#replaceWrittenRows(space, received, stepCount) : received;
    return this.#logIfSerializable({ read, stepCount }, { ...page, rows });
  }

  async #replaceWrittenRows(
    space: Space,
    stored: readonly Row[],
    stepCount: number,
  ): Promise<readonly Row[]> {
    const reading = stored.map(async (row) => {
      const id = readRowId(space, row);
      const isWritten = this.#pending.listStepsOfRow(space, id, stepCount).length > 0;
      return isWritten ? this.#readRow(createRowRead(space, id, leaderMode), stepCount) : row;
    });
    const rows = await Promise.all(reading);
    return rows.filter((row) => row !== null);
  }

  #readStored<Kind extends ReadKind>(read: Read<Kind>): Promise<ReadResults[Kind]>;
  #readStored(read: Read): Promise<ReadResults[ReadKind]> {
    const { services, operation } = this.#scope;
    const sent = this.#options.isSerializable ? { ...read, mode: repeatableMode } : read;
    const readNow = () => services.reader.read(sent, operation);
    return this.#readAhead?.takeOrRead(read, readNow) ?? readNow();
  }

  #logIfSerializable<Result extends ReadResults['row' | 'page' | 'count']>(
    placed: PlacedRead,
    result: Result,
  ): Result {
    if (!this.#options.isSerializable) return result;
    return this.#log({ result: digestReadResult(result), ...placed }, result);
  }

  /** Logs a read for the commit. Returns its result, with rows that record the use of their fields. */
  #log<Result extends ReadResults['row' | 'page' | 'count']>(seen: SeenRead, result: Result): Result;
  #log(seen: SeenRead, result: ReadResults['row' | 'page' | 'count']): ReadResults[ReadKind] {
    const { reads } = this.#options.log;
    if (result === null || typeof result === 'number') {
      reads.push(seen);
      return result;
    }
    const use = new FieldUse(seen.read.space, result instanceof Row ? [result] : result.rows);
    reads.push({ use, ...seen });
    return result instanceof Row ? (use.observedRows[0] ?? null) : { ...result, rows: use.observedRows };
  }

  #readInDryRun<Kind extends ReadKind>(
    placed: PlacedRead & { readonly read: { readonly kind: Kind } },
    choose: StepChooser,
  ): Promise<ReadResults[Kind]>;
  async #readInDryRun(placed: PlacedRead, choose: StepChooser): Promise<ReadResults[ReadKind]> {
    const { read } = placed;
    const { operation } = this.#scope;
    const answer = await this.#dryRuns.read(placed, choose);
    operation.observer?.reportExamined(read.space.name, answer.examined);
    const sizeError = chargeResponseBytes(operation, answer.bytes);
    if (sizeError !== null) throw sizeError;

    const seen = { ...placed, result: answer.result };
    if (read.kind === 'count') return this.#log(seen, Number(answer.result));
    if (read.kind === 'groups') {
      this.#options.log.reads.push(seen);
      return completeGroups(read.grouping, answer.groups, beginAggregation(operation));
    }
    const rows = parseRowsAndRecordDigests(read.space, answer, buildDerivedKeys(read).select);
    return this.#log(
      seen,
      read.kind === 'row' ? (rows[0] ?? null) : { rows, answeredBy: null, position: null },
    );
  }

  #findUpsertedRow(step: WriteStep<'upsert'>, index: number): Promise<Id> {
    return findUpsertedRow(step, index, {
      pending: this.#pending,
      newIds: this.#dryRuns.newIds,
      getRule: (space) => (space.hasRules ? this.#scope.access?.current.getReadFilter(space) : undefined),
      readAfter: (read, stepCount) => this.#readAfter(read, stepCount),
      resolveId: (earlier) => this.resolveId(earlier),
      requireResult: (seen) => {
        if (!this.#options.isSerializable) this.#options.log.reads.push(seen);
      },
    });
  }

  get #placement(): GrowingWrite {
    const { spaces, log, start } = this.#options;
    return { spaces, start, steps: this.steps, reads: log.reads };
  }

  /**
   * A dry run does not verify the earlier reads, so it can refuse a step for values that the code has not seen. With these entries,
   * the commit either refuses the step too, or finds a changed read, and the code runs again.
   */
  #logRefusedReads(reads: readonly PlacedRead[]): void {
    const { log, isSerializable } = this.#options;
    if (!isSerializable) return;
    for (const placed of reads) log.reads.push({ ...placed, result: refusedResult });
  }

  #sendDryRun({ hasAllSteps, ...parts }: DryRun) {
    const { services, access, permissions, operation } = this.#scope;
    const { spaces, codeKind, inputAt, keepsTimes = false } = this.#options;
    const onRefusal = (stepIndex: number, error: Error): Error => {
      this.#logRefusedReads(parts.reads);
      return this.#options.onRefusal(stepIndex, error);
    };
    const write: DryRunWrite = {
      mode: 'dryRun',
      ...parts,
      origin: { kind: 'operation', name: '', args: {}, hasFailed: false },
      spaces,
      codeKind,
      inputAt,
      keepsTimes,
      ...(hasAllSteps && { onRefusal }),
      bucket: services.shardedWrites?.chooseBucket(this.#placement),
    };
    return services.sendDryRun(access?.current.restrictWrite(write) ?? write, permissions, operation);
  }
}
