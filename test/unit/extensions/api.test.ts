import { spawnSync } from 'node:child_process';
import { cpSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, expectTypeOf, onTestFinished, test } from 'vitest';
import { query, t, type Database, type Row } from '../../../src/extensions/api.js';
import { printSpaceTypes, writeSpaceTypes } from '../../../src/extensions/space-types.js';
import { packageRoot } from '../../../src/base/package-root.js';
import { exportedNames } from '../../support/exported-names.js';
import { declare, spaces } from '../../support/spaces.js';

const read = (path: string): string => readFileSync(packageRoot + path, 'utf8');
const page = read('docs/own-operations.md');

test('docs/own-operations.md lists exactly the exports, and contains the example', () => {
  const [table = ''] = /^\| Export [^]*?\n\n/m.exec(page) ?? [];
  const names = table.match(/^\| `[^|]+/gm)?.flatMap((cell) => cell.match(/[\w.]+/g) ?? []);
  expect(names?.toSorted()).toEqual(exportedNames);
  expect(page).toContain(read('examples/operations/salaries.ts'));
});

test('the compiler infers arguments, and accepts the value of an enum as a result', () => {
  const returns = t.object('Rating', { level: t.enum('Level', ['LOW', 'HIGH']) });
  query({ args: { id: t.nullable(t.id) }, returns }, async ({ id }) => {
    expectTypeOf(id).toEqualTypeOf<number | null>();
    return { level: 'LOW' };
  });
});

test('the generated types give the compiler the fields of the spaces', async () => {
  await expect(printSpaceTypes(spaces)).toMatchFileSnapshot(`${packageRoot}examples/operations/spaces.d.ts`);
  expectTypeOf<Row<'employees'>['salary']>().toEqualTypeOf<number>();
  expectTypeOf<keyof Database['employees']>().toEqualTypeOf<'get' | 'find' | 'count' | 'groups'>();
});

const checkedFile = `import { mutation, query, route, schedule, t, task, type Database, type Row } from 'employee-gateway';
declare const both: Database<'users' | 'teams'>;
declare const name: string | undefined;
export const one: Database<'users'> = both;
export const none: Database = one;
// @ts-expect-error
export const more: Database<'users' | 'teams'> = one;
// @ts-expect-error
one.teams.remove(1);
// @ts-expect-error
none.users.find({ filter: { name: { eq: name } } });
none.users.find({ filter: { ...(name != null && { name: { eq: name } }) }, first: name?.length });
export const names: Promise<string[]> = none.users.groups({ by: ['name'] }).then((all) => all.map(({ by }) => by.name));
// @ts-expect-error
none.users.groups().then(([group]) => group?.by.name);
export const years: Promise<{ by: { bornOnYear: number | null }; max: { name: string | null } }[]> =
  none.users.groups({ by: ['bornOnYear'], max: ['name'], orderBy: { count: true }, thenBy: [{ min: 'name', descending: true }] });
// @ts-expect-error
none.users.groups({ max: ['name'] }).then(([group]) => group?.min);
// @ts-expect-error
none.users.groups({ by: ['idYear'] });
export const groupBy = <Key extends keyof Row<'users'>>(key: Key): Promise<{ by: Pick<Row<'users'>, Key> }[]> => none.users.groups({ by: [key] });
one.users.add({ id: name?.length, name: '' });
one.users.update(1, { name }, { expected: { name } });
one.users.remove(1, { expected: { name } });
[1].forEach(one.users.remove);
route({ method: 'PUT', path: '/teams/:team/users/:id', writes: ['users'] }, async (request, db, _caller, params) => {
  db.users.update(Number(params.id), { name: params.team + (await request.text()) });
  // @ts-expect-error
  db.teams.remove(1);
  // @ts-expect-error
  return Response.json(params.users);
});
// @ts-expect-error
route({ method: 'GET', path: '/' }, () => 'ok');

const hire = { returns: t.id, writes: ['users'] } as const;
const rename = (db: Database<'users'>): void => db.users.update(1, { name: '' });
mutation(hire, (_args, db) => db.users.add({ name: '' }), () => 1);
mutation(hire, (_args, db) => (rename(db), db.users.add({ name: '' })));
// @ts-expect-error
mutation(hire, () => 'no id');
const wrapped = (...args: Parameters<typeof mutation>) => mutation(...args);
wrapped(hire, (_args, db) => db.users.remove(1), (written) => written.users.length);
export const countWritten = <Name extends 'users' | 'teams'>(space: Name, run: (args: {}, db: Database<Name>) => void) =>
  mutation({ returns: t.int, writes: [space] }, run, (written) => written[space].length);
// @ts-expect-error
mutation(hire, (_args, db) => db.teams.remove(1), () => 1);
// @ts-expect-error
mutation(hire, () => {}, (written) => written.teams.length);
declare const member: Row<'members'>;
export const fake: Database['users'] = { get: async (id) => ({ ...member, id }), find: async () => [member], count: async () => 1, groups: async () => [] };
export const fakeWithDerived: Pick<Database['members'], 'get'> = { get: async (id: number) => ({ ...member, id }) };
declare const fullMember: Row<'members', 'twice'>;
export const wholeFake: Database['members'] = { ...fakeWithDerived, find: async () => [fullMember], count: async () => 1, groups: async () => [] };
export const getAny = <Name extends 'users' | 'members'>(name: Name) => none[name].get(1).then((row) => row?.name);
export const getFrom = <Name extends 'users' | 'members'>(table: Database[Name]) => table.get(1);
export const getTwice = <Name extends 'members'>(name: Name) => none[name].get(1, { derived: ['twice'] }).then((row) => row?.twice);
none.users.get(1, { derived: [] });
task({ writes: ['users'], readOwnWrites: true }, (_args, db): Promise<number> => db.users.add({ name: '' }));
task({ writes: ['users'], readOwnWrites: false }, (_args, db): void => db.users.add({ name: '' }));
task(
  { args: { name: t.string }, each: { space: 'users', filter: ({ name }) => ({ name: { eq: name } }) }, writes: ['teams'] },
  ({ row, args }, db) => db.teams.update(row.id, { name: row.name + args.name }),
).enqueue(none, { name: '' });
task({ each: { space: 'members', filter: () => ({ status: { eq: 'ACTIVE' } }) } }, ({ row }) => row.status.length);
// @ts-expect-error
task({ each: { space: 'users', filter: () => ({ status: { eq: 'ACTIVE' } }) } }, () => {});
// @ts-expect-error
task({ each: { space: 'users' } }, ({ row }) => row.title);
export const twice: Promise<Row<'members', 'twice'> | null> = none.members.get(1, { derived: ['twice'] });
export const several: Promise<Row<'members'> | null>[] = [1].map(none.members.get);
none.members.find({ derived: ['twice'], orderBy: 'twice', filter: { twice: { gt: '1' } } }).then(([row]) => row?.twice?.length);
none.members.groups({ by: ['twice'], sum: ['twice'] }).then(([group]) => group?.by.twice?.length);
task({ each: { space: 'members', derived: ['twice'] } }, ({ row }) => row.twice);
export const findAny = <Name extends 'users' | 'members'>(table: Database[Name]): Promise<readonly { id: number }[]> => table.find();
export const findEither = (name: 'users' | 'members') => [none[name].find({ first: 1 }), none[name].get(1), none[name].count()];
// @ts-expect-error
export const unasked: Promise<Row<'members', 'twice'>[]> = none.members.find();
// @ts-expect-error
none.members.get(1, { derived: ['name'] });
// @ts-expect-error
none.members.find({ derived: ['name'] });
// @ts-expect-error
task({ writes: ['members'] }, (_args, db) => db.members.update(1, { twice: '2' }));
// @ts-expect-error
task({ on: { space: 'members' } }, ({ after }) => after?.twice);
task({ on: { space: 'users' } }, (_change, _db, { subject, operation }): string | null => subject ?? operation);
task({ writes: ['users'] }, (_args, db): Promise<number> => db.users.add({ name: '' }));
route({ method: 'POST', path: '/', writes: ['users'] }, (_request, db) => Response.json(db.users.add({ name: '' }) satisfies Promise<number>));

export const args = { id: t.id };
export let numeric = t.id;
numeric = t.int;
export const idName: string = t.id.name;
export const types = { ...t, person: t.object('Person', args), filter: t.filter('users') };
export const tracked = task({ args, as: 'caller', tracked: true }, () => {});
mutation({ returns: t.id, writes: [] }, (_args, db) => tracked.enqueue(db, { id: 1 }));
// @ts-expect-error
mutation({ returns: t.int, writes: [] }, (_args, db) => tracked.enqueue(db, { id: 1 }));
export const parts = { ...both, get: both.members.get, update: both.users.update, enqueue: tracked.enqueue };
export const narrow = (filter: NonNullable<typeof types.filter.values>[number]) => ({ ...filter, name: { eq: '' } });
// @ts-expect-error
query({ args: { filter: t.filter('users') }, returns: t.int }, ({ filter }, db) => db.teams.count(filter));
export const tomorrow: Temporal.PlainDate = Temporal.Now.plainDateISO().add({ days: 1 });
export const zoned: string = new Date().toTemporalInstant().toZonedDateTimeISO('UTC').toString();
export const passOn = (...given: Parameters<typeof query | typeof mutation | typeof task | typeof route | typeof schedule>) => given;
`;

test('the compiler checks the code of a project', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'types-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  mkdirSync(join(folder, 'operations'));
  const installed = join(folder, 'node_modules/employee-gateway');
  cpSync(`${packageRoot}src/extensions/api`, join(installed, 'dist/api/api'), { recursive: true });
  writeFileSync(join(installed, 'dist/api/api.ts'), read('src/extensions/api.ts'));
  writeFileSync(join(installed, 'package.json'), read('package.json'));
  writeFileSync(join(folder, 'operations/a.ts'), checkedFile);
  const fields = [
    { name: 'id', type: 'unsigned' },
    { name: 'name', type: 'string' },
    { name: 'born_on', type: 'date', is_nullable: true },
  ];
  const members = {
    fields: [
      ...fields,
      { name: 'score', type: 'integer' },
      { name: 'status', type: 'string', values: ['ACTIVE', 'LEFT'] },
    ],
    derived: { twice: { multiply: ['score', 2] } },
  };
  const declared = declare({ users: { fields }, teams: { fields }, members });
  await writeSpaceTypes({ path: join(folder, 'config.yaml'), spaces: declared });
  // With `declaration`, each exported value needs a type that the project can name.
  const args = ['-p', 'operations', '--declaration'];
  const tsc = spawnSync(`${packageRoot}node_modules/.bin/tsc`, args, { cwd: folder });
  expect([String(tsc.stdout), tsc.status]).toEqual(['', 0]);
});

test('the files of the public types export all their interfaces, so that a project can name them', () => {
  const files = readdirSync(`${packageRoot}src/extensions/api`);
  const sources = files.map((name) => read(`src/extensions/api/${name}`));
  expect(sources.flatMap((source) => source.match(/^(interface|declare const) \w+/gm) ?? [])).toEqual([]);
});
