/*
 * Edits a config.yaml as a tree of YAML nodes. Each scalar keeps its spelling, because Tarantool has its own rules for the types of
 * scalars (tarantool-yaml.ts), and a number such as 1.10 or 2^63 would not survive a conversion to JavaScript.
 */
import { type Document, isMap, isNode, isScalar, parseDocument, Scalar, visit, YAMLMap } from 'yaml';

/** Parses valid YAML. Each alias becomes a copy of its anchor, so that an edit changes only one place. */
export function parseEditable(text: string): Document {
  const document = parseDocument(text.replaceAll(/\r\n?/g, '\n'), {
    schema: 'failsafe',
    resolveKnownTags: false,
  });
  visit(document, {
    Alias(_key, alias) {
      const copy = alias.resolve(document)?.clone();
      if (!isNode(copy)) return undefined;
      removeAnchors(copy);
      return copy;
    },
  });
  removeAnchors(document);
  return document;
}

function removeAnchors(tree: Parameters<typeof visit>[0]): void {
  visit(tree, {
    Value(_key, node) {
      delete node.anchor;
    },
  });
}

/** Also removes the empty lines. */
export function removeComments(document: Document): void {
  document.commentBefore = null;
  document.comment = null;
  visit(document, {
    Node(_key, node) {
      delete node.commentBefore;
      delete node.comment;
      delete node.spaceBefore;
    },
  });
}

/** Returns the map at a path below `parent`. Creates it where the path is missing, or has another value. */
export function ensureMap(parent: YAMLMap, ...path: readonly string[]): YAMLMap {
  let map = parent;
  for (const key of path) {
    const existing: unknown = map.get(key, true);
    const child = isMap(existing) ? existing : new YAMLMap();
    if (child !== existing) replaceValue(map, key, child);
    map = child;
  }
  return map;
}

/** Returns the values of the map at a path below `parent`, by their keys. A value that is not a map becomes an empty map. */
export function listChildMaps(parent: YAMLMap, ...path: readonly string[]): ReadonlyMap<string, YAMLMap> {
  const map = parent.getIn(path, true);
  if (!isMap(map)) return new Map();
  const keys = map.items.map(({ key }) => getKeyText(key));
  return new Map(keys.map((key) => [key, ensureMap(map, key)]));
}

/** Sets a string. The quotes keep Tarantool from reading it as another type. */
export function setString(map: YAMLMap, key: string, value: string): void {
  const scalar = new Scalar(value);
  scalar.type = Scalar.QUOTE_SINGLE;
  replaceValue(map, key, scalar);
}

/** Removes the value at a path, and each map on the path that is empty afterwards. */
export function removePath(map: YAMLMap, [key, ...rest]: readonly string[]): void {
  const child = map.get(key, true);
  if (rest.length === 0) {
    map.delete(key);
  } else if (isMap(child)) {
    removePath(child, rest);
    if (child.items.length === 0) map.delete(key);
  }
}

/** Merges as a JSON Merge Patch does (RFC 7386): maps are merged by key, null removes a key, and other values replace. */
export function mergePatch(target: YAMLMap, patch: YAMLMap): void {
  for (const { key, value } of patch.items) {
    const name = getKeyText(key);
    if (isMap(value)) mergePatch(ensureMap(target, name), value);
    else if (isNull(value)) target.delete(name);
    else replaceValue(target, name, value);
  }
}

/** True if a patch has null at the path, or at a map on the way. */
export function removesPath(patch: unknown, [key, ...rest]: readonly string[]): boolean {
  if (isNull(patch)) return true;
  return key !== undefined && isMap(patch) && removesPath(patch.get(key, true), rest);
}

export function renameKeys(map: YAMLMap, chooseName: (index: number) => string): void {
  for (const [index, pair] of map.items.entries()) pair.key = new Scalar(chooseName(index));
}

/** `YAMLMap.set` would keep the quotes and the comment of a replaced scalar. */
function replaceValue(map: YAMLMap, key: string, value: unknown): void {
  const pair = map.items.find((item) => getKeyText(item.key) === key);
  if (pair === undefined) map.set(new Scalar(key), value);
  else pair.value = value;
}

const getKeyText = (key: unknown): string => String(isScalar(key) ? key.value : key);

const isNull = (node: unknown): boolean =>
  isScalar(node) && node.type === Scalar.PLAIN && (node.value === 'null' || node.value === '~');
