import { GraphQLError } from 'graphql';
import { findClaim, type Claims } from '../../base/claims.js';
import { askOperator, BadInputError, parseEach, createRequiredInputError } from '../../base/errors.js';
import { NotSetUpError } from '../../replicaset/errors.js';
import { isTakenFromParent, listFieldsRevealedByUpdate } from '../model/constraints.js';
import { findMaskedField } from '../model/derived.js';
import { nameFieldInPath } from '../model/field-paths.js';
import { isNameOfSpace } from '../model/former-names.js';
import {
  toAllRowsPermissions,
  describeMissingPermission,
  nameRules,
  type Permissions,
} from '../model/permissions.js';
import type { Rule, UpdateCase } from '../model/rule.js';
import { isMissingRule } from '../model/rule-mistakes.js';
import {
  canBeGenerated,
  findField,
  findSpace,
  findRulePath,
  listSpaceUniqueKeys,
  type Space,
  type SpaceField,
} from '../model/space.js';
import { parseValueToStore } from '../model/values.js';
import { listCascadeSpaces } from '../query/cascades.js';
import type { Viewpoint } from '../query/derived-definitions.js';
import type { RuleTimes } from '../query/expiry.js';
import {
  hasConditions,
  intersectFilters,
  everyRow,
  createCompoundFilter,
  listRelatedSpaceNames,
  listTestedFields,
  withEqualCondition,
  flattenFilter,
  mapFilter,
  type RowFilter,
  type RelationFilter,
} from '../query/filter.js';
import type { RowGrouping } from '../query/grouping.js';
import { replaceOrderFields, type Order } from '../query/order.js';
import type { ListParent, Read, ReadKind } from '../query/read.js';
import { buildRuleFilter, listRuleClaims, readClaimInputs } from '../query/rule-filter.js';
import { createRuleStamp, type RuleStamp } from '../query/rule-stamps.js';
import {
  listGivenFields,
  getNewValue,
  listRuleKinds,
  listWriteRulePaths,
  type AuthorValue,
  type StepKind,
  type WriteStep,
  type Write,
} from '../query/write.js';
import type { StoredValue } from '../values/stored-value.js';
import { findParent } from './alike-reads.js';
import { findExpiryRule, listPresetRules } from './implied-rules.js';
import { FieldMask } from './masks.js';
import type { RuleClock } from './rule-clock.js';

export interface StoreCaller {
  readonly subject: string;
  readonly permissions: Permissions;
  /** The claims of the caller's token. Null if no rules apply to the caller. */
  readonly claims: Claims | null;
  /** True if the caller's writes cause no change tasks. */
  readonly skipsTasks?: boolean;
}

/** What the rules of a space add to each of its reads. */
interface ReadRestriction {
  readonly rule: RowFilter;
  readonly dependencies: readonly string[];
}

/** The spaces whose rules do not apply. */
export type Bypass = 'all' | readonly Space[];

export const bypasses = (bypass: Bypass, space: Space): boolean =>
  bypass === 'all' || bypass.some(({ name }) => isNameOfSpace(name, space));

export interface AccessOptions {
  readonly spaces: readonly Space[];
  readonly isSelectOnly?: boolean | undefined;
  /** Set if a rule leads into a space with `expires`. Then only the results of `current` and `at` can build all filters. */
  readonly ruleClock?: Pick<RuleClock, 'read'> | undefined;
  /** Takes the place of `ruleClock`, for filters that stay the same as time passes. */
  readonly times?: RuleTimes | undefined;
}

/**
 * Row-level security for one caller. Turns the rules of config.yaml into filters by filling in the claims of the caller, and adds these
 * filters to reads and writes. Also fills in presets and authors. Methods throw NotSetUpError for a space whose rules are invalid.
 */
export class Access implements Viewpoint {
  readonly spaces: readonly Space[];
  readonly #isSelectOnly: boolean;
  readonly #ruleClock: AccessOptions['ruleClock'];
  readonly #times: RuleTimes | undefined;
  /** The last result of `current`. */
  #latest: Access | null = null;
  readonly #caller: StoreCaller;
  readonly #bypassed: Bypass;
  readonly #filtersByRulePath = new Map<string, RowFilter>();
  readonly #updateCases = new Map<Space, readonly UpdateCase<RowFilter>[]>();
  /** A nested list asks for its rule once for each parent. */
  readonly #readFilters = new Map<Space, RowFilter>();
  readonly #masks = new Map<Space, FieldMask>();
  readonly #ruleStamps = new Map<Space, RuleStamp>();
  readonly #restrictions = new Map<Space, ReadRestriction>();
  /** Caches `#restrictFilter` for the filter of a nested list, which is the same object for all parent rows. */
  readonly #sharedFilters = new WeakMap<RowFilter, RowFilter>();
  readonly #maskedOrders = new WeakMap<Order, Order>();
  readonly #maskedGroupings = new WeakMap<RowGrouping, RowGrouping>();

  /** Presets and authors also apply to bypassed spaces. So do their rules where other spaces inherit them, as these have copies. */
  constructor(options: AccessOptions, caller: StoreCaller, bypassed: Bypass = []) {
    this.spaces = options.spaces;
    this.#isSelectOnly = options.isSelectOnly ?? false;
    this.#ruleClock = options.ruleClock;
    this.#times = options.times;
    this.#caller = caller;
    this.#bypassed = caller.claims === null ? 'all' : bypassed;
  }

  /** The access at the present time, which it then keeps. The same object during one tick of the clock. */
  get current(): Access {
    if (this.#ruleClock === undefined) return this;
    const time = this.#ruleClock.read();
    if (this.#latest?.time !== time) this.#latest = this.at({ granting: time, denying: time });
    return this.#latest;
  }

  /** Returns the access of the same caller at fixed times. */
  at(times: RuleTimes): Access {
    const options = { spaces: this.spaces, isSelectOnly: this.#isSelectOnly, times };
    return new Access(options, this.#caller, this.#bypassed);
  }

  /** The time at which related rows count as expired. Undefined unless it is fixed. */
  get time(): number | undefined {
    return this.#times?.granting;
  }

  /** True if the passing of time can alter which rows and fields of a space the caller sees. */
  dependsOnTime(space: Space): boolean {
    if (this.#times === undefined) return false;
    return this.listRuleDependencies(space).some((name) => findSpace(name, this.spaces).expires !== null);
  }

  /** The values of all claims that rules use. Callers with equal permissions and equal keys get the same filters. */
  get key(): unknown {
    const { claims } = this.#caller;
    if (claims === null || this.#bypassed === 'all') return null;
    return listRuleClaims(this.spaces).map((name) => findClaim(claims, name));
  }

  /** Returns the filter for the rule at a path of config.yaml. Without a rule, the filter matches all rows. */
  getRuleFilter(space: Space, path: string | null): RowFilter {
    const [mistake] = space.ruleMistakes;
    if (mistake !== undefined) {
      // A mistake has the form "<path in config.yaml>: <problem>".
      const [mistakePath = ''] = mistake.split(': ', 1);
      const place = nameFieldInPath(mistakePath, space);
      const problem = isMissingRule(mistake) ? `lacks the rule ${place}` : `has an invalid rule at ${place}`;
      const message = `${space.name} is unavailable: config.yaml ${problem}`;
      throw new NotSetUpError({ message, client_message: `${space.name} is unavailable: ${askOperator}` });
    }

    if (path === null || bypasses(this.#bypassed, space)) return everyRow;
    const rule = space.rules.get(path);
    if (rule === undefined) return everyRow;

    return this.#filtersByRulePath.getOrInsertComputed(path, () => this.#buildFilter(rule, space));
  }

  /** Returns the filter for a rule that is composed of declared rules. */
  toRuleFilter(space: Space, rule: Rule): RowFilter {
    return bypasses(this.#bypassed, space) ? everyRow : this.#buildFilter(rule, space);
  }

  #buildFilter(rule: Rule, space: Space): RowFilter {
    const { permissions, claims } = this.#caller;
    if (claims === null) return everyRow;
    return buildRuleFilter(rule, space, { permissions, claims, spaces: this.spaces, times: this.#times });
  }

  /** Returns the filter of the rows that the caller can see. */
  getReadFilter(space: Space): RowFilter {
    return this.#readFilters.getOrInsertComputed(space, () =>
      this.getRuleFilter(space, findRulePath(space, 'read')),
    );
  }

  /** Returns the mask that hides fields of a space from the caller. */
  getFieldMask(space: Space): FieldMask {
    return this.#masks.getOrInsertComputed(space, () => new FieldMask(space, this));
  }

  /** Returns the stamp of the read rules of a space, for the cursors of its changes. */
  getRuleStamp(space: Space): RuleStamp {
    const known = this.#ruleStamps.get(space);
    if (known !== undefined) return known;
    const { permissions, claims } = this.#caller;
    const caller = claims === null || bypasses(this.#bypassed, space) ? null : { permissions, claims };
    const stamp = createRuleStamp(space, { spaces: this.spaces, caller });
    this.#ruleStamps.set(space, stamp);
    return stamp;
  }

  /** Lists the names of the related spaces whose rows decide which rows and fields of a space the caller sees. */
  listRuleDependencies(space: Space): readonly string[] {
    const rowFilter = this.getReadFilter(space);
    const fieldFilters = space.fields.map(({ readRule }) => this.getRuleFilter(space, readRule));
    const names = [rowFilter, ...fieldFilters].flatMap(listRelatedSpaceNames);
    return [...new Set(names)];
  }

  /**
   * Returns the read, limited to the rows that the caller can see.
   * @throws FORBIDDEN if the read filters by a field that a rule can hide, or has an order that `maskOrder` would change
   */
  restrictRead<Kind extends ReadKind>(read: Read<Kind>): Read<Kind>;
  restrictRead(requested: Read): Read {
    const { space } = requested;
    // Called only to throw. A space without rules returns early below, but can still have a mistake: an invalid preset.
    if (space.ruleMistakes.length > 0) this.getReadFilter(space);
    const parent = findParent(requested);
    const read =
      parent === null ? this.#restrictOwnFilter(requested) : this.#restrictSharedFilter(requested, parent);
    if (!space.isRestricted) return read;

    if (read.kind === 'groups')
      return { ...read, ...this.#getRestriction(space), grouping: this.#maskGrouping(space, read.grouping) };
    if (read.kind === 'page') this.assertVisible(space, read.order.parts);
    // For a nested list, this line runs once per parent row. A spread that adds keys would be several times slower.
    return Object.assign({}, read, this.#getRestriction(space));
  }

  /** Returns the order in which values that are hidden from the caller count as null. Throws like `maskField`. */
  maskOrder(space: Space, order: Order): Order {
    return this.#maskedOrders.getOrInsertComputed(order, () =>
      replaceOrderFields(order, (field) => this.maskField(space, field)),
    );
  }

  #maskGrouping(space: Space, grouping: RowGrouping): RowGrouping {
    const mask = (field: SpaceField) => this.maskField(space, field);
    return this.#maskedGroupings.getOrInsertComputed(grouping, () => ({
      ...grouping,
      by: grouping.by.map((key) => ({ ...key, field: mask(key.field) })),
      sum: grouping.sum.map(mask),
      min: grouping.min.map(mask),
      max: grouping.max.map(mask),
    }));
  }

  maskField(space: Space, field: SpaceField): SpaceField {
    if (this.getRuleFilter(space, field.readRule) === everyRow) return field;
    const masked = this.#isSelectOnly ? field : (findMaskedField(space, field) ?? field);
    this.assertVisible(space, [masked]);
    return masked;
  }

  #getRestriction(space: Space): ReadRestriction {
    return this.#restrictions.getOrInsertComputed(space, () => ({
      rule: this.getReadFilter(space),
      dependencies: this.listRuleDependencies(space),
    }));
  }

  #restrictOwnFilter(read: Read): Read {
    const filter = this.#restrictFilter(read.space, read.filter);
    return filter === read.filter ? read : { ...read, filter };
  }

  /**
   * Restricts the filter of a nested list, such as `Department.employees`. All parent rows get the same restricted filter
   * object, so that their lists can still be batched into one read.
   */
  #restrictSharedFilter(read: Read, { field, id, sharedFilter: requested }: ListParent): Read {
    if (field.readRule !== null) this.assertVisible(read.space, [field]);
    if (requested === everyRow) return read;

    const sharedFilter = this.#sharedFilters.getOrInsertComputed(requested, () =>
      this.#restrictFilter(read.space, requested),
    );
    if (sharedFilter === requested) return read;
    const filter = withEqualCondition(sharedFilter, field, id);
    return { ...read, filter, parent: { field, id, sharedFilter, filter } };
  }

  /**
   * Returns the write with its presets and authors filled in, and with the rules that the node must evaluate.
   * @throws BadInputError, FORBIDDEN
   */
  restrictWrite<Given extends Write>(write: Given): Given {
    const steps = parseEach(write.steps, (step) => this.#withPresets(step));
    const referencedSpaces = steps.flatMap((step) => this.#listReferencedSpaces(step));

    const readFilters: Record<string, RowFilter> = {};
    for (const space of [...write.spaces, ...referencedSpaces]) {
      // Called for every space, so that invalid rules always throw.
      const filter = this.getReadFilter(space);
      if (space.hasRules) readFilters[space.name] = filter;
    }
    const writeFilters = write.steps.map((step) => this.#buildWriteFilters(step));

    const authors = this.#listAuthors(steps);
    const filled = authors.length === 0 ? { ...write, steps } : { ...write, steps, authors };
    // A preset can restrict a write in a space without rules.
    const isRestricted = Object.keys(readFilters).length > 0 || writeFilters.flat().some(hasConditions);
    if (!isRestricted) return filled;
    const cases = steps.map((step) => this.#getUpdateCases(step));
    return { ...filled, access: { read: readFilters, write: writeFilters, cases } };
  }

  /** Throws what `restrictWrite` would throw for this step. */
  checkStep(step: WriteStep): void {
    this.#withPresets(step);
    this.#listAuthors([step]);
    this.#buildWriteFilters(step);
  }

  /**
   * Returns the preset of a field, or null unless its claim has exactly one valid value.
   * @throws BadInputError for `inputPath`
   */
  getPreset(field: SpaceField, inputPath: string): StoredValue {
    return field.preset === null ? null : this.#readClaim(field.preset, field, inputPath);
  }

  /** Lists the caller's values for the fields with a claim in `on_update`, in the spaces whose rows the steps can update. */
  #listAuthors(steps: readonly WriteStep[]): readonly AuthorValue[] {
    const updatedSpaces = new Set(steps.flatMap((step) => listUpdatedSpaces(step, this.spaces)));
    const authors: AuthorValue[] = [];
    for (const space of updatedSpaces) {
      for (const field of space.fields) {
        if (field.updateClaim === null) continue;
        const value = this.#readClaim(field.updateClaim, field, field.graphqlName);
        authors.push({ space: space.name, field: field.name, value });
      }
    }
    return authors;
  }

  #readClaim(claim: string, field: SpaceField, inputPath: string): StoredValue {
    const [value = null, ...otherValues] = readClaimInputs(this.#caller.claims ?? {}, claim, field);
    if (value === null || otherValues.length > 0) return null;
    return parseValueToStore(value, field, inputPath);
  }

  /** Lists the filters of all rules that can apply to a step (the change of one row). */
  listStepFilters(step: WriteStep): readonly RowFilter[] {
    const caseFilters = this.#getUpdateCases(step).flatMap(({ before, after }) => [before, after]);
    return [this.getReadFilter(step.space), ...this.#buildWriteFilters(step), ...caseFilters];
  }

  /** Lists the spaces to which the values written by a step refer. */
  #listReferencedSpaces(step: WriteStep): readonly Space[] {
    return step.space.fields.flatMap((field) => {
      if (field.references === null) return [];
      const isInherited = step.kind === 'add' && isTakenFromParent(step.space, field, step.parent?.field);
      if (getNewValue(step, field) === null && !isInherited) return [];
      return findSpace(field.references, this.spaces);
    });
  }

  /**
   * Limits each relation of a filter to the related rows that the caller can see.
   * @throws FORBIDDEN for a hidden field
   */
  #restrictFilter(space: Space, filter: RowFilter): RowFilter {
    if (filter === everyRow) return filter;
    for (const part of flattenFilter(filter)) this.assertVisible(space, listTestedFields(space, part));

    const restrictRelation = (related: RelationFilter): RowFilter => {
      const relatedSpace = findSpace(related.space, this.spaces);
      const referringSpace = related.is_list ? relatedSpace : space;
      this.assertVisible(referringSpace, [findField(related.by, referringSpace)]);

      const access = this.getReadFilter(relatedSpace);
      const restricted = { ...related, filter: this.#restrictFilter(relatedSpace, related.filter) };
      if (relatedSpace.hasRules) restricted.access = access;
      return createCompoundFilter({ $related: [restricted] });
    };
    return mapFilter(filter, { relation: restrictRelation, simplifies: false });
  }

  /**
   * Throws FORBIDDEN if a rule can hide one of the fields, because comparing that field would reveal its value.
   * GraphQL arguments are checked before the execution; this check is for custom operations.
   */
  assertVisible(space: Space, fields: readonly SpaceField[]): void {
    const hiddenField = fields.find(({ readRule }) => this.getRuleFilter(space, readRule) !== everyRow);
    // The error names the pseudo-permission "all of <rule path>". `missingPermission` is undefined if no field is hidden.
    const [missingPermission] = toAllRowsPermissions(hiddenField?.readRule ?? null);
    if (missingPermission === undefined) return;

    const coordinate = `${space.names.type}.${hiddenField?.graphqlName}`;
    const { message, extensions } = describeMissingPermission(
      coordinate,
      missingPermission,
      // The permissions of custom code and of tasks have no names of rules.
      { unattainable: this.#caller.permissions.unattainable, ruleNames: nameRules([space]) },
    );
    throw new GraphQLError(message, { extensions });
  }

  /**
   * Builds the filter of the write rules of a step. An upsert has two filters: for an update, then for a new row.
   * @throws FORBIDDEN if the step compares a hidden field
   */
  #buildWriteFilters(step: WriteStep): readonly RowFilter[] {
    this.assertVisible(step.space, listComparedFields(step));
    const pathWithCases = step.space.updateCases === null ? null : findRulePath(step.space, 'update');
    const pathsByKind = listWriteRulePaths(step);
    return listRuleKinds(step.kind).map((kind, position) => {
      const plainPaths = (pathsByKind[position] ?? []).filter((path) => path !== pathWithCases);
      const declaredFilters = plainPaths.map((path) => this.getRuleFilter(step.space, path));
      return intersectFilters([...declaredFilters, ...this.#buildPresetFilters(step, kind)]);
    });
  }

  #buildPresetFilters(step: WriteStep, kind: StepKind): readonly RowFilter[] {
    const { claims } = this.#caller;
    if (claims === null || bypasses(this.#bypassed, step.space)) return [];
    return listPresetRules(step, kind, claims).map((rule) => this.#buildFilter(rule, step.space));
  }

  /** Returns the cases of which the update of a step must match one. Empty if the filters of the step decide alone. */
  #getUpdateCases(step: WriteStep): readonly UpdateCase<RowFilter>[] {
    const { space } = step;
    if (bypasses(this.#bypassed, space) || !('changes' in step)) return [];

    const declaredCases = this.#getDeclaredCases(space);
    const expiryRule = findExpiryRule(step);
    if (expiryRule === null) return declaredCases;

    const expiryFilter = this.#buildFilter(expiryRule, space);
    const cases = declaredCases.length > 0 ? declaredCases : [{ before: everyRow, after: everyRow }];
    return cases.map(({ before, after }) => ({ before: intersectFilters([before, expiryFilter]), after }));
  }

  #getDeclaredCases(space: Space): readonly UpdateCase<RowFilter>[] {
    const { updateCases } = space;
    if (updateCases === null) return [];
    return this.#updateCases.getOrInsertComputed(space, () =>
      updateCases.map(({ before, after }) => ({
        before: this.#buildFilter(before, space),
        after: this.#buildFilter(after, space),
      })),
    );
  }

  /** Returns the step with presets in the omitted fields of its new row. `given` keeps the original values. */
  #withPresets(step: WriteStep): WriteStep {
    const { space, path } = step;
    if (!('values' in step) || space.fields.every(({ preset }) => preset === null)) return step;

    const values = parseEach(space.fields, (field) => {
      const givenValue = step.values[field.index] ?? null;
      const takesPreset = field.preset !== null && field !== step.parent?.field;
      if (givenValue !== null || !takesPreset) return givenValue;

      const inputPath = `${path}.${field.graphqlName}`;
      const value = this.getPreset(field, inputPath);
      if (value !== null || field.isNullable || canBeGenerated(space, field)) return value;

      const remedy = this.#caller.claims === null ? '. Send a token, or choose a user in "View as"' : '';
      const reason = `is required, unless the token has exactly one valid value for the claim ${field.preset}${remedy}`;
      throw new BadInputError(inputPath, reason, [createRequiredInputError(inputPath)]);
    });
    return { ...step, values, given: step.given ?? step.values };
  }
}

/** Lists the spaces in which a step can update stored rows. A removal does that through `on_remove: set_null`. */
function listUpdatedSpaces(step: WriteStep, spaces: readonly Space[]): readonly Space[] {
  if (step.kind === 'update' || step.kind === 'upsert') return [step.space];
  return listCascadeSpaces(step, spaces).filter(({ fields }) =>
    fields.some(({ onRemove }) => onRemove === 'set_null'),
  );
}

/** Lists the fields whose stored values decide whether a step succeeds. A caller could infer these values by trying writes. */
export function listComparedFields(step: WriteStep): readonly SpaceField[] {
  const expected = 'expected' in step ? step.expected : {};
  const increment = 'increment' in step ? (step.increment ?? {}) : {};
  const fields = step.space.fields.filter(({ name }) => name in expected || name in increment);

  // A conflict in a unique key reveals that a stored row has the same values in all fields of that key.
  const givenFields = listGivenFields(step);
  const conditionalKeys = step.space.conditionalKeys.map(({ comparedFields }) => comparedFields);
  for (const uniqueKey of [...listSpaceUniqueKeys(step.space), ...conditionalKeys]) {
    if (uniqueKey.some((field) => givenFields.includes(field))) fields.push(...uniqueKey);
  }

  if ('changes' in step)
    fields.push(...givenFields.flatMap((field) => listFieldsRevealedByUpdate(step.space, field)));

  // An upsert finds its row by a unique key, and an existing child row must refer to its parent.
  if (step.kind === 'upsert') fields.push(...step.by);
  else if (step.parent && 'id' in step) fields.push(step.parent.field);
  return fields;
}
