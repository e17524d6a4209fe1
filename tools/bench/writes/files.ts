import { setTimeout as delay } from 'node:timers/promises';
import { alignColumns } from '../../../src/base/terminal.js';
import { percentile } from '../../testkit/percentile.js';
import { LoadError, startGateway, type BenchTarget, type TargetOptions } from '../harness/bench-targets.js';
import { isCorrect } from '../harness/check-response.js';
import type { Output } from '../harness/compare.js';
import { readUsage } from '../harness/process-usage.js';
import { workloads } from '../harness/workloads.js';

export const fileSpaces = {
  customers: {
    fields: [
      { name: 'id', type: 'unsigned' },
      { name: 'name', type: 'string' },
      { name: 'email', type: 'string', unique: true },
      { name: 'visits', type: 'unsigned' },
      { name: 'since', type: 'date' },
    ],
  },
};

const header = 'id,name,email,visits,since\n';
/** Each version has other values in the last two columns. */
const lineOf = (id: number, version: number) =>
  `${id},Customer ${id},c${id}@example.com,${version + (id % 97)},2025-0${version}-${10 + (id % 19)}\n`;
/** Between the requests of the other client. */
const pauseMs = 10;
/** Reading the memory of a process takes more CPU time than a request. */
const requestsPerSample = 10;
const timeoutMs = 30 * 60_000;

/** Imports and exports `rows` through a gateway that also serves another client. Resolves to the report. */
export async function measureFiles(
  options: TargetOptions,
  rows: number,
  { terminal, signal }: Output,
): Promise<string> {
  const gateway = await startGateway(options);
  const fileOf = (version: number) =>
    Buffer.from(header + Array.from({ length: rows }, (_, at) => lineOf(at + 1, version)).join(''));
  const request = (path: string, init: RequestInit = {}) =>
    fetch(`${gateway.url}/${path}`, {
      ...init,
      signal: AbortSignal.any([signal, AbortSignal.timeout(timeoutMs)]),
    });
  const upload = (body: Buffer<ArrayBuffer>, search: string, count: 'added' | 'updated') => async () => {
    const headers = { 'content-type': 'text/csv', accept: 'application/x-ndjson' };
    const response = await request(`import/customers.csv?${search}`, { method: 'POST', headers, body });
    const last = (await response.text()).trimEnd().split('\n').at(-1) ?? '';
    if (!last.includes(`"${count}":${rows},`)) throw new LoadError(`the import has ended with ${last}`);
  };
  async function download(): Promise<void> {
    const lines = (await (await request('export/customers.csv')).text()).split('\n').length - 2;
    if (lines !== rows) throw new LoadError(`the export has ${lines} rows`);
  }
  const parts = {
    'no transfer': () => delay(2_000),
    import: upload(fileOf(1), '', 'added'),
    export: download,
    upsert: upload(fileOf(2), 'upsert', 'updated'),
  };
  const table = [
    [
      `${rows.toLocaleString('en-US')} rows`,
      's',
      'gateway CPU s',
      'leader CPU s',
      'gateway MiB',
      'other client: p50 ms',
      'p99 ms',
    ],
  ];
  for (const [name, run] of Object.entries(parts))
    table.push([name, ...(await terminal.showProgress(name, observe(run, gateway, options)))]);
  return `\n${alignColumns(table).join('\n')}`;
}

async function observe(run: () => Promise<void>, { pid, url }: BenchTarget, { cluster }: TargetOptions) {
  const readCpu = () =>
    Promise.all([pid, ...cluster.leaderPids].map(async (each) => (await readUsage(each)).cpuMs));
  const [before, startedAt] = [await readCpu(), performance.now()];
  const latencies: number[] = [];
  const state = { peakBytes: 0, isRunning: true };
  async function sample(): Promise<void> {
    while (state.isRunning) {
      latencies.push(await timeQuery(url));
      if (latencies.length % requestsPerSample === 1)
        state.peakBytes = Math.max(state.peakBytes, (await readUsage(pid)).residentBytes);
      await delay(pauseMs);
    }
  }
  await Promise.all([run().finally(() => (state.isRunning = false)), sample()]);
  const times = [performance.now() - startedAt, ...(await readCpu()).map((ms, at) => ms - (before[at] ?? 0))];
  return [
    ...times.map((ms) => (ms / 1000).toFixed(1)),
    (state.peakBytes / 2 ** 20).toFixed(0),
    ...[0.5, 0.99].map((share) => percentile(latencies, share).toFixed(1)),
  ];
}

async function timeQuery(url: string): Promise<number> {
  const [{ body, expected }] = workloads[0].requests;
  const [headers, startedAt] = [{ 'content-type': 'application/json' }, performance.now()];
  const text = await (await fetch(`${url}/graphql`, { method: 'POST', headers, body })).text();
  if (!isCorrect(text, expected)) throw new LoadError(`the other client got ${text}`);
  return performance.now() - startedAt;
}
