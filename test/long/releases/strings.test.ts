import { copyFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { callerOf, configWith } from '../../support/callers.js';
import { fieldsOf } from '../../support/existing-spaces.js';
import { insertRows } from '../../support/insert-rows.js';
import { GatewayProcess } from '../../support/processes/gateway-process.js';
import { useProject } from './project.js';

/* Releases of `pattern`, `lowercase` and limits of bytes. Each test continues with the rows of the previous test. */

const declare = (email: object = {}, photo: object = {}) => ({
  users: {
    fields: fieldsOf('id:unsigned email:string name:string? photo:varbinary?', {
      email: { unique: true, ...email },
      photo,
    }),
  },
});
const declareNotes = (text: object = {}) => ({
  notes: { fields: fieldsOf('id:unsigned text:string', { text: { min: 0, ...text } }) },
});
const { cluster, command, lua, plan, post, release, send } = useProject({
  ...declare(),
  ...declareNotes(),
});

const emailOf = async (id: number): Promise<unknown> =>
  (await send(`{ user(id: ${id}) { email } }`)).user.email;
const add = (id: number, email: string) =>
  `mutation { addUser(input: { id: ${id}, email: "${email}" }) { user { email } } }`;
const update = (id: number, changes: string) =>
  `mutation { updateUser(input: { id: ${id}, ${changes} }) { __typename } }`;
const withPattern = { pattern: '^[^@]+@[^@]+$' };
const withLowercase = { ...withPattern, lowercase: true };

test('plan names the rows that violate a new pattern or limit, and these rows can be corrected', async () => {
  // More rows than one page of values has.
  await insertRows(cluster(), {
    space: 'users',
    first: 1,
    last: 6_000,
    row: "{id, 'User' .. id .. '@X.org'}",
  });
  await lua(`box.space.users:insert({6001, 'secret'})`);
  await send(update(2, 'email: "hidden", photo: "aGV5IQ=="'));

  const output = await release(declare(withPattern, { max: 3 }));
  expect(output).toContain('email.pattern is violated by 2 rows (2, 6001)');
  expect(output).toContain('photo must have at most 3 bytes, which is violated by 1 row (2)');
  expect(output).not.toMatch(/secret|hidden/);

  expect(await emailOf(2)).toBe('hidden');
  await send(update(2, 'name: "Bob"'));
  await send('mutation { removeUser(input: { id: 6001 }) { __typename } }');
});

test('neither undo nor import stores a value that violates the pattern', async () => {
  const since = new Date().toISOString();
  await send(update(2, 'email: "bob@x.org"'));
  const undo = await command(`undo users --since ${since} --apply`);
  expect(undo).toEqual({ code: 1, output: expect.stringContaining('its former email no longer fits') });
  expect(await emailOf(2)).toBe('bob@x.org');

  const file = join(cluster().directory, 'users.csv');
  await writeFile(file, 'id,email\n7001,nobody\n');
  const imported = await command(`import users ${file}`);
  expect(imported).toEqual({ code: 1, output: expect.stringContaining('must match the pattern') });
});

test('rows that would be equal in lower case stop the release', async () => {
  await send(add(7002, 'USER5@x.org'));
  expect(await plan(declare(withLowercase))).toEqual({
    code: 1,
    output: expect.stringContaining('rows 5 and 7002'),
  });
  expect(await command('release')).toMatchObject({ code: 1 });
  expect(await emailOf(5)).toBe('User5@X.org');
  await send('mutation { removeUser(input: { id: 7002 }) { __typename } }');
});

test('a gateway whose lowercase is not released refuses the space, and serves the others', async () => {
  const draft = await GatewayProcess.start(
    await configWith(cluster(), { ...declare(withLowercase), ...declareNotes() }),
  );
  onTestFinished(async () => void (await draft.end('SIGKILL')));
  const caller = callerOf(draft.url);
  const query = '{ users(filter: { email: { ne: "User1@X.org" } }, first: 1) { nodes { id } } }';
  expect(await caller.codesOf(query)).toEqual(['NOT_AVAILABLE']);
  await draft.waitForOutput(/`lowercase` for email, which is not released/);
  expect(await caller.codesOf('{ notes { totalCount } }')).toEqual([]);
  expect((await send(query)).users.nodes).toEqual([{ id: '2' }]);
});

test('a release converts all rows, through a failover and beside a gateway with the former file', async () => {
  await plan(declare(withPattern, { max: 3 }));
  const formerPath = join(cluster().directory, 'former.yaml');
  await copyFile(cluster().definition.path, formerPath);
  const formerGateway = await GatewayProcess.start(formerPath);
  onTestFinished(async () => {
    await formerGateway.end('SIGKILL');
  });
  const former = callerOf(formerGateway.url);

  const { output } = await plan(declare(withLowercase));
  expect(output).toContain('email changes to lower case in 5,999 rows (1, 3, 4,');
  expect(await command('release --timeout 3')).toEqual({
    code: 1,
    output: expect.stringContaining('Not done yet: users: convert values written by older gateways'),
  });

  const leader = await cluster().waitForLeader();
  await cluster().kill(leader);
  await cluster().restart(leader);
  await cluster().waitForLeader();

  expect(await former.post(add(7003, 'Eve@X.org'))).toEqual({
    data: { addUser: { user: { email: 'eve@x.org' } } },
  });
  expect(await former.post('{ users(filter: { email: { eq: "User5@X.org" } }) { totalCount } }')).toEqual({
    data: { users: { totalCount: 1 } },
  });

  await formerGateway.end('SIGKILL');
  await release(declare(withLowercase));
  const hasCapitals = `return box.space.users:pairs():any(function(row) return row[2]:match('%u') ~= nil end)`;
  expect(await lua(hasCapitals)).toBe(false);
  expect((await post(add(7004, 'EVE@x.org'))).errors).toMatchObject([
    { extensions: { code: 'USER_EXISTS' } },
  ]);
});

test('after the key is removed, upper case is stored again; and undo does not bring it back later', async () => {
  await release(declare());
  await send(update(1, 'email: "Ann@X.org"'));
  expect(await emailOf(1)).toBe('Ann@X.org');

  const since = new Date().toISOString();
  await send('mutation { removeUser(input: { id: 1 }) { __typename } }');
  await release(declare({ lowercase: true }));
  expect(await command(`undo users --since ${since} --apply`)).toEqual({
    code: 1,
    output: expect.stringContaining('it must be in lower case'),
  });
});

test('a release of only an empty default reaches gateways and backups', async () => {
  await release(declareNotes({ default: '' }));
  expect(await send('mutation { addNote(input: { id: 1 }) { note { text } } }')).toEqual({
    addNote: { note: { text: '' } },
  });
  // Backups have the stored declaration, and it serves this gateway during the next release.
  const readStoredDefault = `local current = require('records.releases.stored').find_current()
    return require('records.releases.storage').read_source(current).spaces.notes.fields[2].default`;
  expect(await lua(readStoredDefault)).toBe('');
});
