import type { Row } from '../../model/row.js';
import { findSpace, type Space } from '../../model/space.js';
import type { LoggedChange } from '../../protocol/changes.js';
import { endsOf, everyRow, notOf, type Related, type RowFilter } from '../../query/filter.js';
import type { Position } from '../../query/position.js';
import type { StoredValue } from '../../values/stored-value.js';
import { substitute } from '../joins/substitution.js';
import { isRelated, linkOf, matchRow, type TestScope } from '../row-tests.js';
import type { CallerView } from './caller-view.js';
import { IdLifetimes } from './id-lifetimes.js';
import type { SearchableLog } from './shard-logs.js';

/*
 * Tests rules on the past versions of rows. Relations lead to the rows of today, so that a new member sees the history of a project.
 * A relation goes by an id, though, and an id can be reused. So a relation gives access to a version only if that id has belonged to
 * one row ever since. Beyond the first relation, all rows are those of today.
 */

interface Relation {
  readonly related: Related;
  /** True inside an odd number of `not`: then the absence of a matching row gives access. */
  readonly isNegated: boolean;
}

interface Version {
  readonly row: Row;
  readonly change: LoggedChange;
  /** The relations whose results of today give access, each with the id that it goes by. */
  readonly granting: Map<Related, Link>;
}

/** The id of a row of `space`. Null relates to nothing, at any time. */
interface Link {
  readonly space: Space;
  readonly id: StoredValue;
}

export class PastRules {
  readonly #view: CallerView;
  readonly #scope: TestScope;
  readonly #findLogs: (space: Space) => readonly SearchableLog[];
  readonly #relations: readonly Relation[];
  readonly #lifetimes = new Map<Space, IdLifetimes>();

  constructor(view: CallerView, scope: TestScope, findLogs: (space: Space) => readonly SearchableLog[]) {
    this.#view = view;
    this.#scope = scope;
    this.#findLogs = findLogs;
    this.#relations = view.rules.flatMap(listRelations);
  }

  /** Where the logs begin that the tests have needed. Earlier versions stay hidden. */
  get starts(): readonly Position[] {
    return [...this.#lifetimes.values()].map(({ start }) => start);
  }

  /** Gives the view the results for the rows of these changes. Rejects like a read, and like `searchLog`. */
  async apply(changes: readonly LoggedChange[]): Promise<void> {
    if (!this.#view.hasRules) return;
    const versions = changes.flatMap((change) =>
      [change.previous, change.row].flatMap((row) =>
        row === null ? [] : { row, change, granting: new Map() },
      ),
    );
    await Promise.all(versions.map((version) => this.#findGranting(version)));
    // Only now, so that the logs have each row that the relations have found.
    await this.#readLifetimes(versions);
    await Promise.all(versions.map((version) => this.#decide(version)));
  }

  async #findGranting({ row, granting }: Version): Promise<void> {
    const { space } = this.#view;
    const test = async (relation: Relation): Promise<void> => {
      const { related, isNegated } = relation;
      const other = findSpace(related.space, this.#scope.spaces);
      const [near] = endsOf(space, related, other);
      const link = { space: related.is_list ? space : other, id: linkOf(row, near) };
      const grants = link.id === null ? isNegated : await this.#grantsToday(relation, row);
      if (grants) granting.set(related, link);
    };
    await Promise.all(this.#relations.map(test));
  }

  async #grantsToday({ related, isNegated }: Relation, row: Row): Promise<boolean> {
    const holds = (tested: Related) => isRelated(this.#view.space, tested, row, this.#scope);
    if (!isNegated) return holds(related);
    if (related.is_list) return !(await holds(related));
    // The referenced row must exist: a removed one can have matched, and an erasure removes it from the log too.
    return holds({ ...related, filter: notOf(related.filter) });
  }

  async #readLifetimes(versions: readonly Version[]): Promise<void> {
    const oldest = new Map<Space, number>();
    for (const { change, granting } of versions) {
      for (const { space, id } of granting.values())
        if (id !== null) oldest.set(space, Math.min(change.at, oldest.get(space) ?? Infinity));
    }
    await Promise.all([...oldest].map(([space, at]) => this.#lifetimesIn(space).readSince(at)));
  }

  async #decide({ row, change, granting }: Version): Promise<void> {
    const grants = (related: Related): boolean => {
      const link = granting.get(related);
      if (link === undefined) return false;
      return link.id === null || this.#lifetimesIn(link.space).hasLasted(link.id, change);
    };
    const held = this.#relations.filter(({ related, isNegated }) => grants(related) !== isNegated);
    const holding = new Set(held.map(({ related }) => related));
    const { space, rules } = this.#view;
    const results = rules.map(async (filter) => matchRow(row, { space, filter, holding }, this.#scope.judge));
    this.#view.setResults(row, await Promise.all(results));
  }

  #lifetimesIn(space: Space): IdLifetimes {
    const lifetimes = this.#lifetimes.get(space) ?? new IdLifetimes(space, this.#findLogs(space));
    this.#lifetimes.set(space, lifetimes);
    return lifetimes;
  }
}

function listRelations(rule: RowFilter): readonly Relation[] {
  const relations: Relation[] = [];
  substitute(rule, (related, { isNegated }) => {
    relations.push({ related, isNegated });
    return everyRow;
  });
  return relations;
}
