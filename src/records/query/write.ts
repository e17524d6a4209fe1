import { isTakenFromParent } from '../model/constraints.js';
import type { CodeKind } from '../model/errors.js';
import type { Id } from '../model/ids.js';
import { listFieldUpdateRulePaths } from '../model/implied-rules.js';
import { isNow } from '../model/initial-values.js';
import type { Row } from '../model/row.js';
import type { UpdateCase } from '../model/rule.js';
import { findRulePath, type NonEmptyFields, type Space, type SpaceField } from '../model/space.js';
import type { StoredValue } from '../values/stored-value.js';
import type { FieldSet } from './field-use.js';
import type { RowFilter } from './filter.js';
import type { PlacedRead, SeenRead } from './read.js';
import type { NewTask, TaskCompletion } from './tasks.js';

/*
 * A `Write` describes one transaction as plain data: a list of steps, each of which changes one row of a space. The Tarantool nodes store
 * its "outcome", the written rows or the rejection, under an idempotency key, and return that outcome for a retry.
 */

/** The maximum number of steps in a write. A larger transaction would delay other requests. */
export const maxSteps = 100;
/** The higher limit for custom operations, and for a write that joins several lists of up to `maxSteps` steps (the origin `sequence`). */
export const maxSequenceSteps = 1000;

/** How long a mutation that gives up waits for a stored outcome, even after its deadline. */
export const lastProbeMs = 800;

/** Values by the declared names of their fields. */
export type FieldValues = Readonly<Record<string, StoredValue>>;

/** What each kind of step needs. If the row does not have the `expected` values, nothing is changed. */
interface ArgumentsByKind {
  /** Adds a new row. */
  add: {
    /** The values in the order of the fields. If the id is null, the cluster generates it. */
    readonly values: readonly StoredValue[];
    /** The values before presets and initial values were filled in. If absent, `values` is what the caller gave. */
    readonly given?: readonly StoredValue[];
  };
  /** `increment` has amounts that the node adds to the stored values. */
  update: {
    readonly id: Id;
    readonly changes: FieldValues;
    readonly increment?: FieldValues | undefined;
    readonly expected: FieldValues;
  };
  remove: { readonly id: Id; readonly expected: FieldValues };
  /**
   * Applies `changes` to the row that has the same values in the unique key `by`, or adds a row if no such row exists.
   * Each change is null, or equals the value of its field in `values`, unless `updateOnly` names the field.
   */
  upsert: ArgumentsByKind['add'] & {
    readonly by: NonEmptyFields;
    readonly changes: FieldValues;
    readonly updateOnly?: readonly string[];
    /** The fields whose `values` are only for a new row. `changes` lacks them, so their rules do not apply to a stored row. */
    readonly addOnly?: readonly SpaceField[];
  };
}

export type StepKind = keyof ArgumentsByKind;

/** Links the step of a child row to the earlier step of the row that the child refers to. */
interface ParentLink {
  /** The index of the child's step minus the index of the parent's step. */
  readonly distance: number;
  /** The child's foreign key to the parent. */
  readonly field: SpaceField;
}

/** A change of one row. `path` names its input in errors, such as `input.employees[3]`. */
export type WriteStep<Kind extends StepKind = StepKind> = {
  [K in Kind]: {
    readonly kind: K;
    readonly space: Space;
    readonly path: string;
    readonly parent?: ParentLink;
  } & ArgumentsByKind[K];
}[Kind];

/**
 * Steps with the same kind, space and parent. In a transaction of several mutations, `owner` is the name or alias of
 * their mutation.
 */
export interface StepList {
  readonly steps: readonly WriteStep[];
  readonly owner?: string;
}

/** Returns the input path that errors name for a field of a step. A null `field` stands for the whole row. */
export type InputPathResolver = (stepIndex: number, field: string | null) => string;

/** Where the steps of a write come from. This decides what identifies a retry. */
export type WriteOrigin =
  /** The client has given one row, or a list. The steps have one kind and one space. A retry must have the same steps. */
  | { readonly kind: 'row' | 'list' }
  /** The client has given rows with children, or several mutations. Each list has `size` of the steps. */
  | { readonly kind: 'sequence'; readonly lists: readonly { size: number; owner: string | undefined }[] }
  /**
   * Custom code has computed the steps. They can differ in a retry, which has the same name and `args`. If the operation has failed, no
   * step takes effect, and the failure is stored.
   */
  | { readonly kind: 'operation'; readonly name: string; readonly args: object; readonly hasFailed: boolean };

export type ComputedOrigin = Extract<WriteOrigin, { name: string }>;

/** Ids by the name of their space. True stands for all rows. */
export type ReadRowIds = Readonly<Record<string, readonly Id[] | true>>;

/** What custom code has seen of its own writes before the commit: store/transaction/transaction.ts. */
export interface WriteTransaction {
  /** The time of all timestamps, in milliseconds since 1970. By default, the current time of the leader. */
  readonly nowMs?: number | undefined;
  /** For each step whose id a leader has drawn, by its index: which leader that was. */
  readonly idIssuers: ReadonlyMap<number, string>;
  /** The rows that a result or a response can quote, besides the written rows. */
  readonly readRows?: ReadRowIds;
  /** The open dry run that the leader can now close. */
  readonly openRunId?: string | undefined;
}

/** A call of a dry run that stays open: write/open_runs.lua. `from` and `to` count the pending steps before and after the call. */
export interface OpenRunPlace {
  readonly id: string;
  readonly from: number;
  readonly to: number;
  /** For the first ids that the call draws, the steps of the call that get them. */
  readonly id_places?: readonly number[];
}

export interface DryRun {
  readonly openRun?: OpenRunPlace;
  readonly steps: readonly WriteStep[];
  /** True if no earlier step is left out, so that a refusal of a step is final. */
  readonly hasAllSteps?: boolean;
  readonly reads: readonly PlacedRead[];
  readonly transaction: WriteTransaction;
  readonly newIds: readonly Space[];
}

/** What updates store in a field with `on_update: { claim }`. The space and the field have their declared names. */
export interface AuthorValue {
  readonly space: string;
  readonly field: string;
  readonly value: StoredValue;
}

/** What all modes have. The steps are applied in their order, all or none. */
export interface WriteSteps {
  readonly origin: WriteOrigin;
  /** The spaces that any attempt at this write can change. */
  readonly spaces: readonly Space[];
  readonly steps: readonly WriteStep[];
}

/** Tells the author of custom code which step was refused, and what to do. */
export interface StepLocator {
  /** Decides what an error advises. */
  readonly codeKind?: CodeKind;
  /** Names the inputs in errors. The default uses the paths of the steps. */
  readonly inputAt?: InputPathResolver;
  /** Gets the error for a step that the leader has refused, and returns the error to throw. */
  readonly onRefusal?: (stepIndex: number, error: Error) => Error;
}

/** Commits the steps that a client has given to generated mutations. */
export interface ClientWrite extends WriteSteps {
  readonly mode: 'client';
}

/** What a call that has met contention does with the contended rows, so that the gateways can take turns: write/turns.lua. */
export interface LeaderTurn {
  readonly gatewayId: string;
  /** By the key of the read: `toReadRowsKey`. */
  readonly claims: ReadonlyMap<string, { readonly uses: FieldSet; readonly changes: FieldSet }>;
  /** True if the call has lost in spite of a turn. Its next turn then keeps writes of any kind from the rows that it has read. */
  readonly holdsRows: boolean;
  /** How long other gateways wait for the next commit of this call, if the leader refuses this commit. */
  readonly durationMs: number;
}

/** Commits the steps that code has computed. */
export interface CodeWrite extends WriteSteps, StepLocator {
  readonly mode: 'code';
  readonly origin: ComputedOrigin;
  /** The reads that the write depends on. If a result has changed, nothing is applied, and no outcome is stored. */
  readonly reads: readonly SeenRead[];
  readonly turn?: LeaderTurn | undefined;
  /** Called if the leader has verified the reads. It does not for a retry, or for a write that is refused before its transaction. */
  readonly onVerified?: () => void;
  /** Set for custom code that sees its own writes. */
  readonly transaction?: WriteTransaction;
  /** The tasks that exist if and only if this write commits. */
  readonly enqueued?: readonly NewTask[];
  /** The attempt at a task that has made this write, and that this write completes. */
  readonly completes?: TaskCompletion;
  readonly replay?: Replay;
  /** True if updates leave the fields with `on_update` unchanged. Only for tasks. */
  readonly keepsTimes?: boolean;
  /** The value of each preset by its claim. The default is `collectPresets(steps)`. A retry with other values is refused. */
  readonly presets?: ReadonlyMap<string, StoredValue>;
}

/** What the node stores for retries. Code that has thrown an error has no `encoded` value. */
export type Replay =
  /** The result of a mutation, in place of its rows. */
  | { readonly kind: 'result'; readonly encoded: string | undefined }
  /** The response of a route. */
  | { readonly kind: 'response'; readonly encoded: string | undefined; readonly isPublic: boolean };

/** Applies nothing, and fetches the outcome of an earlier attempt. Without an outcome, checks the reads, and fails with KeyUnusedError. */
export interface ProbeWrite extends Omit<CodeWrite, 'mode'> {
  readonly mode: 'probe';
}

/** Applies the steps of custom code, answers the `reads`, draws an id for each of `newIds`, and rolls back. */
export interface DryRunWrite
  extends WriteSteps, StepLocator, Omit<DryRun, 'hasAllSteps'>, Pick<CodeWrite, 'keepsTimes'> {
  readonly mode: 'dryRun';
  readonly origin: ComputedOrigin;
  /** Where the dry run begins, with sharding. */
  readonly bucket: number | undefined;
}

/** Commits a batch of an import. Its outcome is stored without rows. */
export interface ImportWrite extends WriteSteps {
  readonly mode: 'import';
  /** The hash of the batch, which identifies a retry in place of the steps. */
  readonly digest: string;
  /** True to move the id generator past the ids that the steps give. Never for a client's import, which could use up all ids. */
  readonly advancesIds: boolean;
  /** True if updates leave the fields with `on_update` unchanged. Never for a client's import. */
  readonly keepsTimes: boolean;
  /** True if an update that changes no value keeps the authors of its row. Never for a client's import. */
  readonly keepsUnchangedAuthors: boolean;
  /** True if `transitions` do not apply. Never for a client's import. */
  readonly skipsTransitions: boolean;
  /** True if updates may replace the placeholders that an import has stored in immutable references between its own rows. */
  readonly completesReferences: boolean;
}

/** Runs only the checks of a batch of an import. If they pass, fails with TrialPassedError. */
export interface TrialWrite extends WriteSteps, Pick<ImportWrite, 'skipsTransitions'> {
  readonly mode: 'trial';
}

/** The caller's access rules as filters. */
export interface WriteAccess {
  /** The rows that the caller can see, by the name of their space. */
  readonly read: Readonly<Record<string, RowFilter>>;
  /** For each step, the filter that its row must match before and after the change. An upsert has two: for an update, and for a new row. */
  readonly write: readonly (readonly RowFilter[])[];
  /** For each step, the cases of which its update must match one. Empty unless the rule `update` has `before` or `after`. */
  readonly cases: readonly (readonly UpdateCase<RowFilter>[])[];
}

/** What the `Store` adds to a write for its caller. */
interface CallerParts {
  /** Set for the spaces in which the write can update rows. A retry can have other values. */
  readonly authors?: readonly AuthorValue[];
  /** Set if a written or referenced space has rules. */
  readonly access?: WriteAccess;
  /** The issuer of the caller's token; for a public route, a hash of the request's credentials. A retry with another value is refused. */
  readonly issuer?: string;
}

/** One request with the operation `write`. */
export type Write = (ClientWrite | CodeWrite | ProbeWrite | DryRunWrite | ImportWrite | TrialWrite) &
  CallerParts;

/** The outcome of the first attempt at a write. */
export interface CommittedWrite {
  /**
   * The row of each step, except for the children in a `sequence`. A removed row has its last values. Null if the
   * stored outcome is the failure of a custom operation.
   */
  readonly rows: readonly Row[] | null;
  /** The indexes of the rows that a client's upsert has added and not updated. */
  readonly added: readonly number[];
  /** A token by which a later read can demand to include this write. */
  readonly bookmark: string;
  /** The `result` that the first attempt has stored, if any. */
  readonly result?: string | undefined;
  /** The `response` that the first attempt has stored, if any. */
  readonly response?: string | undefined;
  /** How many of `completes.batchRows` a rule has refused. */
  readonly refusedRows?: number | undefined;
}

/** A probe has found no outcome: its idempotency key is unused, or the outcome has expired. */
export class KeyUnusedError extends Error {}

/** A trial has passed all checks. Nothing was stored. */
export class TrialPassedError extends Error {}

/** True if custom code has computed the steps, so that they can differ in a retry. */
export const isComputed = (origin: WriteOrigin): origin is ComputedOrigin => origin.kind === 'operation';

export const getReads = (write: Write): readonly PlacedRead[] => ('reads' in write ? write.reads : []);

export const getWriteCodeKind = (write: Write): CodeKind | undefined =>
  'codeKind' in write ? write.codeKind : undefined;

export const getReplay = (write: Write): Replay | undefined => ('replay' in write ? write.replay : undefined);

export const getCompletion = (write: Write): TaskCompletion | undefined =>
  write.mode === 'code' ? write.completes : undefined;

export const hasReadsAfterSteps = (write: Write): boolean =>
  getReads(write).some(({ stepCount }) => stepCount > 0);

/** Returns the values of the row that an add or an upsert can create. Null for an update or a removal. */
export const getNewRowValues = (step: WriteStep): readonly StoredValue[] | null =>
  'values' in step ? step.values : null;

/** Returns the id of a step's row. Null if the node has yet to fill in a part of the id. */
export function getStepRowId(step: WriteStep): Id {
  if ('id' in step) return step.id;
  const parts = step.space.key.map(({ index }) => step.values[index] ?? null);
  if (parts.includes(null)) return null;
  return parts.length > 1 ? parts : (parts[0] ?? null);
}

/**
 * Returns a copy of a step that is the child of `earlierSteps[place]` by the foreign key `field`. The caller must
 * append the result directly after `earlierSteps`.
 */
export function linkToParent(
  step: WriteStep,
  { place, field }: { readonly place: number; readonly field: SpaceField },
  earlierSteps: readonly WriteStep[],
): WriteStep {
  const parent = { distance: earlierSteps.length - place, field };
  const parentStep = earlierSteps[place];
  if (step.kind !== 'add' || parentStep === undefined) return { ...step, parent };

  // If the parent's id is already known, it is filled in now, because this foreign key can determine the shard of the child.
  const parentIdParts = [getStepRowId(parentStep)].flat();
  const withParentId = (values: readonly StoredValue[]) => values.with(field.index, parentIdParts[0] ?? null);
  const linked = { ...step, parent, values: withParentId(step.values) };
  return step.given === undefined ? linked : { ...linked, given: withParentId(step.given) };
}

/** Joins lists of steps into one write. */
export function createSequenceWrite(lists: readonly StepList[]): ClientWrite {
  const steps = lists.flatMap((list) => list.steps);
  return {
    mode: 'client',
    origin: {
      kind: 'sequence',
      lists: lists.map((list) => ({ size: list.steps.length, owner: list.owner })),
    },
    spaces: [...new Set(steps.map(({ space }) => space))],
    steps,
  };
}

/** Returns the value that a step stores in a field. Null if it stores no value there, or the leader's time. */
export function getNewValue(step: WriteStep, field: SpaceField): StoredValue {
  if (step.kind === 'update') return step.changes[field.name] ?? null;
  const row = getNewRowValues(step);
  if (row === null || isNow(row[field.index], field)) return null;
  return row[field.index] ?? field.default;
}

function isSetByCaller(step: WriteStep, field: SpaceField): boolean {
  const { name, index, initial } = field;
  if ('values' in step) {
    const givenValues = step.given ?? step.values;
    const comesFromParent =
      step.parent?.field.name === name || isTakenFromParent(step.space, field, step.parent?.field);
    const declinesDefault = initial !== null && step.values[index] === null;
    if (givenValues[index] != null || comesFromParent || declinesDefault) return true;
  }
  if ('changes' in step && name in step.changes) return true;
  return 'increment' in step && name in (step.increment ?? {});
}

/** Returns the fields that the caller sets in a step. Fields that a preset has filled do not count. */
export const listGivenFields = (step: WriteStep): readonly SpaceField[] =>
  step.space.fields.filter((field) => isSetByCaller(step, field));

/** The values that presets have filled into the steps, by their claims. */
export function collectPresets(steps: readonly WriteStep[]): ReadonlyMap<string, StoredValue> {
  const presets = new Map<string, StoredValue>();
  for (const step of steps) {
    if (!('given' in step)) continue;
    for (const field of step.space.fields) {
      const claim = field.preset;
      if (claim === null || presets.has(claim)) continue;
      const isFilledByPreset = step.given[field.index] == null && field !== step.parent?.field;
      if (isFilledByPreset) presets.set(claim, step.values[field.index] ?? null);
    }
  }
  return presets;
}

/** Returns the kinds of access rules that can apply to a step. An upsert turns out to be an update or an add. */
export const listRuleKinds = (kind: StepKind): readonly Exclude<StepKind, 'upsert'>[] =>
  kind === 'upsert' ? ['update', 'add'] : [kind];

/** Returns the paths of the rules for giving a field in a step of this kind. An upsert can be an add, which ignores `update`. */
export function listFieldRulePaths(field: SpaceField, kind: StepKind): readonly string[] {
  if (kind === 'update') return listFieldUpdateRulePaths(field);
  return field.writeRule === null ? [] : [field.writeRule];
}

/** Like `listFieldRulePaths`, for a field that a step gives. For an upsert, `kind` tells whether it updates or adds its row. */
export function listGivenFieldRulePaths(
  step: WriteStep,
  field: SpaceField,
  kind: StepKind,
): readonly string[] {
  if (step.kind !== 'upsert' || kind !== 'update') return listFieldRulePaths(field, kind);
  if (step.addOnly?.includes(field) === true) return [];
  // The key only finds the stored row, and is never updated.
  return listFieldRulePaths(field, step.by.includes(field) ? 'upsert' : 'update');
}

/**
 * Returns the config.yaml paths of the rules that a step's row must match, besides `read`: one list for each kind in
 * `listRuleKinds`.
 */
export function listWriteRulePaths(step: WriteStep): readonly (readonly string[])[] {
  const givenFields = listGivenFields(step);
  return listRuleKinds(step.kind).map((kind) => {
    const fieldRules = givenFields.flatMap((field) => listGivenFieldRulePaths(step, field, kind));
    const paths = [findRulePath(step.space, 'write'), findRulePath(step.space, kind), ...fieldRules];
    return paths.filter((path) => path !== null);
  });
}
