import type { Id } from '../model/ids.js';
import type { Row } from '../model/row.js';
import { rulePathOf, type Space, type SpaceField } from '../model/space.js';
import type { StoredValue } from '../values/stored-value.js';
import type { RowFilter } from './filter.js';

/** The limit of steps in a write. They are one transaction, and a larger one would delay other requests. */
export const maxSteps = 100;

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
}

export type StepKind = keyof Arguments;

/** A change of one row. `path` names its input in errors, such as `input.employees[3]`. */
export type Step<Kind extends StepKind = StepKind> = {
  [K in Kind]: { readonly kind: K; readonly space: Space; readonly path: string } & Arguments[K];
}[Kind];

/** Names the input of a field, or with null that of the whole row, by the place of its step. */
export type InputAt = (place: number, field: string | null) => string;

/** Where the steps of a write come from. This decides what identifies a retry. */
export type Origin =
  /** The client has given one row, or a list. The steps have one kind and one space, and identify a retry themselves. */
  | { readonly kind: 'row' | 'list' }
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
  /** The default uses the paths of the steps. */
  readonly inputAt?: InputAt;
  /** The `Store` sets it if a written or referenced space has rules. */
  readonly access?: {
    /** By the names of these spaces: the rows that exist for the caller. */
    readonly read: Readonly<Record<string, RowFilter>>;
    /** For each step: what its row must match, before and after. */
    readonly write: readonly RowFilter[];
  };
}

/** The outcome of the first attempt at a write. */
export interface Written {
  /** One for each step; a removed row as it was. Null if the stored outcome is that an own operation has failed. */
  readonly rows: readonly Row[] | null;
  readonly bookmark: string;
}

export const isComputed = (origin: Origin): origin is Extract<Origin, { name: string }> =>
  origin.kind === 'resolver' || origin.kind === 'operation';

/** The values of the row that a step can add. Null if it needs a stored row. */
export const newRowOf = (step: Step): readonly StoredValue[] | null =>
  step.kind === 'add' ? step.values : null;

/** Null if the node completes it. */
export function idOfStep(step: Step): Id {
  if ('id' in step) return step.id;
  const parts = step.space.key.map(({ index }) => step.values[index] ?? null);
  if (parts.includes(null)) return null;
  return parts.length > 1 ? parts : (parts[0] ?? null);
}

/** The value that a step stores in a field. Null if it stores none. */
export function newValueOf(step: Step, field: SpaceField): StoredValue {
  if (step.kind === 'update') return step.changes[field.name] ?? null;
  const row = newRowOf(step);
  return row && (row[field.index] ?? field.default);
}

/** The fields that the caller sets in a step: not those with a preset. */
export const givenFieldsOf = (step: Step): readonly SpaceField[] =>
  step.space.fields.filter(({ name, index }) =>
    step.kind === 'add'
      ? (step.given ?? step.values)[index] != null
      : step.kind === 'update' && (name in step.changes || name in (step.increment ?? {})),
  );

/** The paths of the rules that the row of a step must match, besides `read`. */
export const writeRulesOf = (step: Step): readonly string[] =>
  [
    rulePathOf(step.space, 'write'),
    rulePathOf(step.space, step.kind),
    ...givenFieldsOf(step).map(({ writeRule }) => writeRule),
  ].filter((path) => path !== null);
