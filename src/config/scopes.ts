// Scopes and templates of a Tarantool 3 configuration: see "Configuration scopes" in Tarantool's manual.

export type ConfigMap = Readonly<Record<string, unknown>>;

/** The value if it is a map, else an empty map. */
export function asMap(value: unknown): ConfigMap {
  return isMap(value) ? value : {};
}

export function isMap(value: unknown): value is ConfigMap {
  return typeof value === 'object' && value !== null && !Array.isArray(value);
}

/** YAML parses an unquoted 3301 as a number. */
export function asText(value: unknown): string {
  return typeof value === 'string' || typeof value === 'number' ? String(value) : '';
}

/** The value at a path of nested maps; undefined if there is none. */
export function valueAt(map: ConfigMap, ...path: readonly string[]): unknown {
  return path.reduce<unknown>((value, key) => asMap(value)[key], map);
}

/** Merges scopes, outermost first: inner values win, maps are merged by key, lists are replaced. */
export function mergeScopes(...scopes: readonly ConfigMap[]): ConfigMap {
  const merged: Record<string, unknown> = {};
  for (const scope of scopes) {
    for (const [key, value] of Object.entries(scope)) {
      if (value === undefined) continue;
      // Null has no effect on an outer value, but it is one where there is none.
      if (value === null) merged[key] ??= null;
      else merged[key] = isMap(value) ? mergeScopes(asMap(merged[key]), value) : value;
    }
  }
  return merged;
}

/** Replaces each `{{ name }}` that is in `variables`. */
export function fillTemplate(text: string, variables: Readonly<Record<string, string>>): string {
  return text.replace(/\{\{\s*([\w.]+)\s*\}\}/g, (whole, name: string) => variables[name] ?? whole);
}

export function hasTemplate(text: string): boolean {
  return /\{\{.*\}\}/s.test(text);
}
