import { intersectRules, type Rule, type UpdateCase } from '../model/rule.js';
import type { Space } from '../model/space.js';
import { listFilterKeys } from '../query/filter-keys.js';
import { isNonEmptyMap } from './declared-entries.js';

/*
 * Parses an `update` rule with `before` or `after` into alternative cases. Two separate rules, for the stored and for the changed row,
 * would allow too much: "from A to B, or from C to D" would also allow "from A to D".
 */

/** Far more than the transitions of a workflow. The cases of several `or` multiply, and each write carries them. */
const maxCases = 100;

interface CaseContext {
  readonly space: Space;
  /** Parses a part without `before` and `after`. */
  readonly parseRule: (value: unknown, path: string) => Rule;
  readonly report: (path: string, problem: string) => void;
}

/** True for the words that select one state of an updated row. */
export const isRowState = (name: string): name is keyof UpdateCase => name === 'before' || name === 'after';

/** Returns what a key of a rule means. A field or relation named `before` or `after` keeps its meaning. */
function findKeyKind(name: string, space: Space): string | undefined {
  if (space.fields.some((field) => field.name === name)) return 'field';
  const key = listFilterKeys(space).find((candidate) => candidate.name === name);
  return key?.kind ?? (isRowState(name) ? name : undefined);
}

function hasCases(value: unknown, space: Space): value is Readonly<Record<string, unknown>> {
  if (!isNonEmptyMap(value)) return false;
  return Object.entries(value).some(([name, nested]) => {
    const kind = findKeyKind(name, space);
    if (kind === 'and' || kind === 'or')
      return Array.isArray(nested) && nested.some((item) => hasCases(item, space));
    return kind === 'before' || kind === 'after';
  });
}

/** Returns the cases of the rule at `path`, or null if the rule has neither `before` nor `after`. */
export const parseUpdateCases = (
  value: unknown,
  path: string,
  context: CaseContext,
): readonly UpdateCase[] | null => (hasCases(value, context.space) ? parsePart(value, path, context) : null);

/** Returns a rule with all conditions of the cases, which tells their permissions, claims and relations. No row is tested by it. */
export const summarizeCases = (cases: readonly UpdateCase[]): Rule => ({
  kind: 'or',
  rules: cases.map(({ before, after }) => ({ kind: 'and', rules: [before, after] })),
});

const forBothStates = (rule: Rule): UpdateCase => ({ before: rule, after: rule });

function parsePart(value: unknown, path: string, context: CaseContext): readonly UpdateCase[] {
  if (!hasCases(value, context.space)) return [forBothStates(context.parseRule(value, path))];

  const parts = Object.entries(value).map(([name, nested]) => {
    const part = { [name]: nested };
    if (!hasCases(part, context.space)) return parsePart(part, path, context);

    const keyPath = `${path}.${name}`;
    // `unite` takes a case with one object in both states for a plain rule. Each use of a named rule would be the same object.
    const parseState = () => structuredClone(context.parseRule(nested, keyPath));
    if (name === 'before') return [{ before: parseState(), after: true }];
    if (name === 'after') return [{ before: true, after: parseState() }];

    const items = [nested].flat().map((item, index) => parsePart(item, `${keyPath}[${index}]`, context));
    return findKeyKind(name, context.space) === 'or'
      ? unite(items.flat())
      : intersect(items, keyPath, context);
  });
  return intersect(parts, path, context);
}

/** The plain alternatives become one case: as in any rule, the stored row can match one of them, and the changed row another. */
function unite(cases: readonly UpdateCase[]): readonly UpdateCase[] {
  const plainCases = cases.filter(({ before, after }) => before === after);
  if (plainCases.length < 2) return cases;

  const plainRule: Rule = { kind: 'or', rules: plainCases.map(({ before }) => before) };
  return [forBothStates(plainRule), ...cases.filter((each) => !plainCases.includes(each))];
}

/** Returns one case for each way to choose a case from every part. */
function intersect(
  parts: readonly (readonly UpdateCase[])[],
  path: string,
  { report }: CaseContext,
): readonly UpdateCase[] {
  let cases = [forBothStates(true)];
  for (const part of parts) {
    if (cases.length * part.length > maxCases) {
      report(path, `must have ${maxCases} combinations of before and after at most`);
      return [forBothStates(false)];
    }
    cases = cases.flatMap((first) =>
      part.map((second) => ({
        before: intersectRules([first.before, second.before]),
        after: intersectRules([first.after, second.after]),
      })),
    );
  }
  return cases;
}
