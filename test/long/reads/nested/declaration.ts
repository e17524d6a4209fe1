import { type Field, type Filter, type Space, type World, isId, noRule, type Formula } from './model.js';

/** Without limits, the integers of an existing space would be BigInt. */
const maxInteger = 100_000;

/** The `spaces` of config.yaml. */
export const declareSpaces = (world: World): object =>
  Object.fromEntries(world.spaces.map((space) => [space.name, declareSpace(space, world)]));

function declareSpace(space: Space, { storage, policies }: World): object {
  const { fields, key, indexes, unique, isSharded } = space;
  const alternatives = policies.flatMap(({ permission, rules }) => {
    const rule = rules.get(space);
    if (rule === noRule) return [];
    return { permission, ...(rule !== undefined && declareRule(rule)) };
  });
  const secretAlternatives = policies.flatMap(({ permission, secretRules }) => {
    const rule = secretRules.get(space);
    return rule === undefined ? [] : { permission, ...declareRule(rule) };
  });
  const derived = space.derived.map(({ name, formula }) => [name, formula && declareFormula(formula)]);
  return {
    fields: [
      ...fields.map((field) => ({
        ...declareField(field),
        ...(field.references === space && { tree: true }),
      })),
      ...space.secrets.map((field) => ({ ...declareField(field), read: { or: secretAlternatives } })),
    ],
    ...(derived.length > 0 && { derived: Object.fromEntries(derived) }),
    indexes,
    unique,
    ...(key.length > 1 && { key }),
    ...(isSharded && { sharding_key: key.slice(0, 1) }),
    ...(storage === 'vinyl' && { existing: true, is_sync: false }),
    read: policies.some(({ rules }) => rules.has(space)) ? { or: alternatives } : true,
    write: true,
  };
}

function declareField({ name, type, isNullable, isIndexed, references }: Field): object {
  const field = { name, type, ...(isNullable && { is_nullable: true }) };
  if (references !== undefined) return { ...field, references: references.name };
  if (isId(name)) return field;
  return {
    ...field,
    ...(isIndexed && { index: true }),
    ...(type === 'unsigned' && { max: maxInteger }),
    ...(type === 'integer' && { min: -maxInteger, max: maxInteger }),
  };
}

function declareFormula(formula: Formula): object {
  if (formula.kind === 'subtract') return { subtract: formula.terms };
  const { kind, relation, operand, filter } = formula;
  const path = operand === undefined ? relation.name : `${relation.name}.${operand.name}`;
  return { [kind]: path, ...(filter !== null && { filter: declareRule(filter) }) };
}

function declareRule(rule: Filter): object {
  if (rule.kind === 'and' && rule.parts.length === 0) return {};
  if (rule.kind === 'claim') return { [rule.field]: { claim: rule.claim } };
  if (rule.kind === 'not') return { not: declareRule(rule.part) };
  if (rule.kind === 'relation') return { [rule.relation.name]: declareRule(rule.part) };
  if (rule.kind !== 'condition') return { [rule.kind]: rule.parts.map(declareRule) };
  const operator = rule.operator.replace(/[A-Z]/, (letter) => `_${letter.toLowerCase()}`);
  return { [rule.field.name]: { [operator]: operator === 'in' ? rule.operands : rule.operands[0] } };
}
