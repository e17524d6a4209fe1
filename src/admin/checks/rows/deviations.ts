/* Decides which nodes deviate from the others, given what they had at one position of the log. */
import { groupBy } from '../../../base/group-by.js';
import type { ByNode } from './compared-nodes.js';
import type { RowList } from './comparison-calls.js';

/** A value of one node that differs from the value of most nodes. */
export interface Deviation<Value> {
  readonly node: string;
  readonly value: Value;
  /** The nodes that have the most common value. */
  readonly others: readonly string[];
  readonly expected: Value;
}

/** Among equally common values, that of the earlier node is expected. */
export function findDeviations<Value>(values: ByNode<Value>): readonly Deviation<Value>[] {
  const groups = [...groupBy([...values], ([, value]) => value)];
  const [largest] = groups.toSorted(([, one], [, other]) => other.length - one.length);
  if (largest === undefined) return [];

  const [expected, agreeing] = largest;
  const others = agreeing.map(([node]) => node);
  return [...values]
    .filter(([node]) => !others.includes(node))
    .map(([node, value]) => ({ node, value, others, expected }));
}

/** A row that a node lacks, has alone, or has with other values. */
export interface RowDeviation {
  readonly node: string;
  readonly others: readonly string[];
  readonly key: string;
  readonly kind: 'missing' | 'extra' | 'changed';
}

/** Compares the lists of one range. A list that is cut says nothing about the keys that it lacks. */
export function findRowDeviations(lists: ByNode<RowList>): readonly RowDeviation[] {
  const keys = new Set([...lists.values()].flatMap(({ checksums }) => [...checksums.keys()]));
  return [...keys].flatMap((key) => {
    const knowing = [...lists].filter(([, list]) => list.checksums.has(key) || !list.isCut);
    const checksums = new Map(knowing.map(([node, list]) => [node, list.checksums.get(key)]));
    return findDeviations(checksums).map((deviation) => {
      const { node, others } = deviation;
      return { node, others, key, kind: classify(deviation) };
    });
  });
}

function classify({ value, expected }: Deviation<string | undefined>): RowDeviation['kind'] {
  if (value === undefined) return 'missing';
  return expected === undefined ? 'extra' : 'changed';
}
