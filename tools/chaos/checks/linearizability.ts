import type { Operation } from '../../testkit/history.js';

/** A compare-and-set is `refused` if the value was not `expected`. */
export type RegisterAction =
  | { readonly kind: 'read' }
  | { readonly kind: 'write'; readonly value: number }
  | { readonly kind: 'compare-and-set'; readonly expected: number; readonly value: number };

export type RegisterOperation = Operation<RegisterAction>;

/**
 * | kind | meaning |
 * | --- | --- |
 * | `linearizable` | an order that respects real time explains all responses |
 * | `violated` | there is none; `firstViolation` is the first response that no order explains, `state` a possible value before it |
 * | `undecided` | too many orders to try them all |
 */
export type RegisterResult =
  | { readonly kind: 'linearizable' }
  | { readonly kind: 'violated'; readonly firstViolation: RegisterOperation; readonly state: number }
  | { readonly kind: 'undecided' };

/** A few seconds of CPU time; a linearizable history takes about one step per operation. */
const maxSteps = 200_000;

/**
 * Searches an order of the operations on one register that explains all responses: the algorithm of Wing and Gong (1993)
 * with Lowe's cache (2017), which skips sets of operations that have led to the same value before.
 *
 * An operation of unknown outcome can take effect at any time after its start, or never. One that `failed` never does.
 */
export function checkRegister(operations: readonly RegisterOperation[], initial: number): RegisterResult {
  const relevant = operations
    .filter(({ outcome, action }) => outcome.kind !== 'failed' && !isUselessRead(outcome.kind, action))
    .toSorted((a, b) => a.invokedAt - b.invokedAt);
  const whole = search(relevant, initial);
  if (whole.kind !== 'violated') return { kind: whole.kind };
  return findFirstViolation(relevant, initial);
}

/** A read without a response. */
const isUselessRead = (outcome: string, action: RegisterAction): boolean =>
  action.kind === 'read' && outcome !== 'ok';

/** The last response of the shortest prefix of the history that no order explains, by binary search. */
function findFirstViolation(operations: readonly RegisterOperation[], initial: number): RegisterResult {
  const answered = operations
    .filter(({ outcome }) => isAnswered(outcome.kind))
    .toSorted((a, b) => endOf(a) - endOf(b));
  let explained = 0;
  let unexplained = answered.length;
  let state = initial;
  while (unexplained - explained > 1) {
    const middle = Math.floor((explained + unexplained) / 2);
    const result = search(prefix(operations, endOf(answered[middle - 1])), initial);
    if (result.kind === 'undecided') return { kind: 'undecided' };
    if (result.kind === 'violated') unexplained = middle;
    else explained = middle;
    if (result.kind === 'linearizable') state = result.state;
  }
  const firstViolation = answered[unexplained - 1];
  return firstViolation === undefined ? { kind: 'undecided' } : { kind: 'violated', firstViolation, state };
}

/** The history at `until`: operations that ended later are of unknown outcome. */
function prefix(operations: readonly RegisterOperation[], until: number): RegisterOperation[] {
  return operations
    .filter(({ invokedAt }) => invokedAt <= until)
    .map((operation): RegisterOperation =>
      endOf(operation) <= until
        ? operation
        : { ...operation, completedAt: null, outcome: { kind: 'unknown', code: 'LATER' } },
    )
    .filter(({ outcome, action }) => !isUselessRead(outcome.kind, action));
}

const isAnswered = (kind: string): boolean => kind === 'ok' || kind === 'refused';

const endOf = (operation: RegisterOperation | undefined): number =>
  operation !== undefined && isAnswered(operation.outcome.kind)
    ? (operation.completedAt ?? Number.POSITIVE_INFINITY)
    : Number.POSITIVE_INFINITY;

/** The value after an operation; null if it is impossible at `state`. */
function apply(state: number, { action, outcome }: RegisterOperation): number | null {
  switch (action.kind) {
    case 'read':
      return outcome.kind === 'ok' && outcome.value === state ? state : null;
    case 'write':
      return outcome.kind === 'refused' ? null : action.value;
    case 'compare-and-set':
      if (outcome.kind === 'refused') return state === action.expected ? null : state;
      return state === action.expected ? action.value : null;
    default:
      return action satisfies never;
  }
}

type SearchResult =
  { readonly kind: 'linearizable'; readonly state: number } | { readonly kind: 'violated' | 'undecided' };

/** Depth first, over operations sorted by their start. */
function search(operations: readonly RegisterOperation[], initial: number): SearchResult {
  const isOrdered = operations.map(() => false);
  const seen = new Set<string>();
  const path: { readonly index: number; readonly stateBefore: number }[] = [];
  let state = initial;
  let index = 0;
  for (let step = 0; step < maxSteps; step += 1) {
    const latestStart = findFirstEnd(operations, isOrdered);
    if (latestStart === Infinity) return { kind: 'linearizable', state };
    let next: number | null = null;
    // An operation that began after a response cannot precede it.
    for (; index < operations.length; index += 1) {
      const operation = operations[index];
      if (operation === undefined || operation.invokedAt > latestStart) break;
      if (isOrdered[index]) continue;
      next = apply(state, operation);
      if (next === null) continue;
      isOrdered[index] = true;
      const key = `${isOrdered.map(Number).join('')}=${next}`;
      if (!seen.has(key)) {
        seen.add(key);
        break;
      }
      isOrdered[index] = false;
      next = null;
    }
    if (next !== null) {
      path.push({ index, stateBefore: state });
      state = next;
      index = 0;
      continue;
    }
    const last = path.pop();
    if (last === undefined) return { kind: 'violated' };
    isOrdered[last.index] = false;
    state = last.stateBefore;
    index = last.index + 1;
  }
  return { kind: 'undecided' };
}

/** The first response among the operations that are not ordered yet; Infinity if there is none. */
function findFirstEnd(operations: readonly RegisterOperation[], isOrdered: readonly boolean[]): number {
  let first = Infinity;
  for (const [index, operation] of operations.entries()) {
    // Operations that began later also ended later.
    if (operation.invokedAt > first) break;
    if (!isOrdered[index]) first = Math.min(first, endOf(operation));
  }
  return first;
}
