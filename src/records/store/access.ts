import { GraphQLError } from 'graphql';
import { claimIn, type Claims } from '../../base/claims.js';
import { BadInputError, parseEach, requiredInput } from '../../base/errors.js';
import { NotAvailableError } from '../../replicaset/errors.js';
import { inAllRows, refusalOf, type Permissions } from '../model/permissions.js';
import { partsOf } from '../model/rule.js';
import {
  canBeGenerated,
  findField,
  findSpace,
  rulePathOf,
  uniqueKeysOf,
  type Space,
  type SpaceField,
} from '../model/space.js';
import { parseValue } from '../model/values.js';
import {
  allOf,
  everyRow,
  combined,
  relationsIn,
  replaceRelations,
  testedFieldsOf,
  type RowFilter,
} from '../query/filter.js';
import { fieldsOfGrouping } from '../query/grouping.js';
import type { Read, ReadKind } from '../query/read.js';
import { filterOfRule, inputsOfClaim } from '../query/rule-filter.js';
import {
  givenFieldsOf,
  isComputed,
  newValueOf,
  writeRulesOf,
  type Step,
  type Write,
} from '../query/write.js';
import type { StoredValue } from '../values/stored-value.js';
import { FieldMask } from './masks.js';

export interface Caller {
  readonly subject: string;
  readonly permissions: Permissions;
  /** Null if no rules apply. */
  readonly claims: Claims | null;
}

export interface Declaration {
  readonly spaces: readonly Space[];
  /** True if the nodes lack the role. */
  readonly isPlain?: boolean | undefined;
}

/** The rules of a declaration for one caller, as filters. Its methods throw for a space whose rules have a mistake. */
export class Access {
  readonly #spaces: readonly Space[];
  readonly #isPlain: boolean;
  readonly #caller: Caller;
  readonly #isRestricted: boolean;
  readonly #filters = new Map<string, RowFilter>();
  readonly #masks = new Map<Space, FieldMask>();

  /** With `all` rows, the caller has only its presets. */
  constructor({ spaces, isPlain = false }: Declaration, caller: Caller, rows: 'all' | 'own' = 'own') {
    this.#isPlain = isPlain;
    this.#spaces = spaces;
    this.#caller = caller;
    this.#isRestricted = rows === 'own' && caller.claims !== null;
  }

  /** Equal for callers with the same permissions and the same rules. */
  get key(): unknown {
    const { claims } = this.#caller;
    if (claims === null || !this.#isRestricted) return null;
    const parts = this.#spaces.flatMap(({ rules }) => [...rules.values()].flatMap(partsOf));
    return parts.flatMap((part) => (part.kind === 'claim' ? [claimIn(claims, part.claim)] : []));
  }

  /** The filter of the rule at a path. Without a rule, all rows match. */
  filterOf(space: Space, path: string | null): RowFilter {
    const [mistake] = space.ruleMistakes;
    if (mistake !== undefined) {
      const message = `${space.name} is closed: config.yaml has a mistake in ${mistake.split(': ', 1)[0]}`;
      throw new NotAvailableError({ message });
    }
    const { permissions, claims } = this.#caller;
    const rule = path === null ? undefined : space.rules.get(path);
    if (path === null || rule === undefined || claims === null || !this.#isRestricted) return everyRow;
    const scope = { permissions, claims, spaces: this.#spaces, isPlain: this.#isPlain };
    const filter = this.#filters.get(path) ?? filterOfRule(rule, space, scope);
    this.#filters.set(path, filter);
    return filter;
  }

  /** The rows that exist for the caller. */
  rowsOf(space: Space): RowFilter {
    return this.filterOf(space, rulePathOf(space, 'read'));
  }

  maskFor(space: Space): FieldMask {
    const mask = this.#masks.get(space) ?? new FieldMask(space, this);
    this.#masks.set(space, mask);
    return mask;
  }

  /** The names of the spaces whose rows decide what the caller sees of a space. */
  dependenciesOf(space: Space): readonly string[] {
    const filters = [
      this.rowsOf(space),
      ...space.fields.map(({ readRule }) => this.filterOf(space, readRule)),
    ];
    const namesIn = (filter: RowFilter): readonly string[] =>
      relationsIn(filter).flatMap((related) => [related.space, ...namesIn(related.filter)]);
    return [...new Set(filters.flatMap(namesIn))];
  }

  /** The same read of the rows that exist for the caller. @throws FORBIDDEN if it compares a field that a rule hides */
  restrictRead<Kind extends ReadKind>(read: Read<Kind>): Read<Kind>;
  restrictRead(read: Read): Read {
    const { space } = read;
    const [rule, filter] = [this.rowsOf(space), this.#restrictFilter(space, read.filter)];
    if (!space.hasRules) return { ...read, filter };
    if (read.kind === 'groups') this.#assertVisible(space, fieldsOfGrouping(read.grouping));
    if (read.kind !== 'page') return { ...read, filter, rule };
    this.#assertVisible(space, read.order.parts);
    return { ...read, filter, rule, dependencies: this.dependenciesOf(space) };
  }

  /** The same write with its presets, and with the rules that its node must test. @throws BadInputError, FORBIDDEN */
  restrictWrite(write: Write): Write {
    const steps = parseEach(write.steps, (step) => this.#withPresets(step));
    const referenced = steps.flatMap((step) =>
      step.space.fields.flatMap((field) =>
        field.references === null || newValueOf(step, field) === null
          ? []
          : findSpace(field.references, this.#spaces),
      ),
    );
    const visible = [...write.spaces, ...referenced].map((space) => [space, this.rowsOf(space)] as const);
    const access = {
      read: Object.fromEntries(
        visible.flatMap(([{ name, hasRules }, rows]) => (hasRules ? [[name, rows]] : [])),
      ),
      write: write.steps.map((step) => this.#writableBy(step)),
    };
    return { ...write, steps, ...(Object.keys(access.read).length > 0 && { access }) };
  }

  /** Null unless the token has exactly one value for the preset of the field. @throws BadInputError */
  presetOf(field: SpaceField, path: string): StoredValue {
    if (field.preset === null) return null;
    const [value = null, ...others] = inputsOfClaim(this.#caller.claims ?? {}, field.preset, field);
    return value !== null && others.length === 0 ? parseValue(value, field, path) : null;
  }

  /** What the row of a step must match, before and after, if the step turns out to be of this kind. */
  ruleOfStep(step: Step, kind: 'add' | 'update'): RowFilter {
    return allOf([this.rowsOf(step.space), this.#writableBy(step).at(kind === 'add' ? -1 : 0) ?? everyRow]);
  }

  /** True if the outcome of a write can depend on the caller. The same for every attempt, whatever its steps are. */
  isPersonal({ origin, spaces }: Write): boolean {
    const dependsOnCaller = ({ preset, references }: SpaceField) =>
      preset !== null || (references !== null && findSpace(references, this.#spaces).hasRules);
    const isRuled = spaces.some(({ hasRules, fields }) => hasRules || fields.some(dependsOnCaller));
    return this.#caller.claims !== null && (isRuled || isComputed(origin));
  }

  /** Adds the rule of the other space to each relation. */
  #restrictFilter(space: Space, filter: RowFilter): RowFilter {
    if (filter === everyRow) return filter;
    const assertVisible = (part: RowFilter): void => {
      this.#assertVisible(space, testedFieldsOf(space, part));
      for (const inner of [part.$and ?? [], part.$or ?? [], part.$not ?? []].flat()) assertVisible(inner);
    };
    assertVisible(filter);
    return replaceRelations(filter, (related) => {
      const other = findSpace(related.space, this.#spaces);
      const referrer = related.is_list ? other : space;
      this.#assertVisible(referrer, [findField(related.by, referrer)]);
      const [access, inner] = [this.rowsOf(other), this.#restrictFilter(other, related.filter)];
      return combined({ $related: [{ ...related, filter: inner, ...(other.hasRules && { access }) }] });
    });
  }

  /** GraphQL refuses such arguments before the execution. Own operations get here. */
  #assertVisible(space: Space, fields: readonly SpaceField[]): void {
    const field = fields.find(({ readRule }) => this.filterOf(space, readRule) !== everyRow);
    const [permission] = inAllRows(field?.readRule ?? null);
    if (permission === undefined) return;
    const { message, extensions } = refusalOf(`${space.names.type}.${field?.graphqlName}`, permission);
    throw new GraphQLError(message, { extensions });
  }

  /** What the row of a step must match, before and after. */
  #writableBy(step: Step): readonly RowFilter[] {
    const [{ space }, given] = [step, givenFieldsOf(step)];
    const compared = { ...('expected' in step && step.expected), ...('increment' in step && step.increment) };
    const expected = space.fields.filter(({ name }) => name in compared);
    const unique = uniqueKeysOf(space).filter((key) => key.some((field) => given.includes(field)));
    const foundBy = step.kind === 'upsert' ? step.by : step.parent && 'id' in step ? [step.parent.field] : [];
    this.#assertVisible(space, [...expected, ...unique.flat(), ...foundBy]);
    return writeRulesOf(step).map((paths) => allOf(paths.map((path) => this.filterOf(space, path))));
  }

  #withPresets(step: Step): Step {
    const { space, path } = step;
    if (!('values' in step) || space.fields.every(({ preset }) => preset === null)) return step;
    const values = parseEach(space.fields, (field) => {
      const given = step.values[field.index] ?? null;
      if (given !== null || field.preset === null || field === step.parent?.field) return given;
      const input = `${path}.${field.graphqlName}`;
      const value = this.presetOf(field, input);
      if (value !== null || field.isNullable || canBeGenerated(space, field)) return value;
      const reason = `is required, unless the token has exactly one valid value for the claim ${field.preset}`;
      throw new BadInputError(input, reason, [requiredInput(input)]);
    });
    return { ...step, values, given: step.values };
  }
}
