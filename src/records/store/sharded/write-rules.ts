import { RuleTooExpensiveError } from '../../model/errors.js';
import type { Row } from '../../model/row.js';
import { findSpace, type Space, type SpaceField } from '../../model/space.js';
import {
  anyOf,
  combined,
  everyRow,
  notOf,
  relationsIn,
  type Related,
  type RowFilter,
} from '../../query/filter.js';
import { leaderMode } from '../../query/read-mode.js';
import { firstRows, rowById, type Readable } from '../../query/read.js';
import { newValueOf, type Step, type Write } from '../../query/write.js';
import type { StoredValue } from '../../values/stored-value.js';
import type { Join } from '../joins/join.js';
import type { Link, Reach } from '../joins/reach.js';
import { oneOf, substitute } from '../joins/substitution.js';
import { linkOf } from '../row-tests.js';

/*
 * The rules of a write, with relations that lead to other shards. Just before the write, the gateway tests each for the rows that
 * the node will test, and sends the values of these rows in its place. A row with another value has changed since, and does not
 * match, also inside `not`. As with findings.ts, only the node rejects the write.
 */

type Access = NonNullable<Write['access']>;

interface Scope {
  readonly spaces: readonly Space[];
  readonly reach: Reach;
  readonly join: Join;
  /** Sees every row. */
  readonly store: Readable;
}

/** The rows of a relation within the shard whose own relations lead to other shards. Each can add a value to the request. */
const maxRowsBetween = 2_000;

const rulesOf = ({ read, write }: Access, steps: readonly Step[], spaces: readonly Space[]) => [
  ...Object.entries(read).map(([name, rule]) => ({ space: findSpace(name, spaces), rule })),
  ...steps.flatMap(({ space }, at) => (write[at] ?? []).map((rule) => ({ space, rule }))),
];

export const needsOtherShards = (
  { access, steps }: Write,
  { spaces, reach }: Pick<Scope, 'spaces' | 'reach'>,
): boolean =>
  access !== undefined &&
  rulesOf(access, steps, spaces).some(({ space, rule }) => !reach.coversFilter(space, rule));

/** The same rules, as one shard can test them. Rejects like a read, and with RuleTooExpensiveError. */
export async function solveRules(access: Access, steps: readonly Step[], scope: Scope): Promise<Access> {
  const solver = new Solver(steps, scope);
  const solve = (space: Space, rule: RowFilter) =>
    solver.solve(space, rule, () => solver.storedRowsOf(space));
  const read = Object.entries(access.read).map(
    async ([name, rule]) => [name, await solve(findSpace(name, scope.spaces), rule)] as const,
  );
  const write = steps.map(({ space }, at) =>
    Promise.all((access.write[at] ?? []).map((rule) => solve(space, rule))),
  );
  const [visible, writable] = await Promise.all([Promise.all(read), Promise.all(write)]);
  return { read: Object.fromEntries(visible), write: writable };
}

/** Two filters for a relation: all rows that match `atLeast` have it, and all that have it match `atMost`. */
interface Bounds {
  readonly atLeast: RowFilter;
  readonly atMost: RowFilter;
}

type StoredRows = () => Promise<readonly Row[]>;

class Solver {
  readonly #steps: readonly Step[];
  readonly #scope: Scope;
  readonly #bounds = new Map<Related, Promise<Bounds>>();
  readonly #stored = new Map<Space, Promise<readonly Row[]>>();

  constructor(steps: readonly Step[], scope: Scope) {
    [this.#steps, this.#scope] = [steps, scope];
  }

  async solve(space: Space, rule: RowFilter, stored: StoredRows): Promise<RowFilter> {
    return (await this.#boundsOfRule(space, rule, stored)).atLeast;
  }

  /** Those that the steps change or refer to. */
  storedRowsOf(space: Space): Promise<readonly Row[]> {
    const rows =
      this.#stored.get(space) ??
      Promise.all(this.#steps.flatMap((step) => this.#readFor(step, space))).then((found) =>
        found.filter((row) => row !== null),
      );
    this.#stored.set(space, rows);
    return rows;
  }

  #readFor(step: Step, space: Space): readonly Promise<Row | null>[] {
    const { store } = this.#scope;
    const references = step.space.fields.filter(
      ({ references: name }) => name === (space.renamedTo ?? space.name),
    );
    const isOwn = isSame(step.space, space);
    const ids = [
      ...references.map((field) => newValueOf(step, field)),
      isOwn && 'id' in step ? step.id : null,
    ];
    const byId = ids.filter((id) => id !== null).map((id) => store.read(rowById(space, id, leaderMode)));
    if (!isOwn || step.kind !== 'upsert') return byId;
    const key = step.by.map((field) => [field.name, { eq: newValueOf(step, field) }] as const);
    if (key.some(([, { eq }]) => eq === null)) return byId;
    return [...byId, this.#readRows(space, Object.fromEntries(key), 1).then(([row]) => row ?? null)];
  }

  async #readRows(space: Space, filter: RowFilter, limit: number): Promise<readonly Row[]> {
    const rule = space.hasRules ? everyRow : undefined;
    return (await this.#scope.store.read(firstRows({ space, filter, rule, mode: leaderMode }, limit))).rows;
  }

  async #boundsOfRule(space: Space, rule: RowFilter, stored: StoredRows): Promise<Bounds> {
    const solving = relationsIn(rule).map(async (related) => {
      const bounds = this.#bounds.get(related) ?? this.#boundsOf(space, related, stored);
      this.#bounds.set(related, bounds);
      return [related, await bounds] as const;
    });
    const solved = new Map(await Promise.all(solving));
    const withBound = (plain: keyof Bounds, negated: keyof Bounds) =>
      substitute(rule, (related, { isNegated }) => {
        const bounds = solved.get(related);
        if (bounds === undefined) throw new TypeError('A relation that was not solved');
        return bounds[isNegated ? negated : plain];
      });
    return { atLeast: withBound('atLeast', 'atMost'), atMost: withBound('atMost', 'atLeast') };
  }

  async #boundsOf(space: Space, related: Related, stored: StoredRows): Promise<Bounds> {
    const { reach, join } = this.#scope;
    const withFilter = (filter: RowFilter) => combined({ $related: [{ ...related, filter }] });
    const relation = join.relationOf(space, related, 'rule');
    const { link } = relation;
    if (reach.canFollow(link)) {
      let between: Promise<readonly Row[]> | undefined;
      const inner = await this.#boundsOfRule(
        link.other.space,
        related.filter,
        () => (between ??= this.#readBetween(link, stored)),
      );
      return { atLeast: withFilter(inner.atLeast), atMost: withFilter(inner.atMost) };
    }
    const values = this.#valuesOf(space, link.near, await stored());
    await relation.probe(values);
    const holding = oneOf(
      link.near,
      values.filter((value) => relation.holdsFor(value)),
    );
    const failing = oneOf(
      link.near,
      values.filter((value) => !relation.holdsFor(value)),
    );
    // Null relates to nothing, and a new row has it in place of a generated id.
    return { atLeast: holding, atMost: notOf(anyOf([failing, { [link.near.name]: { is_null: true } }])) };
  }

  async #readBetween({ space, near, far, other }: Link, stored: StoredRows): Promise<readonly Row[]> {
    const filter = oneOf(far, this.#valuesOf(space, near, await stored()));
    const rows = await this.#readRows(other.space, filter, maxRowsBetween + 1);
    if (rows.length > maxRowsBetween) throw new RuleTooExpensiveError(maxRowsBetween);
    return rows;
  }

  /** Before and after the steps. */
  #valuesOf(space: Space, field: SpaceField, rows: readonly Row[]): readonly StoredValue[] {
    const written = this.#steps
      .filter((step) => isSame(step.space, space))
      .map((step) => newValueOf(step, field));
    return [...new Set([...rows.map((row) => linkOf(row, field)), ...written])].filter(
      (value) => value !== null,
    );
  }
}

const isSame = (a: Space, b: Space): boolean => (a.renamedTo ?? a.name) === (b.renamedTo ?? b.name);
