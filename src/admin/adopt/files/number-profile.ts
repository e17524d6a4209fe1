import { isIPv4 } from 'node:net';
import { CellMistake } from '../../../import-export/read/row-file.js';
import type { Probe, ProbeResult } from './probes.js';

export interface Cell {
  readonly line: number;
  readonly text: string;
}

/** Matches digits that name something, such as the postal code `01581`, the phone number `+4930123456` or the seat `12E4`. */
const codeSpelling = /^\s*(0\d|\+(\s?\d){6}|\+\d+\.\d+\.|\d+E\d+\s*$)/;
/** Captures the digits after the decimal point. `2.0` has none: programs that keep whole numbers as floats write them so. */
const fractionDigits = /\.(?!0$)(\d+)$/;

/** Collects what the numbers of one column have in common. */
export class NumberProfile {
  min = Infinity;
  max = -Infinity;
  longestFraction = 0;
  /** True if a fraction ends with a zero, as `318.00000` does. The file then has a fixed scale, like a decimal column of a database. */
  hasTrailingZeros = false;
  /** True if a float would change a number. */
  needsExactDigits = false;
  /** The first cell that cannot be read without an option, such as `1.234` or `5%`. */
  unreadCell: Cell | null = null;
  /** The first cell that a number would not give back, because of its leading zero or plus sign. */
  codeCell: Cell | null = null;
  /** The decimal signs of the numbers that have a fraction. */
  readonly decimalSigns = new Set<string>();
  /** True while all cells have three or more groups of digits with spaces between them, as phone numbers do. */
  hasOnlyGroups = true;
  /** True while all cells are like `198.151.100.101`, whose points could also separate thousands. */
  hasOnlyIpAddresses = true;
  /** True while all cells are like `(1,2)`, which is a point of PostgreSQL, but also a negative amount with a decimal comma. */
  hasOnlyPairs = true;
  readonly currencySymbols = new Set<string>();

  /** `value` is the cell as the import reads it for a `decimal`. */
  add(cell: Cell, value: ProbeResult): void {
    const standsForNull =
      value === null || (value instanceof CellMistake && value.question?.option === 'null');
    if (standsForNull) return;

    const symbol = /\p{Sc}/u.exec(cell.text)?.[0];
    if (symbol !== undefined) this.currencySymbols.add(symbol);
    if (codeSpelling.test(cell.text)) this.codeCell ??= cell;

    this.hasOnlyIpAddresses &&= isIPv4(cell.text.trim());
    this.hasOnlyPairs &&= /^\(\d+,\d+\)$/.test(cell.text);
    this.hasOnlyGroups &&= /^\d+\s\d+\s[\d\s]+$/.test(cell.text);
    if (typeof value === 'string' && value.includes('.'))
      this.decimalSigns.add(/,[^.]*$/.test(cell.text) ? ',' : '.');
    if (value instanceof CellMistake) this.unreadCell ??= cell;
    else this.#measure(String(value));
  }

  retryUnreadCell(probe: Probe): void {
    const cell = this.unreadCell;
    if (cell === null) return;

    this.unreadCell = null;
    this.add(cell, probe(cell.text));
  }

  #measure(number: string): void {
    const float = Number(number);
    this.min = Math.min(this.min, float);
    this.max = Math.max(this.max, float);

    const fraction = fractionDigits.exec(number)?.[1];
    if (fraction === undefined) return;
    this.longestFraction = Math.max(this.longestFraction, fraction.length);
    this.hasTrailingZeros ||= fraction.endsWith('0');
    this.needsExactDigits ||= float.toFixed(fraction.length) !== number;
  }
}
