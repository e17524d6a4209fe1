import { isDeepStrictEqual } from 'node:util';
import { asObject } from '../../base/json.js';
import type { DeclaredMap } from '../../records/declaration/declared-entries.js';
import type { Space } from '../../records/model/space.js';
import type { DeclarationMatches } from './access/matches.js';

/** The key `spaces` of two versions of config.yaml. */
interface Declarations {
  readonly running: unknown;
  readonly next: unknown;
}

function getDerivedEntries(space: Space | null, declaration: unknown): DeclaredMap {
  if (space === null) return {};
  const entry = asObject(asObject(declaration)[space.name]);
  return asObject(entry['derived']);
}

/** Returns a line for each derived field that a release adds, changes or drops. The leaders plan no step for such a field. */
export function describeDerivedChanges(
  { running, next }: Declarations,
  matches: DeclarationMatches,
): readonly string[] {
  return matches.spaces.flatMap(({ space, before }) => {
    const formerEntries = getDerivedEntries(before, running);
    const entries = getDerivedEntries(space, next);
    return Object.keys({ ...entries, ...formerEntries }).flatMap((name) => {
      const subject = `${space.name}.${name}`;
      if (!(name in formerEntries)) return `${subject}: added`;
      if (!(name in entries)) return `${subject}: dropped`;
      return isDeepStrictEqual(formerEntries[name], entries[name]) ? [] : `${subject}: changed`;
    });
  });
}
