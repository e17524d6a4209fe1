import type { FileJob } from '../../import-export/file-job.js';
import { SiblingLabels } from '../../import-export/folder/sibling-labels.js';
import type { ImportCheck } from '../../import-export/import/check.js';
import type { Importer } from '../../import-export/import/import.js';
import { listLabelTargets } from '../../import-export/import/labels/label-targets.js';
import type { Sibling } from '../../import-export/import/siblings.js';
import { openFile } from '../../import-export/read/open-file.js';
import type { Space, SpaceField } from '../../records/model/space.js';
import type { StoredValue } from '../../records/values/stored-value.js';
import type { MatchedTable } from './folder-tables.js';
import type { ImportAttempt } from './import-attempt.js';
import { parseTableOptions } from './table-options.js';

export const refersTo = (source: MatchedTable, target: MatchedTable): boolean =>
  source.space.fields.some(({ references }) => references === target.space.name);

interface TableImportParts extends ImportAttempt {
  readonly matched: MatchedTable;
  /** Names the table in messages. */
  readonly path: string;
  readonly job: FileJob;
  readonly importer: Importer;
}

/** The import of one table of a folder, and what it lets the other tables know about its rows. */
export class TableImport implements TableImportParts {
  readonly matched: MatchedTable;
  readonly path: string;
  readonly job: FileJob;
  readonly importer: Importer;
  readonly journal: ImportAttempt['journal'];
  readonly repeats: ImportAttempt['repeats'];
  /** Null until the table is opened, and if it is unreadable. */
  check: ImportCheck | null = null;
  /** True once the labels of this table find stored rows, in place of stand-ins. */
  areEarlierTablesWritten = false;
  readonly #labels: SiblingLabels;
  /** The other tables that this table refers to. */
  #targets: readonly TableImport[] = [];

  constructor({ matched, path, job, importer, journal, repeats }: TableImportParts) {
    this.matched = matched;
    this.path = path;
    this.job = job;
    this.importer = importer;
    this.journal = journal;
    this.repeats = repeats;

    const { table, space, args } = matched;
    const options = {
      ...parseTableOptions(args, table),
      labels: listLabelTargets(job),
      readsFieldsSetOnUpdate: true,
    };
    this.#labels = new SiblingLabels({
      keyField: space.key[0],
      async *readRows() {
        const file = await openFile(space, table.source, options);
        yield* file.rows();
      },
      isInvalid: (line) => this.check?.invalidLines.has(line) === true,
    });
  }

  refersTo(other: TableImport): boolean {
    return refersTo(this.matched, other.matched);
  }

  /** `imports` has all tables of the folder, in the order in which they are written. */
  async open(imports: readonly TableImport[]): Promise<void> {
    const { space, table } = this.matched;
    this.#targets = imports.filter((other) => other !== this && this.refersTo(other));
    const isLater = (target: TableImport) => imports.indexOf(target) > imports.indexOf(this);

    const siblings = new Map<SpaceField, Sibling>();
    for (const field of space.fields) {
      const target = this.#findTarget(field.references);
      if (target === undefined) continue;
      siblings.set(field, {
        name: target.matched.table.name,
        isLater: isLater(target),
        mayHaveId: (id) => target.#mayHaveId(id),
        getRows: () => target.check?.plan,
      });
    }

    const labelFallback = async ({ name }: Space, field: SpaceField, value: StoredValue) => {
      const target = this.#findTarget(name);
      if (target === undefined) return undefined;

      const id = await target.#labels.findId(field, value);
      if (id === undefined) return undefined;

      const isStandIn = target.#labels.isStandIn(id);
      // The real id of a row in a later table is not known in time.
      if (isStandIn && isLater(target)) return undefined;
      return { id, isStandIn, isWritten: this.areEarlierTablesWritten && !isLater(target) };
    };
    const run = this.importer.options.isDryRun ? undefined : this.journal;
    this.check = await this.importer.open(table.source, {
      repeats: this.repeats,
      siblings,
      labelFallback,
      run,
    });
  }

  #findTarget(spaceName: string | null): TableImport | undefined {
    return this.#targets.find(({ matched }) => matched.space.name === spaceName);
  }

  #mayHaveId(id: StoredValue): boolean {
    // If not all ids are known, nothing is written anyway. The problem of this table then says more than a missing row.
    if (this.check === null || !this.importer.isUnderstood) return true;
    return this.#labels.isStandIn(id) || this.check.plan.idIndex.findLine([id]) !== null;
  }
}
