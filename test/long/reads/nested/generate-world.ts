import type { Dice } from '../../../support/dice.js';
import { addDerivedFields, addFittingIndexes } from './generate-derived.js';
import { generateRule } from './generate-filters.js';
import { noRule, type Field, type Row, type Space, type Storage, type Value, type World } from './model.js';

interface Outline {
  readonly singular: string;
  readonly rowCount: number;
  readonly parents: readonly Space[];
  readonly hasCompositeKey?: boolean;
}

/** In a large space, the numbers of children of the first rows of its first parent. The other parents share the remaining rows. */
export const childCounts = [2_100, 600, 40, 1, 0];
const largeRowCount = 3_300;
const policyCount = 6;

/** Teams with members, tasks and notes. Keys, indexes, rules and rows are random. */
export function generateWorld(
  dice: Dice,
  storage: Storage,
  { maxClaimValues = 500, maxRows = largeRowCount, hasDerived = false } = {},
): World {
  const generate = (outline: Outline) =>
    generateSpace(dice, { ...outline, rowCount: Math.min(outline.rowCount, maxRows) }, storage);
  const teams = generate({ singular: 'team', rowCount: 260, parents: [] });
  const members = generate({ singular: 'member', rowCount: 700, parents: [teams] });
  const tasks = generate({ singular: 'task', rowCount: largeRowCount, parents: [teams, members] });
  // Only with its task in the key is a note on the shard of that task.
  const hasCompositeKey = dice.chance(storage === 'shards' ? 0.7 : 0.3);
  const notes = generate({
    singular: 'note',
    rowCount: largeRowCount,
    parents: [tasks, members],
    hasCompositeKey,
  });
  const spaces = [teams, members, tasks, notes];
  // Neither a walk nor the rule of a sorted field can cross shards.
  const withSecrets = hasDerived && storage !== 'shards' ? [members, tasks] : [];
  if (withSecrets.length > 0) addTree(dice, members);
  for (const space of withSecrets) addSecret(dice, space);

  const restricted = dice.someOf(spaces, 3, 4);
  const policies = Array.from({ length: policyCount }, (_, index) => ({
    permission: `policy:p${index}`,
    rules: new Map(
      restricted.filter(() => dice.chance(0.8)).map((space) => [space, generateRule(dice, space)]),
    ),
    secretRules: new Map(withSecrets.map((space) => [space, generateRule(dice, space)])),
  }));
  policies.at(-1)?.rules.set(restricted[0] ?? notes, noRule);
  if (hasDerived) addDerivedFields(dice, spaces, storage);
  const teamIds = teams.rows.slice(0, maxClaimValues).map((row) => row['id'] ?? null);
  const claimsByUser = {
    stranger: {},
    newcomer: { owners: ['rare'] },
    guest: { owners: ['rare'], teams: teamIds.slice(2, 5), levels: [3] },
    employee: { owners: ['common'], teams: dice.someOf(teamIds.slice(0, 2), 1, 1), levels: [0, 1] },
    consultant: { owners: ['frequent', 'rare'], teams: dice.someOf(teamIds, 200, 200), levels: [-2, 2, 9] },
    director: { owners: ['common', 'frequent'], teams: teamIds.slice(0, 250), levels: [-2, -1, 0, 1, 2] },
  };
  addFittingIndexes(dice, spaces);
  return { storage, spaces, policies, claimsByUser };
}

function generateSpace(dice: Dice, outline: Outline, storage: Storage): Space {
  const { singular, parents, hasCompositeKey = false } = outline;
  const fields = generateFields(dice, outline, storage);
  const key = hasCompositeKey ? ['taskId', 'serial'] : ['id'];
  const isSharded = storage === 'shards' && (outline.rowCount === largeRowCount || dice.chance(0.5));
  const leading = [...parents.map(referenceTo), 'owner', 'level'];
  const indexes = dice.someOf(leading, 0, 3).map((first) => {
    const others = fields.map(({ name }) => name).filter((name) => ![first, 'id', 'serial'].includes(name));
    return [first, ...dice.someOf(others, 1, 2)];
  });
  const hasUnique = !isSharded && !hasCompositeKey && dice.chance(0.7);
  const unique = hasUnique ? [dice.shuffle([dice.oneOf(leading), 'serial'])] : [];
  const rows = generateRows(dice, fields, outline);

  const space: Space = {
    name: `${singular}s`,
    singular,
    fields: [...fields],
    secrets: [],
    derived: [],
    key,
    indexes,
    unique,
    isSharded,
    rows,
    relations: [],
  };
  for (const parent of parents) {
    const by = referenceTo(parent);
    space.relations.push({ name: parent.singular, target: parent, by, isList: false, hasMany: false });
    parent.relations.push({ name: space.name, target: space, by, isList: true, hasMany: true });
  }
  return space;
}

/** The boss of a row is an earlier row. */
function addTree(dice: Dice, space: Space): void {
  const by = 'bossId';
  const type = space.fields[0]?.type ?? 'unsigned';
  space.fields.push({ name: by, type, isNullable: true, isIndexed: true, references: space });
  for (const [index, row] of space.rows.entries()) {
    const isRoot = index === 0 || dice.chance(0.02);
    Object.assign(row, { [by]: isRoot ? null : dice.oneOf(space.rows.slice(0, index))['id'] });
  }
  const walk = { target: space, by, hasMany: true, isRecursive: true } as const;
  space.relations.unshift(
    { ...walk, name: 'ancestors', isList: false },
    { ...walk, name: 'descendants', isList: true },
  );
  space.relations.push({ name: 'boss', target: space, by, isList: false, hasMany: false });
}

function addSecret(dice: Dice, space: Space): void {
  const field: Field = { name: 'pay', type: 'number', isNullable: true, isIndexed: dice.chance(0.5) };
  space.secrets.push(field);
  for (const row of space.rows) Object.assign(row, { [field.name]: generateValue(dice, field, 0) });
}

const referenceTo = (parent: Space): string => `${parent.singular}Id`;

function generateFields(
  dice: Dice,
  { parents, hasCompositeKey }: Outline,
  storage: Storage,
): readonly Field[] {
  const field = (name: string, type: Field['type']): Field => ({
    name,
    type,
    isNullable: false,
    isIndexed: dice.chance(0.35),
  });
  const references = parents.map((parent, position) => {
    const isInKey = hasCompositeKey && position === 0;
    const type = parent.fields[0]?.type ?? 'unsigned';
    return {
      name: referenceTo(parent),
      type,
      isNullable: !isInKey && dice.chance(0.6),
      isIndexed: true,
      references: parent,
    };
  });
  const values = dice.shuffle([
    field('serial', 'unsigned'),
    field('owner', 'string'),
    field('level', 'integer'),
    field('done', 'boolean'),
    // A space in vinyl is an existing space, which has no datetime on Tarantool 2.6.
    { ...field('due', storage === 'vinyl' ? 'date' : 'datetime'), isNullable: dice.chance(0.5) },
    { ...field('label', 'string'), isNullable: true },
    { ...field('score', 'number'), isNullable: true },
  ]);
  if (hasCompositeKey) return [...references, ...values];
  const id = { ...field('id', dice.pick(['unsigned', 'integer', 'string', 'uuid'])), isIndexed: false };
  return [id, ...references, ...values];
}

function generateRows(dice: Dice, fields: readonly Field[], { rowCount, parents }: Outline): readonly Row[] {
  const numbers = Array.from({ length: rowCount }, (_, index) => index + 1);
  const rows = numbers.map((): Record<string, Value> => ({}));
  for (const field of fields) {
    const isSkewed = rowCount === largeRowCount && field.references === parents[0];
    const column = isSkewed
      ? generateSkewedReferences(dice, field)
      : numbers.map((number) => generateValue(dice, field, number));
    const shuffled = dice.shuffle(column);
    for (const [index, row] of rows.entries()) row[field.name] = shuffled[index] ?? null;
  }
  return rows;
}

function generateSkewedReferences(dice: Dice, { references, isNullable }: Field): readonly Value[] {
  const ids = references?.rows.map((row) => row['id'] ?? null) ?? [];
  const values = childCounts.flatMap((length, index) => Array.from({ length }, () => ids[index] ?? null));
  const otherIds = ids.slice(childCounts.length);
  while (values.length < largeRowCount)
    values.push(isNullable && dice.chance(0.2) ? null : dice.oneOf(otherIds));
  return values;
}

/** `number` differs for each row. Most fields have few values, so orders have many ties. */
function generateValue(dice: Dice, { name, type, isNullable, references }: Field, number: number): Value {
  if (isNullable && dice.chance(0.15)) return null;
  if (references !== undefined) return dice.oneOf(references.rows)['id'] ?? null;
  if (name === 'id' || name === 'serial') return toKey(type, number);
  if (name === 'owner') return dice.chance(0.01) ? 'rare' : dice.pick(['common', 'common', 'frequent']);
  if (type === 'string') return dice.repeat(1, 3, () => dice.pick(['a', 'b', 'Z', 'ж'])).join('');
  if (type === 'integer') return dice.chance(0.01) ? 3 : dice.between(-2, 2);
  // Sums of halves are exact in any order.
  if (type === 'number') return dice.between(-20, 100) / 2;
  if (type === 'boolean') return dice.chance(0.2);
  const day = `2026-01-${dice.between(10, 30)}`;
  return type === 'date' ? day : `${day}T0${dice.between(0, 9)}:00:00.000Z`;
}

function toKey(type: Field['type'], number: number): Value {
  if (type === 'string') return `k${number}`;
  if (type === 'integer') return number - 100;
  if (type !== 'uuid') return number;
  const start = (number % 256).toString(16).padStart(2, '0');
  return `${start}000000-0000-4000-8000-${number.toString(16).padStart(12, '0')}`;
}
