import type { WideWatchReason } from '../../../observability/operation-observer.js';
import type { Row } from '../../model/row.js';
import type { Space, SpaceField } from '../../model/space.js';
import { hasConditions } from '../../query/filter.js';
import type { StoredValue } from '../../values/stored-value.js';
import { createLenientMatcher } from '../changes/row-matcher.js';
import { listNeededFields } from '../tested-fields.js';
import type { Change } from './journal.js';
import {
  leadsToOneRow,
  type Link,
  type LinkedTest,
  type Locator,
  type Pattern,
  type RowTest,
} from './patterns.js';
import { listJoinValues, type ProbeResult, type ProbeTarget } from './probes.js';
import { findCandidateRows } from './row-index.js';
import { WatchIndex, type IndexedFilter } from './watch-index.js';
import type { Watch } from './watch.js';

/*
 * Finds the watches that a change concerns, without visiting the others. The tests of all patterns form a tree, in which equal tests
 * are one node. The top level tests the changed row, and each further level some linked rows:
 *
 *   messages: any row ── its channel's memberships: user is Alice ── Alice's feed
 *                     └─ its channel's memberships: user is Bob ──── Bob's feed
 *
 * A new message passes one test at the top, and causes one probe for the memberships. Each of these looks its node up in an index.
 */

/** A change that matches a watch. */
export interface Impact {
  readonly change: Change;
  /** The rows that have passed the test with a locator. Null if they are unknown. */
  readonly located: {
    readonly locator: Locator;
    readonly rows: readonly Row[];
    /** True if the rows are the versions of the changed row. */
    readonly isChangedRow: boolean;
  } | null;
  /** Set if a test of linked rows was taken to match, because a probe could not find these rows. */
  readonly wideReason: WideWatchReason | null;
}

export interface ImpactReceiver {
  /** Can be called several times for one change. Must not throw. */
  receive(impact: Impact): void;
}

export interface Prober {
  /** Never rejects. */
  find(target: ProbeTarget, value: StoredValue): Promise<ProbeResult>;
}

/** Some linked rows, and their tests. */
interface Branch {
  readonly target: ProbeTarget;
  readonly level: TestLevel;
}

/** One test, and all that follows for a change which passes it. */
class TestNode {
  readonly locator: Locator | null;
  /** The receivers whose patterns end here, each with the number of these patterns. */
  readonly receivers = new Map<ImpactReceiver, number>();
  /** The next tests, by the key of their target. */
  readonly branches = new Map<string, Branch>();
  readonly #tested: IndexedFilter;
  #matcher: ((row: Row) => boolean) | null = null;

  constructor(tested: IndexedFilter, locator: Locator | null) {
    this.#tested = tested;
    this.locator = locator;
  }

  matches(row: Row): boolean {
    this.#matcher ??= createLenientMatcher(this.#tested.space, this.#tested.filter);
    return this.#matcher(row);
  }

  selectFrom(rows: readonly Row[]): readonly Row[] {
    const { space, filter } = this.#tested;
    return findCandidateRows(rows, space, filter).filter((row) => this.matches(row));
  }
}

/** The tests of the same rows. */
class TestLevel {
  readonly #index = new WatchIndex<TestNode>();
  readonly #entries = new Map<string, { readonly node: TestNode; readonly unindex: () => void }>();

  get isEmpty(): boolean {
    return this.#entries.size === 0;
  }

  get nodes(): readonly TestNode[] {
    return Array.from(this.#entries.values(), ({ node }) => node);
  }

  /** Adds a receiver behind a test and the tests that follow it. Returns the function that removes the receiver. */
  add({ tested, locator }: Step, following: readonly LinkedStep[], receiver: ImpactReceiver): () => void {
    const key = buildTestKey(tested, locator);
    let entry = this.#entries.get(key);
    if (entry === undefined) {
      const node = new TestNode(tested, locator);
      entry = { node, unindex: this.#index.add(tested, node) };
      this.#entries.set(key, entry);
    }

    const { node, unindex } = entry;
    const removeFromNode = addToNode(node, following, receiver);
    return () => {
      removeFromNode();
      if (node.receivers.size > 0 || node.branches.size > 0) return;
      this.#entries.delete(key);
      unindex();
    };
  }

  /** Returns the tests that some of the rows pass, each with these rows. */
  match(rows: readonly Row[], changedFields: Change['changedFields']): ReadonlyMap<TestNode, readonly Row[]> {
    const rowsByNode = new Map<TestNode, Row[]>();
    for (const row of rows) {
      this.#index.forEachCandidate(row, changedFields, (node) => {
        if (!node.matches(row)) return;
        rowsByNode.getOrInsertComputed(node, () => []).push(row);
      });
    }
    return rowsByNode;
  }

  /** Like `match`, for the rows of a probe. Goes through the tests or through the rows, whichever are fewer. */
  matchLinked(rows: readonly Row[]): ReadonlyMap<TestNode, readonly Row[]> {
    if (rows.length <= this.#entries.size) return this.match(rows, null);

    const rowsByNode = new Map<TestNode, readonly Row[]>();
    for (const { node } of this.#entries.values()) {
      const matchingRows = node.selectFrom(rows);
      if (matchingRows.length > 0) rowsByNode.set(node, matchingRows);
    }
    return rowsByNode;
  }
}

interface Step {
  readonly tested: IndexedFilter;
  readonly locator: Locator | null;
}

interface LinkedStep extends Step {
  readonly target: ProbeTarget;
}

function addToNode(node: TestNode, steps: readonly LinkedStep[], receiver: ImpactReceiver): () => void {
  const { receivers, branches } = node;
  const [step, ...following] = steps;
  if (step === undefined) {
    receivers.set(receiver, (receivers.get(receiver) ?? 0) + 1);
    return () => {
      const count = receivers.get(receiver) ?? 0;
      if (count > 1) receivers.set(receiver, count - 1);
      else receivers.delete(receiver);
    };
  }

  const { key } = step.target;
  const branch = branches.getOrInsertComputed(key, () => ({ target: step.target, level: new TestLevel() }));
  const removeFromLevel = branch.level.add(step, following, receiver);
  return () => {
    removeFromLevel();
    if (branch.level.isEmpty) branches.delete(key);
  };
}

/** Passes each change to the receivers of the watches that it matches. */
export class Router {
  readonly #levels = new Map<Space, TestLevel>();

  /** Returns the function that removes the watch, which may be called only once. */
  add({ space, patterns, onlyFields, span }: Watch, receiver: ImpactReceiver): () => void {
    const level = this.#levels.getOrInsertComputed(space, () => new TestLevel());
    const removers = patterns.map((pattern) => {
      const tested = { space, filter: pattern.filter, onlyFields, span };
      return level.add({ tested, locator: pattern.locator }, planLinkedSteps(pattern), receiver);
    });
    return () => {
      for (const remove of removers) remove();
    };
  }

  /** Resolves when all receivers have been called. */
  async route(changes: readonly Change[], prober: Prober): Promise<void> {
    const impactsByNode = new Map<TestNode, Impact[]>();
    for (const change of changes) {
      const matches = this.#levels.get(change.space)?.match(change.rows, change.changedFields) ?? [];
      for (const [node, rows] of matches) {
        const { locator } = node;
        impactsByNode
          .getOrInsertComputed(node, () => [])
          .push({ change, located: locator && { locator, rows, isChangedRow: true }, wideReason: null });
      }
    }
    await Promise.all([...impactsByNode].flatMap(([node, impacts]) => passNode(node, impacts, prober)));
  }
}

/** Goes on with the changes that have passed the test of a node. Returns a promise for each probe that follows. */
function passNode(node: TestNode, impacts: readonly Impact[], prober: Prober): readonly Promise<unknown>[] {
  for (const receiver of node.receivers.keys()) {
    for (const impact of impacts) receiver.receive(impact);
  }

  const probings: Promise<unknown>[] = [];
  for (const branch of node.branches.values()) {
    for (const [value, group] of groupByJoinValue(impacts, branch.target.path[0].from)) {
      const probing = prober.find(branch.target, value);
      probings.push(probing.then((linkedRows) => passBranch(branch, { linkedRows, impacts: group }, prober)));
    }
  }
  return probings;
}

function passBranch(
  { target, level }: Branch,
  { linkedRows, impacts }: { linkedRows: ProbeResult; impacts: readonly Impact[] },
  prober: Prober,
): Promise<unknown> {
  if (typeof linkedRows === 'string') {
    const wideImpacts = impacts.map((impact) => ({ ...impact, wideReason: linkedRows }));
    return Promise.all(level.nodes.flatMap((node) => passNode(node, wideImpacts, prober)));
  }

  if (linkedRows.length === 0 && target.passesWithoutRow)
    return Promise.all(level.nodes.flatMap((node) => passNode(node, impacts, prober)));

  const probings = [...level.matchLinked(linkedRows)].flatMap(([node, rows]) => {
    const { locator } = node;
    if (locator === null) return passNode(node, impacts, prober);
    const located = { locator, rows, isChangedRow: false };
    const locatedImpacts = impacts.map((impact) => ({ ...impact, located }));
    return passNode(node, locatedImpacts, prober);
  });
  return Promise.all(probings);
}

/** An update that changes the field is in two groups: the row leaves some linked rows, and joins others. */
function groupByJoinValue(impacts: readonly Impact[], field: SpaceField): ReadonlyMap<StoredValue, Impact[]> {
  const groups = new Map<StoredValue, Impact[]>();
  for (const impact of impacts) {
    for (const value of listJoinValues(impact.change.rows, field)) {
      groups.getOrInsertComputed(value, () => []).push(impact);
    }
  }
  return groups;
}

/** Returns the distinct tests of linked rows. Those with cheap probes come first, because a failed test saves the later probes. */
function planLinkedSteps({ linked }: Pattern): readonly LinkedStep[] {
  const testsByKey = new Map<string, LinkedTest>();
  for (const test of linked) {
    const key = `${buildPathKey(test.path)} ${JSON.stringify(test.filter)} ${test.passesWithoutRow}`;
    if (test.locator !== null || !testsByKey.has(key)) testsByKey.set(key, test);
  }
  const tests = [...testsByKey.values()].toSorted((a, b) => rankTest(a) - rankTest(b));
  return tests.map(toLinkedStep);
}

/** A test without conditions is the last, since it rarely fails. */
function rankTest({ path, filter }: LinkedTest): number {
  if (!hasConditions(filter)) return Number.MAX_SAFE_INTEGER;
  return path.filter((link) => !leadsToOneRow(link)).length;
}

function toLinkedStep(test: LinkedTest): LinkedStep {
  const { path, filter, locator, passesWithoutRow } = test;
  const { space } = path.at(-1) ?? path[0];
  const neededFields = new Set([...listNeededFields(space, filter), ...listLocatorFields(locator)]);
  const fields = space.fields.filter((field) => neededFields.has(field) && !field.isKey);
  const key = `${buildPathKey(path)} ${fields.map(({ index }) => index).join()} ${passesWithoutRow}`;
  const target = { path, fields, key, ...(passesWithoutRow && { passesWithoutRow }) };
  return { tested: { space, filter, onlyFields: null, span: null }, locator, target };
}

function listLocatorFields(locator: RowTest['locator']): readonly SpaceField[] {
  if (locator === null) return [];
  return locator.keyField === null ? locator.orderFields : [locator.keyField, ...locator.orderFields];
}

function buildPathKey(path: readonly Link[]): string {
  const keys = path.map(
    ({ from, space, to, repeatsFrom, isExact }) =>
      `${from.index}>${space.name}.${to.index}*${repeatsFrom?.index}*${isExact}`,
  );
  return keys.join();
}

/** JSON has neither bigints nor infinite numbers. */
const formatSpanEnd = (end: unknown): unknown =>
  typeof end === 'number' || typeof end === 'bigint' ? String(end) : end;

function buildTestKey({ filter, onlyFields, span }: IndexedFilter, locator: Locator | null): string {
  const spanKey = span && [span.field.index, ...span.ends.map(formatSpanEnd)];
  const locatorKey = locator && `${locator.keyField?.index} ${locator.hasOwnRows}`;
  return JSON.stringify([filter, onlyFields, spanKey, locatorKey]);
}
