import { buildJsonRoot, type JsonSources, parseJsonExactly } from '../client/escaped-keys.js';

/*
 * Replaces the global `JSON.parse` where it misreads keys with escapes; escaped-keys.ts explains that bug. Libraries, custom code and
 * Node's own `Request.json()` look the function up at each call, so the replacement reaches them too, and no caller can forget it.
 *
 * This file can go once `misreadsEscapedKeys` is false on each version that `engines` of package.json allows. It is true on Node.js 26.10,
 * and false on 26.15. escaped-keys.ts must stay for as long as the browsers of the clients have the bug.
 */

/** `source` is the text of a string, number, boolean or null that no earlier call of the reviver has replaced. */
type Reviver = (this: object, key: string, value: unknown, context: { source?: string }) => unknown;

/** Makes `JSON.parse` right for the rest of this process. Changes nothing if it is right already. Call it before any JSON is read. */
export function repairJsonParse(): void {
  if (misreadsEscapedKeys()) JSON.parse = createRepairedParse(JSON.parse);
}

function misreadsEscapedKeys(): boolean {
  // V8 forgets the keys of an object that it has collected, so both objects are kept.
  const objects: readonly object[] = [
    String.raw`{"escapedKeyProbe":1,"\\":1}`,
    String.raw`{"escapedKeyProbe":1,"\n":1}`,
  ].map((text) => JSON.parse(text));
  return !objects.some((object) => '\n' in object);
}

/** Returns a `JSON.parse` that corrects the results of `nativeParse`, and has its errors. */
export function createRepairedParse(nativeParse: JSON['parse']): JSON['parse'] {
  return function parse(input: unknown, reviver?: Reviver): unknown {
    // Callers also pass buffers.
    const text = typeof input === 'string' ? input : String(input);
    if (typeof reviver !== 'function') return parseJsonExactly(text, nativeParse);
    if (!escapedKeyEnd.test(text)) return nativeParse(text, reviver);

    // Throws if the text is invalid.
    nativeParse(text);
    const sources: JsonSources = new Map();
    return revive(buildJsonRoot(text, sources), '', { reviver, sources });
  };
}

/** Matches a key from its last escape on, and rarely a part of a value. A reviver must not see a wrong key, so the text has to decide. */
const escapedKeyEnd = /\\.[^"\\]*"\s*:/;

interface Revival {
  readonly reviver: Reviver;
  readonly sources: JsonSources;
}

/** Returns what the reviver makes of a property, after it has seen the parts of that property: InternalizeJSONProperty of ECMAScript. */
function revive(parent: object, key: string, revival: Revival): unknown {
  const value: unknown = Reflect.get(parent, key);
  if (typeof value === 'object' && value !== null) reviveParts(value, revival);

  const source = revival.sources.get(parent)?.get(key);
  const isUnchanged = source !== undefined && Object.is(JSON.parse(source), value);
  return revival.reviver.call(parent, key, value, isUnchanged ? { source } : {});
}

function reviveParts(parent: object, revival: Revival): void {
  const keys = Array.isArray(parent) ? Array.from(parent.keys(), String) : Object.keys(parent);
  for (const key of keys) {
    const value = revive(parent, key, revival);
    if (value === undefined) Reflect.deleteProperty(parent, key);
    else Reflect.defineProperty(parent, key, { value, writable: true, enumerable: true, configurable: true });
  }
}
