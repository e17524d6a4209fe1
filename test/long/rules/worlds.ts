import { SeededRandom } from '../../../tools/testkit/random.js';

/* A declaration with every kind of rule, and rows for it. For the token of ann, odd ids are visible, and even ones hidden. */

const own = { claim: 'sub' };
const id = { name: 'id', type: 'unsigned' };
const inOwnTeam = { team: { members: { login: own } } };
const orAll = (...rules: readonly object[]) => ({ or: [{ permission: 'rows:all' }, ...rules] });

export const spaces = {
  teams: {
    read: orAll({ is_open: { eq: true } }, { members: { login: own } }),
    write: true,
    fields: [id, { name: 'title', type: 'string' }, { name: 'is_open', type: 'boolean' }],
  },
  members: {
    read: orAll({ login: own }, inOwnTeam),
    write: inOwnTeam,
    fields: [
      id,
      { name: 'login', type: 'string', index: true },
      { name: 'team_id', type: 'unsigned', is_nullable: true, references: 'teams' },
      { name: 'score', type: 'unsigned', index: true },
      {
        name: 'secret',
        type: 'unsigned',
        is_nullable: true,
        read: orAll({ login: own }),
        write: { login: own },
      },
    ],
  },
  notes: {
    read: orAll({ is_public: { eq: true } }, { owner: own }),
    write: { owner: own },
    fields: [
      id,
      { name: 'title', type: 'string', index: true },
      { name: 'owner', type: 'string', index: true, default: own },
      { name: 'is_public', type: 'boolean' },
      { name: 'member_id', type: 'unsigned', is_nullable: true, references: 'members' },
    ],
  },
};

export const operations = `
import { mutation, query, t } from 'employee-gateway';
export const summary = query({ args: { id: t.id }, returns: t.json, permission: [] }, async ({ id }, db) => [
  await db.members.get(id),
  await db.members.find({ orderBy: 'score', first: 5 }),
  await db.notes.count({ member: { score: { gt: 1 } } }),
]);
export const rename = mutation(
  { args: { id: t.id }, returns: t.row('notes'), writes: ['notes'], permission: [] },
  ({ id }, db) => db.notes.update(id, { title: 'n2' }),
  ({ notes }) => notes[0],
);`;

export interface Random {
  readonly pick: <T>(items: readonly T[]) => T;
  readonly id: () => number;
  readonly score: () => number;
}

const ids = Array.from({ length: 12 }, (_, at) => at + 1);

export function randomOf(seed: number): Random {
  const numbers = new SeededRandom(seed);
  const pick = <T>(items: readonly T[]): T => {
    const item = items[numbers.between(0, items.length - 1)];
    if (item === undefined) throw new Error('There is nothing to pick');
    return item;
  };
  return { pick, id: () => pick(ids), score: () => pick([0, 1, 2, 3, 4]) };
}

export type Rows = Record<keyof typeof spaces, readonly (readonly unknown[])[]>;

/** The teams 1 and 3 have ann, and the others with an odd id are open. `hidden` draws the secrets of other members. */
export function visibleRows({ pick, id: anyId, score }: Random, hidden: Random): Rows {
  const odd = ids.filter((each) => each % 2 === 1);
  const noteOf = (key: number, owner: string) => [
    key,
    `n${score()}`,
    owner,
    owner !== 'ann' || pick([true, false]),
    pick([anyId(), null]),
  ];
  return {
    teams: odd.map((key) => [key, `t${score()}`, key > 3]),
    members: odd.map((key) =>
      key <= 3
        ? [key, 'ann', key, score(), score()]
        : [key, pick(['bob', 'cid']), pick([1, 3]), score(), hidden.score()],
    ),
    notes: odd.map((key) => noteOf(key, pick(['ann', 'ann', 'bob']))),
  };
}

/** Some of the even ids. Visible rows also refer to those that are left out. */
export function hiddenRows({ pick, id: anyId, score }: Random): Rows {
  const some = () => ids.filter((each) => each % 2 === 0 && pick([true, true, false]));
  return {
    teams: some().map((key) => [key, `t${score()}`, false]),
    members: some().map((key) => [key, pick(['bob', 'cid']), pick([2, 4, 5, 7, null]), score(), score()]),
    notes: some().map((key) => [key, `n${score()}`, pick(['bob', 'cid']), false, pick([anyId(), null])]),
  };
}
