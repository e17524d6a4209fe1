import { splitDateTime } from '../../../base/localized-dates.js';
import type { CellSettings } from '../../../import-export/read/cell-settings.js';
import { hexPrefix } from '../../../import-export/read/cells.js';
import { cellsForNull } from '../../../import-export/read/null-markers.js';
import { parsePostgresArray } from '../../../import-export/read/postgres-arrays.js';
import { currencyPattern } from '../../../import-export/read/respellings.js';
import type { CellKind } from '../../../import-export/read/table.js';
import type { TypeName } from '../../../records/values/field-types.js';
import { parseWithLongNumbersAsStrings } from '../../../records/values/json-numbers.js';
import { normalizeText, normalizeWithoutTrimming } from '../../../records/values/texts.js';
import { NumberProfile, type Cell } from './number-profile.js';
import { createProbe, isJsonType, TypeCandidate, type CellType, type ProbeResult } from './probes.js';
import { TextProfile } from './text-profile.js';

const allMarkers = new Set(cellsForNull);
/** Matches the start of `{"a": 1}`, `["a"]` and Python's `{'a': 1}`, but not of `[draft] Plan`. */
const jsonStart = /^(\{\s*["']|\[\s*["'{[])/;

type ArrayNotation = 'json' | 'postgres';

/** The cell that has ruled out the last type other than `string`. */
export interface Misfit extends Cell {
  /** The number of values above the cell, which all had that type. */
  readonly valuesAbove: number;
}

/** Collects what the cells of one column have in common. The size of a profile is bounded for any number of rows. */
export class ColumnProfile {
  /** The number of cells with a visible character. */
  valueCount = 0;
  /** The number of cells that are not null, but have no visible character: `""`, or only spaces. */
  blankCount = 0;
  hasEmptyString = false;
  /** The cells that can stand for null, such as `NULL` and `-`. */
  readonly possibleMarkers = new Set<string>();
  longestLength = 0;
  isMultiline = false;
  /** The first value that begins or ends with a space. */
  paddedCell: Cell | null = null;
  misfit: Misfit | null = null;
  /** The first characters of the cells that are JSON objects or arrays. Any other value adds the empty string. */
  readonly jsonBrackets = new Set<string>();
  /** True if a value begins like a JSON object or array, whether or not it is valid. */
  looksLikeJson = false;
  /** The cell that has ruled out the last JSON type. */
  jsonMisfit: Cell | null = null;
  /** How the cells that fit the type `array` are written. Null before the first such cell. */
  arrayNotation: ArrayNotation | null = null;
  readonly numbers = new NumberProfile();
  readonly texts = new TextProfile();
  readonly #candidates: Map<TypeName, TypeCandidate>;

  constructor(header: string, settings: CellSettings, types: readonly CellType[]) {
    const createCandidate = (type: CellType) => new TypeCandidate(createProbe(type, header, settings));
    this.#candidates = new Map(types.map((type) => [type, createCandidate(type)]));
  }

  /** Returns undefined unless the column has values, and they all fit the type. */
  findCandidate(type: TypeName): TypeCandidate | undefined {
    const candidate = this.#candidates.get(type);
    return candidate?.hasValues ? candidate : undefined;
  }

  /** True if the cells fit no type but `string`. */
  get isText(): boolean {
    return this.#candidates.size === 0;
  }

  /** Adds a cell that is not null. */
  add(cell: Cell, kind: CellKind | undefined): void {
    const { text } = cell;
    const storedText = normalizeText(text);
    if (storedText === '') {
      this.blankCount += 1;
      this.hasEmptyString ||= text === '';
      return;
    }

    if (allMarkers.has(text)) this.possibleMarkers.add(text);
    this.jsonBrackets.add(kind === 'json' ? text.charAt(0) : '');
    this.looksLikeJson ||= jsonStart.test(storedText);
    this.#measureText(cell, storedText);
    if (this.#candidates.size > 0) this.#narrowTypes(cell);
    this.valueCount += 1;
  }

  /** Call this after the last cell. The later cells can have shown how a number such as `1,234` is meant. */
  finish(): void {
    const candidate = this.#candidates.get('decimal');
    if (candidate !== undefined) this.numbers.retryUnreadCell(candidate.probe);
  }

  #measureText(cell: Cell, storedText: string): void {
    const { text } = cell;
    const untrimmedText = storedText === text ? text : normalizeWithoutTrimming(text);
    if (untrimmedText !== storedText) this.paddedCell ??= cell;
    this.longestLength = Math.max(this.longestLength, untrimmedText.length);
    this.isMultiline ||= /[\n\t]/.test(storedText);
    this.texts.add(storedText);
  }

  #narrowTypes(cell: Cell): void {
    for (const [type, candidate] of this.#candidates) {
      const value = candidate.probe(cell.text);
      const fits = candidate.add(cell.text, value) && this.#admitCell(type, cell.text, value);
      if (!fits) this.#candidates.delete(type);
      else if (type === 'decimal') this.numbers.add(cell, value);
      if (!fits && isJsonType(type)) this.jsonMisfit = cell;
    }
    if (this.#candidates.size === 0) this.misfit = { ...cell, valuesAbove: this.valueCount };
  }

  /** The arrays of a column must have one notation. Beside `[1]`, the cell `{}` is an object of JSON, which an `array` would change. */
  #admitCell(type: TypeName, text: string, value: ProbeResult): boolean {
    if (type !== 'array' || typeof value !== 'string') return suitsType(type, text, value);

    const notation = parsePostgresArray(text.trim()) === null ? 'json' : 'postgres';
    this.arrayNotation ??= notation;
    if (notation !== this.arrayNotation) return false;
    return notation === 'postgres' || suitsType(type, text, value);
  }
}

/** False for a cell that the import would accept, but that the type would change or is not meant for. */
function suitsType(type: TypeName, text: string, value: ProbeResult): boolean {
  // The import takes `2026-01-31T00:00+01:00` as a date, but only a `datetime` keeps its offset.
  if (type === 'date') return !text.includes(':') || splitDateTime(text).offset === null;
  // The import takes `TOP 10` as an amount in a currency, but such a cell can be a code.
  if ((type === 'decimal' || type === 'number') && /\p{L}/u.test(text))
    return !/\p{L}/u.test(currencyPattern.exec(text)?.[0] ?? '');
  // Many words are valid Base64, such as `Anna`.
  if (type === 'varbinary') return typeof value !== 'string' || text.trimStart().startsWith(hexPrefix);
  if (!isJsonType(type) || typeof value !== 'string') return true;

  // `any` also takes plain words and numbers.
  const hasBrackets = /^\s*[[{]/.test(text);
  return hasBrackets && parseWithLongNumbersAsStrings(text.trim()) === undefined;
}
