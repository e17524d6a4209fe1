/*
 * Reads values of a parsed Tarantool 3 configuration. An option can be set in four nested scopes (global, group,
 * replica set, instance), and a string can have template variables such as `{{ instance_name }}`. See
 * "Configuration scopes" in Tarantool's manual.
 */
import { asObject, isObject } from '../base/json.js';
import { memoize } from '../base/memoize.js';

/** A YAML map whose values have not been validated. */
export type ConfigMap = Readonly<Record<string, unknown>>;

/** Returns a string or a number as a string, and '' for other values. YAML parses an unquoted 3301 as a number. */
export function asText(value: unknown): string {
  return typeof value === 'string' || typeof value === 'number' ? String(value) : '';
}

/** Returns the value at a path of nested maps; undefined if the path does not exist. */
export function valueAt(map: ConfigMap, ...path: readonly string[]): unknown {
  return path.reduce<unknown>((value, key) => asObject(value)[key], map);
}

/** Merges scopes, outermost first: inner values win, maps are merged by key, lists are replaced. */
export function mergeScopes(...scopes: readonly ConfigMap[]): ConfigMap {
  const merged: Record<string, unknown> = {};
  for (const scope of scopes) {
    for (const [key, value] of Object.entries(scope)) {
      if (value === undefined) continue;

      if (value === null) {
        // Null does not override the value of an outer scope.
        merged[key] ??= null;
      } else if (isObject(value)) {
        const outer = merged[key];
        merged[key] = isObject(outer) ? mergeScopes(outer, value) : copyOnce(value);
      } else {
        merged[key] = value;
      }
    }
  }
  return merged;
}

/** A space that a saved file has not changed must stay the same object, so that it is not parsed again. */
const copyOnce = memoize((map: ConfigMap) => mergeScopes(map));

/** Replaces each `{{ name }}` that is in `variables`. */
export function fillTemplate(text: string, variables: Readonly<Record<string, string>>): string {
  return text.replace(/\{\{\s*([\w.]+)\s*\}\}/g, (whole, name: string) => variables[name] ?? whole);
}

/** True if the string has something in double braces. */
export function hasTemplate(text: string): boolean {
  return /\{\{.*\}\}/s.test(text);
}
