import { LRUCache } from 'lru-cache';
import { isObject } from '../base/json.js';
import type { SlicedWork } from '../base/slices.js';
import { type ParsedYaml, parseTarantoolYaml } from './tarantool-yaml.js';

/*
 * Parses a large config.yaml in sections, such as one for each space. That work can be interrupted, and a saved file costs only its
 * changed sections. A section is an entry of a block map: the line of its key, and the lines up to the next key. If a section has no
 * meaning on its own, for example because of an alias or a mistake, the whole text is parsed in one piece.
 */

/** Text up to this length is parsed in one piece, within tens of milliseconds. */
const defaultMaxLength = 16_000;

type YamlMap = Readonly<Record<string, unknown>>;

/** The limit, in characters, holds the largest declaration several times. */
const parsedSections = new LRUCache<string, ParsedYaml>({
  maxSize: 4_000_000,
  sizeCalculation: (_parsed, section) => section.length,
  memoMethod: (section) => parseTarantoolYaml(section),
});

/** Returns the same as `parseTarantoolYaml`. Results can share objects, which callers must not change. */
export function* parseYamlInSections(source: string, maxLength = defaultMaxLength): SlicedWork<ParsedYaml> {
  const text = source.replace(/\r\n?/g, '\n');
  const value = text.length > maxLength ? yield* parseMap(text, maxLength) : null;
  return value === null ? parseTarantoolYaml(source) : { value, problems: [] };
}

/** Returns null unless the text is a block map whose sections are valid and have different keys. */
function* parseMap(text: string, maxLength: number): SlicedWork<YamlMap | null> {
  const sections = splitIntoSections(text);
  if (sections === null) return null;

  const entries: [string, unknown][] = [];
  for (const section of sections) {
    const map = yield* parseSection(section, maxLength);
    if (map === null) return null;
    entries.push(...Object.entries(map));
  }
  const map = Object.fromEntries(entries);
  return Object.keys(map).length === sections.length ? map : null;
}

/** Matches the first line of a section if its value begins on a later line. */
const keyOnlyLine = /^ *[\w.-]+:(?: +#.*| *)\n/;

function* parseSection(section: string, maxLength: number): SlicedWork<YamlMap | null> {
  const [keyLine] = keyOnlyLine.exec(section) ?? [];
  if (section.length <= maxLength || keyLine === undefined) return yield* parseWhole(section);

  const body = section.slice(keyLine.length);
  const [key] = Object.keys((yield* parseWhole(keyLine)) ?? {});
  const value = yield* parseMap(body, maxLength);
  if (key === undefined || value === null) return yield* parseWhole(section);
  return { [key]: value };
}

function* parseWhole(section: string): SlicedWork<YamlMap | null> {
  yield;
  // Without the copy, the cache would keep the whole text of which the section is a part.
  const { value } = parsedSections.get(section) ?? parsedSections.memo(structuredClone(section));
  return isObject(value) ? value : null;
}

/** A section, and the number of lines before it. */
export interface PlacedSection {
  readonly text: string;
  readonly linesBefore: number;
}

/** Returns the sections of the map at a path, by their keys. Empty if the text is small, or has no block map there. */
export function findSections(text: string, path: readonly string[]): ReadonlyMap<string, PlacedSection> {
  if (text.length <= defaultMaxLength) return new Map();

  let sections = placeSections({ text, linesBefore: 0 });
  for (const key of path) {
    const section = sections.get(key);
    const [keyLine] = keyOnlyLine.exec(section?.text ?? '') ?? [];
    if (section === undefined || keyLine === undefined) return new Map();
    sections = placeSections({
      text: section.text.slice(keyLine.length),
      linesBefore: section.linesBefore + 1,
    });
  }
  return sections;
}

function placeSections(map: PlacedSection): ReadonlyMap<string, PlacedSection> {
  const sections = splitIntoSections(map.text) ?? [];
  const commentsLength = map.text.length - sections.join('').length;
  let linesBefore = map.linesBefore + countLines(map.text.slice(0, commentsLength));

  const sectionsByKey = new Map<string, PlacedSection>();
  for (const text of sections) {
    sectionsByKey.set(text.slice(0, text.indexOf(':')).trimStart(), { text, linesBefore });
    linesBefore += countLines(text);
  }
  return sectionsByKey;
}

const countLines = (text: string): number => text.split('\n').length - 1;

/** Matches the indentation of the first line that is neither blank nor a comment. */
const firstContentLine = /(?<![^\n]) *(?=[^ #\n])/;
/** Matches each such line whose indentation is at most `indent`, from the line break before it. */
const matchContentLines = (indent: number) => new RegExp(`\\n( {0,${indent}})(?=[^ #\\n])`, 'g');
const tabInIndentation = /(?<![^\n]) *\t/;
/** Matches a key without quotes, a tag or an anchor. */
const plainKey = /\w[\w.-]*:[ \n]/y;
/** The items of a list can have the indentation of its key. */
const listItem = /-[ \n]/y;

/** Splits at the keys with the indentation of the first key. Returns null for text of any other form. */
function splitIntoSections(text: string): readonly string[] | null {
  // The meaning of a tab in the indentation depends on the lines around it.
  if (text.includes('\t') && tabInIndentation.test(text)) return null;

  const keyIndent = firstContentLine.exec(text)?.[0].length ?? 0;
  const starts: number[] = [];
  // With a line break in front, the index of a match is that of its line in the text.
  for (const { 1: indentation = '', index } of `\n${text}`.matchAll(matchContentLines(keyIndent))) {
    if (indentation.length < keyIndent) return null;

    if (matchesAt(plainKey, text, index + keyIndent)) starts.push(index);
    else if (starts.length === 0 || !matchesAt(listItem, text, index + keyIndent)) return null;
  }
  if (starts.length === 0) return null;
  return starts.map((start, position) => text.slice(start, starts[position + 1]));
}

function matchesAt(stickyPattern: RegExp, text: string, offset: number): boolean {
  stickyPattern.lastIndex = offset;
  return stickyPattern.test(text);
}
