import { Kind, OperationTypeNode, type OperationDefinitionNode, type SelectionSetNode } from 'graphql';
import type { Clock } from '../base/clock.js';
import { kindOf } from '../base/operation-kind.js';
import type {
  ObservedOperation,
  ObservedRead,
  OperationObserver,
  OperationResult,
  ReadDescription,
} from './operation-observer.js';

/** The totals of the operations with one signature. A subscription or live query has only reads. */
export interface OperationCost {
  readonly signature: string;
  count: number;
  totalMs: number;
  maxMs: number;
  rowsExamined: number;
  largestRead: ReadDescription | null;
}

/** A quarter of an hour: totals since the start would hide what is slow now. */
const [periodMs, periods] = [300_000, 3];
/** Clients choose their documents. In a full period, a new signature replaces the cheapest. */
const [maxSignatures, maxSignatureLength] = [200, 400];
const maxListed = 20;
/** About what a node examines. It ranks live queries, which have no duration. */
const rowsPerMs = 1_000;

const weightOf = ({ totalMs, rowsExamined }: OperationCost): number =>
  Math.max(totalMs, rowsExamined / rowsPerMs);

/** Sums up the recent operations of this gateway. It keeps no literals, aliases, variables or subjects. */
export class ExpensiveOperations implements OperationObserver {
  readonly #clock: Clock;
  readonly #signatures = new WeakMap<OperationDefinitionNode, string>();
  /** A ring, by the number of the period. */
  readonly #periods: { readonly number: number; readonly costs: Map<string, OperationCost> }[] = [];

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  readEnded({ definition }: ObservedOperation, read: ObservedRead): void {
    if (definition === null) return;
    const cost = this.#costOf(definition);
    cost.rowsExamined += read.rowsExamined;
    if (isLarger(read, cost)) cost.largestRead = read.describe();
  }

  completed({ definition, isAdmitted }: ObservedOperation, { durationMs }: OperationResult): void {
    if (!isAdmitted || definition === null || kindOf(definition) === OperationTypeNode.SUBSCRIPTION) return;
    const cost = this.#costOf(definition);
    cost.count += 1;
    cost.totalMs += durationMs;
    cost.maxMs = Math.max(cost.maxMs, durationMs);
  }

  /** The most expensive first. */
  list(): readonly OperationCost[] {
    const recent = this.#periods.filter(({ number }) => number > this.#period - periods);
    const sums = new Map<string, OperationCost>();
    for (const cost of recent.flatMap(({ costs }) => [...costs.values()])) {
      const sum = sums.get(cost.signature) ?? addEntry(sums, cost.signature);
      for (const key of ['count', 'totalMs', 'rowsExamined'] as const) sum[key] += cost[key];
      sum.maxMs = Math.max(sum.maxMs, cost.maxMs);
      if (cost.largestRead !== null && isLarger(cost.largestRead, sum)) sum.largestRead = cost.largestRead;
    }
    return [...sums.values()].toSorted((a, b) => weightOf(b) - weightOf(a)).slice(0, maxListed);
  }

  get #period(): number {
    return Math.floor(this.#clock.now() / periodMs);
  }

  #costOf(definition: OperationDefinitionNode): OperationCost {
    let signature = this.#signatures.get(definition);
    if (signature === undefined) this.#signatures.set(definition, (signature = signatureOf(definition)));
    const number = this.#period;
    let period = this.#periods[number % periods];
    if (period?.number !== number) period = this.#periods[number % periods] = { number, costs: new Map() };
    const { costs } = period;
    if (costs.size >= maxSignatures && !costs.has(signature))
      costs.delete([...costs.values()].reduce((a, b) => (weightOf(b) < weightOf(a) ? b : a)).signature);
    return costs.get(signature) ?? addEntry(costs, signature);
  }
}

const isLarger = (
  { rowsExamined }: Pick<ObservedRead, 'rowsExamined'>,
  { largestRead }: OperationCost,
): boolean => rowsExamined > (largestRead?.rowsExamined ?? 0);

function addEntry(costs: Map<string, OperationCost>, text: string): OperationCost {
  // A copy: in V8, a slice keeps the whole document in memory.
  const signature = Buffer.from(text).toString();
  const cost = { signature, count: 0, totalMs: 0, maxMs: 0, rowsExamined: 0, largestRead: null };
  costs.set(signature, cost);
  return cost;
}

/** `query Staff { employees(filter) { totalCount } }`. An argument has only its name: even the keys of a JSON literal are data. */
function signatureOf(definition: OperationDefinitionNode): string {
  const { name, selectionSet } = definition;
  const text = `${kindOf(definition)}${name ? ` ${name.value}` : ''}${outlineOf(selectionSet)}`;
  return text.length > maxSignatureLength ? `${text.slice(0, maxSignatureLength)}…` : text;
}

function outlineOf(set: SelectionSetNode | undefined): string {
  const parts = set?.selections.map((node) => {
    if (node.kind === Kind.FRAGMENT_SPREAD) return `...${node.name.value}`;
    if (node.kind === Kind.INLINE_FRAGMENT) return `...${outlineOf(node.selectionSet)}`;
    const names = node.arguments?.map(({ name }) => name.value).join(', ');
    return `${node.name.value}${names ? `(${names})` : ''}${outlineOf(node.selectionSet)}`;
  });
  return parts === undefined ? '' : ` { ${parts.join(' ')} }`;
}
