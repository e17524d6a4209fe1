import { beforeAll, expect } from 'vitest';
import { waitFor } from '../../../../tools/testkit/wait-for.js';
import type { ClusterOptions, TestCluster } from '../../../support/cluster.js';
import { fieldsOf } from '../../../support/existing-spaces.js';
import { insertRows } from '../../../support/insert-rows.js';
import { patience, useProject } from '../project.js';

/** More than two batches. */
export const rowCount = 2_500;

type FieldKeys = Readonly<Record<string, object>>;

/** The declaration, with further keys for some fields. */
export const books = (keys: FieldKeys = {}, addedFields = '') => ({
  books: {
    search: ['title'],
    fields: fieldsOf(`id:unsigned title:string code:string pages:unsigned? ${addedFields}`.trim(), keys),
  },
});

/** Lets a node copy only while the copy has fewer rows than the argument, until the node restarts. */
const limitCopier = `
  local copier = require('records.rebuild.copier')
  copier.unlimited_sweep = copier.unlimited_sweep or copier.sweep
  local limit = ...
  function copier.sweep()
    local state = require('records.rebuild.copy').read_state()
    return (state == nil or state.row_count < limit) and copier.unlimited_sweep()
  end`;

export const hasFirstBatch = `local state = require('records.rebuild.copy').read_state()
  return state ~= nil and state.row_count > 0`;

/** Makes a node end each rebuild with a snapshot, as if the space were large. True once the node has noticed a running rebuild. */
export const demandSnapshot = `local checkpoint = require('records.rebuild.checkpoint')
  checkpoint.MIN_ROWS = 1
  return checkpoint.is_due()`;

/** Stops each rebuild after its first batch. */
export async function holdCopiers(cluster: TestCluster): Promise<void> {
  for (const name of cluster.running) await cluster.evaluate(name, limitCopier, 1);
}

export async function resumeCopiers(cluster: TestCluster): Promise<void> {
  for (const name of cluster.running) await cluster.evaluate(name, limitCopier, 1e9);
}

/** A project whose space `books` has enough rows to be rebuilt. */
export function useRebuiltProject(options: ClusterOptions) {
  const settings = { rebuild_min_rows: 1_000 };
  const project = useProject(books(), { ...options, settings });
  const { cluster, lua, save, command } = project;
  beforeAll(async () => {
    const row = `{id, 'Book ' .. id, 'C' .. id, id}`;
    await insertRows(cluster(), { space: 'books', first: 1, last: rowCount, row });
    await lua('box.sequence.book_ids:set(...)', rowCount);
  });

  return {
    ...project,
    readId: (space = 'books') => lua('return box.space[...] and box.space[...].id or false', space),
    readRows: () => lua(`return require('json').encode(box.space.books:select(nil, {fullscan = true}))`),
    listIndexes: () =>
      lua(
        'return box.space._index:pairs(box.space.books.id):map(function(index) return index.name end):totable()',
      ),
    /** Starts a release, and resolves when its rebuild is held after the first batch. */
    beginRelease: async (spaces: object) => {
      await holdCopiers(cluster());
      await save(spaces);
      const ended = command('release');
      await waitFor('a batch is copied', () => lua(hasFirstBatch), patience);
      const resume = () => resumeCopiers(cluster()).then(() => ended);
      return {
        resume,
        complete: async () => {
          const { code, output } = await resume();
          expect(code === 0 ? '' : output).toBe('');
          return output;
        },
      };
    },
  };
}
