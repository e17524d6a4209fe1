import { countEdits } from '../../base/edit-distance.js';

/* The names that users of Hasura, Prisma, PostGraphile and SQL try in place of the gateway's names. */

/** For each name of the gateway, its synonyms in the form of `normalizeName`. */
type Synonyms = Readonly<Record<string, readonly string[]>>;

interface Named {
  readonly name: string;
}

export const fieldSynonyms: Synonyms = {
  nodes: ['node', 'items', 'rows', 'data', 'results', 'records'],
  totalCount: ['count', 'total'],
  groups: ['aggregate', 'aggregates', 'groupedaggregates', 'groupby'],
  average: ['avg'],
  topology: ['cluster', 'replicaset'],
};

export const inputSynonyms: Synonyms = {
  filter: ['where', 'condition', 'filters'],
  orderBy: ['order', 'sort', 'sortby'],
  direction: ['order', 'dir', 'sort'],
  first: ['limit', 'take', 'top', 'pagesize', 'perpage'],
  offset: ['skip'],
  after: ['cursor'],
  by: ['groupby'],
  average: ['avg'],
  increment: ['inc'],
};

export const valueSynonyms: Synonyms = {
  ASC: ['ascending'],
  DESC: ['descending'],
  ID: ['primarykey'],
};

export const operatorSynonyms: Synonyms = {
  eq: ['equals', 'equal', 'equalto', 'is'],
  ne: ['neq', 'not', 'notequals', 'notequal', 'notequalto', 'distinctfrom'],
  gt: ['greaterthan'],
  gte: ['ge', 'greaterthanorequalto'],
  lt: ['lessthan'],
  lte: ['le', 'lessthanorequalto'],
  contains: ['includes'],
  startsWith: ['beginswith', 'prefix'],
};

/** `order_by`, `orderBy` and `ORDER BY` -> `orderby` */
export const normalizeName = (name: string): string => name.replaceAll(/[_$ ]/g, '').toLowerCase();

/** Finds the candidate with this name, or else with another spelling of the name, or else with a synonym. */
export function findByName<T extends Named>(
  candidates: readonly T[],
  guess: string,
  synonyms: Synonyms = {},
): T | undefined {
  const normalized = normalizeName(guess);
  return (
    candidates.find(({ name }) => name === guess) ??
    candidates.find(({ name }) => normalizeName(name) === normalized) ??
    candidates.find(({ name }) => Object.hasOwn(synonyms, name) && synonyms[name]?.includes(normalized))
  );
}

// Shorter names, such as `min` and `max`, or `or` and `nor`, are too close to each other.
const minTypoLength = 4;

/** Finds the candidate whose name is one edit away. */
export function findByTypo<T extends Named>(candidates: readonly T[], guess: string): T | undefined {
  return candidates
    .filter(({ name }) => name.length >= minTypoLength && Math.abs(name.length - guess.length) <= 1)
    .find(({ name }) => countEdits(name, guess) === 1);
}
