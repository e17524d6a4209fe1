import { expect, test } from 'vitest';
import { implies, type RuleFormula } from '../../../src/admin/release/access/rule-comparison.js';

/* `plan` warns of more access unless the new rule implies the running rule. */

const oneOf = (key: string, ...values: string[]): RuleFormula => ({ kind: 'test', key, values });
const related = (key: string, part: RuleFormula): RuleFormula => ({ kind: 'relation', key, part });
const not = (part: RuleFormula): RuleFormula => ({ kind: 'not', part });
const and = (...parts: RuleFormula[]): RuleFormula => ({ kind: 'and', parts });
const or = (...parts: RuleFormula[]): RuleFormula => ({ kind: 'or', parts });

const own = oneOf('owner', 'sub');
const open = oneOf('state', 'OPEN');
const openOrDone = oneOf('state', 'OPEN', 'DONE');

test.each<[string, RuleFormula, RuleFormula]>([
  ['gains a value', open, openOrDone],
  ['gains an alternative', own, or(own, open)],
  ['loses a condition', and(own, open), own],
  ['excludes fewer values', not(openOrDone), not(open)],
  ['asks less of a related row', related('project', open), related('project', openOrDone)],
  [
    'follows a tree beyond the parent',
    related('boss', own),
    { kind: 'relation', key: 'boss', isRecursive: true, part: own },
  ],
  ['becomes true', own, true],
  ['is no longer false', false, own],
])('a rule that %s gives more access, and the reverse change does not', (_, running, changed) => {
  expect(implies(changed, running)).toBe(false);
  expect(implies(running, changed)).toBe(true);
});

test.each<[string, RuleFormula, RuleFormula]>([
  ['another relation', related('project', own), related('folder', own)],
  ['another field', own, oneOf('reviewer', 'sub')],
  ['a related row', own, related('project', own)],
  ['a negation', own, not(own)],
])('moving a condition to %s, or back, can give more access', (_, running, changed) => {
  expect(implies(changed, running)).toBe(false);
  expect(implies(running, changed)).toBe(false);
});
