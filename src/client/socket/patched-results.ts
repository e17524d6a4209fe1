import { isObject, type JsonObject } from '../json.js';

/**
 * Rebuilds the results of one live query from what src/graphql/live/patch-encoder.ts sends. The application gets copies, so
 * that a list that it sorts in place cannot spoil the base of the next patch.
 */
export class PatchedResults {
  #base: unknown = null;
  /** The copy that the application has got of each object and list in `#base`. */
  readonly #copies = new WeakMap<object, object>();

  /** Returns the whole result for a payload, or null if its patch does not apply. */
  read(payload: unknown): unknown {
    try {
      this.#base =
        isObject(payload) && 'patch' in payload ? applyPatch(this.#base, payload['patch']) : payload;
    } catch {
      return null;
    }
    return this.#copy(this.#base);
  }

  /** Copies a value, but reuses each earlier copy that neither a patch nor the application has changed. */
  #copy(value: unknown): unknown {
    if (!Array.isArray(value) && !isPlainObject(value)) return value;

    const entries = Object.entries(value).map(([key, part]) => [key, this.#copy(part)] as const);
    const earlier = this.#copies.get(value);
    if (earlier !== undefined && hasEntries(earlier, entries)) return earlier;

    const copy = Array.isArray(value) ? entries.map(([, part]) => part) : Object.fromEntries(entries);
    this.#copies.set(value, copy);
    return copy;
  }
}

/** False for what an application's own reviver has made, such as a `Date`. */
const isPlainObject = (value: unknown): value is JsonObject =>
  isObject(value) && Object.getPrototypeOf(value) === Object.prototype;

function hasEntries(object: object, entries: readonly (readonly [string, unknown])[]): boolean {
  const hasEntry = ([key, part]: readonly [string, unknown]) => Reflect.get(object, key) === part;
  return Object.keys(object).length === entries.length && entries.every(hasEntry);
}

/** Applies the operations of JSON Patch (RFC 6902) that the gateway uses, and changes no argument. Throws if one does not apply. */
export function applyPatch(document: unknown, patch: unknown): unknown {
  assertApplies(Array.isArray(patch));
  return patch.reduce(applyOperation, document);
}

function applyOperation(document: unknown, operation: unknown): unknown {
  assertApplies(isObject(operation));
  const { op, path, from, value } = operation;
  if (op !== 'move') return edit(document, parsePointer(path), { op, value });

  const source = parsePointer(from);
  const moved = source.reduce(getPart, document);
  const rest = edit(document, source, { op: 'remove' });
  return edit(rest, parsePointer(path), { op: 'add', value: moved });
}

/** Returns a copy of `parent` in which the part at the path is replaced, or a list item is added or removed. */
function edit(parent: unknown, [key, ...deeper]: readonly string[], change: JsonObject): unknown {
  assertApplies(key !== undefined);
  const isTarget = deeper.length === 0;
  const op = isTarget ? change['op'] : 'replace';
  const value = isTarget ? change['value'] : edit(getPart(parent, key), deeper, change);
  assertApplies(op === 'remove' || value !== undefined);

  if (!Array.isArray(parent)) {
    assertApplies(op === 'replace' && isPlainObject(parent) && Object.hasOwn(parent, key));
    // A computed key defines a property, even if it is `__proto__`.
    return { ...parent, [key]: value };
  }

  const index = Number(key);
  const maxIndex = op === 'add' ? parent.length : parent.length - 1;
  assertApplies(/^\d+$/.test(key) && index <= maxIndex);
  const items: unknown[] = [...parent];
  if (op === 'add') items.splice(index, 0, value);
  else if (op === 'remove') items.splice(index, 1);
  else items[index] = value;
  assertApplies(op === 'add' || op === 'remove' || op === 'replace');
  return items;
}

function getPart(parent: unknown, key: string): unknown {
  assertApplies(typeof parent === 'object' && parent !== null && Object.hasOwn(parent, key));
  return Reflect.get(parent, key);
}

function parsePointer(pointer: unknown): string[] {
  assertApplies(typeof pointer === 'string' && pointer.startsWith('/'));
  const escapedKeys = pointer.slice(1).split('/');
  return escapedKeys.map((key) => key.replaceAll('~1', '/').replaceAll('~0', '~'));
}

function assertApplies(condition: boolean): asserts condition {
  if (!condition) throw new TypeError('The patch does not apply');
}
