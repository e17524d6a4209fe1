import { allowsUpdate } from './conditions.js';
import type { Field, Row, Space, Value } from './declaration.js';
import { getFieldAccess, type Sight } from './sight.js';

/*
 * Tells which pairs of rules a request exercises. Imports nothing of the product.
 *
 * A product can let one rule replace another, or apply a rule to the wrong operation. That shows only if the two rules disagree about a
 * row, and nothing else refuses the request. Such a request is a case of the pair: "update: field.write refuses, field.update allows".
 */

const operations = ['read', 'add', 'update', 'remove'] as const;

export type Operation = (typeof operations)[number];

/** The operations to which each kind of rule applies. */
const operationsByKind = {
  'space.read': operations,
  'space.write': ['add', 'update', 'remove'],
  'space.add': ['add'],
  'space.update': ['update'],
  'space.remove': ['remove'],
  'field.permission': ['read'],
  'field.read': ['read'],
  'field.write': ['add', 'update'],
  'field.update': ['update'],
} satisfies Record<string, readonly Operation[]>;

type RuleKind = keyof typeof operationsByKind;

/** An operation on one row, which nothing but rules can refuse. */
export interface RowAccess {
  readonly operation: Operation;
  readonly sight: Sight;
  readonly space: Space;
  /** The fields that are selected or given. */
  readonly fields: readonly Field[];
  /** The two states of the row differ only in an update. */
  readonly before: Row;
  readonly after: Row;
}

interface RuleVerdict {
  readonly kind: RuleKind;
  /** Null for a rule of the space. */
  readonly field: Field | null;
  readonly allows: boolean;
}

function applies(kind: string, operation: Operation): boolean {
  const byKind: Readonly<Record<string, readonly Operation[]>> = operationsByKind;
  return byKind[kind]?.includes(operation) === true;
}

const describeCase = (operation: Operation, refusing: string, allowing: string): string =>
  `${operation}: ${refusing} refuses, ${allowing} allows`;

/** Lists both cases of each pair of kinds, for each operation to which at least one of the two kinds applies. */
export function listRulePairCases(): readonly string[] {
  return operations.flatMap((operation) => {
    // A removal has no fields.
    const kinds = Object.keys(operationsByKind).filter(
      (kind) => operation !== 'remove' || kind.startsWith('space.'),
    );
    return kinds.flatMap((refusing) =>
      kinds
        .filter((allowing) => allowing !== refusing)
        .filter((allowing) => applies(refusing, operation) || applies(allowing, operation))
        .map((allowing) => describeCase(operation, refusing, allowing)),
    );
  });
}

/** Evaluates all declared rules of the space and the fields, also those that do not apply to the operation. */
function judgeRules({ sight, space, fields, before, after }: RowAccess): readonly RuleVerdict[] {
  const states = {
    before: (rule: Value) => sight.allows(space, rule, before),
    after: (rule: Value) => sight.allows(space, rule, after),
  };
  const verdicts: RuleVerdict[] = [];
  const judge = (kind: RuleKind, field: Field | null, rule: Value | undefined): void => {
    if (rule !== undefined) verdicts.push({ kind, field, allows: allowsUpdate(rule, states) });
  };

  for (const key of ['read', 'write', 'add', 'update', 'remove'] as const)
    judge(`space.${key}`, null, space[key]);
  for (const field of fields) {
    const { permission, rule } = getFieldAccess(field);
    judge('field.permission', field, permission === undefined ? undefined : { permission });
    judge('field.read', field, rule);
    judge('field.write', field, field.write);
    judge('field.update', field, field.update);
  }
  return verdicts;
}

/** Rules of two different fields are no pair. */
const isPair = (a: RuleVerdict, b: RuleVerdict): boolean =>
  a.field === null || b.field === null || a.field === b.field;

/** Lists the cases in which one rule of a pair decides the access, while the other rule has the opposite result. */
export function listExercisedCases(access: RowAccess): readonly string[] {
  const { operation } = access;
  const verdicts = judgeRules(access);
  const allowing = verdicts.filter(({ allows }) => allows);
  const refusing = verdicts.filter(({ allows }) => !allows);
  const isApplied = ({ kind }: RuleVerdict) => applies(kind, operation);
  const listCases = (refusals: readonly RuleVerdict[], opposites: readonly RuleVerdict[]) =>
    refusals.flatMap((refusal) =>
      opposites
        .filter((opposite) => isPair(refusal, opposite))
        .map((opposite) => describeCase(operation, refusal.kind, opposite.kind)),
    );

  const causes = refusing.filter(isApplied);
  if (causes.length === 0) return listCases(refusing, allowing.filter(isApplied));
  return causes.length === 1 ? listCases(causes, allowing) : [];
}
