import { Dice } from '../dice.js';
import { toComparable } from './conditions.js';
import {
  getField,
  getRows,
  isTimestamp,
  isInUniqueKey,
  nameRow,
  readAllPermission,
  rulePermissions,
  usualRowCount,
  visitor,
  writePermission,
  type Data,
  type Declaration,
  type Field,
  type Formula,
  type Row,
  type Space,
  type User,
  type Value,
} from './declaration.js';
import { combineKeys } from './draw-combinations.js';
import {
  drawComparison,
  drawRule,
  drawSelective,
  drawUpdateRule,
  type RuleScope,
} from './draw-conditions.js';
import { completeRules, drawPartialUsers } from './draw-omissions.js';
import {
  canBeIndexed,
  createEditor,
  createField,
  equality,
  fieldKinds,
  ranges,
  subjects,
  substrings,
  toUuid,
  type FieldKind,
} from './field-kinds.js';
import { Sight } from './sight.js';

/* Draws a declaration from a seed: first the spaces, then their rows and the users, and last the rules, which must tell these apart. */

const spaceNames = ['teams', 'members', 'work_items', 'notes'];

/** The ids of the first rows are made from the numbers up to this one. */
export const maxFirstNumber = 1_000;

export interface DrawOptions {
  /** The number of rows in the last space. */
  readonly lastRowCount?: number;
  /** True for the edits of draw-combinations.ts. */
  readonly combinesKeys?: boolean;
}

export function drawDeclaration(
  seed: number,
  { lastRowCount = usualRowCount, combinesKeys = false }: DrawOptions = {},
): Declaration {
  const dice = new Dice(seed);
  const kinds = dice.shuffle(Object.entries<FieldKind>(fieldKinds));
  const spaces: Space[] = [];
  const firstRows: Record<string, readonly Row[]> = {};
  for (const [position, name] of spaceNames.entries()) {
    const isLast = position === spaceNames.length - 1;
    const ownKinds = kinds.filter((_, index) => index % spaceNames.length === position);
    const space = drawSpace(dice, { name, parents: spaces, kinds: ownKinds, isLast });
    firstRows[name] = drawRows(dice, space, isLast ? lastRowCount : usualRowCount);
    drawCheck(dice, space, firstRows);
    spaces.push(space);
  }
  for (const space of spaces) space.derived = drawDerivedFields(dice, space);

  const settings = { isolation: seed % 2 === 0 ? 'serializable' : 'none' };
  const users = drawUsers(dice, spaces);
  const partialUsers = drawPartialUsers(dice, spaces, dice.oneOf(users.slice(0, 2)));
  const declaration = { spaces, firstRows, settings, users, partialUsers };
  drawRules(dice, declaration);
  if (combinesKeys) combineKeys(dice, declaration, seed);
  completeRules(dice, declaration);
  for (const space of spaces)
    if (space.unique !== undefined && dice.chance(0.6)) drawConditionalKey(dice, space);
  return declaration;
}

/** Returns a value of a key or of the field `code` that no other number gives. */
export function toUniqueValue({ type }: Pick<Field, 'type'>, number: number): Value {
  if (type === 'uuid') return toUuid(number);
  return type === 'string' ? `k${number}` : number;
}

const listFirstValues = (type: string): readonly Value[] =>
  Array.from({ length: usualRowCount }, (_, index) => toUniqueValue({ type }, index + 1));

interface Outline {
  readonly name: string;
  readonly parents: readonly Space[];
  readonly kinds: readonly [string, FieldKind][];
  readonly isLast: boolean;
}

function drawSpace(dice: Dice, { name, parents, kinds, isLast }: Outline): Space {
  const space: Space = { name, fields: [], derived: [], relations: [], key: ['id'] };
  const references = dice.someOf(parents, 1, 2).map((parent) => drawReference(dice, space, parent));
  const [keyReference] = references;
  if (isLast && keyReference !== undefined && dice.chance(0.5)) {
    space.key = [keyReference.name, 'slot'];
    space.fields.push(createField('slot', fieldKinds.quantity));
  } else {
    const type = dice.pick(['unsigned', 'unsigned', 'unsigned', 'string', 'uuid']);
    const id = createField(
      'id',
      { type, examples: listFirstValues(type), operators: equality },
      `ids.${name}`,
    );
    if (type === 'unsigned' && dice.chance(0.4)) id.generated = false;
    space.fields.push(id);
    if (dice.chance(0.5)) references.push(drawTree(dice, space));
  }
  for (const reference of references) drawReferenceKeys(dice, space, reference);

  const valueFields = [
    createField('owner', { type: 'string', examples: subjects, operators: substrings }, 'sub'),
    createField(
      'tenant',
      { type: 'string', examples: ['north', 'south'], operators: equality },
      'org.tenant',
    ),
    createField('amount', { type: 'integer', examples: [0, -1, 2, 5], operators: ranges }, 'amount'),
    createField('is_done', fieldKinds.is_open, 'is_open'),
    ...kinds.map(([kindName, kind]) => createField(kindName, kind, kindName)),
  ];
  for (const field of valueFields) drawValueKeys(dice, field);
  const code = createField('code', {
    type: 'string',
    examples: listFirstValues('string'),
    operators: ranges,
  });
  if (dice.chance(0.4)) code.unique = true;
  space.fields.push(...dice.shuffle([...references, ...valueFields, code, ...drawStampedFields(dice)]));

  for (const reference of references) drawSame(dice, reference, parents);
  drawSpaceKeys(dice, space, valueFields);
  return space;
}

export function drawReference(dice: Dice, space: Space, parent: Space): Field {
  const { type, domain } = getField(parent, 'id');
  const name = nameRow(parent.name);
  const reference: Field = { name: `${name}_id`, type, domain, references: parent.name };
  if (dice.chance(0.3)) reference.inverse = `own_${space.name}`;
  const inverse = { target: space.name, by: reference.name, isInverse: true };
  space.relations.push({ name, target: parent.name, by: reference.name, isInverse: false, isList: false });
  parent.relations.push({ ...inverse, name: reference.inverse ?? space.name, isList: true });
  if (dice.chance(0.2)) {
    reference.unique = true;
    reference.inverse_row = `only_${nameRow(space.name)}`;
    parent.relations.push({ ...inverse, name: reference.inverse_row, isList: false });
  }
  return reference;
}

function drawTree(dice: Dice, space: Space): Field {
  const { type, domain } = getField(space, 'id');
  const walk = { target: space.name, by: 'parent_id' };
  space.relations.push(
    { ...walk, name: 'parent', isInverse: false, isList: false },
    { ...walk, name: 'parts', isInverse: true, isList: true },
    { ...walk, name: 'ancestors', isInverse: false, isList: true, isRecursive: true },
    { ...walk, name: 'descendants', isInverse: true, isList: true, isRecursive: true },
  );
  const keys = { references: space.name, tree: true, inverse: 'parts', is_nullable: true };
  return { name: walk.by, type, domain, ...keys, ...(dice.chance(0.2) && { index: true }) };
}

function drawReferenceKeys(dice: Dice, space: Space, reference: Field): void {
  const isKey = space.key.includes(reference.name);
  // A unique reference would run out of rows to refer to.
  if (!isKey && (reference.unique === true || dice.chance(0.4))) reference.is_nullable = true;
  const actions = ['restrict', 'cascade', 'cascade'] as const;
  reference.on_remove = reference.is_nullable === true && dice.chance(0.6) ? 'set_null' : dice.pick(actions);
  if (reference.tree === true) return;
  if (!isKey && reference.on_remove !== 'set_null' && dice.chance(0.15)) reference.immutable = true;
  if (reference.domain.claim !== undefined && dice.chance(isKey ? 0.4 : 0.15))
    reference.preset = reference.domain.claim;
}

function drawSame(dice: Dice, reference: Field, parents: readonly Space[]): void {
  const parent = parents.find(({ name }) => name === reference.references);
  const isFixed = parent !== undefined && getField(parent, 'tenant').immutable === true;
  if (isFixed && dice.chance(0.5)) reference.same = ['tenant'];
}

/** Draws the keys that suit a field of any type. */
export function drawValueKeys(dice: Dice, field: Field): void {
  const { name, domain } = field;
  const isIdentity = name === 'owner' || name === 'tenant';
  if (dice.chance(0.3)) field.is_nullable = true;
  if (canBeIndexed(field) && dice.chance(0.25)) field.index = true;
  const canCompareExactly = field.collation === undefined && field.transitions === undefined;
  if (canCompareExactly && dice.chance(name === 'tenant' ? 0.5 : 0.08)) field.immutable = true;

  if (domain.claim !== undefined && dice.chance(isIdentity ? 0.6 : 0.1)) field.preset = domain.claim;
  else if (dice.chance(0.65)) field.default = drawDefault(dice, field);
}

/** Mostly a truthy value, beside which a stored falsy value can be mistaken for a missing one. */
export function drawDefault(dice: Dice, { domain, lowercase }: Field): Value {
  if (lowercase === true) return 'ab';
  return dice.oneOf(dice.chance(0.8) ? domain.values.filter(Boolean) : domain.values);
}

function drawStampedFields(dice: Dice): readonly Field[] {
  const time = { type: 'datetime', domain: { values: fieldKinds.due_at.examples, operators: [] } };
  const fields: readonly Field[] = [
    { ...time, name: 'added_at', default: 'now' },
    { ...time, name: 'changed_at', default: 'now', on_update: 'now' },
    createEditor(),
  ];
  return fields.filter(() => dice.chance(0.5));
}

function drawSpaceKeys(dice: Dice, space: Space, valueFields: readonly Field[]): void {
  const indexable = valueFields.filter(canBeIndexed).map(({ name }) => name);
  if (dice.chance(0.5)) space.indexes = [dice.someOf(indexable, 2, 3)];
  if (dice.chance(0.3)) space.unique = [['tenant', 'code']];
  if (valueFields.some(({ name }) => name === 'body')) space.search = ['body'];
  if (dice.chance(0.6)) space.label = [dice.pick(['owner', 'code'])];
}

/** Replaces the key over `tenant` and `code` with a key over `code`, whose condition tests `tenant` and another field. */
function drawConditionalKey(dice: Dice, space: Space): void {
  const fields = ['tenant', dice.pick(['amount', 'is_done'])].map((name) => getField(space, name));
  const comparisons = fields.map((field) => drawComparison(dice, [field]));
  const parts = comparisons.map((comparison) => (dice.chance(0.3) ? { not: comparison } : comparison));
  delete space.unique;
  space.conditionalKeys = [{ fields: ['code'], where: { [dice.pick(['and', 'or'])]: parts } }];
}

function drawRows(dice: Dice, space: Space, count: number): readonly Row[] {
  const rows: Row[] = [];
  const drawValue = (field: Field, number: number): Value => {
    if (['id', 'slot', 'code'].includes(field.name)) return toUniqueValue(field, number);
    if (field.is_nullable === true && dice.chance(0.2)) return null;
    // A parent is an earlier row.
    if (field.tree === true) return number === 1 ? null : toUniqueValue(field, dice.between(1, number - 1));
    const value = dice.oneOf(field.domain.values);
    return field.lowercase === true ? toComparable(field, value) : value;
  };
  for (let number = 1; number <= count; number += 1) {
    const row = Object.fromEntries(space.fields.map((field) => [field.name, drawValue(field, number)]));
    // Only a reference can repeat a unique value. It becomes null, unless it belongs to the primary key.
    const repeated = space.fields.filter(
      ({ name, unique }) => unique === true && rows.some((each) => each[name] === row[name]),
    );
    if (repeated.some(({ is_nullable: isNullable }) => isNullable !== true)) continue;
    rows.push({ ...row, ...Object.fromEntries(repeated.map(({ name }) => [name, null])) });
  }
  return rows;
}

const suitsCheck = (field: Field) =>
  field.is_nullable !== true &&
  field.references === undefined &&
  field.domain.claim !== undefined &&
  field.name !== 'id';

/** Forbids a pair of values that no first row has. Both fields are required, because a check treats null unlike a filter. */
function drawCheck(dice: Dice, space: Space, data: Data): void {
  const pair = dice.someOf(space.fields.filter(suitsCheck), 2, 2);
  const conditions = pair.map(({ name, domain, lowercase }) => [
    name,
    { eq: lowercase === true ? 'ab' : dice.oneOf(domain.values) },
  ]);
  const check = { not: Object.fromEntries(conditions) };
  const sight = new Sight({ spaces: [space] }, data, {
    user: { name: visitor, claims: {}, permissions: [] },
  });
  if (pair.length === 2 && getRows(data, space).every((row) => sight.matches(space, check, row)))
    space.checks = { no_pair: check };
}

function drawDerivedFields(dice: Dice, { relations }: Space): Field[] {
  return dice.someOf(relations, 1, 3).map((relation) => {
    const kind = relation.isList ? dice.pick(['count', 'sum', 'min', 'max'] as const) : 'from';
    const hasFilter = relation.isList && dice.chance(0.3);
    const formula: Formula = { kind, relation, ...(hasFilter && { filter: { tenant: { eq: 'north' } } }) };
    const domain = { values: [0, 1, 2, 5], operators: ranges };
    return { name: `${relation.name}_${kind}`, type: 'integer', domain, formula };
  });
}

/** Any claim can be missing, but this one always is. */
const userWithoutTenant = 'dan';

function drawUsers(dice: Dice, spaces: readonly Space[]): readonly User[] {
  const fieldsByClaim = new Map(
    spaces.flatMap(({ fields }) => fields.map((field) => [field.domain.claim, field])),
  );
  const drawClaims = (sub: string): Row => {
    const entries = [...fieldsByClaim].map(([claim, field]) => [claim, drawClaim(dice, field)]);
    return {
      ...Object.fromEntries(entries.filter(([claim, value]) => claim !== undefined && value !== null)),
      sub,
    };
  };
  const users = subjects.map((name, position) => {
    // The first user has all permissions, and the last user can only read.
    const permissions = position === 0 ? rulePermissions : dice.someOf(rulePermissions, 0, 2);
    const canWrite = position < subjects.length - 1;
    const { 'org.tenant': _tenant, ...withoutTenant } = drawClaims(name);
    return {
      name,
      claims: name === userWithoutTenant ? withoutTenant : drawClaims(name),
      permissions: [readAllPermission, ...(canWrite ? [writePermission] : []), ...permissions],
    };
  });
  return [...users, { name: visitor, claims: {}, permissions: [readAllPermission] }];
}

/** Null for a missing claim. */
function drawClaim(dice: Dice, { type, domain }: Field): Value {
  const value = dice.oneOf(domain.values);
  const asDigits = type === 'unsigned' || type === 'integer' ? JSON.stringify(value) : value;
  const ofOtherType = type === 'string' ? 7 : { value };
  const unusable = dice.pick<Value>([null, '', [], ofOtherType]);
  return dice.pick([value, value, value, asDigits, dice.someOf(domain.values, 2, 5), unusable]);
}

function drawRules(dice: Dice, declaration: Declaration): void {
  const inheritable: Space[] = [];
  for (const space of dice.shuffle(declaration.spaces)) {
    const scope = { dice, declaration, space, inheritable };
    // The second name is also that of a field.
    for (const name of ['trusted', 'owner'].filter(() => dice.chance(0.6)))
      space.rules = { ...space.rules, [name]: drawSelective(scope, 0.3) };
    if (dice.chance(0.8)) space.read = drawSelective(scope, 0.4);
    if (dice.chance(0.65)) space.write = drawSelective(scope, 0.55);
    inheritable.push(space);
  }
  for (const space of declaration.spaces) {
    const scope = { dice, declaration, space, inheritable };
    if (dice.chance(0.45)) space.add = drawSelective(scope, 0.5);
    if (dice.chance(0.45)) space.remove = drawSelective(scope, 0.5);
    if (dice.chance(0.65)) space.update = drawSelective(scope, 0.5, dice.pick([drawRule, drawUpdateRule]));
    for (const field of space.fields) drawFieldRules(scope, field);
  }
}

function drawFieldRules(scope: RuleScope, field: Field): void {
  const { dice, space } = scope;
  if (space.key.includes(field.name)) return;
  const isRequired = field.is_nullable !== true && field.default === undefined;
  if (field.on_update === undefined && dice.chance(isRequired ? 0.05 : 0.2))
    field.write = dice.chance(0.3) ? dice.chance(0.5) : drawSelective(scope, 0.3);
  if (field.on_update === undefined && dice.chance(0.15))
    field.update = dice.chance(0.2) ? false : drawSelective(scope, 0.3);

  // `same` must not compare a hidden field, and a walk in a tree has a model only for a visible reference.
  if (field.name === 'tenant' || field.tree === true || isTimestamp(field)) return;
  const isProminent = ['amount', 'owner', 'body'].includes(field.name) || isInUniqueKey(space, field.name);
  if (!dice.chance(isProminent ? 0.4 : 0.2)) return;
  const permission = dice.oneOf(rulePermissions);
  const form = dice.pick(['private', 'long form', 'rule', 'rule', 'either', 'either', 'both']);
  if (form === 'private' || form === 'both') field.permission = permission;
  if (form === 'long form') field.read = { permission };
  if (form === 'rule' || form === 'both') field.read = drawSelective(scope, 0.3);
  if (form === 'either') field.read = { or: [{ permission }, drawSelective(scope, 0.2)] };
}
