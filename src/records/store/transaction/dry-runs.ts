import type { Clock } from '../../../base/clock.js';
import { UnsupportedCodeError } from '../../../replicaset/errors.js';
import { ReadNotRepeatableError, type CodeKind } from '../../model/errors.js';
import type { Space, SpaceField } from '../../model/space.js';
import type { DryRunAnswer, DryRunReply } from '../../protocol/dry-runs.js';
import type { PlacedRead } from '../../query/read.js';
import type { DryRun, WriteStep, WriteTransaction } from '../../query/write.js';
import type { StoredValue } from '../../values/stored-value.js';
import type { IdDrawer } from '../sharded/sharded-writes.js';
import { NewIds } from './new-ids.js';
import { getPresentName, type PendingSteps, type StepChoice } from './pending-steps.js';
import { type OpenRunState, Replays } from './replays.js';

export interface DryRunScope {
  readonly clock: Pick<Clock, 'now'>;
  readonly codeKind: CodeKind;
  /** Resolves to the reply, or to the error for a rejection. Rejects if no leader answers. */
  readonly sendDryRun: (dryRun: DryRun) => Promise<DryRunReply | Error>;
  readonly presetOf: (field: SpaceField) => StoredValue;
  readonly drawRandomId: IdDrawer;
  /** Gets each error that can mean that a step was refused. */
  readonly onFailure: (error: unknown) => void;
  /** Awaited before the steps of a lost open run are replayed. A rejection ends the reads that wait. */
  readonly onLostRun: () => Promise<void>;
}

/** Chooses the steps that a read needs. A choice visits all steps of a space, so none is made while a run is open. */
export type StepChooser = () => StepChoice;

/** Reads that follow the same steps, and share a dry run. */
interface Batch {
  readonly stepCount: number;
  readonly reads: PlacedRead[];
  readonly choosers: StepChooser[];
  readonly answers: Promise<readonly DryRunAnswer[]>;
}

/** Rows below 16 kB are not counted in the size of a reply, which this limit keeps small. */
const maxReadsPerCall = 200;

function createExistingSpaceError(name: string, codeKind: CodeKind): Error {
  const alternative =
    codeKind === 'mutation' ? 'give the mutation a second function' : 'declare readOwnWrites: false';
  return new UnsupportedCodeError(
    `This read depends on an uncommitted write to ${name}. Code cannot see its writes to an existing space, whose triggers would run twice`,
    `read before you write, or ${alternative}`,
  );
}

const listIndexes = (from: number, to: number): readonly number[] =>
  Array.from({ length: to - from }, (_, offset) => from + offset);

function getOpenRunState(reply: DryRunReply | Error | null): OpenRunState {
  // An open run serves no large read, and the loop will probably make that read again.
  if (reply instanceof ReadNotRepeatableError) return 'unsupported';
  if (reply === null || reply instanceof Error) return 'closed';
  if (reply.is_open === undefined) return 'unsupported';
  return reply.is_open ? 'open' : 'closed';
}

/** Makes the dry runs of one transaction. They run one at a time, so that each has the time and the ids of those before it. */
export class DryRuns {
  readonly newIds: NewIds;
  readonly #pending: PendingSteps;
  readonly #scope: DryRunScope;
  readonly #replays = new Replays();
  readonly #startedAt: number;
  /** The steps that no dry run applies, among the first `#classifiedCount`, each with the existing space that it or its parent writes. */
  readonly #omittedSteps = new Map<number, Space>();
  #classifiedCount = 0;
  #queueEnd: Promise<unknown> = Promise.resolve();
  #openBatch: Batch | null = null;
  #nowMs: number | undefined;

  constructor(pending: PendingSteps, scope: DryRunScope) {
    this.#pending = pending;
    this.#scope = scope;
    this.#startedAt = scope.clock.now();
    this.newIds = new NewIds(pending, { drawOnLeader: (spaces) => this.#drawOnLeader(spaces), ...scope });
  }

  /** What the commit must have in common with the dry runs. */
  get fixedValues(): WriteTransaction {
    return { nowMs: this.#nowMs, idIssuers: this.newIds.issuers, openRunId: this.#replays.openRunId };
  }

  /** Returns why the transaction has run out of time, if replays are the cause. */
  explainTimeout(): string | null {
    return this.#replays.explainTimeout(
      this.#pending.steps.length,
      this.#scope.clock.now() - this.#startedAt,
    );
  }

  drawIds(): Promise<void> {
    return this.#enqueue(() => this.newIds.drawAll());
  }

  /** Resolves to the answer that a read has after the chosen steps. */
  async read(read: PlacedRead, choose: StepChooser): Promise<DryRunAnswer> {
    const batch = this.#joinBatch(read.stepCount);
    const position = batch.reads.length;
    batch.reads.push(read);
    batch.choosers.push(choose);
    const answer = (await batch.answers)[position];
    if (answer === undefined) throw new TypeError('A dry run without an answer for each read');
    return answer;
  }

  #enqueue<T>(job: () => Promise<T>): Promise<T> {
    const result = this.#queueEnd.then(job);
    this.#queueEnd = result.catch(() => undefined);
    return result;
  }

  #joinBatch(stepCount: number): Batch {
    if (this.#openBatch?.stepCount === stepCount) return this.#openBatch;
    const answers = this.#enqueue(() => {
      if (this.#openBatch === batch) this.#openBatch = null;
      return this.#answerBatch(batch);
    });
    const batch: Batch = { stepCount, reads: [], choosers: [], answers };
    this.#openBatch = batch;
    return batch;
  }

  async #answerBatch({ stepCount, reads, choosers }: Batch): Promise<readonly DryRunAnswer[]> {
    const answers: DryRunAnswer[] = [];
    // The leader answers only as many reads as fit into its reply.
    while (answers.length < reads.length) {
      const range = [answers.length, answers.length + maxReadsPerCall] as const;
      const nextReads = reads.slice(...range);
      const reply =
        (await this.#tryOpenRun(nextReads, stepCount)) ??
        (await this.#replay(nextReads, { stepCount, choosers: choosers.slice(...range) }));
      answers.push(...reply.answers);
    }
    return answers;
  }

  /** Resolves to null if the reads need a dry run of their own. Only such a dry run decides that a step is refused. */
  async #tryOpenRun(reads: readonly PlacedRead[], stepCount: number): Promise<DryRunReply | null> {
    const openRun = this.#replays.choosePlace(stepCount);
    if (openRun === null) return null;
    const omitted = this.#findOmittedSteps(stepCount);
    if (this.#findNeededExistingSpace(reads, omitted) !== undefined) return null;

    const indexes = listIndexes(openRun.from, stepCount).filter((index) => !omitted.has(index));
    const reply = await this.#sendToOpenRun(indexes, { reads, openRun });
    const state = getOpenRunState(reply);
    this.#replays.noteOpenRun(openRun, state);
    if (reply instanceof ReadNotRepeatableError) return null;
    const followsAllSteps = state === 'open' || openRun.from === 0;
    if (followsAllSteps) return reply instanceof Error ? null : reply;
    // The listener may apply all steps, which would run the triggers of an existing space.
    if (omitted.size === 0) await this.#scope.onLostRun();
    return null;
  }

  /**
   * A run that is already open can draw ids in the same call: for its steps, and for the row that a loop will add next. Resolves to null
   * if the call has used an unusable id.
   */
  async #sendToOpenRun(
    indexes: readonly number[],
    { reads, openRun }: Required<Pick<DryRun, 'reads' | 'openRun'>>,
  ): Promise<DryRunReply | Error | null> {
    const isOpen = openRun.from > 0;
    const lacking = isOpen ? this.newIds.listDrawableWith(indexes) : [];
    if (lacking.length === 0 && openRun.to > 0) await this.newIds.drawAll();
    const expectedSpace = isOpen ? this.newIds.takeExpectedSpace() : null;
    const newIds = lacking.map((index) => this.#pending.at(index).space).concat(expectedSpace ?? []);
    const idPlaces = newIds.length > 0 && { id_places: lacking.map((index) => indexes.indexOf(index)) };

    const reply = await this.#send(indexes, { reads, openRun: { ...idPlaces, ...openRun }, newIds });
    if (reply instanceof Error) return reply;
    const { new_ids: ids, issuer } = reply;
    if (lacking.length > 0) this.newIds.accept(lacking, { ids, issuer });
    if (expectedSpace !== null) this.newIds.keepEarly(expectedSpace, { ids: ids.slice(-1), issuer });
    return lacking.every((index) => this.newIds.issuers.has(index)) ? reply : null;
  }

  async #replay(
    reads: readonly PlacedRead[],
    { stepCount, choosers }: Pick<Batch, 'stepCount' | 'choosers'>,
  ): Promise<DryRunReply> {
    if (stepCount > 0) await this.newIds.drawAll();
    return (await this.#tryChosenSteps(reads, choosers)) ?? this.#runAllSteps(reads, stepCount);
  }

  /** Resolves to null if all steps are needed. A step can be refused only because it lacks another, such as that of a referenced row. */
  async #tryChosenSteps(
    reads: readonly PlacedRead[],
    choosers: readonly StepChooser[],
  ): Promise<DryRunReply | null> {
    const choices = choosers.map((choose) => choose());
    if (!choices.every((choice) => choice !== 'all')) return null;
    const indexes = [...new Set(choices.flat())].toSorted((a, b) => a - b);
    if (indexes.some((index) => this.#findExistingSpace(this.#pending.at(index)) !== undefined)) return null;

    const reply = await this.#send(indexes, { reads });
    if (reply instanceof ReadNotRepeatableError) throw reply;
    return reply instanceof Error ? null : reply;
  }

  async #runAllSteps(reads: readonly PlacedRead[], stepCount: number): Promise<DryRunReply> {
    const omitted = this.#findOmittedSteps(stepCount);
    const neededSpace = this.#findNeededExistingSpace(reads, omitted);
    if (neededSpace !== undefined) throw createExistingSpaceError(neededSpace.name, this.#scope.codeKind);

    const indexes = listIndexes(0, stepCount).filter((index) => !omitted.has(index));
    const reply = await this.#send(indexes, { reads, hasAllSteps: omitted.size === 0 });
    if (!(reply instanceof Error)) return reply;
    if (reply instanceof ReadNotRepeatableError) throw reply;

    // The refused step can have needed an omitted step. If it is invalid anyway, the commit reports that.
    const [existingSpace] = omitted.values();
    const error =
      existingSpace === undefined
        ? reply
        : createExistingSpaceError(existingSpace.name, this.#scope.codeKind);
    this.#scope.onFailure(error);
    throw error;
  }

  #listChangedSpaces(step: WriteStep): readonly Space[] {
    return [step.space, ...this.#pending.listCascadeSpaces(step)];
  }

  #findExistingSpace(step: WriteStep): Space | undefined {
    return this.#listChangedSpaces(step).find(({ isExisting }) => isExisting);
  }

  #findOmittedSteps(stepCount: number): ReadonlyMap<number, Space> {
    for (; this.#classifiedCount < stepCount; this.#classifiedCount += 1) {
      const index = this.#classifiedCount;
      const step = this.#pending.at(index);
      const spaceOfParent = step.parent && this.#omittedSteps.get(index - step.parent.distance);
      const space = spaceOfParent ?? this.#findExistingSpace(step);
      if (space !== undefined) this.#omittedSteps.set(index, space);
    }
    return new Map([...this.#omittedSteps].filter(([index]) => index < stepCount));
  }

  /** Returns the existing space of an omitted step on which one of the reads can depend. */
  #findNeededExistingSpace(
    reads: readonly PlacedRead[],
    omitted: ReadonlyMap<number, Space>,
  ): Space | undefined {
    if (omitted.size === 0) return undefined;
    const readSpaces = reads.flatMap(({ read }) =>
      [read.space].concat(this.#pending.listRelatedSpaces(read)),
    );
    const readNames = new Set(readSpaces.map(getPresentName));
    for (const [index, existingSpace] of omitted) {
      const changedNames = this.#listChangedSpaces(this.#pending.at(index)).map(getPresentName);
      if (changedNames.some((name) => readNames.has(name))) return existingSpace;
    }
    return undefined;
  }

  async #send(
    indexes: readonly number[],
    parts: Pick<DryRun, 'reads' | 'hasAllSteps' | 'openRun'> & Partial<Pick<DryRun, 'newIds'>>,
  ): Promise<DryRunReply | Error> {
    const steps: WriteStep[] = [];
    const idIssuers = new Map<number, string>();
    for (const [place, index] of indexes.entries()) {
      const step = this.#pending.at(index);
      const parent = step.parent && {
        ...step.parent,
        distance: place - indexes.indexOf(index - step.parent.distance),
      };
      steps.push(parent === undefined ? step : { ...step, parent });
      const issuer = this.newIds.issuers.get(index);
      if (issuer !== undefined) idIssuers.set(place, issuer);
    }

    const transaction = { nowMs: this.#nowMs, idIssuers };
    const sentAt = this.#scope.clock.now();
    const reply = await this.#scope.sendDryRun({ steps, transaction, newIds: [], ...parts });
    const isReplay = (parts.openRun?.from ?? 0) === 0;
    if (isReplay) this.#replays.noteReplay(steps.length, this.#scope.clock.now() - sentAt);
    if (!(reply instanceof Error) && steps.length > 0) this.#nowMs = reply.now;
    return reply;
  }

  async #drawOnLeader(spaces: readonly Space[]) {
    const transaction = { idIssuers: new Map() };
    const reply = await this.#scope.sendDryRun({ steps: [], reads: [], transaction, newIds: spaces });
    if (reply instanceof Error) throw reply;
    return { ids: reply.new_ids, issuer: reply.issuer };
  }
}
