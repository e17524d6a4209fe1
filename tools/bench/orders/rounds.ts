import { randomUUID } from 'node:crypto';
import { GraphQLClient } from '../../testkit/graphql-client.js';
import { readTotalCpuMs } from '../harness/process-usage.js';
import type { Ledger } from './conditions.js';
import { countTo } from './dataset.js';
import type { OrderRequest } from './requests.js';

/** A server of the five transactions, with its database. */
export interface OrderSystem {
  readonly name: string;
  readonly url: string;
  readonly headers?: Readonly<Record<string, string>>;
  readonly serverPid: number;
  readonly second?: Pick<OrderSystem, 'url' | 'serverPid'>;
  readonly databasePid: number;
  readonly requests: Iterator<OrderRequest, never>;
  /** Systems with the same database share their ledger. */
  readonly ledger: Ledger;
}

export interface Responses {
  /** The latency of each correct response. */
  readonly latenciesMs: number[];
  /** The code or the problem of each other response. */
  readonly failures: string[];
}

export interface Round extends Responses {
  readonly system: string;
  readonly clientCount: number;
  readonly perSecond: number;
  /** For each correct response. */
  readonly serverCpuMs: number;
  readonly databaseCpuMs: number;
}

interface Load {
  readonly clientCount: number;
  /** Ends the load. The requests in flight are completed, so that the ledger is exact. */
  readonly until: AbortSignal;
}

/** Three times the deadline of a request in both servers. */
const responseTimeoutMs = 30_000;

/** Resolves to null for a correct response, or else to what has failed. */
async function send(
  client: GraphQLClient,
  { headers, ledger }: OrderSystem,
  request: OrderRequest,
): Promise<string | null> {
  const { query, variables, expectedError, record } = request;
  const response = await client.ask({
    query,
    variables,
    headers: { ...headers, ...(record && { 'idempotency-key': randomUUID() }) },
    signal: AbortSignal.timeout(responseTimeoutMs),
  });
  if (response.kind === 'unanswered') return response.problem;
  if (response.kind === 'refused') return response.code === expectedError ? null : response.code;
  record?.(response.data['result'], ledger);
  return expectedError === undefined ? null : `no ${expectedError}`;
}

/** Each client keeps its connection, sends its next request as soon as it has a response, and never retries. */
export async function runClients(system: OrderSystem, { clientCount, until }: Load): Promise<Responses> {
  const responses: Responses = { latenciesMs: [], failures: [] };
  async function runClient(number: number): Promise<void> {
    const { url } = number % 2 === 0 ? (system.second ?? system) : system;
    const client = new GraphQLClient(url);
    while (!until.aborted) {
      const sentAt = performance.now();
      const failure = await send(client, system, system.requests.next().value);
      if (failure === null) responses.latenciesMs.push(performance.now() - sentAt);
      else responses.failures.push(failure);
    }
  }
  await Promise.all(countTo(clientCount).map(runClient));
  return responses;
}

export const twoServersSuffix = ', two servers';

/** Returns a system in which a second server has half of the clients. */
export const addServer = (
  system: OrderSystem,
  second: Pick<OrderSystem, 'url' | 'serverPid'>,
): OrderSystem => ({
  ...system,
  name: system.name + twoServersSuffix,
  second,
});

export async function measureRound(system: OrderSystem, load: Load): Promise<Round> {
  const serverPids =
    system.second === undefined ? [system.serverPid] : [system.serverPid, system.second.serverPid];
  const readCpuTimes = () => Promise.all([readTotalCpuMs(serverPids), readTotalCpuMs([system.databasePid])]);
  const [serverBefore, databaseBefore] = await readCpuTimes();
  const startedAt = performance.now();
  const responses = await runClients(system, load);
  const elapsedMs = performance.now() - startedAt;
  const [server, database] = await readCpuTimes();

  const count = responses.latenciesMs.length;
  return {
    ...responses,
    system: system.name,
    clientCount: load.clientCount,
    perSecond: (1_000 * count) / elapsedMs,
    serverCpuMs: (server - serverBefore) / count,
    databaseCpuMs: (database - databaseBefore) / count,
  };
}
