import { asObject, isObject } from '../../../../src/base/json.js';
import { LoadError, assertExamined } from '../../harness/bench-targets.js';
import type { PageName } from '../queries.js';
import { fetchData, generatePageWorkload } from '../requests.js';
import type { PageServer } from '../rounds.js';

const comparedRequests = 25;
/** The servers round an average to different numbers of digits. */
const averageDigits = 9;
/** Each server takes this time from its clock. */
const timeOfWrite = 'data.addComment.comment.createdAt';

/** Sends the first requests of a page to both servers. Rejects with LoadError at the first difference, or if the page has no rows. */
export async function compareData(page: PageName, gateway: PageServer, peer: PageServer): Promise<void> {
  const [ours, theirs] = await Promise.all([fetchSamples(page, gateway), fetchSamples(page, peer)]);
  for (const [index, data] of ours.entries()) {
    const difference = findDifference(data, theirs[index]);
    if (difference !== null) throw new LoadError(`request ${index + 1} of the page ${page}: ${difference}`);
  }
  assertRows(page, ours);
}

/** For a server without a peer. Rejects with LoadError if the page has no rows. */
export async function checkRows(page: PageName, server: PageServer): Promise<void> {
  assertRows(page, await fetchSamples(page, server));
}

/** @throws LoadError unless each root field and each list of a page has a row in some sample */
export function assertRows(page: PageName, samples: readonly unknown[]): void {
  assertExamined(`samples of the page ${page}`, samples.length);
  const rowCounts = samples.flatMap((data) =>
    Object.entries(asObject(data)).flatMap(([field, value]): readonly RowCount[] => [
      { path: field, count: value === null ? 0 : 1 },
      ...countListRows(value, field),
    ]),
  );
  for (const [path, ofPath] of Map.groupBy(rowCounts, (each) => each.path)) {
    const total = ofPath.reduce((sum, { count }) => sum + count, 0);
    assertExamined(`rows in ${path} of the page ${page}`, total);
  }
}

interface RowCount {
  /** Without the positions in lists. */
  readonly path: string;
  readonly count: number;
}

function countListRows(value: unknown, path: string): readonly RowCount[] {
  if (Array.isArray(value))
    return [{ path, count: value.length }, ...value.flatMap((row) => countListRows(row, path))];
  if (!isObject(value)) return [];
  return Object.entries(value).flatMap(([key, child]) => countListRows(child, `${path}.${key}`));
}

async function fetchSamples(page: PageName, server: PageServer): Promise<readonly unknown[]> {
  const { requests } = generatePageWorkload(page, server);
  const samples: unknown[] = [];
  for (const request of requests.slice(0, comparedRequests))
    samples.push(await fetchData(server.target.url, request));
  return samples;
}

/** Describes the first value that differs in more than its dialect, or returns null. */
export function findDifference(gatewayData: unknown, peerData: unknown): string | null {
  const ours = new Map(listValues(gatewayData, 'data'));
  const theirs = new Map(listValues(translate(peerData), 'data'));
  const path = [...ours.keys(), ...theirs.keys()].find((each) => ours.get(each) !== theirs.get(each));
  if (path === undefined) return null;
  return `${path} is ${ours.get(path) ?? 'missing'} in the gateway, and ${theirs.get(path) ?? 'missing'} in the peer`;
}

/** Gives data of the peer the shape of the gateway's schema. */
function translate(value: unknown): unknown {
  if (Array.isArray(value)) return value.map(translate);
  if (!isObject(value)) return value;
  const { aggregates, groupedAggregates, createComment } = value;
  if (aggregates !== undefined) return { groups: [aggregates] };
  if (createComment !== undefined) return { addComment: createComment };
  if (Array.isArray(groupedAggregates)) {
    const groups = groupedAggregates.map(asObject).map(({ keys, distinctCount }) => ({
      by: { status: String(keys) },
      count: Number(asObject(distinctCount)['rowId']),
    }));
    return { groups: groups.toSorted((a, b) => a.by.status.localeCompare(b.by.status)) };
  }
  return Object.fromEntries(Object.entries(value).map(([key, child]) => [key, translate(child)]));
}

/** Each scalar and each empty list, with its path. */
function listValues(value: unknown, path: string): readonly (readonly [path: string, text: string])[] {
  const children = typeof value === 'object' && value !== null ? Object.entries(value) : [];
  if (children.length === 0) return [[path, JSON.stringify(normalize(value, path))]];
  return children.flatMap(([key, child]) => listValues(child, `${path}.${key}`));
}

function normalize(value: unknown, path: string): unknown {
  if (typeof value !== 'string' && typeof value !== 'number') return value;
  if (path === timeOfWrite) return 'now';
  if (path.endsWith('.id')) return String(value);
  if (path.endsWith('.createdAt')) return new Date(value);
  if (path.includes('.average.')) return Number(value).toPrecision(averageDigits);
  return value;
}
