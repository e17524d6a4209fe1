import { findStringEnd, findValueEnd, splitList } from './json-text.js';
import { ItemMatcher, listUnusedIndexes, planListEdits, type Origins } from './list-edits.js';

/*
 * Compares two JSON texts without parsing them. So an open query keeps only the text of its last result, equal rows are
 * found by comparing strings, and each value reaches the client exactly as in a whole result.
 *
 * A patch keeps the order of keys: an object whose keys have changed is replaced.
 */

/** A client copies a list for each operation, so more operations would cost it more than a whole result. */
const maxOperations = 1_000;
/** A comparison gives up after reading both texts this many times. Each level of nested lists reads its changed rows again. */
const maxPasses = 8;
/** Deeper values are replaced as a whole, which protects the stack from a JSON field. */
const maxDepth = 32;
/** The old version of a changed row is searched among this many rows. */
const maxCandidates = 16;
/** A row that shares this much of its text needs no better candidate. */
const sameRowShare = 0.9;
/** After this many rows in succession without an old version, the remaining rows count as new too. */
const maxFailures = 8;
/** Searching and shifting this many items of a list of numbers takes about as long as reading one character. */
const itemsPerStep = 8;

/** A value in both texts. */
interface Place {
  readonly oldText: string;
  readonly newText: string;
  readonly oldStart: number;
  readonly newStart: number;
  /** The JSON Pointer, escaped for a JSON string. */
  readonly path: string;
  readonly depth: number;
}

/** The operations for one value, as JSON, and the positions after the value. */
interface Difference {
  readonly operations: readonly string[];
  readonly oldEnd: number;
  readonly newEnd: number;
}

interface Lists {
  readonly oldItems: readonly string[];
  readonly newItems: readonly string[];
  readonly origins: Origins;
}

/**
 * Returns the JSON Patch (RFC 6902) between two outputs of `JSON.stringify`, or null if only replacing the whole text is
 * worthwhile. Takes time in proportion to the length of the texts.
 */
export function createJsonPatch(oldText: string, newText: string): string | null {
  const comparison = new Comparison(maxPasses * (oldText.length + newText.length));
  const root = { oldText, newText, oldStart: 0, newStart: 0, path: '', depth: 0 };
  const operations = comparison.compareParts(root)?.operations;
  if (operations === undefined || operations.length > maxOperations) return null;

  const patch = `[${operations.join(',')}]`;
  return patch.length < newText.length ? patch : null;
}

/** One comparison, with its budget. When the budget is spent, the remaining lists are replaced. */
class Comparison {
  #stepsLeft: number;

  constructor(maxSteps: number) {
    this.#stepsLeft = maxSteps;
  }

  /** Compares the parts of two objects or two lists. Returns null if the value can only be replaced. */
  compareParts(place: Place): Difference | null {
    const opening = place.oldText[place.oldStart];
    if (opening !== place.newText[place.newStart]) return null;
    if (place.depth >= maxDepth || this.#stepsLeft < 0) return null;

    if (opening === '{') return this.#compareObjects(place);
    return opening === '[' ? this.#compareLists(place) : null;
  }

  /** Changes the parts of a value, or replaces the value if that is shorter. */
  #compareValues(place: Place): Difference {
    const { oldText, newText, oldStart, newStart, path } = place;
    const ofParts = this.compareParts(place);
    if (ofParts?.operations.length === 0) return ofParts;

    const oldEnd = ofParts?.oldEnd ?? this.#skipValue(oldText, oldStart);
    const newEnd = ofParts?.newEnd ?? this.#skipValue(newText, newStart);
    const value = newText.slice(newStart, newEnd);
    const isEqual = ofParts === null && value === oldText.slice(oldStart, oldEnd);
    if (isEqual) return { operations: [], oldEnd, newEnd };

    const replacement = `{"op":"replace","path":"${path}","value":${value}}`;
    if (ofParts !== null && measure(ofParts.operations) <= replacement.length) return ofParts;
    return { operations: [replacement], oldEnd, newEnd };
  }

  #skipValue(text: string, start: number): number {
    const end = findValueEnd(text, start);
    this.#stepsLeft -= end - start;
    return end;
  }

  /** Walks through both objects at once. Returns null if their keys differ. */
  #compareObjects({ oldText, newText, oldStart, newStart, path, depth }: Place): Difference | null {
    const operations: string[] = [];
    // The positions of the brace or comma before the next key.
    let oldAt = oldStart;
    let newAt = newStart;
    while (oldText[oldAt + 1] === '"' && oldText[oldAt] !== '}') {
      const keyEnd = findStringEnd(oldText, oldAt + 1);
      const head = oldText.slice(oldAt, keyEnd + 1);
      if (newText.slice(newAt, newAt + head.length) !== head || operations.length > maxOperations)
        return null;

      const member = this.#compareValues({
        oldText,
        newText,
        oldStart: oldAt + head.length,
        newStart: newAt + head.length,
        path: `${path}/${escapeKey(oldText.slice(oldAt + 2, keyEnd - 1))}`,
        depth: depth + 1,
      });
      operations.push(...member.operations);
      oldAt = member.oldEnd;
      newAt = member.newEnd;
    }

    const haveBothEnded = oldText[oldAt] === '}' && newText[newAt] === '}';
    return haveBothEnded ? { operations, oldEnd: oldAt + 1, newEnd: newAt + 1 } : null;
  }

  /** Changes rows at their old indexes, and then removes, adds and moves rows. Returns null if a limit is reached. */
  #compareLists(place: Place): Difference | null {
    const { path } = place;
    const { items: oldItems, end: oldEnd } = splitList(place.oldText, place.oldStart);
    const matcher = new ItemMatcher(oldItems);
    const readItem = (text: string, start: number) => matcher.read(text, start);
    const { items: newItems, end: newEnd } = splitList(place.newText, place.newStart, readItem);
    this.#stepsLeft -= oldEnd - place.oldStart + (newEnd - place.newStart);

    const { origins } = matcher;
    const operations = this.#matchChangedItems({ oldItems, newItems, origins }, place);
    if (operations === null) return null;

    for (const edit of planListEdits(origins, oldItems.length)) {
      this.#stepsLeft -= newItems.length / itemsPerStep;
      if (this.#stepsLeft < 0 || operations.length > maxOperations) return null;

      const target = `"op":"${edit.op}","path":"${path}/${edit.at}"`;
      if (edit.op === 'add') operations.push(`{${target},"value":${newItems[edit.newIndex]}}`);
      else if (edit.op === 'move') operations.push(`{${target},"from":"${path}/${edit.from}"}`);
      else operations.push(`{${target}}`);
    }
    return { operations, oldEnd, newEnd };
  }

  /**
   * Completes `origins` with the old versions of changed rows, and returns the operations that change these rows. Rows need no
   * id: the old version is the most similar row, if changing it is shorter than adding the new row. Returns null if a limit is reached.
   */
  #matchChangedItems({ oldItems, newItems, origins }: Lists, { path, depth }: Place): string[] | null {
    const operations: string[] = [];
    const unused = listUnusedIndexes(origins, oldItems.length);
    const candidates: number[] = [];
    let offeredCount = 0;
    let failureCount = 0;

    for (let newIndex = 0; newIndex < newItems.length && failureCount < maxFailures; newIndex += 1) {
      if (origins[newIndex] !== null) continue;
      const newText = newItems[newIndex] ?? '';
      if (this.#stepsLeft < 0 || operations.length > maxOperations) return null;

      const offered = unused.slice(offeredCount, offeredCount + maxCandidates - candidates.length);
      candidates.push(...offered);
      offeredCount += offered.length;
      const oldIndex = this.#findMostSimilar(newText, { oldItems, candidates });
      if (oldIndex === null) break;

      const oldText = oldItems[oldIndex] ?? '';
      const item = {
        oldText,
        newText,
        oldStart: 0,
        newStart: 0,
        path: `${path}/${oldIndex}`,
        depth: depth + 1,
      };
      const changes = this.compareParts(item)?.operations;
      const isWorthwhile = changes !== undefined && measure(changes) < newText.length + item.path.length;
      failureCount = isWorthwhile ? 0 : failureCount + 1;
      if (!isWorthwhile) continue;

      operations.push(...changes);
      origins[newIndex] = oldIndex;
      candidates.splice(candidates.indexOf(oldIndex), 1);
    }
    return operations;
  }

  /** Returns the index of the candidate that shares the longest beginning and end with `text`, or null without candidates. */
  #findMostSimilar(
    text: string,
    {
      oldItems,
      candidates,
    }: { readonly oldItems: readonly string[]; readonly candidates: readonly number[] },
  ): number | null {
    let bestIndex: number | null = null;
    let bestLength = -1;
    for (const index of candidates) {
      const sharedLength = measureSharedEnds(text, oldItems[index] ?? '');
      this.#stepsLeft -= 1 + sharedLength / 2;
      if (sharedLength > text.length * sameRowShare) return index;
      if (sharedLength <= bestLength) continue;
      bestIndex = index;
      bestLength = sharedLength;
    }
    return bestIndex;
  }
}

/** Returns the number of characters that both texts have at their beginning and at their end. */
function measureSharedEnds(first: string, second: string): number {
  const maxLength = Math.min(first.length, second.length);
  let head = 0;
  while (head < maxLength && first.charCodeAt(head) === second.charCodeAt(head)) head += 1;
  let tail = 0;
  while (
    head + tail < maxLength &&
    first.charCodeAt(first.length - tail - 1) === second.charCodeAt(second.length - tail - 1)
  )
    tail += 1;
  return head + tail;
}

/** Returns the length of operations in a patch, with their commas. */
const measure = (operations: readonly string[]): number =>
  operations.reduce((length, operation) => length + operation.length + 1, 0);

/** Escapes a key for a JSON Pointer (RFC 6901). */
const escapeKey = (key: string): string =>
  /[~/]/.test(key) ? key.replaceAll('~', '~0').replaceAll('/', '~1') : key;
