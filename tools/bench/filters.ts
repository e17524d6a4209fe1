import { asObject } from '../../src/base/json.js';
import { LoadError, type TargetOptions, startGateway } from './harness/bench-targets.js';
import type { Output } from './harness/compare.js';
import { median } from './harness/results.js';

export interface FilterResult {
  readonly name: string;
  /** With indexes: a page, and a page with its count. Then both without indexes. */
  readonly mediansMs: readonly number[];
}

export const taskCount = 100_000;
const projectCount = 1_000;
const warmUpRounds = 3;
const timeoutMs = 30_000;
const variants = ['indexed', 'plain'];

/** `status` and `project_id` have an index in both variants. */
function spacesOf(variant: string) {
  const index = variant === 'indexed';
  const id = { name: 'id', type: 'unsigned' };
  const text = (name: string) => ({ name, type: 'string', collation: 'unicode_ci', index });
  const fields = [
    id,
    text('title'),
    text('owner'),
    { name: 'status', type: 'string', index: true },
    { name: 'points', type: 'unsigned', index },
    { name: 'project_id', type: 'unsigned', references: `${variant}_projects` },
  ];
  return {
    [`${variant}_projects`]: { fields: [id, text('title')] },
    [`${variant}_tasks`]: { fields, indexes: index ? [['status', 'project_id']] : [] },
  };
}

export const filterSpaces: object = Object.assign({}, ...variants.map(spacesOf));

/** Multiplying by a prime spreads equal values over the ids. */
const taskRow = `{id, ('Task %05d'):format(id * 7919 % 1e5), ('Owner %04d'):format(id * 31 % 5000),
  ({'OPEN', 'ACTIVE', 'DONE'})[id % 3 + 1], id * 37 % 10000, id % ${projectCount} + 1}`;

const search = (text: string) =>
  `filter: {or: [{title: {startsWith: "${text}"}}, {owner: {startsWith: "${text}"}}]}`;
const cases = [
  { name: 'eq', matches: 10, args: 'filter: {points: {eq: 7}}' },
  {
    name: 'or of two fields',
    matches: 30,
    args: 'filter: {or: [{points: {eq: 7}}, {owner: {eq: "owner 0042"}}]}',
  },
  { name: 'search in two fields', matches: 10, args: search('task 1234') },
  { name: 'search in two fields', matches: 10_000, args: search('task 1') },
  { name: 'contains in two fields', matches: 0, args: search('xyz').replaceAll('startsWith', 'contains') },
  { name: 'relation', matches: 100, args: 'filter: {project: {title: {eq: "project 42"}}}' },
  {
    name: 'thenBy',
    matches: taskCount,
    args: 'orderBy: {field: STATUS, thenBy: {field: PROJECT_ID, direction: DESC}}',
  },
];

/** Times single requests for lists, through a gateway. The cluster must have `filterSpaces`. */
export async function measureFilters(
  options: TargetOptions,
  rounds: number,
  { terminal, signal }: Output,
): Promise<readonly FilterResult[]> {
  for (const variant of variants) {
    await options.cluster.addRows(`${variant}_projects`, projectCount, `{id, 'Project ' .. id}`);
    await terminal.showProgress(
      `Adding ${variant} tasks`,
      options.cluster.addRows(`${variant}_tasks`, taskCount, taskRow),
    );
  }
  const { url } = await startGateway(options);
  const results: FilterResult[] = [];
  for (const { name, matches, args } of cases) {
    const mediansMs: number[] = [];
    for (const variant of variants) {
      signal.throwIfAborted();
      const query = (more: string) => `{ list: ${variant}Tasks(${args}) { nodes { id title } ${more} } }`;
      mediansMs.push(await time(rounds, () => readList(url, query(''), matches)));
      mediansMs.push(await time(rounds, () => readList(url, query('totalCount'), matches)));
    }
    results.push({ name: `${name}, ${matches.toLocaleString('en-US')} rows`, mediansMs });
  }
  return results;
}

async function time(rounds: number, request: () => Promise<void>): Promise<number> {
  const times: number[] = [];
  for (let round = 0; round < warmUpRounds + rounds; round++) {
    const startedAt = performance.now();
    await request();
    times.push(performance.now() - startedAt);
  }
  return median(times.slice(warmUpRounds));
}

/** Rejects with LoadError unless the response has the expected number of rows. */
async function readList(url: string, query: string, matches: number): Promise<void> {
  const response = await fetch(`${url}/graphql`, {
    method: 'POST',
    headers: { 'content-type': 'application/json' },
    body: JSON.stringify({ query }),
    signal: AbortSignal.timeout(timeoutMs),
  });
  const { data, errors } = asObject(await response.json());
  const { nodes, totalCount = matches } = asObject(asObject(data)['list']);
  if (Array.isArray(nodes) && nodes.length === Math.min(matches, 20) && totalCount === matches) return;
  throw new LoadError(`incorrect response to ${query}: ${JSON.stringify(errors ?? data)}`);
}
