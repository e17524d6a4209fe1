import type { ImportProblem, ImportSummary } from '../../../src/import-export/import/report.js';
import { waitFor } from '../../../tools/testkit/wait-for.js';
import type { Caller } from '../../support/callers.js';
import type { TestCluster } from '../../support/cluster.js';

export type Result = ImportSummary & {
  readonly status: number;
  readonly problems: readonly ImportProblem[];
  readonly errors?: readonly { readonly extensions: { readonly code: string } }[];
};

/** `path` is such as `notes.csv?upsert`. */
export async function upload(caller: Caller, path: string, body: string, headers = {}): Promise<Result> {
  const response = await fetch(caller.url.replace('graphql', `import/${path}`), {
    method: 'POST',
    headers: { ...caller.headers, 'content-type': 'text/csv', ...headers },
    body,
  });
  return { status: response.status, ...JSON.parse(await response.text()) };
}

/** With the byte order mark, which `text()` drops. */
export async function download(caller: Caller, path: string): Promise<string> {
  const response = await fetch(caller.url.replace('graphql', `export/${path}`), { headers: caller.headers });
  return Buffer.from(await response.arrayBuffer()).toString();
}

/** The lines of a file after its header. */
export const linesOf = (text: string): readonly string[] => text.trimEnd().split('\r\n').slice(1);

export const csvOf = (header: string, count: number, lineOf: (number: number) => string): string =>
  [header, ...Array.from({ length: count }, (_, at) => lineOf(at + 1))].join('\n');

export const placesOf = ({ problems }: Result): readonly string[] =>
  problems.map(({ line, column, message }) => `${line} ${column}: ${message}`);

/** Has a node apply the batches of an import, but keep back its replies after the first `count`. */
export async function holdReplies(cluster: TestCluster, node: string, count: number) {
  await cluster.evaluate(
    node,
    `local write, gate = require('records.write.write').write, {applied = 0, allowed = ...}
     rawset(_G, 'gate', gate)
     records.write = function(request, ...)
       local reply = write(request, ...)
       gate.applied = gate.applied + (request.omits_rows and 1 or 0)
       while gate.applied > gate.allowed do require('fiber').sleep(0.005) end
       return reply
     end`,
    count,
  );
  return {
    isHolding: () =>
      waitFor('a reply is held', () => cluster.evaluate(node, 'return gate.applied > gate.allowed'), {
        timeoutMs: 60_000,
      }),
    allow: (more: number) => cluster.evaluate(node, 'gate.allowed = gate.allowed + ...', more),
  };
}

/** Has a node neither apply nor answer the next sending of a batch. `batch` is its pass and its first line, such as `withIds:502`. */
export async function holdBatch(cluster: TestCluster, node: string, batch: string) {
  await cluster.evaluate(
    node,
    `local write, batch, gate = require('records.write.write').write, ..., {is_holding = false}
     rawset(_G, 'gate', gate)
     records.write = function(request, ...)
       if gate.is_holding or not request.request_id:find(':' .. batch .. ':', 1, true) then
         return write(request, ...)
       end
       gate.is_holding = true
       require('fiber').sleep(math.huge)
     end`,
    batch,
  );
  return {
    isHolding: () =>
      waitFor('the batch is held', () => cluster.evaluate(node, 'return gate.is_holding'), {
        timeoutMs: 60_000,
      }),
  };
}
