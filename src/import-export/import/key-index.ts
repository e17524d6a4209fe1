import type { NonEmptyFields, SpaceField } from '../../records/model/space.js';
import { toEqualityKey } from '../../records/model/values.js';
import type { StoredValue } from '../../records/values/stored-value.js';

// A slot is three consecutive 32-bit numbers: the two halves of a hash, and a line number.
const highOffset = 0;
const lowOffset = 1;
const lineOffset = 2;
const slotSize = 3;

/** The line number of a free slot. Real lines count from 1. */
const noLine = 0;
const initialSlotCount = 1024;
const maxLoadFactor = 0.75;

/**
 * Maps each value of a unique key to the first line of a file with that value. The index is a hash table with linear probing, and keeps
 * a 64-bit hash in place of the value. So a slot takes 12 bytes, while an entry of a Map takes 80 or more. With 5 million rows, the chance
 * that two different values have the same hash, and so count as equal, is below one in a million.
 */
export class KeyIndex {
  readonly key: NonEmptyFields;
  #slots = new Uint32Array(initialSlotCount * slotSize);
  #usedSlotCount = 0;

  constructor(key: NonEmptyFields) {
    this.key = key;
  }

  /** Records the line unless the key value is known, and returns the first line with that value. `parts` has one value per key field. */
  add(parts: readonly StoredValue[], line: number): number {
    if (this.#usedSlotCount > maxLoadFactor * this.#slotCount) this.#grow();

    const { high, low } = this.#hashKey(parts);
    const slot = this.#findSlot(high, low);
    const firstLine = this.#readLine(slot);
    if (firstLine !== null) return firstLine;

    this.#fillSlot(slot, { high, low }, line);
    this.#usedSlotCount += 1;
    return line;
  }

  /** Returns the first line with this key value, or null if no such line was added. */
  findLine(parts: readonly StoredValue[]): number | null {
    const { high, low } = this.#hashKey(parts);
    return this.#readLine(this.#findSlot(high, low));
  }

  get #slotCount(): number {
    return this.#slots.length / slotSize;
  }

  #hashKey(parts: readonly StoredValue[]): Hash64 {
    const texts = this.key.map((field, index) => toComparableText(parts[index] ?? null, field));
    return computeHash64(JSON.stringify(texts));
  }

  #fillSlot(slot: number, { high, low }: Hash64, line: number): void {
    this.#slots[slot + highOffset] = high;
    this.#slots[slot + lowOffset] = low;
    this.#slots[slot + lineOffset] = line;
  }

  /** Returns null for a free slot. */
  #readLine(slot: number): number | null {
    const line = this.#slots[slot + lineOffset] ?? noLine;
    return line === noLine ? null : line;
  }

  /** Returns the array position of the slot with this hash, or of the free slot in which the hash belongs. */
  #findSlot(high: number, low: number): number {
    const slots = this.#slots;
    let slot = (low % this.#slotCount) * slotSize;
    while (slots[slot + lineOffset] !== noLine) {
      if (slots[slot + highOffset] === high && slots[slot + lowOffset] === low) break;
      slot = (slot + slotSize) % slots.length;
    }
    return slot;
  }

  #grow(): void {
    const oldSlots = this.#slots;
    this.#slots = new Uint32Array(2 * oldSlots.length);

    for (let slot = 0; slot < oldSlots.length; slot += slotSize) {
      const high = oldSlots[slot + highOffset] ?? 0;
      const low = oldSlots[slot + lowOffset] ?? 0;
      const line = oldSlots[slot + lineOffset] ?? noLine;
      if (line !== noLine) this.#fillSlot(this.#findSlot(high, low), { high, low }, line);
    }
  }
}

const accentsOfLatinLetters = /(?<=[a-z])[\u0300-\u0362]+/g;

/**
 * Returns equal strings for values that the database treats as equal. JavaScript has no collation keys, so the collation `unicode_ci`
 * is approximated by removing case and Latin accents. The database finds the remaining duplicates when the rows are written.
 */
function toComparableText(value: StoredValue, field: SpaceField): string {
  const text = toEqualityKey(value, field);
  if (field.collation === null) return text;
  return text.toLowerCase().normalize('NFD').replaceAll(accentsOfLatinLetters, '');
}

/** A 64-bit hash, as two unsigned 32-bit halves. */
interface Hash64 {
  readonly high: number;
  readonly low: number;
}

/** Computes a fast hash, which is not cryptographic. The journals of imports store such hashes, so the algorithm must not change. */
export function computeHash64(text: string): Hash64 {
  let high = 1;
  let low = 2;
  for (let position = 0; position < text.length; position++) {
    const code = text.charCodeAt(position);
    high = mixBits((high ^ code) + low);
    low = mixBits(low + code) ^ high;
  }
  return { high: high >>> 0, low: low >>> 0 };
}

/** Scrambles 32 bits with the finalizer of MurmurHash3 (`fmix32`). */
function mixBits(value: number): number {
  const first = Math.imul(value ^ (value >>> 16), 0x85ebca6b);
  const second = Math.imul(first ^ (first >>> 13), 0xc2b2ae35);
  return second ^ (second >>> 16);
}
