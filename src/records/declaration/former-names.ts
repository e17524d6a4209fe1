import { asObject } from '../../base/json.js';
import { fixedNamesOf, graphqlNamesOf } from '../model/names.js';
import type { Space } from '../model/space.js';
import { identifierRule, isIdentifier, type Entry, type Report } from './declared-entries.js';
import { parseSpace, type ParsedSpace } from './declared-space.js';

/* `renamed_from` and `removed`. The nodes check them in declaration/former_names.lua. */

/** Returns a function that reports a former name unless it is new to `names`. */
function checkerOf(names: readonly string[], owner: string, report: Report) {
  const taken = new Set<unknown>(names);
  return (path: string, name: unknown): void => {
    report(
      path,
      isIdentifier(name) ? taken.has(name) && `must be a name that no ${owner} has or had` : identifierRule,
    );
    taken.add(name);
  };
}

/** `given` has the entries of all spaces. */
export function checkFormerNames(parsed: readonly ParsedSpace[], given: Entry, report: Report): void {
  const checkSpace = checkerOf(Object.keys(given), 'declared space', report);
  for (const { space, removed } of parsed) {
    const [path, { renamedFrom, isExisting, fields }] = [`spaces.${space.name}`, space];
    if (renamedFrom !== null) {
      checkSpace(`${path}.renamed_from`, renamedFrom);
      report(`${path}.renamed_from`, isExisting && 'is not for an existing space; set singular and plural');
    }
    const check = checkerOf(
      fields.map(({ name }) => name),
      'field of the space',
      report,
    );
    for (const field of fields)
      if (field.renamedFrom !== null) check(`${path}.fields[${field.index}].renamed_from`, field.renamedFrom);
    for (const [at, name] of removed.entries()) check(`${path}.removed[${at}]`, name);
    report(`${path}.removed`, isExisting && removed.length > 0 && 'is not for an existing space');
  }
}

/** Adds for each renamed space one that has its former API. That gives way, as to the names that `singular` and `plural` have kept. */
export function withFormerSpaces(spaces: readonly Space[], given: Entry): readonly Space[] {
  const taken = new Set(fixedNamesOf(spaces));
  const formerOf = ({ name, names, renamedFrom }: Space): Space | null => {
    if (renamedFrom === null || renamedFrom in given) return null;
    const { singular: _, plural: __, ...entry } = asObject(given[name]);
    const former = parseSpace(renamedFrom, { ...given, [renamedFrom]: entry }, () => {})?.space;
    if (former === undefined || graphqlNamesOf(former.names).some((each) => taken.has(each))) return null;
    return { ...former, renamedFrom: null, renamedTo: name, otherCode: names.code };
  };
  const formers = spaces.map(formerOf);
  return [
    ...spaces.map((space, at) => (formers[at] ? { ...space, otherCode: formers[at].names.code } : space)),
    ...formers.filter((former) => former !== null),
  ];
}
