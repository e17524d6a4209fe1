import {
  getNewRowValues,
  type WriteStep,
  type StepKind,
  type WriteSteps,
  type ClientWrite,
  type CodeWrite,
  type DryRunWrite,
  type ProbeWrite,
} from '../query/write.js';
import type { StoredValue } from '../values/stored-value.js';

/*
 * Encodes the steps of a write (one step changes one row) as the `operation` and the `arguments` of a write.
 * A node stores a fingerprint of the request to recognize a retry, and a retry can reach a gateway or a node of
 * another version. So the encoding of a released kind of write must never change.
 */

interface EncodedOperation {
  /** Null for a batch that can write several spaces. */
  readonly space?: string | null;
  readonly operation: string;
  readonly arguments: object;
  /** Set for child rows, whose `field` refers to the row of the step with the index `place`. */
  readonly parent?: { readonly place: number; readonly field: string };
}

export interface EncodedWrite extends EncodedOperation {
  /** Identifies a retry if the steps can differ between attempts. Null if `arguments` identify the retry. */
  readonly identity: string | null;
  /** Tells the node to leave the written rows out of the reply that it stores for retries. */
  readonly omits_rows?: true;
  /**
   * The operation as the client has given it, before presets were filled in. The node computes the fingerprint from this operation, as
   * stored fingerprints require. The node compares the presets separately.
   */
  given?: EncodedOperation;
}

/** Encodes a batch of an import. `identity` identifies a retry in place of the steps. */
export const encodeImportSteps = (write: WriteSteps, identity: string): EncodedWrite => ({
  ...encodeClientSteps(write),
  identity,
  omits_rows: true,
});

/** Encodes the steps of a custom operation. */
export function encodeComputedSteps(write: CodeWrite | ProbeWrite | DryRunWrite): EncodedWrite {
  const { origin, spaces, steps } = write;
  const spaceNames = spaces.map(({ name }) => name);
  const identity = JSON.stringify([origin.name, [origin.args, spaceNames]]);
  if (write.transaction !== undefined) {
    const operations = steps.map((step, index) => withParent(encodeStep(step), step, index));
    return { space: null, ...encodeBatch(operations), identity };
  }
  // The failure of a custom operation is stored too, for retries. It is encoded as one empty batch in place of the steps.
  const batches = origin.hasFailed ? [encodeBatch([])] : encodeStepsInSlots(steps, spaceNames);
  return { space: null, ...encodeBatch(batches), identity };
}

/**
 * Encodes each step as a batch with one slot for each space, in which only the slot of the step's space is filled.
 *
 * The slots let the gateway tell the space of each returned row. A reply does not name spaces. The steps cannot tell them
 * either, because a retry can have other steps than the first attempt, whose stored reply it gets. But a reply is nested like
 * its request, so each row comes back in the slot of its space.
 */
function encodeStepsInSlots(steps: readonly WriteStep[], spaceNames: readonly string[]): EncodedOperation[] {
  return steps.map((step, stepIndex) => {
    const operation = withParent(encodeStep(step), step, stepIndex);
    const slots = spaceNames.map((name) => (name === step.space.name ? operation : encodeBatch([])));
    return encodeBatch(slots);
  });
}

export function encodeClientWrite(write: ClientWrite): EncodedWrite {
  const encoded: EncodedWrite = Object.assign(encodeClientSteps(write), { identity: null });
  // A step that presets were applied to keeps the client's original values in `given`.
  const hasPresets = write.steps.some((step) => 'given' in step);
  if (hasPresets) encoded.given = encodeClientSteps({ ...write, steps: write.steps.map(withoutPresets) });
  return encoded;
}

const withoutPresets = (step: WriteStep): WriteStep =>
  'values' in step ? { ...step, values: step.given ?? step.values } : step;

/** Encodes steps that come directly from a client's input: one row, a list of rows, or a sequence of lists. */
function encodeClientSteps({ origin, steps }: WriteSteps): EncodedOperation {
  if (origin.kind === 'row' && steps[0] !== undefined) return encodeStep(steps[0]);
  if (origin.kind !== 'sequence') return encodeList(steps, 0);

  const writes: EncodedOperation[] = [];
  let start = 0;
  for (const { size } of origin.lists) {
    writes.push(encodeList(steps.slice(start, start + size), start));
    start += size;
  }
  return { operation: 'sequence', arguments: { writes } };
}

/** Encodes steps that have the same kind, space and parent as one operation. */
function encodeList(steps: readonly WriteStep[], firstStepIndex: number): EncodedOperation {
  const [first] = steps;
  if (first === undefined) throw new TypeError('A write without steps');
  const buildOperation = (operation: string, args: object) =>
    withParent({ space: first.space.name, operation, arguments: args }, first, firstStepIndex);

  if (first.kind === 'add') {
    const rows = steps.map((step) => withoutTrailingNulls(getNewRowValues(step) ?? []));
    return buildOperation('add', { rows });
  }
  if (first.kind === 'upsert') {
    const upserts = steps.filter((step) => step.kind === 'upsert');
    return buildOperation('upsert', encodeUpserts(upserts));
  }
  const items = steps.map((step) => encodeStep(step).arguments);
  return buildOperation(`${first.kind}_many`, { items });
}

const argumentEncoders: { readonly [Kind in StepKind]: (step: WriteStep<Kind>) => object } = {
  add: ({ values }) => ({ rows: [withoutTrailingNulls(values)] }),
  update: ({ id, changes, increment, expected }) =>
    increment ? { id, changes, increment, expected } : { id, changes, expected },
  // An empty `expected` would change stored fingerprints.
  remove: ({ id, expected }) => (Object.keys(expected).length > 0 ? { id, expected } : { id }),
  upsert: (step) => encodeUpserts([step]),
};

const encodeStep = <Kind extends StepKind>(step: WriteStep<Kind>): EncodedOperation => ({
  space: step.space.name,
  operation: step.kind,
  arguments: argumentEncoders[step.kind](step),
});

/** True sets a field to its value in the upserted row, and false sets it to null. A list sets it to the one value in the list. */
type UpsertChoice = boolean | readonly [StoredValue];

/** Consecutive upserts that, if they find a stored row, set the same fields and clear the same fields. */
interface UpsertRun {
  count: number;
  /** By field name. */
  readonly changes: Readonly<Record<string, UpsertChoice>>;
}

/** Encodes the rows of upserts, and run-length encodes what they change in stored rows. */
function encodeUpserts(steps: readonly WriteStep<'upsert'>[]): object {
  const runs: UpsertRun[] = [];
  for (const step of steps) {
    const lastRun = runs.at(-1);
    if (lastRun !== undefined && continuesRun(step, lastRun)) lastRun.count += 1;
    else runs.push(createRun(step));
  }

  return {
    by: steps[0]?.by.map(({ name }) => name),
    rows: steps.map(({ values }) => withoutTrailingNulls(values)),
    items: runs,
  };
}

function encodeChoice({ changes, updateOnly }: WriteStep<'upsert'>, name: string): UpsertChoice {
  const value = changes[name] ?? null;
  return updateOnly?.includes(name) === true ? [value] : value !== null;
}

function createRun(step: WriteStep<'upsert'>): UpsertRun {
  const choices = Object.keys(step.changes).map((name) => [name, encodeChoice(step, name)] as const);
  return { count: 1, changes: Object.fromEntries(choices) };
}

/** A choice that is a list equals no other, so its step has a run of its own. */
function continuesRun(step: WriteStep<'upsert'>, run: UpsertRun): boolean {
  const names = Object.keys(step.changes);
  if (names.length !== Object.keys(run.changes).length) return false;
  return names.every((name) => run.changes[name] === encodeChoice(step, name));
}

/** Shortens a row, so that a node which does not have the newest fields yet still accepts it. */
const withoutTrailingNulls = (values: readonly StoredValue[]): readonly StoredValue[] =>
  values.slice(0, values.findLastIndex((value) => value !== null) + 1);

const encodeBatch = (writes: readonly EncodedOperation[]): EncodedOperation => ({
  operation: 'batch',
  arguments: { writes },
});

/** For the step of a child row, adds the index of its parent's step, which is `distance` steps earlier. Other steps need no change. */
function withParent(operation: EncodedOperation, { parent }: WriteStep, stepIndex: number): EncodedOperation {
  if (parent === undefined) return operation;
  return { ...operation, parent: { place: stepIndex - parent.distance, field: parent.field.name } };
}
