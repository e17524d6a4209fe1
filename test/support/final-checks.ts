import { readFileSync } from 'node:fs';
import { expect } from 'vitest';
import { readPackageVersion } from '../../src/base/package-root.js';
import type { Space } from '../../src/records/model/space.js';
import { NodeError } from '../../src/tarantool/errors.js';
import type { Reply } from '../../src/tarantool/reply.js';
import { findLogErrors } from '../../tools/testkit/log-errors.js';
import type { PrivateCluster } from '../../tools/testkit/private-cluster.js';
import { waitFor } from '../../tools/testkit/wait-for.js';
import { writeRequest } from './writes.js';

/* What must hold for every cluster after its tests, whatever they were about. */

/** Resolves to a final reply: `ok` or `rejected`. */
type Call = (fn: string, ...args: readonly unknown[]) => Promise<Reply>;

const writeTimeoutSeconds = 10;

const compareCatalogs = `
  local _, difference_or_error = pcall(function(...) ${readFileSync(new URL('compare-catalogs.lua', import.meta.url), 'utf8')} end, ...)
  return difference_or_error and tostring(difference_or_error)`;

/** Fails if the log of a node has an error of the Lua application, or a crash. */
export async function expectCleanLogs(cluster: PrivateCluster, expected?: RegExp): Promise<void> {
  const { lines } = await findLogErrors(cluster.directory, cluster.names);
  expect(lines.filter((line) => expected?.test(line) !== true)).toEqual([]);
}

/**
 * Fails unless each replica set with a declaration, of which a majority still answers, serves every kind of request, and its nodes have kept current
 * catalogs.
 */
export async function expectRequestsToWork(cluster: PrivateCluster): Promise<void> {
  const { replicaSets, spaces } = cluster.definition;
  for (const { name, nodes } of replicaSets) {
    const statuses = () => cluster.truth(nodes.map((node) => node.name));
    const answering = await statuses();
    const hasDeclaration = answering.some(({ declaration }) => declaration !== undefined);
    if (answering.length <= nodes.length / 2 || !hasDeclaration) continue;
    await waitFor(`${name} serves every kind of request after the test`, async () => {
      const leader = (await statuses()).find(({ writable }) => writable);
      if (leader === undefined) throw new Error('It has no leader');
      const call: Call = (fn, ...args) => cluster.call(leader.name, fn, ...args);
      await read(call, spaces.slice(0, 3));
      // A test can have advanced the clock of the node.
      await writeAndFollow(call, {
        expires_at: (leader.clocks?.monotonicMs ?? 0) / 1_000 + writeTimeoutSeconds,
      });
      return true;
    });
    await Promise.all(answering.map((node) => expectCurrentCatalogs(cluster, node.name)));
  }
}

/** Repeats the comparison, because a node needs a moment to notice that the stored declarations have changed. */
async function expectCurrentCatalogs(cluster: PrivateCluster, name: string): Promise<void> {
  await waitFor(`the kept catalogs of ${name} equal fresh ones`, async () => {
    // The chunk returns its errors. A call fails only if the test has stopped the node, or has locked out the admin.
    const difference = await cluster.evaluate(name, compareCatalogs, readPackageVersion()).catch(() => null);
    if (typeof difference === 'string') throw new Error(difference);
    return true;
  });
}

/** Tests declare spaces that the nodes refuse, or have not released their config.yaml. */
function unlessUnsupported(error: unknown): null {
  if (error instanceof NodeError && error.code === 'UNSUPPORTED') return null;
  throw error;
}

async function read(call: Call, spaces: readonly Space[]): Promise<void> {
  for (const consistency of ['any', 'leader', 'linearizable']) {
    const send = (...reads: readonly object[]) => call('records.pages', { op: 'read', reads, consistency });
    await send();
    for (const { name: space, key } of spaces) {
      const page = { kind: 'page', space, order: key[0].name, descending: false, limit: 1 };
      await send({ kind: 'rows', space, ids: [] }).catch(unlessUnsupported);
      await send(page).catch(unlessUnsupported);
    }
  }
}

/** Without the usual `employees`, an empty batch still commits its outcome. */
async function writeAndFollow(call: Call, deadline: { readonly expires_at: number }): Promise<void> {
  await call('records.write', {
    ...writeRequest('add', { writes: [] }, deadline),
    space: undefined,
    operation: 'batch',
  });
  const follow = (range: object) => call('records.get', { op: 'read_changes', space: 'employees', ...range });
  const before = await follow({}).catch(unlessUnsupported);
  const add = writeRequest('add', { rows: [[null, 'Last', 'Last', 1]] }, deadline);
  const added = await call('records.write', add).catch(unlessUnsupported);
  if (added?.status !== 'ok' || before?.status !== 'ok' || !Array.isArray(before['start'])) return;
  expect(JSON.stringify(await follow({ from: before['start'][0] }))).toContain('"Last"');
}
