import { Document, isScalar, type Pair, parse, stringify, visit } from 'yaml';

/** Lua has lost the order of the keys. These come first, as in the docs, and the others follow by name. */
const firstKeys: readonly unknown[] = ['name', 'type'];

function rank({ key }: Pair): number {
  const position = firstKeys.indexOf(isScalar(key) ? key.value : key);
  return position === -1 ? firstKeys.length : position;
}

function compareKeys(a: Pair, b: Pair): number {
  return rank(a) - rank(b) || String(a.key).localeCompare(String(b.key));
}

const options = { sortMapEntries: compareKeys, lineWidth: 0, singleQuote: true, version: '1.1' } as const;

/** The entry of a field as one line of config.yaml. */
export function formatField(given: object): string {
  return `- ${stringify(given, { ...options, collectionStyle: 'flow' }).trim()}`;
}

/** The key `spaces` of a config.yaml, from its value as JSON. */
export function formatDeclaration(json: string): string {
  const spaces: unknown = parse(json, { intAsBigInt: true });
  const document = new Document({ spaces }, options);
  visit(document, {
    Map: (key, map) => {
      const isListItem = typeof key === 'number';
      if (isListItem) map.flow = true;
    },
  });
  return document.toString(options).trimEnd();
}
