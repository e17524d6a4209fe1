/*
 * A message about the declaration begins with a path, such as `spaces.deals.fields[10].type`. Nodes know only that path. This file adds what
 * a person needs to find the place in config.yaml: `line 42, field amount: spaces.deals.fields[10].type: …`.
 */
import {
  type Document,
  isAlias,
  isMap,
  isNode,
  isScalar,
  isSeq,
  LineCounter,
  parseDocument,
  visit,
} from 'yaml';
import { memoize } from '../base/memoize.js';
import { findSections, type PlacedSection } from './yaml-sections.js';
import { toNamedFieldPath } from '../records/model/field-paths.js';

/** Returns the message with its location; unchanged if it does not begin with a path of the file. */
export type LocateMessage = (message: string) => string;

const rolePrefix = 'roles_cfg["roles.records"].';

/** A key of a map, or an item of a list. */
interface Entry {
  /** The entry's part of a path: `.key` or `[index]`. */
  readonly step: string;
  readonly offset: number;
  readonly value: unknown;
}

/** Text that is parsed to find paths in it. */
const parseExcerpt = memoize(({ text, linesBefore }: PlacedSection) => {
  const lineCounter = new LineCounter();
  const document = parseDocument(text, { schema: 'failsafe', lineCounter });
  return { document, findLine: (offset: number) => linesBefore + lineCounter.linePos(offset).line };
});

/** Returns each space of a large file as a document of its own, because parsing hundreds of spaces would hold the gateway for seconds. */
function cutOutSpaces(text: string): ReadonlyMap<string, PlacedSection> {
  const hasOneScope = text.indexOf('roles.records:') === text.lastIndexOf('roles.records:');
  const sections = hasOneScope ? findSections(text, ['roles_cfg', 'roles.records', 'spaces']) : [];

  const excerpts = new Map<string, PlacedSection>();
  for (const [name, section] of sections) {
    // The anchor of an alias can be anywhere.
    if (section.text.includes('*')) continue;
    excerpts.set(name, {
      text: `roles.records:\n spaces:\n${section.text}`,
      linesBefore: section.linesBefore - 2,
    });
  }
  return excerpts;
}

/** Parses the text only when the first message with a path arrives. */
export function createMessageLocator(configText: string): LocateMessage {
  const file = { text: configText.replaceAll(/\r\n?/g, '\n'), linesBefore: 0 };
  let excerpts: ReadonlyMap<string, PlacedSection> | undefined;

  return (message) => {
    const hasRolePrefix = message.startsWith(rolePrefix);
    const text = hasRolePrefix ? message.slice(rolePrefix.length) : message;
    if (!hasRolePrefix && !/^(?:spaces\.|access\.|removed_spaces\[)/.test(text)) return message;

    excerpts ??= cutOutSpaces(file.text);
    const [, spaceName = ''] = /^spaces\.(\w+)/.exec(text) ?? [];
    const { document, findLine } = parseExcerpt(excerpts.get(spaceName) ?? file);
    const entries = findEntries(document, text);
    const innermost = entries.at(-1);
    if (innermost === undefined) return message;

    const line = findLine(innermost.offset);
    const field = findFieldName(text, document);
    const place = field === null ? `line ${line}` : `line ${line}, field ${field}`;
    return `${place}: ${nameOtherFields(text, document)}`;
  };
}

/** Replaces the position by the name in each further path of a message, as in "is taken by spaces.deals.fields[3]". */
function nameOtherFields(message: string, document: Document): string {
  return message.replaceAll(/(?<= )spaces\.([^.]+)\.fields\[\d+\]/g, (path, spaceName: string) => {
    const fieldName = findFieldName(path, document);
    return fieldName === null ? path : toNamedFieldPath(spaceName, fieldName);
  });
}

/** Returns a message without its line, which changes whenever lines above it are added. */
export const omitLine = (message: string): string => message.replace(/^line \d+[,:] /, '');

/** Follows the path of a message as far as the file has it. Each scope can have settings of the role: the longest match counts. */
function findEntries(document: Document, message: string): readonly Entry[] {
  let longest: readonly Entry[] = [];
  visit(document, {
    Pair(_, { key, value }) {
      if (!isScalar(key) || key.value !== 'roles.records') return undefined;
      const entries = followPath(value, `.${message}`, document);
      if (entries.length > longest.length) longest = entries;
      return visit.SKIP;
    },
  });
  return longest;
}

/** The keys of the file are matched against the path, which cannot be split: a mistaken key can have dots and spaces. */
function followPath(node: unknown, path: string, document: Document): readonly Entry[] {
  const beginsPath = ({ step }: Entry) =>
    path.startsWith(step) && /^(?:[.[: ]|$)/.test(path.slice(step.length));
  const matches = listEntries(node, document).filter(beginsPath);
  const [entry] = matches.toSorted((a, b) => b.step.length - a.step.length);
  if (entry === undefined) return [];
  return [entry, ...followPath(entry.value, path.slice(entry.step.length), document)];
}

function listEntries(nodeOrAlias: unknown, document: Document): readonly Entry[] {
  const node = isAlias(nodeOrAlias) ? nodeOrAlias.resolve(document) : nodeOrAlias;
  if (isSeq(node))
    return node.items.map((value, index) => ({ step: `[${index}]`, offset: getOffset(value), value }));
  if (isMap(node))
    return node.items.map(({ key, value }) => ({ step: `.${String(key)}`, offset: getOffset(key), value }));
  return [];
}

const getOffset = (node: unknown): number => (isNode(node) ? (node.range?.[0] ?? 0) : 0);

/** Matches `spaces.x.fields[n]`, and `spaces.x.rows[r][n]`, which is a value of that field. */
const fieldPath = /^(?<space>spaces\.[^.]+)\.(?:fields|rows\[\d+\])\[(?<position>\d+)\]/;

/** Returns null if the message is not about a field, or if the field has no name. */
function findFieldName(message: string, document: Document): string | null {
  const { space, position } = fieldPath.exec(message)?.groups ?? {};
  if (position === undefined) return null;

  const name = findEntries(document, `${space}.fields[${position}].name`).at(-1);
  if (name?.step !== '.name') return null;
  return isScalar(name.value) && name.value.value !== '' ? String(name.value.value) : null;
}
