import { isDeepStrictEqual } from 'node:util';
import { allowsUpdate, compareValues, evaluateCheck, listCheckedNames } from './conditions.js';
import {
  formatId,
  getField,
  getRows,
  getSpace,
  listUniqueKeys,
  nameRow,
  toText,
  type ConditionalKey,
  type Data,
  type Field,
  type Row,
  type Space,
  type Value,
} from './declaration.js';
import type { Operation, RowAccess } from './rule-pairs.js';
import { follow, getFieldAccess, Sight } from './sight.js';

/* The model of writes, from docs/row-rules.md, docs/writes.md and docs/constraints.md. Imports nothing of the product. */

export interface Write {
  readonly kind: 'add' | 'update' | 'upsert' | 'remove';
  readonly space: Space;
  /** The primary key of the row, also of a new row. */
  readonly key: Row;
  readonly values: Row;
  readonly increment?: Row;
  readonly expected?: Row;
  /** The unique field by which an upsert finds its row. Default: the primary key. */
  readonly by?: string;
}

/** The checks of a write, in their order. A client learns only of the first stage that fails, because a later one can reveal more. */
const stages = ['request', 'row', 'rule', 'expected', 'constraint'] as const;

interface Refusal {
  readonly stage: (typeof stages)[number];
  readonly code: string;
  readonly cause: string;
}

export interface Outcome {
  /** All causes that refuse the writes, each of which would suffice. */
  readonly causes: readonly string[];
  /** The response must have one of these error codes. Empty if the writes are applied. */
  readonly codes: readonly string[];
  readonly data: Data;
  /** The stored or removed row of each write. */
  readonly rows: readonly Row[];
  /** The writes whose rules alone decide the outcome: all applied writes, or the only refused write. */
  readonly decidingAccesses: readonly RowAccess[];
}

interface Effect {
  readonly refusals: readonly Refusal[];
  readonly data: Data;
  readonly row: Row;
  /** Null if anything but a rule refuses the write. */
  readonly access: RowAccess | null;
}

/** The causes with which a field without a `write` rule refuses a write. */
export const guardCauses = {
  privateField: 'implied rule: the caller can read the field in no row',
  hiddenField: 'implied rule: the field is hidden in the row',
  givenPreset: 'implied rule: a preset gets another value than its claim',
  storedPreset: 'implied rule: a preset has another value than its claim',
} as const;

/** Stands for a time of the leader, which must differ from the time that follows these words. */
export const newTimePrefix = 'a new time in place of ';

/**
 * Predicts one transaction. The rules of a `sequence` see its earlier writes. Those of a `batch` see the related rows as they were
 * before the first write.
 */
export function predictWrites(first: Sight, writes: readonly Write[], mode: 'sequence' | 'batch'): Outcome {
  const effects: Effect[] = [];
  let { data } = first;
  const isJointRemoval = mode === 'batch' && writes.every(({ kind }) => kind === 'remove');
  for (const write of writes) {
    const sight = mode === 'batch' ? first : new Sight(first.declaration, data, first.actor);
    const effect = new WriteModel(sight, data, write).predict(isJointRemoval ? writes : [write]);
    effects.push(effect);
    if (effect.refusals.length === 0 && !isJointRemoval) data = effect.data;
  }

  const refusals = effects.flatMap((effect) => effect.refusals);
  return {
    causes: [...new Set(refusals.map(({ cause }) => cause))],
    codes: effects.flatMap(listReportedCodes),
    data: refusals.length > 0 ? first.data : (effects.at(-1)?.data ?? data),
    rows: effects.map(({ row }) => row),
    decidingAccesses: listDecidingAccesses(effects),
  };
}

function listDecidingAccesses(effects: readonly Effect[]): readonly RowAccess[] {
  const refused = effects.filter(({ refusals }) => refusals.length > 0);
  if (refused.length > 1) return [];
  const deciding = refused.length === 1 ? refused : effects;
  return deciding.flatMap(({ access }) => access ?? []);
}

function listReportedCodes({ refusals }: Effect): readonly string[] {
  const firstStage = stages.find((stage) => refusals.some((refusal) => refusal.stage === stage));
  return refusals.filter(({ stage }) => stage === firstStage).map(({ code }) => code);
}

const toCode = (spaceName: string, suffix: string): string => `${nameRow(spaceName).toUpperCase()}_${suffix}`;

const toStored = ({ lowercase }: Field, value: Value): Value =>
  lowercase === true && typeof value === 'string' ? value.toLowerCase() : value;

/** The prediction of one write. `sight` evaluates the rules, and `data` has the rows as the earlier writes have left them. */
class WriteModel {
  readonly #sight: Sight;
  readonly #data: Data;
  readonly #write: Write;
  readonly #space: Space;
  readonly #refusals: Refusal[] = [];

  constructor(sight: Sight, data: Data, write: Write) {
    this.#sight = sight;
    this.#data = data;
    this.#write = write;
    this.#space = write.space;
  }

  /** A removal takes effect together with all `removals`. */
  predict(removals: readonly Write[]): Effect {
    const { kind, key, values, by } = this.#write;
    this.#checkRequest();
    const newRow = kind === 'add' || kind === 'upsert' ? this.#buildNewRow() : {};
    const stored = by === undefined ? this.#find(key) : this.#find({ [by]: values[by] ?? null });
    const isVisible = stored !== undefined && this.#sight.sees(this.#space, stored);

    if (kind === 'add' || (kind === 'upsert' && !isVisible)) return this.#add(newRow);
    if (!isVisible) this.#refuse('row', 'NOT_FOUND', stored === undefined ? 'missing row' : 'hidden row');
    if (stored === undefined) return { refusals: this.#refusals, data: this.#data, row: {}, access: null };
    this.#checkExpected(stored);
    return kind === 'remove' ? this.#remove(stored, removals) : this.#update(stored);
  }

  #refuse(stage: Refusal['stage'], suffix: string, cause: string, spaceName = this.#space.name): void {
    const isGeneral = stage === 'request' || suffix === 'CONSTRAINT_VIOLATED';
    this.#refusals.push({ stage, code: isGeneral ? suffix : toCode(spaceName, suffix), cause });
  }

  #describeAccess(operation: Operation, before: Row, after: Row): RowAccess | null {
    const guards: readonly string[] = Object.values(guardCauses);
    const isByRules = this.#refusals.every(
      ({ stage, cause }) => stage === 'row' || (stage === 'rule' && !guards.includes(cause)),
    );
    // The field by which an upsert finds its row has only some of its rules.
    if (!isByRules || this.#write.by !== undefined) return null;
    const fields = this.#listGivenFields();
    return { operation, sight: this.#sight, space: this.#space, fields, before, after };
  }

  #find(values: Row): Row | undefined {
    const names = Object.keys(values);
    const hasValues = (row: Row) => names.every((name) => row[name] === values[name]);
    return getRows(this.#data, this.#space).find(hasValues);
  }

  /** The fields that the caller sets. In a new row, null counts only in place of a default. */
  #listGivenFields(): readonly Field[] {
    const { kind, key, values, increment = {} } = this.#write;
    const given = { ...(kind !== 'update' && kind !== 'remove' && key), ...values, ...increment };
    return this.#space.fields.filter((field) => {
      if (given[field.name] === null) return kind !== 'add' || field.default !== undefined;
      return field.name in given;
    });
  }

  /** The fields whose stored values could be found out by trying writes. */
  #listComparedFields(): readonly string[] {
    const { kind, increment = {}, expected = {} } = this.#write;
    const givenFields = this.#listGivenFields();
    const isGiven = (name: string) => givenFields.some((field) => field.name === name);
    const compared = Object.keys({ ...increment, ...expected });
    compared.push(
      ...listUniqueKeys(this.#space)
        .map(listKeyNames)
        .filter((names) => names.some(isGiven))
        .flat(),
    );
    if (kind === 'add') return compared;

    for (const { name, immutable, transitions } of givenFields) {
      if (immutable === true || transitions !== undefined) compared.push(name);
      const groups = listConstraintGroups(this.#space).filter((names) => names.includes(name));
      compared.push(...groups.flat().filter((other) => other !== name));
    }
    return compared;
  }

  #checkRequest(): void {
    const space = this.#space;
    const { values } = this.#write;
    if (this.#listComparedFields().some((name) => !this.#sight.canCompare(space, getField(space, name))))
      this.#refuse('request', 'FORBIDDEN', 'compares a hidden field');
    for (const { name, domain, scale } of space.fields) {
      if (domain.invalid === undefined || values[name] !== domain.invalid) continue;
      if (scale === undefined) this.#refuse('request', 'BAD_USER_INPUT', 'invalid value');
      // The leader tests a scale with the other constraints.
      else this.#refuse('constraint', 'CONSTRAINT_VIOLATED', 'invalid value');
    }
    if (this.#sight.actor.isCode === true) this.#checkPrivateFieldsInCode();
    else this.#checkPermissions();
  }

  #checkPrivateFieldsInCode(): void {
    const [space, sight] = [this.#space, this.#sight];
    if (this.#listGuardedFields().some((field) => !sight.hasFieldPermission(space, field)))
      this.#refuse('request', 'FORBIDDEN', guardCauses.privateField);

    if (this.#write.kind !== 'remove') return;
    const lists = space.relations.filter(({ isInverse }) => isInverse);
    if (lists.some((list) => !sight.hasFieldPermission(...sight.getReference(space, list))))
      this.#refuse('request', 'FORBIDDEN', 'compares a hidden field');
  }

  /** What GraphQL refuses before the execution. */
  #checkPermissions(): void {
    const [space, sight] = [this.#space, this.#sight];
    const { kind } = this.#write;
    if (!sight.hasPermission(space, 'write')) this.#refuse('request', 'FORBIDDEN', 'no permission');
    if (kind !== 'add' && !sight.canRead(space)) this.#refuse('request', 'FORBIDDEN', 'no read permission');
    const maySet = (field: Field) =>
      kind === 'update' ? sight.canSelect(space, field) : sight.hasFieldPermission(space, field);
    if (this.#listGivenFields().some((field) => field.write === undefined && !maySet(field)))
      this.#refuse('request', 'FORBIDDEN', guardCauses.privateField);

    const ownRules = kind === 'upsert' ? [space.add, space.update] : [space[kind]];
    const rules = [space.write, ...ownRules, ...this.#listGivenFields().map(({ write }) => write)];
    // An upsert can turn out to be an add.
    if (kind === 'update') rules.push(...this.#listGivenFields().map(({ update }) => update));
    if (rules.some((rule) => sight.judge(space, rule, null) === false))
      this.#refuse('request', 'FORBIDDEN', 'a rule allows no row');

    const revealed: [Space, Field][] = [];
    if (kind === 'remove')
      revealed.push(
        ...space.relations
          .filter(({ isInverse }) => isInverse)
          .map((each) => sight.getReference(space, each)),
      );
    else if (kind !== 'update')
      revealed.push(
        ...[...(space.unique ?? []), ...(space.conditionalKeys ?? []).map(listKeyNames)]
          .flat()
          .map((name): [Space, Field] => [space, getField(space, name)]),
      );
    if (revealed.some((reference) => !sight.canCompare(...reference)))
      this.#refuse('request', 'FORBIDDEN', 'compares a hidden field');
  }

  /** Null unless the claim has exactly one value. */
  #readClaim(claim: string, field: Field): Value {
    const values = new Set(this.#sight.readClaim(claim, field));
    const [value = null] = values;
    return values.size === 1 ? value : null;
  }

  #buildNewRow(): Row {
    const given = { ...this.#write.key, ...this.#write.values };
    const fill = (field: Field): Value => {
      const value = given[field.name];
      if (field.preset === undefined) {
        if (value !== undefined) return value;
        return field.default === 'now' ? newTimePrefix : (field.default ?? null);
      }
      const filled = value ?? this.#readClaim(field.preset, field);
      if (filled === null && field.is_nullable !== true)
        this.#refuse('request', 'BAD_USER_INPUT', 'no preset');
      return filled;
    };
    return Object.fromEntries(this.#space.fields.map((field) => [field.name, toStored(field, fill(field))]));
  }

  /** Returns the row with new values in its fields with `on_update`. */
  #stamp(space: Space, row: Row): Row {
    if (this.#sight.actor.keepsStamps === true) return row;
    const stamped = { ...row };
    for (const field of space.fields) {
      const { name, on_update: source } = field;
      if (source === 'now') stamped[name] = newTimePrefix + toText(row[name]).replace(newTimePrefix, '');
      else if (source !== undefined) stamped[name] = this.#readClaim(source.claim, field);
    }
    return stamped;
  }

  /** Tests one state of the row with the rules that hold for all kinds of writes. */
  #checkRules(row: Row, state: 'stored' | 'new'): void {
    const space = this.#space;
    const check = (rule: Value | undefined, name: string) => {
      if (!this.#sight.allows(space, rule, row)) this.#refuse('rule', 'FORBIDDEN', `${name}, ${state} row`);
    };
    if (state === 'new') check(space.read, 'rule read');
    check(space.write, 'rule write');
    for (const { write } of this.#listGivenFields()) check(write, 'rule write of a field');
  }

  /** The given fields that have no `write` rule, and so keep the guards that need no declaration. */
  #listGuardedFields(): readonly Field[] {
    if (this.#sight.actor.bypassed?.includes(this.#space.name) === true) return [];
    return this.#listGivenFields().filter(({ write }) => write === undefined);
  }

  #hasClaimedValue(field: Field, row: Row): boolean {
    const { name, preset } = field;
    if (preset === undefined) return true;
    if (field.collation !== undefined)
      return this.#sight.readClaim(preset, field).includes(row[name] ?? null);
    return this.#sight.allows(this.#space, { [name]: { claim: preset } }, row);
  }

  #checkGuardsOfNewRow(row: Row): void {
    const { key, add } = this.#space;
    const given = { ...this.#write.key, ...this.#write.values };
    for (const field of this.#listGuardedFields()) {
      const isDecidedByAddRule = key.includes(field.name) && add !== undefined;
      if (given[field.name] !== null && !isDecidedByAddRule && !this.#hasClaimedValue(field, row))
        this.#refuse('rule', 'FORBIDDEN', guardCauses.givenPreset);
    }
  }

  #checkGuardsOfUpdate(stored: Row, row: Row): void {
    const [space, sight] = [this.#space, this.#sight];
    for (const field of this.#listGuardedFields()) {
      // The key by which an upsert finds its row is no update of that field.
      if (field.name === this.#write.by || space.key.includes(field.name)) continue;
      const isShown = (state: Row) => sight.allows(space, getFieldAccess(field).rule, state);
      if (!sight.canSelect(space, field)) this.#refuse('rule', 'FORBIDDEN', guardCauses.privateField);
      else if (!isShown(stored) || !isShown(row)) this.#refuse('rule', 'FORBIDDEN', guardCauses.hiddenField);
      if (!this.#hasClaimedValue(field, row)) this.#refuse('rule', 'FORBIDDEN', guardCauses.givenPreset);
      // A claim is never compared with a stored value that has a collation.
      const isCollatedPreset = field.preset !== undefined && field.collation !== undefined;
      if (isCollatedPreset || (stored[field.name] !== null && !this.#hasClaimedValue(field, stored)))
        this.#refuse('rule', 'FORBIDDEN', guardCauses.storedPreset);
    }
  }

  #checkExpected(stored: Row): void {
    const entries = Object.entries(this.#write.expected ?? {});
    if (entries.some(([name, value]) => stored[name] !== value))
      this.#refuse('expected', 'CHANGED', 'expected');
  }

  #add(row: Row): Effect {
    const space = this.#space;
    this.#checkRules(row, 'new');
    this.#checkGuardsOfNewRow(row);
    if (!this.#sight.allows(space, space.add, row)) this.#refuse('rule', 'FORBIDDEN', 'rule add');
    if (this.#find(this.#write.key) !== undefined) this.#refuse('constraint', 'EXISTS', 'duplicate id');
    this.#checkConstraints(row, null);
    const data = { ...this.#data, [space.name]: [...getRows(this.#data, space), row] };
    return { refusals: this.#refusals, data, row, access: this.#describeAccess('add', row, row) };
  }

  #update(stored: Row): Effect {
    const space = this.#space;
    const { values, increment = {}, by } = this.#write;
    const changes: Record<string, Value> = {};
    for (const [name, value] of Object.entries(values))
      if (name !== by) changes[name] = toStored(getField(space, name), value);
    for (const [name, amount] of Object.entries(increment))
      changes[name] = Number(stored[name]) + Number(amount);
    const row = Object.keys(changes).length === 0 ? stored : this.#stamp(space, { ...stored, ...changes });

    this.#checkRules(stored, 'stored');
    this.#checkRules(row, 'new');
    this.#checkGuardsOfUpdate(stored, row);
    const before = (rule: Value) => this.#sight.allows(space, rule, stored);
    const after = (rule: Value) => this.#sight.allows(space, rule, row);
    for (const { name, update: rule = true } of this.#listGivenFields()) {
      if (name === by) continue;
      if (!before(rule) || !after(rule))
        this.#refuse('rule', 'FORBIDDEN', `rule update of a field (allows: ${before(rule)},${after(rule)})`);
    }
    const { update = true } = space;
    if (!allowsUpdate(update, { before, after })) {
      // Tells apart the ways to fail, so that the tests try each.
      const alone = [before, after].map((only) => allowsUpdate(update, { before: only, after: only }));
      this.#refuse('rule', 'FORBIDDEN', `rule update (each state alone: ${alone.join()})`);
    }
    this.#checkConstraints(row, stored);

    const rows = getRows(this.#data, space).map((each) => (each === stored ? row : each));
    const access = this.#describeAccess('update', stored, row);
    return { refusals: this.#refusals, data: { ...this.#data, [space.name]: rows }, row, access };
  }

  #checkConstraints(row: Row, stored: Row | null): void {
    const space = this.#space;
    const violate = (cause: string) => this.#refuse('constraint', 'CONSTRAINT_VIOLATED', cause);
    const differs = (other: Row, name: string) => !isDeepStrictEqual(row[name], other[name]);
    const isNew = (name: string) => stored === null || differs(stored, name);

    for (const key of listUniqueKeys(space)) {
      const matches = (each: Row) => evaluateCheck(key.where, space, each) === true;
      const isEqualIn = (other: Row, name: string) =>
        row[name] !== null && compareValues(getField(space, name), row[name], other[name]) === 0;
      const isDuplicate = (other: Row) =>
        other !== stored && matches(other) && key.fields.every((name) => isEqualIn(other, name));
      const cause = space.conditionalKeys?.includes(key) ? 'duplicate under a condition' : 'duplicate';
      if (listKeyNames(key).some(isNew) && matches(row) && getRows(this.#data, space).some(isDuplicate))
        this.#refuse('constraint', 'EXISTS', cause);
    }
    for (const check of Object.values(space.checks ?? {}))
      if (evaluateCheck(check, space, row) === false) violate('check');

    for (const field of space.fields) {
      const { name, immutable, transitions, same = [] } = field;
      if (immutable === true && stored !== null && isNew(name)) violate('immutable');
      if (transitions !== undefined && isNew(name) && !allowsTransition(field, stored, row))
        violate('transition');
      if (field.references === undefined || row[name] === null || ![name, ...same].some(isNew)) continue;

      const targetSpace = getSpace(this.#sight.declaration, field.references);
      const target = getRows(this.#data, targetSpace).find(({ id }) => id === row[name]);
      const isMissing = target === undefined || (isNew(name) && !this.#sight.sees(targetSpace, target));
      if (isMissing) this.#refuse('constraint', 'NOT_FOUND', 'missing or hidden reference', targetSpace.name);
      if (target === undefined) continue;
      if (same.some((shared) => differs(target, shared))) violate('same');
      if (field.tree === true && this.#listWithAncestors(target).some(({ id }) => id === row['id']))
        violate('cycle');
    }
  }

  #listWithAncestors(row: Row): readonly Row[] {
    const walks = this.#space.relations.filter(({ name }) => name === 'ancestors');
    return [row, ...walks.flatMap((walk) => follow(this.#data, row, walk))];
  }

  /** No rule applies to the rows that `on_remove` changes. */
  #remove(stored: Row, removals: readonly Write[]): Effect {
    const { declaration } = this.#sight;
    this.#checkRules(stored, 'stored');
    if (!this.#sight.allows(this.#space, this.#space.remove, stored))
      this.#refuse('rule', 'FORBIDDEN', 'rule remove');

    const removed = new Set<Row>();
    const removedIds = new Set<string>();
    const cascade = (space: Space, row: Row): void => {
      removed.add(row);
      removedIds.add(`${space.name} ${formatId(space, row)}`);
      for (const relation of space.relations.filter(
        ({ isInverse, isRecursive }) => isInverse && !isRecursive,
      )) {
        const [childSpace, reference] = this.#sight.getReference(space, relation);
        if (reference.on_remove !== 'cascade') continue;
        for (const child of follow(this.#data, row, relation)) cascade(childSpace, child);
      }
    };
    for (const { key } of removals) {
      const row = this.#find(key);
      if (row !== undefined) cascade(this.#space, row);
    }

    const release = (space: Space, row: Row): Row => {
      let released = row;
      for (const { name, references, on_remove: action } of space.fields) {
        if (references === undefined) continue;
        if (!removedIds.has(`${references} ${toText(row[name])}`)) continue;
        if (action === 'set_null') released = this.#stamp(space, { ...released, [name]: null });
        else this.#refuse('constraint', 'IN_USE', 'in use');
      }
      return released;
    };
    const isReferenced = this.#space.relations.some(({ isInverse }) => isInverse);
    const entries = declaration.spaces.map((space) => {
      const remaining = getRows(this.#data, space).filter((row) => !removed.has(row));
      return [space.name, isReferenced ? remaining.map((row) => release(space, row)) : remaining];
    });
    const access = this.#describeAccess('remove', stored, stored);
    return { refusals: this.#refusals, data: Object.fromEntries(entries), row: stored, access };
  }
}

/** The fields of a condition count as fields of its key. */
const listKeyNames = ({ fields, where }: ConditionalKey): readonly string[] => [
  ...fields,
  ...listCheckedNames(where),
];

function allowsTransition(
  { name, default: start, transitions = {} }: Field,
  stored: Row | null,
  row: Row,
): boolean {
  if (stored === null) return start === undefined || row[name] === start;
  if (stored[name] === null) return true;
  return transitions[toText(stored[name])]?.includes(toText(row[name])) === true;
}

/** Lists the names of the fields of each constraint that compares several fields. */
function listConstraintGroups({ fields, checks = {} }: Space): readonly (readonly string[])[] {
  const ofChecks = Object.values(checks).map(listCheckedNames);
  const ofReferences = fields.map(({ name, same = [] }) => [name].concat(same));
  return [...ofChecks, ...ofReferences];
}
