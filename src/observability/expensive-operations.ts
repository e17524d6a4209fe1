import {
  Kind,
  OperationTypeNode,
  type OperationDefinitionNode,
  type SelectionNode,
  type SelectionSetNode,
} from 'graphql';
import type { Clock } from '../base/clock.js';
import { getOperationKind } from '../base/operation-kind.js';
import type { ContentionTally } from './contention-tally.js';
import type {
  ObservedLiveRun,
  ObservedOperation,
  ObservedRead,
  OperationObserver,
  OperationResult,
  ReadDescription,
} from './operation-observer.js';
import type { EndedAttempt } from './task-source.js';

/** The totals of the runs of live queries. */
export interface LiveCost {
  runs: number;
  /** The runs that have sent nothing, because their result was unchanged or had to be read again. */
  needlessRuns: number;
  totalMs: number;
  maxMs: number;
  /** For each space, the number of runs that its changes have caused. */
  readonly runsBySpace: Record<string, number>;
  readonly needlessRunsBySpace: Record<string, number>;
}

/** What other writes have cost an operation. */
export interface ContentionCost {
  turnWaitMs: number;
  /** For each space, the number of runs that its changes have wasted. */
  readonly conflictsBySpace: Record<string, number>;
}

/** The totals of the operations with one signature. Subscriptions and live queries have no count and no duration. */
export interface OperationCost {
  /** The text of the operation without any values: `query Staff { employees(filter) { totalCount } }`, `route hook` or `task mail`. */
  readonly signature: string;
  count: number;
  totalMs: number;
  maxMs: number;
  rowsExamined: number;
  /** The database read that examined the most rows; null if no rows were examined. */
  largestRead: ReadDescription | null;
  /** Null unless the operation is a live query. */
  live: LiveCost | null;
  /** Null unless it has met other writes. */
  contention: ContentionCost | null;
}

type CostsBySignature = Map<string, OperationCost>;

interface Period {
  /** The sequence number of the period: the clock's time divided by `periodMs`, rounded down. */
  readonly number: number;
  readonly costs: CostsBySignature;
}

/** Costs are kept for three periods of five minutes: totals since the start would hide what is slow now. */
const periodMs = 300_000;
const keptPeriods = 3;
/** Clients choose their documents, so the number and the length of signatures need limits. */
const maxSignaturesPerPeriod = 200;
const maxSignatureLength = 400;
const maxListedOperations = 20;
/** About how many rows a node examines in a millisecond. */
const rowsPerMs = 1_000;

/** Sums up the costs of the recent operations of this gateway. It keeps no literals, aliases, variables or identities of users. */
export class ExpensiveOperations implements OperationObserver {
  readonly #clock: Clock;
  readonly #signatureCache = new WeakMap<OperationDefinitionNode, string>();
  /** A ring buffer, indexed by the number of the period modulo `keptPeriods`. */
  readonly #periods: Period[] = [];

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Adds a finished database read to the cost of its operation. */
  readEnded(operation: ObservedOperation, read: ObservedRead): void {
    const signature = this.#findSignature(operation);
    if (signature === null) return;

    const cost = this.#getOrAddCurrentCost(signature);
    cost.rowsExamined += read.rowsExamined;
    if (exceedsLargestRead(read, cost)) cost.largestRead = read.describe();
  }

  liveRunEnded(operation: ObservedOperation, { outcome, cause, durationMs }: ObservedLiveRun): void {
    const signature = this.#findSignature(operation);
    if (signature === null) return;

    const isNeedless = outcome !== 'changed';
    const runsBySpace = cause === null ? {} : { [cause]: 1 };
    addToLiveCost(this.#getOrAddCurrentCost(signature), {
      runs: 1,
      needlessRuns: isNeedless ? 1 : 0,
      totalMs: durationMs,
      maxMs: durationMs,
      runsBySpace,
      needlessRunsBySpace: isNeedless ? runsBySpace : {},
    });
  }

  /** Adds the duration of a query, a mutation or a route, unless it was rejected before its execution. */
  completed(operation: ObservedOperation, { durationMs }: OperationResult): void {
    const { definition, isAdmitted, queuedMs, contention } = operation;
    if (!isAdmitted) return;
    if (definition !== null && getOperationKind(definition) === OperationTypeNode.SUBSCRIPTION) return;

    const signature = this.#findSignature(operation);
    // The wait before its start does not depend on the operation.
    if (signature !== null) addCall(this.#getOrAddCurrentCost(signature), durationMs - queuedMs, contention);
  }

  /** Returns the function that adds an attempt at a task. */
  began({ name }: { readonly name: string }): (ended: Pick<EndedAttempt, 'durationMs' | 'tally'>) => void {
    return ({ durationMs, tally: { contention, examinedBySpace, largestRead } }) => {
      const cost = this.#getOrAddCurrentCost(`task ${name}`);
      addCall(cost, durationMs, contention);
      for (const rows of examinedBySpace.values()) cost.rowsExamined += rows;
      if (largestRead !== null && exceedsLargestRead(largestRead, cost))
        cost.largestRead = largestRead.describe();
    };
  }

  /** Forgets the largest reads, whose plans and missing indexes a new declaration can outdate. */
  apiReplaced(): void {
    for (const cost of this.#periods.flatMap(({ costs }) => [...costs.values()])) cost.largestRead = null;
  }

  /** Returns the totals of the recent periods, the most expensive operation first. */
  list(): readonly OperationCost[] {
    const recentPeriods = this.#periods.filter(
      ({ number }) => number > this.#currentPeriodNumber - keptPeriods,
    );

    const totals: CostsBySignature = new Map();
    for (const period of recentPeriods) {
      for (const cost of period.costs.values()) {
        const total = getOrAddCost(totals, cost.signature);
        addToTotal(total, cost);
      }
    }

    const ranking = [...totals.values()].toSorted((a, b) => estimateWorkMs(b) - estimateWorkMs(a));
    return ranking.slice(0, maxListedOperations);
  }

  get #currentPeriodNumber(): number {
    return Math.floor(this.#clock.now() / periodMs);
  }

  /** Returns the entry of an operation in the current period. At the limit of entries, a new entry replaces the cheapest entry. */
  #getOrAddCurrentCost(signature: string): OperationCost {
    const { costs } = this.#getOrStartCurrentPeriod();
    if (costs.size >= maxSignaturesPerPeriod && !costs.has(signature)) removeCheapest(costs);
    return getOrAddCost(costs, signature);
  }

  /** Returns null for a request whose document is invalid. */
  #findSignature({ definition, route }: ObservedOperation): string | null {
    if (route != null) return `route ${route.name}`;
    if (definition === null) return null;
    let signature = this.#signatureCache.get(definition);
    if (signature === undefined) {
      signature = printSignature(definition);
      this.#signatureCache.set(definition, signature);
    }
    return signature;
  }

  #getOrStartCurrentPeriod(): Period {
    const number = this.#currentPeriodNumber;
    const slot = number % keptPeriods;
    const storedPeriod = this.#periods[slot];
    if (storedPeriod?.number === number) return storedPeriod;

    const newPeriod: Period = { number, costs: new Map() };
    this.#periods[slot] = newPeriod;
    return newPeriod;
  }
}

/** Returns the value by which operations are ranked. Subscriptions have no duration, so examined rows count as time too. */
function estimateWorkMs({ totalMs, rowsExamined, live }: OperationCost): number {
  return Math.max(totalMs, live?.totalMs ?? 0, rowsExamined / rowsPerMs);
}

function exceedsLargestRead(read: Pick<ObservedRead, 'rowsExamined'>, cost: OperationCost): boolean {
  return read.rowsExamined > (cost.largestRead?.rowsExamined ?? 0);
}

function addToTotal(total: OperationCost, cost: OperationCost): void {
  total.count += cost.count;
  total.totalMs += cost.totalMs;
  total.rowsExamined += cost.rowsExamined;
  total.maxMs = Math.max(total.maxMs, cost.maxMs);
  if (cost.largestRead !== null && exceedsLargestRead(cost.largestRead, total)) {
    total.largestRead = cost.largestRead;
  }
  if (cost.live !== null) addToLiveCost(total, cost.live);
  if (cost.contention !== null) addToContentionCost(total, cost.contention);
}

function addCall(cost: OperationCost, durationMs: number, contention: ContentionTally | undefined): void {
  cost.count += 1;
  cost.totalMs += durationMs;
  cost.maxMs = Math.max(cost.maxMs, durationMs);
  if (contention === undefined || contention.lastSpace === null) return;
  const conflictsBySpace = Object.fromEntries(contention.conflictsBySpace);
  addToContentionCost(cost, { turnWaitMs: contention.turnWaitMs, conflictsBySpace });
}

function addToContentionCost(cost: OperationCost, added: ContentionCost): void {
  cost.contention ??= { turnWaitMs: 0, conflictsBySpace: createCounts() };
  cost.contention.turnWaitMs += added.turnWaitMs;
  addCounts(cost.contention.conflictsBySpace, added.conflictsBySpace);
}

function addToLiveCost(cost: OperationCost, added: LiveCost): void {
  cost.live ??= {
    runs: 0,
    needlessRuns: 0,
    totalMs: 0,
    maxMs: 0,
    runsBySpace: createCounts(),
    needlessRunsBySpace: createCounts(),
  };
  const { live } = cost;
  live.runs += added.runs;
  live.needlessRuns += added.needlessRuns;
  live.totalMs += added.totalMs;
  live.maxMs = Math.max(live.maxMs, added.maxMs);
  addCounts(live.runsBySpace, added.runsBySpace);
  addCounts(live.needlessRunsBySpace, added.needlessRunsBySpace);
}

/** Without a prototype, because a space can be named `constructor`. */
const createCounts = (): Record<string, number> => Object.create(null);

function addCounts(counts: Record<string, number>, added: Readonly<Record<string, number>>): void {
  for (const [name, count] of Object.entries(added)) counts[name] = (counts[name] ?? 0) + count;
}

function removeCheapest(costs: CostsBySignature): void {
  const cheapest = [...costs.values()].reduce((a, b) => (estimateWorkMs(b) < estimateWorkMs(a) ? b : a));
  costs.delete(cheapest.signature);
}

function getOrAddCost(costs: CostsBySignature, signature: string): OperationCost {
  const existingCost = costs.get(signature);
  if (existingCost !== undefined) return existingCost;

  // The signature is built from substrings of a document. In V8, these keep the whole document in memory, but a copy does not.
  const signatureCopy = Buffer.from(signature).toString();
  const cost = {
    signature: signatureCopy,
    count: 0,
    totalMs: 0,
    maxMs: 0,
    rowsExamined: 0,
    largestRead: null,
    live: null,
    contention: null,
  };
  costs.set(signatureCopy, cost);
  return cost;
}

function printSignature(definition: OperationDefinitionNode): string {
  const name = definition.name ? ` ${definition.name.value}` : '';
  const text = `${getOperationKind(definition)}${name}${printSelectionSet(definition.selectionSet)}`;
  return text.length > maxSignatureLength ? `${text.slice(0, maxSignatureLength)}…` : text;
}

function printSelectionSet(selectionSet: SelectionSetNode | undefined): string {
  if (selectionSet === undefined) return '';
  const selections = selectionSet.selections.map(printSelection);
  return ` { ${selections.join(' ')} }`;
}

function printSelection(selection: SelectionNode): string {
  if (selection.kind === Kind.FRAGMENT_SPREAD) return `...${selection.name.value}`;
  if (selection.kind === Kind.INLINE_FRAGMENT) return `...${printSelectionSet(selection.selectionSet)}`;

  // Only the names of arguments are printed: even the keys of a JSON literal can be personal data.
  const argumentNames = selection.arguments?.map(({ name }) => name.value) ?? [];
  const argumentList = argumentNames.length > 0 ? `(${argumentNames.join(', ')})` : '';
  return `${selection.name.value}${argumentList}${printSelectionSet(selection.selectionSet)}`;
}
