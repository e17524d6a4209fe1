import { BadInputError } from '../../base/errors.js';
import { splitId } from '../../records/model/ids.js';
import type { Space, SpaceField } from '../../records/model/space.js';
import { fieldTypes } from '../../records/values/field-types.js';
import type { StoredValue } from '../../records/values/stored-value.js';
import type { CellSettings } from './cell-settings.js';
import { createCellReader } from './cells.js';
import type { ColumnMapping } from './column-mapping.js';
import { ColumnUnits } from './column-units.js';
import { findDerivedField, isLabelTarget, type HeaderMatcher, type ColumnTarget } from './headers.js';
import {
  CellMistake,
  quoteExcerpt,
  type FileRow,
  type FileProblem,
  type LabelTarget,
  type RowLabel,
  type FileReading,
} from './row-file.js';

/** What the readers of CSV and of JSON Lines need to turn one file into rows. */
export interface FileReadContext extends FileReading {
  readonly headers: HeaderMatcher;
  readonly columns: ColumnRegistry;
  readonly mapping: ColumnMapping;
  /** The primary key and the other unique keys of the space. */
  readonly keys: readonly (readonly SpaceField[])[];
}

/** A row of an imported file, which collects values and problems while its cells are read. */
export interface RowDraft extends FileRow {
  readonly values: (StoredValue | undefined)[];
  readonly problems: FileProblem[];
  labels?: readonly RowLabel[] | undefined;
}

/** Reads one cell, and adds its value or its problem to the row. A null `text` sets the field to null. */
export type ColumnReader = (row: RowDraft, text: string | null) => void;

export const ignoreCell: ColumnReader = () => {};

/** Creates the reader for each column of one file, and records which fields the file has. */
export class ColumnRegistry {
  readonly headersByField = new Map<SpaceField, string>();
  readonly labelTargets = new Set<LabelTarget>();
  readonly #warnings: Set<string>;
  readonly #space: Space;
  readonly #settings: Omit<CellSettings, 'prefersDecimalPoint'>;
  /** By header, because a column can have several readers. */
  readonly #unitsByHeader = new Map<string, ColumnUnits>();
  /** Set before the first column is added. */
  prefersDecimalPoint = true;

  constructor(space: Space, settings: Omit<CellSettings, 'prefersDecimalPoint'>, warnings: Set<string>) {
    this.#warnings = warnings;
    this.#space = space;
    this.#settings = settings;
  }

  /**
   * Records a column, and returns its reader. Use the same reader in every pass over the file: it learns the format of
   * numbers and dates.
   */
  add(header: string, target: ColumnTarget, overrides: Partial<CellSettings> = {}): ColumnReader {
    if (target === 'skipped') {
      const isDerived = findDerivedField(this.#space, header) !== undefined;
      const reason = isDerived ? 'a derived field is never stored' : 'the database sets its values';
      this.#warnings.add(`The column ${quoteExcerpt(header)} is skipped: ${reason}`);
      return ignoreCell;
    }
    if (target === 'id') return this.#addCompositeId(header);
    if (isLabelTarget(target)) return this.#addLabel(header, target, overrides);

    this.headersByField.set(target, header);
    return this.#createReader(header, target, overrides);
  }

  #createReader(header: string, field: SpaceField, overrides: Partial<CellSettings>): ColumnReader {
    const readCell = this.#createCellReader(header, field, overrides);
    const units = fieldTypes[field.type].numberKind === undefined ? null : this.#getUnits(header);
    return (row, text) => {
      if (text === null) {
        row.values[field.index] = null;
        return;
      }

      const parsed = readCell(text);
      const value = parsed instanceof CellMistake ? parsed : (units?.findOtherUnit(text) ?? parsed);
      if (value instanceof CellMistake) reportMistake(row, header, text, value);
      else row.values[field.index] = value;
    };
  }

  #getUnits(header: string): ColumnUnits {
    return this.#unitsByHeader.getOrInsertComputed(header, () => new ColumnUnits(this.#settings));
  }

  #createCellReader(header: string, field: SpaceField, overrides: Partial<CellSettings>) {
    const { prefersDecimalPoint } = this;
    return createCellReader(field, header, {
      ...this.#settings,
      prefersDecimalPoint,
      warn: (fact) => this.#warnings.add(`The column ${quoteExcerpt(header)} ${fact}`),
      ...overrides,
    });
  }

  /** Adds a column whose cells identify referenced rows by a unique field. The import resolves the labels that its reader collects. */
  #addLabel(header: string, target: LabelTarget, overrides: Partial<CellSettings>): ColumnReader {
    const { reference, field } = target;
    this.headersByField.set(reference, header);
    this.labelTargets.add(target);

    // The reference decides whether a cell such as `N/A` can stand for no value.
    const labelField = { ...field, isNullable: reference.isNullable };
    const readCell = this.#createCellReader(header, labelField, overrides);
    return (row, text) => {
      const value = text === null ? null : readCell(text);
      if (value instanceof CellMistake) reportMistake(row, header, text ?? '', value);
      else if (value === null) row.values[reference.index] = null;
      else row.labels = [...(row.labels ?? []), { target, value }];
    };
  }

  /** Adds a column whose cells have all parts of a composite primary key. Its reader fills the key fields that have no value yet. */
  #addCompositeId(header: string): ColumnReader {
    const { key } = this.#space;
    // An id is written as the API returns it: with decimal points, whatever the option `decimal` says.
    const parts = key.map((field) => ({
      field,
      readPart: this.#createReader(header, field, { decimal: 'point' }),
    }));
    for (const field of key) {
      if (!this.headersByField.has(field)) this.headersByField.set(field, header);
    }

    return (row, text) => {
      if (!text) return;
      try {
        const partTexts = splitId(this.#space, text, header);
        for (const [index, { field, readPart }] of parts.entries()) {
          if (row.values[field.index] === undefined) readPart(row, partTexts[index] ?? null);
        }
      } catch (error) {
        if (!(error instanceof BadInputError)) throw error;
        reportMistake(row, header, text, new CellMistake(error.reason));
      }
    };
  }
}

/** Adds a mistake to the problems of a row. `column` is null if `text` is the whole line. */
export function reportMistake(
  { line, problems }: RowDraft,
  column: string | null,
  text: string,
  { reason, question }: CellMistake,
): void {
  const message = `${quoteExcerpt(text)} ${reason}`;
  if (question === undefined) problems.push({ line, column, message });
  else problems.push({ line, column, message, question });
}
