import { isDeepStrictEqual } from 'node:util';
import type { ChangeSubscriber } from '../../testkit/change-subscriber.js';
import {
  type Change,
  type List,
  type SelectedRow,
  checkChanges,
  numberOf,
} from '../../testkit/check-changes.js';
import type { Operation } from '../../testkit/history.js';
import type { Action } from './action.js';
import { namesInBatch } from './check-batches.js';

/** A list, and what its client has received since. */
export interface LiveList {
  readonly name: string;
  readonly list: List;
  readonly subscriber: Pick<ChangeSubscriber, 'changes' | 'failure' | 'reconnects'>;
  /** The filter of the subscriber. */
  readonly matches: (row: SelectedRow) => boolean;
}

export interface FeedHistory {
  /** Of the names in rows; operations have them without it. */
  readonly prefix: string;
  /** The first has no filter, and was loaded before the first write. */
  readonly lists: readonly LiveList[];
  readonly finalRows: readonly SelectedRow[];
  /** Steps of the clients that failed. */
  readonly problems: readonly string[];
}

/** By effect: the name of an added row, or `name = salary` for an update. No two writes have the same effect. */
type Writes = ReadonlyMap<string, Operation<Action>>;

/** Compares the events of the first subscriber with the operations, and all others with them. Returns the violations. */
export function checkFeed(feed: FeedHistory, operations: readonly Operation<Action>[]): readonly string[] {
  const all = feed.lists[0]?.subscriber.changes ?? [];
  const effects = all.flatMap(({ previous, row }) => {
    if (row === null) return [];
    const name = String(row['name']).slice(feed.prefix.length);
    return [previous === null ? name : `${name} = ${String(row['salary'])}`];
  });
  const writes: Writes = new Map(
    operations.flatMap((operation) => effectsOf(operation).map((effect) => [effect, operation] as const)),
  );
  return [
    ...feed.problems,
    ...feed.lists.flatMap((live) =>
      [...checkList(live, all, feed.finalRows)].map((problem) => `${live.name}: ${problem}`),
    ),
    ...checkOutcomes(effects, writes),
    ...checkRealTime(effects, writes),
  ];
}

/** Moves between departments repeat their values: only the replay checks them. */
function effectsOf({ action, outcome }: Operation<Action>): readonly string[] {
  if (action.workload === 'add') return [action.name];
  if (action.workload === 'batch') return namesInBatch(action);
  if (action.workload === 'counter' && outcome.kind === 'ok') return [`${action.counter} = ${outcome.value}`];
  if (action.workload !== 'register' || action.step.kind === 'read') return [];
  return [`${action.register} = ${action.step.value}`];
}

function* checkOutcomes(effects: readonly string[], writes: Writes): Iterable<string> {
  const allowed = { ok: [1], unknown: [0, 1], failed: [0], refused: [0] };
  const counts = new Map<string, number>();
  for (const effect of effects) counts.set(effect, (counts.get(effect) ?? 0) + 1);
  for (const [effect, { outcome }] of writes) {
    const count = counts.get(effect) ?? 0;
    if (!allowed[outcome.kind].includes(count)) yield `"${effect}" (${outcome.kind}) has ${count} events`;
  }
}

/** A write that was acknowledged before another began comes first. */
function* checkRealTime(effects: readonly string[], writes: Writes): Iterable<string> {
  let latest = { effect: '', invokedAt: -Infinity };
  for (const effect of effects) {
    const write = writes.get(effect);
    if (write === undefined) continue;
    const { outcome, invokedAt, completedAt } = write;
    if (outcome.kind === 'ok' && completedAt !== null && completedAt < latest.invokedAt)
      yield `"${effect}" came after "${latest.effect}", but was acknowledged before that began`;
    if (invokedAt > latest.invokedAt) latest = { effect, invokedAt };
  }
}

function* checkList(live: LiveList, all: readonly Change[], rows: readonly SelectedRow[]): Iterable<string> {
  const { list, matches } = live;
  const { changes, failure } = live.subscriber;
  if (failure !== null) yield `ended with ${failure}`;
  const expected = selectChanges(all, live);
  const longer = expected.length > changes.length ? expected : changes;
  const index = longer.findIndex((_, at) => !isDeepStrictEqual(changes[at], expected[at]));
  if (index >= 0)
    yield `event ${index + 1} is ${JSON.stringify(changes[index] ?? null)}, not ${JSON.stringify(expected[index] ?? null)}`;
  yield* checkChanges({ list, changes, matches, finalRows: rows.filter(matches) });
}

/** The events that a subscriber must receive, given its cursor and its filter. */
function selectChanges(all: readonly Change[], { list, matches }: LiveList): readonly Change[] {
  const after = numberOf(list.cursor);
  const select = (row: SelectedRow | null) => (row !== null && matches(row) ? row : null);
  return all.flatMap((change) => {
    const [previous, row] = [select(change.previous), select(change.row)];
    if (numberOf(change.cursor) <= after || (previous === null && row === null)) return [];
    const kind = previous === null ? 'ADDED' : row === null ? 'REMOVED' : 'UPDATED';
    return [{ ...change, kind, previous, row }];
  });
}
