import type { Id } from '../model/ids.js';
import type { Row } from '../model/row.js';
import { rulePathOf, type Fields, type Space, type SpaceField } from '../model/space.js';
import type { StoredValue } from '../values/stored-value.js';
import type { RowFilter } from './filter.js';
import type { SeenRead } from './read.js';

/** The limit of steps in a write. They are one transaction, and a larger one would delay other requests. */
export const maxSteps = 100;
/** The same for a `sequence`, which consists of lists of up to `maxSteps`. */
export const maxSequenceSteps = 1000;

/** By the names in the declaration. */
export type FieldValues = Readonly<Record<string, StoredValue>>;

/** What each kind of step needs. If the row does not have the `expected` values, nothing is changed. */
interface Arguments {
  /** In the order of the fields. Without an id, the cluster chooses one. `given`: the values before presets were filled in. */
  add: { readonly values: readonly StoredValue[]; readonly given?: readonly StoredValue[] };
  /** `increment` has amounts that the node adds to the stored values. */
  update: {
    readonly id: Id;
    readonly changes: FieldValues;
    readonly increment?: FieldValues | undefined;
    readonly expected: FieldValues;
  };
  remove: { readonly id: Id; readonly expected: FieldValues };
  /**
   * The `changes` are for the row that has the same values in the unique key `by`. Without one, it is an `add`.
   * Each is null, or the value of its field in `values`.
   */
  upsert: Arguments['add'] & { readonly by: Fields; readonly changes: FieldValues };
}

export type StepKind = keyof Arguments;

/** The row that a child refers to by `field` is that of the step which is `distance` places before it. */
interface Parent {
  readonly distance: number;
  readonly field: SpaceField;
}

/** A change of one row. `path` names its input in errors, such as `input.employees[3]`. */
export type Step<Kind extends StepKind = StepKind> = {
  [K in Kind]: {
    readonly kind: K;
    readonly space: Space;
    readonly path: string;
    readonly parent?: Parent;
  } & Arguments[K];
}[Kind];

/** Steps of one kind, space and parent. In a transaction, `owner` is the response key of their mutation. */
export interface StepList {
  readonly steps: readonly Step[];
  readonly owner?: string;
}

/** Names the input of a field, or with null that of the whole row, by the place of its step. */
export type InputAt = (place: number, field: string | null) => string;

/** Where the steps of a write come from. This decides what identifies a retry. */
export type Origin =
  /** The client has given one row, or a list. The steps have one kind and one space, and identify a retry themselves. */
  | { readonly kind: 'row' | 'list' }
  /** The client has given rows with children, or several mutations. Each list has `size` of the steps. */
  | { readonly kind: 'sequence'; readonly lists: readonly { size: number; owner: string | undefined }[] }
  /** A resolver class has computed them, for one space. They can differ in a retry, which has the same name and `args`. */
  | { readonly kind: 'resolver'; readonly name: string; readonly args: object }
  /** The same for an own operation. If it has failed, there are no steps, and the failure is stored. */
  | { readonly kind: 'operation'; readonly name: string; readonly args: object; readonly hasFailed: boolean };

/** One transaction: its steps are applied in their order, all or none, once for an idempotency key. */
export interface Write {
  readonly origin: Origin;
  /** Those that any attempt can change. */
  readonly spaces: readonly Space[];
  readonly steps: readonly Step[];
  /** Nothing is applied, and no outcome is stored, unless these still have their results. */
  readonly reads?: readonly SeenRead[] | undefined;
  /** Of a batch of an import: it identifies a retry in place of the steps, and the outcome has no rows. */
  readonly digest?: string;
  /** The values of presets by their claims, if the steps do not have them. A retry with other values is refused. */
  readonly presets?: ReadonlyMap<string, StoredValue>;
  /** True to make later generated ids higher than the given ones. Never for a client, which could use up the ids. */
  readonly advancesIds?: boolean;
  /** True if its updates leave the fields with `on_update` as they are. Never for a client. */
  readonly keepsTimes?: boolean;
  /** True to get only a stored outcome. Without one, the write is rejected with KeyUnusedError. */
  readonly isProbe?: boolean;
  /** True to run only the checks, for a write with a `digest`. A write that passes them is rejected with TrialPassedError. */
  readonly isTrial?: boolean;
  /** The default uses the paths of the steps. */
  readonly inputAt?: InputAt;
  /** The `Store` sets it if a written or referenced space has rules. */
  readonly access?: {
    /** By the names of these spaces: the rows that exist for the caller. */
    readonly read: Readonly<Record<string, RowFilter>>;
    /** For each step: what its row must match, before and after. An upsert has one for an update, and one for a new row. */
    readonly write: readonly (readonly RowFilter[])[];
  };
}

/** The outcome of the first attempt at a write. */
export interface Written {
  /** One for each step, but none for a child in a `sequence`; a removed row as it was. Null if the stored outcome is that an own operation has failed. */
  readonly rows: readonly Row[] | null;
  /** The places of the rows that an upsert of a client has added. */
  readonly added: readonly number[];
  readonly bookmark: string;
}

/** No write has used the idempotency key of a probe, or its outcome has expired. The key is still unused. */
export class KeyUnusedError extends Error {}

/** No check has refused a trial. Nothing was stored. */
export class TrialPassedError extends Error {}

export const isComputed = (origin: Origin): origin is Extract<Origin, { name: string }> =>
  origin.kind === 'resolver' || origin.kind === 'operation';

/** The values of the row that a step can add. Null if it needs a stored row. */
export const newRowOf = (step: Step): readonly StoredValue[] | null =>
  'values' in step ? step.values : null;

/** Null if the node completes it. */
export function idOfStep(step: Step): Id {
  if ('id' in step) return step.id;
  const parts = step.space.key.map(({ index }) => step.values[index] ?? null);
  if (parts.includes(null)) return null;
  return parts.length > 1 ? parts : (parts[0] ?? null);
}

/** Makes a step a child of the one at `place` in `earlier`, which it follows. */
export function asChild(
  step: Step,
  { place, field }: { readonly place: number; readonly field: SpaceField },
  earlier: readonly Step[],
): Step {
  const [parent, of] = [{ distance: earlier.length - place, field }, earlier[place]];
  if (step.kind !== 'add' || of === undefined) return { ...step, parent };
  // An id that is known decides on the shard.
  return { ...step, parent, values: step.values.with(field.index, [idOfStep(of)].flat()[0] ?? null) };
}

export function sequenceOf(lists: readonly StepList[]): Write {
  const steps = lists.flatMap((list) => list.steps);
  return {
    origin: {
      kind: 'sequence',
      lists: lists.map((list) => ({ size: list.steps.length, owner: list.owner })),
    },
    spaces: [...new Set(steps.map(({ space }) => space))],
    steps,
  };
}

/** The value that a step stores in a field. Null if it stores none. */
export function newValueOf(step: Step, field: SpaceField): StoredValue {
  if (step.kind === 'update') return step.changes[field.name] ?? null;
  const row = newRowOf(step);
  return row && (row[field.index] ?? field.default);
}

/** The fields that the caller sets in a step: not those with a preset. */
export const givenFieldsOf = (step: Step): readonly SpaceField[] =>
  step.space.fields.filter(
    ({ name, index }) =>
      ('values' in step &&
        ((step.given ?? step.values)[index] != null || step.parent?.field.name === name)) ||
      ('changes' in step && name in step.changes) ||
      ('increment' in step && name in (step.increment ?? {})),
  );

/** The values that presets have filled into the steps, by their claims. */
export function collectPresets(steps: readonly Step[]): ReadonlyMap<string, StoredValue> {
  const presets = new Map<string, StoredValue>();
  for (const step of steps) {
    if (!('given' in step)) continue;
    for (const field of step.space.fields) {
      const isFilled = step.given[field.index] == null && field !== step.parent?.field;
      if (field.preset !== null && isFilled && !presets.has(field.preset))
        presets.set(field.preset, step.values[field.index] ?? null);
    }
  }
  return presets;
}

/** What a step can turn out to be. */
export const ruleKindsOf = (kind: StepKind): readonly Exclude<StepKind, 'upsert'>[] =>
  kind === 'upsert' ? ['update', 'add'] : [kind];

/** The paths of the rules that the row of a step must match, besides `read`: a list for each of its `ruleKindsOf`. */
export const writeRulesOf = (step: Step): readonly (readonly string[])[] =>
  ruleKindsOf(step.kind).map((kind) =>
    [
      rulePathOf(step.space, 'write'),
      rulePathOf(step.space, kind),
      ...givenFieldsOf(step).map(({ writeRule }) => writeRule),
    ].filter((path) => path !== null),
  );
