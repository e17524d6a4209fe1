import { Document, isScalar, type Pair, parse, stringify, visit } from 'yaml';

/* Prints the spaces that are recorded in a backup as YAML, which an operator can paste into config.yaml. */

/** The keys that are printed first, as in the docs. Other keys are sorted by name: the Lua tables of a node do not keep their order. */
const firstKeys: readonly unknown[] = ['name', 'type'];

function rankKey({ key }: Pair): number {
  const position = firstKeys.indexOf(isScalar(key) ? key.value : key);
  return position === -1 ? firstKeys.length : position;
}

function compareKeys(a: Pair, b: Pair): number {
  return rankKey(a) - rankKey(b) || String(a.key).localeCompare(String(b.key));
}

/** With YAML 1.1, strings such as `yes` are quoted. Tarantool would otherwise read them as booleans. */
const yamlOptions = { sortMapEntries: compareKeys, lineWidth: 0, singleQuote: true, version: '1.1' } as const;

/** Formats the entry of a field as one line of config.yaml, such as `- { name: id, type: unsigned }`. */
export function formatField(fieldEntry: object): string {
  return `- ${stringify(fieldEntry, { ...yamlOptions, collectionStyle: 'flow' }).trim()}`;
}

/** Formats the keys `spaces` and `access` of a config.yaml. The value of `spaces` is given as JSON; `access` can be undefined. */
export function formatDeclaration(json: string, access?: unknown): string {
  // Unlike JSON.parse, the YAML parser keeps large integers exact.
  const spaces: unknown = parse(json, { intAsBigInt: true });
  const document = new Document({ access, spaces }, yamlOptions);

  // Each map in a list, such as a field, is printed on one line.
  visit(document, {
    Map: (key, map) => {
      const isListItem = typeof key === 'number';
      if (isListItem) map.flow = true;
    },
  });
  return document.toString(yamlOptions).trimEnd();
}
