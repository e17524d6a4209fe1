/** Bounds the memory and the time for a column. So many values show what kind of text it has. */
const maxSampleSize = 1000;
/** Only the beginning of a longer value is kept. */
const maxSampleLength = 100;

/** Matches `JFK`, `007` and `A-17`. More capitals are mostly a name, and more digits a phone number. */
const code = /^(?:[A-Z]{1,5}|\d{1,8}|(?=.*\d)(?=.*\p{L})[\p{L}\d_./#-]+)$/u;
/** Matches `2024-Q1`, `FY24` and `Jan-24`, which look like codes. */
const period =
  /^(?:(?:19|20)\d\d\W?[qhwm]\d\d?|q[1-4](?:\W\d+)?|fy[\d/-]+|[\d./-]*(?:jan|feb|mar|apr|may|jun|jul|aug|sep|oct|nov|dec)[\d./-]*)$/i;
/** Matches `INV-2025-001`, and captures `INV-`. */
const serialNumber = /^(\p{L}+[-_/]?)\d{3}[-/\d]*$/u;
const emailOrUrl = /^\S+(@|:\/\/)\S+$/;

const isWording = (text: string): boolean =>
  /\p{L}/u.test(text) && !code.test(text) && !emailOrUrl.test(text);

/** Says what kind of text a column has, judging by its first values. */
export class TextProfile {
  #sampleSize = 0;
  readonly #values = new Set<string>();

  add(text: string): void {
    if (this.#sampleSize === maxSampleSize) return;
    this.#sampleSize += 1;
    this.#values.add(text.slice(0, maxSampleLength));
  }

  /** 1 if all values differ, and near 0 if they are all equal. */
  get distinctShare(): number {
    return this.#values.size / Math.max(this.#sampleSize, 1);
  }

  get hasOnlyCodes(): boolean {
    const values = [...this.#values];
    return values.every((text) => code.test(text)) && !values.every((text) => period.test(text));
  }

  /** True if all values are numbers behind the same letters. */
  get hasOnlySerialNumbers(): boolean {
    const prefixes = new Set(Array.from(this.#values, (text) => serialNumber.exec(text)?.[1]));
    return prefixes.size === 1 && !prefixes.has(undefined);
  }

  /** True if most values are words for people, unlike codes, numbers and links. */
  get hasWords(): boolean {
    return [...this.#values].filter(isWording).length > this.#values.size / 2;
  }
}
