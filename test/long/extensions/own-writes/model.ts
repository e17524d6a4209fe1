import { asObject } from '../../../../src/base/json.js';
import type { Id, PlainRow, Table, Values } from './scripts.js';

/* Two spaces, and a model of them in which each write takes effect at once. */

const key = { name: 'id', type: 'unsigned' };
const defaultScore = 5;

export const modelSpaces = {
  teams: {
    fields: [
      key,
      { name: 'name', type: 'string', unique: true, collation: 'unicode_ci' },
      { name: 'is_open', type: 'boolean', default: true },
    ],
  },
  members: {
    read: { team: { is_open: { eq: true } } },
    write: true,
    fields: [
      key,
      { name: 'name', type: 'string', unique: true },
      { name: 'score', type: 'integer', default: defaultScore, index: true },
      { name: 'team_id', type: 'unsigned', references: 'teams', on_remove: 'cascade' },
      {
        name: 'mentor_id',
        type: 'unsigned',
        references: 'members',
        is_nullable: true,
        on_remove: 'set_null',
        inverse: 'pupils',
      },
      { name: 'changed_at', type: 'datetime', default: 'now', on_update: 'now' },
    ],
  },
};

export type ModelSpace = keyof typeof modelSpaces;
export type State = Record<ModelSpace, Map<Id, PlainRow>> & { lastId: number };

export const createState = (): State => ({ teams: new Map(), members: new Map(), lastId: 0 });

/** Its message is the code of the error. */
export class Refusal extends Error {}

const defaults = { teams: { isOpen: true }, members: { score: defaultScore, mentorId: null } };
const codePrefixes = { teams: 'TEAM', members: 'MEMBER' };

export class ModelTable implements Table {
  readonly #state: State;
  readonly #space: ModelSpace;
  readonly #rows: Map<Id, PlainRow>;

  constructor(state: State, space: ModelSpace) {
    this.#state = state;
    this.#space = space;
    this.#rows = state[space];
  }

  async get(id: Id) {
    return this.#select({ id: { eq: id } })[0] ?? null;
  }

  /** Sorts by `orderBy`, and then by name. */
  async find({ filter, orderBy, offset = 0, first = Infinity }: Values = {}) {
    const byName = this.#select(filter).toSorted((a, b) =>
      String(a['name']).localeCompare(String(b['name'])),
    );
    const sorted =
      orderBy === 'score' ? byName.toSorted((a, b) => Number(a['score']) - Number(b['score'])) : byName;
    return sorted.slice(Number(offset), Number(offset) + Number(first));
  }

  async count(filter?: Values) {
    return this.#select(filter).length;
  }

  /** Groups by score. */
  async groups({ filter }: Values) {
    const scores = this.#select(filter).map(({ score }) => Number(score));
    const distinctScores = [...new Set(scores)].toSorted((a, b) => a - b);
    return distinctScores.map((score) => ({
      by: { score },
      count: scores.filter((each) => each === score).length,
    }));
  }

  add({ members = [], ...values }: Values) {
    this.#state.lastId += 1;
    const id = this.#state.lastId;
    this.#store({ ...defaults[this.#space], ...values, id });
    for (const member of [members].flat())
      void new ModelTable(this.#state, 'members').add({ ...asObject(member), teamId: id });
    return Promise.resolve(id);
  }

  /** Finds the row by name. Only upserts get names in upper case. */
  upsert(given: Values): Promise<Id> {
    const values = { ...given, name: String(given['name']).toLowerCase() };
    const [row] = this.#select({ name: { eq: values['name'] } });
    if (row === undefined) return this.add(values);
    this.#store({ ...row, ...values });
    return Promise.resolve(row.id);
  }

  update(id: Id, changes: Values, { increment }: Values = {}) {
    const row = this.#require(id);
    const { mentorId } = changes;
    if (mentorId !== undefined && mentorId !== row['mentorId']) this.#require(mentorId);
    const sums = Object.entries(asObject(increment)).map(([name, amount]) => [
      name,
      Number(row[name]) + Number(amount),
    ]);
    this.#store({ ...row, ...changes, ...Object.fromEntries(sums) });
    return Promise.resolve();
  }

  remove(id: Id) {
    this.#rows.delete(this.#require(id).id);
    const { members } = this.#state;
    for (const member of members.values()) if (member['teamId'] === id) members.delete(member.id);
    for (const member of members.values())
      if (!members.has(Number(member['mentorId']))) members.set(member.id, { ...member, mentorId: null });
    return Promise.resolve();
  }

  #findTeam({ teamId }: Values): Values {
    return this.#state.teams.get(Number(teamId)) ?? {};
  }

  #isVisible(row: PlainRow): boolean {
    return this.#space === 'teams' || this.#findTeam(row)['isOpen'] === true;
  }

  #matches(row: Values, filter: unknown): boolean {
    return Object.entries(asObject(filter)).every(([name, condition]) => {
      if (name === 'team') return this.#matches(this.#findTeam(row), condition);
      const { eq, gte } = asObject(condition);
      return gte === undefined ? row[name] === eq : Number(row[name]) >= Number(gte);
    });
  }

  #select(filter: unknown): PlainRow[] {
    return [...this.#rows.values()].filter((row) => this.#isVisible(row) && this.#matches(row, filter));
  }

  #require(id: unknown): PlainRow {
    return this.#select({ id: { eq: id } })[0] ?? this.#refuse('NOT_FOUND');
  }

  #store(row: PlainRow): void {
    if (!this.#isVisible(row)) this.#refuse('FORBIDDEN');
    const isDuplicate = [...this.#rows.values()].some(
      ({ id, name }) => name === row['name'] && id !== row.id,
    );
    if (isDuplicate) this.#refuse('EXISTS');
    this.#rows.set(row.id, row);
  }

  #refuse(reason: string): never {
    throw new Refusal(`${codePrefixes[this.#space]}_${reason}`);
  }
}
