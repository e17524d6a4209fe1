import type { Fields, SpaceField } from '../../records/model/space.js';
import { keyOfValue } from '../../records/model/values.js';
import type { StoredValue } from '../../records/values/stored-value.js';

/** Two halves of a hash, and a line. Line 0 marks a free slot. */
const slotSize = 3;

/**
 * The first line of a file that has each value of a unique key. It keeps 64 bits of a hash in place of the value: 12 bytes for each slot,
 * where a Map takes 80 and more. With 5 million rows, the chance that two values count as equal is below one in a million.
 */
export class KeyIndex {
  readonly key: Fields;
  #slots = new Uint32Array(1024 * slotSize);
  #size = 0;

  constructor(key: Fields) {
    this.key = key;
  }

  /** Returns the first line with these values, in the order of the key. */
  add(parts: readonly StoredValue[], line: number): number {
    if (this.#size * slotSize > 0.75 * this.#slots.length) this.#grow();
    const [high, low] = hashOf(this.#textOf(parts));
    const at = this.#find(high, low);
    const first = this.#slots[at + 2];
    if (first) return first;
    this.#slots.set([high, low, line], at);
    this.#size += 1;
    return line;
  }

  lineOf(parts: readonly StoredValue[]): number | null {
    return this.#slots[this.#find(...hashOf(this.#textOf(parts))) + 2] || null;
  }

  #textOf(parts: readonly StoredValue[]): string {
    return this.key.map((field, at) => comparable(parts[at] ?? null, field)).join('\0');
  }

  #find(high: number, low: number): number {
    const slots = this.#slots;
    let at = (low % (slots.length / slotSize)) * slotSize;
    while (slots[at + 2] !== 0 && (slots[at] !== high || slots[at + 1] !== low))
      at = (at + slotSize) % slots.length;
    return at;
  }

  #grow(): void {
    const old = this.#slots;
    this.#slots = new Uint32Array(2 * old.length);
    for (let at = 0; at < old.length; at += slotSize) {
      const [high = 0, low = 0, line = 0] = [old[at], old[at + 1], old[at + 2]];
      if (line !== 0) this.#slots.set([high, low, line], this.#find(high, low));
    }
  }
}

/** JavaScript has no sort keys. Case and the accents of Latin letters cover most of `unicode_ci`; the node finds the other duplicates. */
function comparable(value: StoredValue, field: SpaceField): string {
  const text = keyOfValue(value, field);
  if (field.collation === null) return text;
  return text
    .toLowerCase()
    .normalize('NFD')
    .replaceAll(/(?<=[a-z])[\u0300-\u0362]+/g, '');
}

/** Two lanes with the multipliers and the shifts of MurmurHash3. */
export function hashOf(text: string): [high: number, low: number] {
  let [high, low] = [1, 2];
  for (let at = 0; at < text.length; at++) {
    const code = text.charCodeAt(at);
    high = mix((high ^ code) + low);
    low = mix(low + code) ^ high;
  }
  return [high >>> 0, low >>> 0];
}

function mix(value: number): number {
  const first = Math.imul(value ^ (value >>> 16), 0x85ebca6b);
  const second = Math.imul(first ^ (first >>> 13), 0xc2b2ae35);
  return second ^ (second >>> 16);
}
