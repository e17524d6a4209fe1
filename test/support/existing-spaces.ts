import { beforeAll } from 'vitest';
import { waitFor } from '../../tools/testkit/wait-for.js';
import { waitForSchema } from '../../tools/testkit/wait-for-schema.js';
import { type TestCluster, useCluster, withSettings } from './cluster.js';
import { type NodeRead, readOnNode } from './reads.js';
import { type WriteRequest, writeRequest } from './writes.js';

/** Declared fields from `id:unsigned city:string?`. `more` has their other keys, by name. */
export const fieldsOf = (text: string, more: Readonly<Record<string, object>> = {}): readonly object[] =>
  text.split(' ').map((field) => {
    const [name = '', type] = field.split(/[:?]/);
    return Object.assign({ name, type }, field.endsWith('?') && { is_nullable: true }, more[name]);
  });

/** The declaration of an asynchronous space of another program. */
export const existing = (fields: readonly object[], more: object = {}): object => ({
  existing: true,
  is_sync: false,
  fields,
  ...more,
});

/** The stored functions of one node, and `run` for Lua as its owner. */
export function callsTo(cluster: () => TestCluster, node: () => string) {
  const call = async (name: string, ...args: readonly unknown[]) =>
    Object(await cluster().call(node(), name, ...args));
  const read = (nodeRead: NodeRead, options?: object) => readOnNode(cluster(), node(), nodeRead, options);
  const write = (operation: WriteRequest['operation'], space: string, operands: object) =>
    call('records.write', writeRequest(operation, operands, { space }));
  return {
    call,
    write,
    add: (space: string, ...rows: readonly (readonly unknown[])[]) => write('add', space, { rows }),
    read,
    page: (scan: object) => read({ kind: 'page', descending: false, limit: 100, ...scan }),
    problems: async (): Promise<readonly string[]> =>
      (await call('records.diagnosis', { op: 'diagnose' })).schema.problems,
    run: (chunk: string, ...args: readonly unknown[]) => cluster().evaluate(node(), chunk, ...args),
  };
}

const hasJournalIfNeeded = `local journal = box.space['records.vinyl_requests']
  for name, space in pairs(require('records.catalog.spaces').declared()) do
    if box.space[name] ~= nil and box.space[name].engine == 'vinyl' and not space.is_read_only then
      return journal ~= nil and journal.index[0] ~= nil
    end
  end
  return true`;

/**
 * The leader creates a journal some time after the first writable space of vinyl. That change of the schema interrupts the running
 * reads. A gateway sends them again, but a test that calls the node itself must wait here.
 */
export async function waitForVinylJournal(run: (chunk: string) => Promise<unknown>): Promise<void> {
  await waitFor('the writes to vinyl have their journal', () => run(hasJournalIfNeeded));
}

/** One node with these declared spaces, on which their owner has run `create`. */
export function useExistingSpaces(spaces: object, create: string) {
  const cluster = useCluster({ names: ['instance001'], adjust: withSettings({ spaces }) });
  const calls = callsTo(cluster, () => 'instance001');
  beforeAll(async () => {
    await waitForSchema(cluster());
    await calls.run(create);
    await waitForVinylJournal(calls.run);
  });
  return calls;
}
