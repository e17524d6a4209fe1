import { SeededRandom } from '../../../../tools/testkit/random.js';
import type { ModelSpace } from './model.js';
import type { Id, PlainRow, Table, Values } from './scripts.js';

type Action = () => unknown;
type Tables = Readonly<Record<ModelSpace, Table>>;

/** Random reads and writes, which depend on what the earlier ones have returned. */
export class Program {
  readonly #random: SeededRandom;
  readonly #db: Tables;
  readonly #knownIds: Record<ModelSpace, Id[]> = { teams: [], members: [] };
  readonly #usedNames: string[] = [];

  constructor(seed: number, db: Tables) {
    this.#random = new SeededRandom(seed);
    this.#db = db;
  }

  /** Resolves to all that the program has seen. */
  async run(): Promise<readonly unknown[]> {
    const seen: unknown[] = [
      await this.#find('teams', {
        filter: { isOpen: { eq: true } },
        offset: this.#random.between(0, 2),
        first: 2,
      }),
    ];
    if (this.#random.next() < 0.2) seen.push(await this.#openDryRun());
    for (let left = this.#random.between(2, 16); left > 0; left -= 1) {
      const action = this.#random.pick([
        ...this.#listReads(),
        ...this.#listTeamActions(),
        ...this.#listMemberActions(),
      ]);
      seen.push((await action()) ?? null);
    }
    return seen;
  }

  async readAll(): Promise<readonly unknown[]> {
    return [await this.#find('teams', {}), await this.#find('members', {})];
  }

  /** Replays so many steps that Tarantool 3 serves the rest of the program from a dry run that stays open. */
  async #openDryRun(): Promise<readonly number[]> {
    const name = this.#drawName();
    for (let step = 0; step < 16; step += 1) await this.#upsertTeam(name);
    const counts = [];
    for (let read = 0; read < 5; read += 1) counts.push(await this.#db.teams.count());
    return counts;
  }

  #upsertTeam(name: string): Promise<unknown> {
    this.#usedNames.push(name);
    const spelling = this.#random.pick([name, name.toUpperCase()]);
    return this.#maybeAwait('teams', this.#db.teams.upsert({ name: spelling, isOpen: true }, { by: 'name' }));
  }

  #pickUsedName(): string {
    return this.#random.pick([this.#drawName(), ...this.#usedNames.slice(-3)]);
  }

  #listReads(): [Action, ...Action[]] {
    const { teams, members } = this.#db;
    const filter = this.#random.pick<Values>([
      {},
      { score: { gte: 5 } },
      { score: { eq: 5 } },
      { name: { eq: this.#drawName() } },
      { team: { name: { eq: this.#drawName() } } },
    ]);
    return [
      () => this.#find('members', { filter }),
      () =>
        this.#find('members', { filter, orderBy: 'score', thenBy: [{ field: 'name' }], offset: 1, first: 3 }),
      () => members.count(filter),
      () => this.#find('teams', { filter: { name: { eq: this.#pickUsedName() } } }),
      () => teams.count({ id: { eq: this.#pickId('teams') ?? 1e9 }, isOpen: { eq: true } }),
      async () => (await members.groups({ filter, by: ['score'] })).map(({ by, count }) => [by, count]),
      () =>
        Promise.all(this.#knownIds.members.map((id) => members.get(id))).then((rows) =>
          rows.map((row) => this.#show('members', row)),
        ),
    ];
  }

  #listTeamActions(): Action[] {
    const { teams, members } = this.#db;
    const name = this.#drawName();
    const upsert = () => this.#upsertTeam(this.#pickUsedName());
    const teamId = this.#pickId('teams');
    if (teamId === undefined) return [upsert];
    return [
      upsert,
      upsert,
      () => teams.update(teamId, { name }),
      () => this.#maybeAwait('teams', teams.add({ name, members: [{ name }] })),
      () => this.#maybeAwait('members', members.add({ name, teamId })),
      () =>
        this.#maybeAwait(
          'members',
          members.upsert({ name: this.#pickUsedName(), teamId, score: 3 }, { by: 'name' }),
        ),
      async () => this.#show('teams', await teams.get(teamId)),
      () => teams.update(teamId, { isOpen: this.#random.next() < 0.8 }),
      () => teams.remove(teamId),
    ];
  }

  #listMemberActions(): Action[] {
    const { members } = this.#db;
    const id = this.#pickId('members');
    if (id === undefined) return [];
    return [
      async () => this.#show('members', await members.get(id)),
      () => members.update(id, {}, { increment: { score: this.#random.pick([-1, 2]) } }),
      () => members.update(id, { name: this.#drawName() }),
      () => members.update(id, { mentorId: this.#pickId('members') }),
      () => members.update(id, { teamId: this.#pickId('teams') }),
      () => members.remove(id),
    ];
  }

  #drawName(): string {
    return `n${this.#random.between(10, 49)}`;
  }

  /** Prefers recent rows, so that reads meet writes. */
  #pickId(space: ModelSpace): Id | undefined {
    const recentIds = this.#knownIds[space].slice(-3);
    return recentIds[this.#random.between(0, recentIds.length - 1)];
  }

  async #maybeAwait(space: ModelSpace, id: Promise<Id>): Promise<number | null> {
    return this.#random.next() < 0.6 ? this.#learn(space, await id) : null;
  }

  async #find(space: ModelSpace, options: Values): Promise<unknown> {
    const rows = await this.#db[space].find({ orderBy: 'name', ...options });
    return rows.map((row) => this.#show(space, row));
  }

  /** The model generates other ids than the leader, so an id is shown as the position at which the program has first seen it. */
  #learn(space: ModelSpace, id: unknown): number | null {
    if (typeof id !== 'number') return null;
    const ids = this.#knownIds[space];
    if (!ids.includes(id)) ids.push(id);
    return ids.indexOf(id);
  }

  #show(space: ModelSpace, row: PlainRow | null): string | null {
    if (row === null) return null;
    const { id, name, score, isOpen, teamId, mentorId } = row;
    const ids = [this.#learn(space, id), this.#learn('teams', teamId), this.#learn('members', mentorId)];
    return JSON.stringify([String(name).toLowerCase(), score ?? isOpen, ...ids]);
  }
}
