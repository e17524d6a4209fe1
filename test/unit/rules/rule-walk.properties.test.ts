import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { flattenRule, listRuleTerms, type Rule } from '../../../src/records/model/rule.js';

const field = fc.constantFrom('a', 'b', 'c');
const leaves: fc.Arbitrary<Rule> = fc.oneof(
  fc.boolean(),
  field.map((permission): Rule => ({ kind: 'permission', permission })),
  field.map((name): Rule => ({ kind: 'claim', field: name, claim: 'sub' })),
  field.map((name): Rule => ({ kind: 'condition', field: name, operator: 'eq', operand: 1 })),
);

function createRules(depth: number): fc.Arbitrary<Rule> {
  if (depth === 0) return leaves;
  const nested = createRules(depth - 1);
  const list = fc.array(nested, { maxLength: 3 });
  return fc.oneof(
    leaves,
    list.map((rules): Rule => ({ kind: 'and', rules })),
    list.map((rules): Rule => ({ kind: 'or', rules })),
    nested.map((rule): Rule => ({ kind: 'not', rule })),
    nested.map((rule): Rule => ({
      kind: 'relation',
      space: 's',
      by: 'a',
      isList: false,
      alwaysExists: false,
      rule,
    })),
  );
}

/** Lists the objects with a kind in the order of their JSON, so without knowing the shape of rules. */
function listInJson(
  rule: Rule,
  { skippedKind }: { skippedKind?: string } = {},
): readonly { kind: unknown }[] {
  const parts: { kind: unknown }[] = [];
  JSON.stringify(rule, (_key, value: unknown) => {
    if (typeof value !== 'object' || value === null || !('kind' in value)) return value;
    parts.push(value);
    return value.kind === skippedKind ? null : value;
  });
  return parts;
}

test('the parts of a rule are listed in their declared order, also inside relations', async () => {
  await fc.assert(
    fc.property(createRules(4), (rule) => {
      expect(flattenRule(rule)).toEqual(listInJson(rule));
    }),
  );
});

test('the terms of a rule include those under `not`, but none inside a relation', async () => {
  await fc.assert(
    fc.property(createRules(4), (rule) => {
      const parts = listInJson(rule, { skippedKind: 'relation' });
      expect(listRuleTerms(rule)).toEqual(
        parts.filter(({ kind }) => kind !== 'and' && kind !== 'or' && kind !== 'not'),
      );
    }),
  );
});
