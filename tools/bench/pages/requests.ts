import { asObject, parseJson } from '../../../src/base/json.js';
import { LoadError } from '../harness/bench-targets.js';
import { type CheckedRequest, anyData } from '../harness/check-response.js';
import type { Workload } from '../harness/workloads.js';
import { RandomValues, type Visit, filmCount, pickUsualVisit, reviewerCount } from './dataset.js';
import { type PageName, type Queries, gatewayQueries, publicPages } from './queries.js';
import type { Tokens } from '../../testkit/tokens.js';

/** Decides which users send requests, and in which dialect. */
export interface RequestOptions {
  readonly tokens: Tokens;
  readonly queries?: Queries;
  readonly pickVisit?: (random: RandomValues) => Visit;
}

/** About as many as a server answers in one run, so that few requests are repeated. */
const requestsPerWorkload = 2_000;
const timeoutMs = 30_000;

/** A request that both servers answer alike once they can read rows. */
export const probe: CheckedRequest = {
  body: JSON.stringify({ query: '{ films { totalCount } }' }),
  expected: JSON.stringify({ data: { films: { totalCount: filmCount } } }),
};

const variablesByPage: Readonly<Record<PageName, (visit: Visit, random: RandomValues) => object>> = {
  film: (_, random) => ({ id: random.upTo(filmCount) }),
  reviewer: (_, random) => ({ id: random.upTo(reviewerCount) }),
  catalog: (_, random) => ({ year: random.year() }),
  issues: ({ org }) => ({ id: org }),
  inbox: () => ({}),
  issue: ({ issue }) => ({ id: issue }),
  activity: () => ({}),
  board: ({ org }) => ({ id: org }),
  comment: ({ issue, user }) => ({ id: issue, user }),
};

interface Operation {
  readonly query: string;
  readonly variables: object;
  readonly token?: string;
}

/** `pickOperation` gets the same sequence of random values for each workload. */
export function generateWorkload(name: string, pickOperation: (random: RandomValues) => Operation): Workload {
  const random = new RandomValues();
  function pickRequest(): CheckedRequest {
    const { query, variables, token } = pickOperation(random);
    const body = JSON.stringify({ query: query.replaceAll(/\s+/g, ' '), variables });
    const credentials = token === undefined ? {} : { authorization: `Bearer ${token}` };
    // The peer does not compress its responses, so the gateway must not either.
    return { body, expected: anyData, headers: { 'accept-encoding': 'identity', ...credentials } };
  }
  return { name, requests: [pickRequest(), ...Array.from({ length: requestsPerWorkload - 1 }, pickRequest)] };
}

/** The requests of a page. Both dialects get the same users and variables. */
export function generatePageWorkload(
  page: PageName,
  { tokens, queries = gatewayQueries, pickVisit = pickUsualVisit }: RequestOptions,
): Workload {
  return generateWorkload(page, (random) => {
    const visit = pickVisit(random);
    const operation = { query: queries[page], variables: variablesByPage[page](visit, random) };
    return publicPages.includes(page) ? operation : { ...operation, token: tokens.sign(visit.user) };
  });
}

/** Sends one request. Rejects with LoadError if the response has errors. */
export async function fetchData(url: string, { body, headers }: CheckedRequest): Promise<unknown> {
  const response = await fetch(`${url}/graphql`, {
    method: 'POST',
    headers: { 'content-type': 'application/json', ...headers },
    body,
    signal: AbortSignal.timeout(timeoutMs),
  });
  const text = await response.text();
  const { data, errors } = asObject(parseJson(text));
  if (data === undefined || errors !== undefined)
    throw new LoadError(`${body} failed: ${text.slice(0, 300)}`);
  return data;
}
