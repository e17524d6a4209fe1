import { toCanonicalIdKey, type Id } from '../../model/ids.js';
import { readRowId, Row } from '../../model/row.js';
import { buildDerivedKeys } from '../../protocol/reads.js';
import type { Read, ReadKind, ReadResults } from '../../query/read.js';
import type { ReadRowIds } from '../../query/write.js';

/** With more rows of a space, all its rows count as read. An id takes five bytes of the stored outcome. */
const maxIdsPerSpace = 1_000;

/** Collects the rows that custom code has seen, and so can quote in its result. Erasure needs them: write/quoted_rows.lua. */
export class ReadRows {
  readonly #bySpace = new Map<string, Map<string | number, Id> | 'all'>();

  add(read: Read, result: ReadResults[ReadKind]): void {
    // A derived field can have values of related rows, whose ids are unknown.
    for (const definition of buildDerivedKeys(read).derived ?? []) {
      if (definition.kind === 'related' && definition.take !== 'count')
        this.#bySpace.set(definition.relation.space, 'all');
    }

    const { space } = read;
    const ids = this.#bySpace.get(space.name) ?? new Map<string | number, Id>();
    if (result === null || typeof result === 'number' || ids === 'all') return;

    if (result instanceof Row || 'rows' in result) {
      for (const row of result instanceof Row ? [result] : result.rows) {
        const id = readRowId(space, row);
        ids.set(toCanonicalIdKey(space, id), id);
      }
      this.#bySpace.set(space.name, ids.size > maxIdsPerSpace ? 'all' : ids);
    } else {
      // Groups have values of rows, but no ids.
      this.#bySpace.set(space.name, 'all');
    }
  }

  list(): ReadRowIds {
    const entries = Array.from(this.#bySpace, ([name, ids]) => [name, ids === 'all' || [...ids.values()]]);
    return Object.fromEntries(entries);
  }
}
