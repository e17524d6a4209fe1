import { isObject } from '../../base/json.js';
import type { DeclaredMap, ReportProblem } from './declared-entries.js';
import { parseSpace, type ParsedSpace } from './declared-space.js';

/* The YAML of a space that a saved file has not changed is the same object as before: config/yaml-sections.ts. */

interface EarlierParse {
  readonly parsed: ParsedSpace;
  /** The YAML that decides the result: that of the space, and of the spaces that it refers to, by name. */
  readonly entries: ReadonlyMap<string, unknown>;
}

const earlierParses = new WeakMap<object, EarlierParse>();

/** Works like `parseSpace`, but does not parse a valid space again while its YAML is the same. */
export function parseOrReuseSpace(
  name: string,
  declaration: DeclaredMap,
  report: ReportProblem,
): ParsedSpace | null {
  const entry = declaration[name];
  if (!isObject(entry)) return parseSpace(name, declaration, report);

  const earlier = earlierParses.get(entry);
  if (earlier?.parsed.space.name === name && hasEntries(declaration, earlier.entries)) return earlier.parsed;

  let problemCount = 0;
  const parsed = parseSpace(name, declaration, (path, problem) => {
    if (problem !== null) problemCount += 1;
    report(path, problem);
  });
  if (parsed === null || problemCount > 0) return parsed;

  const targets = parsed.space.fields.flatMap(({ references }) => references ?? []);
  const entries = new Map([name, ...targets].map((each) => [each, declaration[each]]));
  earlierParses.set(entry, { parsed, entries });
  return parsed;
}

const hasEntries = (declaration: DeclaredMap, entries: EarlierParse['entries']): boolean =>
  [...entries].every(([name, entry]) => declaration[name] === entry);
