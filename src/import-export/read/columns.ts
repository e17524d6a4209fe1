import { BadInputError } from '../../base/errors.js';
import { splitId } from '../../records/model/ids.js';
import type { Space, SpaceField } from '../../records/model/space.js';
import type { StoredValue } from '../../records/values/stored-value.js';
import { cellReader, checkJson, toValue, type Settings } from './cells.js';
import type { Target } from './headers.js';
import { Mistake, quote, type FileRow, type Problem } from './row-file.js';

/** A row while its cells are read. */
export interface Draft extends FileRow {
  readonly values: (StoredValue | undefined)[];
  readonly problems: Problem[];
}

/** Puts the value of a cell into a row, or its problem. `json` is the value of a JSON field that was not given as text. */
export type Column = (row: Draft, text: string | null, json?: unknown) => void;

export const ignoredColumn: Column = () => {};

/** The columns of one file. They remember the conventions of their cells from pass to pass. */
export class Columns {
  readonly headers = new Map<SpaceField, string>();
  readonly warnings = new Set<string>();
  readonly #space: Space;
  readonly #settings: Settings;

  constructor(space: Space, settings: Settings) {
    this.#space = space;
    this.#settings = settings;
  }

  add(header: string, target: Target, overrides: Partial<Settings> = {}): Column {
    if (target === 'skipped') {
      this.warnings.add(`The column ${quote(header)} is skipped: the database sets its values`);
      return ignoredColumn;
    }
    if (target === 'id') return this.#addId(header);
    this.headers.set(target, header);
    return this.#create(header, target, overrides);
  }

  #create(header: string, field: SpaceField, overrides: Partial<Settings>): Column {
    const read = cellReader(field, header, { ...this.#settings, ...overrides });
    return (row, text, json) => {
      const value = text === null ? null : json === undefined ? read(text) : toValue(checkJson(json), field);
      if (value instanceof Mistake) report(row, header, text ?? '', value);
      else row.values[field.index] = value;
    };
  }

  /** The id of a composite key gives the parts that have no value of their own. */
  #addId(header: string): Column {
    const { key } = this.#space;
    const parts = key.map((field) => ({ field, column: this.#create(header, field, { decimal: 'point' }) }));
    for (const field of key) if (!this.headers.has(field)) this.headers.set(field, header);
    return (row, text) => {
      if (!text) return;
      try {
        const texts = splitId(this.#space, text, header);
        for (const [at, { field, column }] of parts.entries())
          if (row.values[field.index] === undefined) column(row, texts[at] ?? null);
      } catch (error) {
        if (!(error instanceof BadInputError)) throw error;
        report(row, header, text, new Mistake(error.reason));
      }
    };
  }
}

export function report(
  { line, problems }: Draft,
  column: string | null,
  text: string,
  { reason, question }: Mistake,
): void {
  problems.push({ line, column, message: `${quote(text)} ${reason}`, ...(question && { question }) });
}
