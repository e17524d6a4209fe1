import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { evaluateInConsole } from '../../../src/local/node-console.js';
import { adopt, ask, run } from '../../support/adopted.js';
import { existing, fieldsOf, useExistingSpaces } from '../../support/existing-spaces.js';
import { RealTarantool } from '../../support/node/real-tarantool.js';
import { GatewayProcess } from '../../support/processes/gateway-process.js';

/* The fields of an existing space are matched by position, so a deleted or moved line would show the values of another field. */

const createSpaces = `
  local names = {
      users = {'id', 'password_hash', 'nickname'},
      agents = {'id', 'password_hash', 'nick-name'},
      guests = {'id', 'password_hash', 'nickname'},
      clients = {'id', 'nickname', 'password_hash'},
      twins = {'id', 'e-mail', 'e_mail'},
      tuples = {},
  }
  for name, fields in pairs(names) do
      local format, row = {}, {1, 'secret', 'ann'}
      for i, field in ipairs(fields) do
          format[i] = {field, i == 1 and 'unsigned' or 'string'}
      end
      box.schema.space.create(name, {format = format}):create_index('primary')
      box.space[name]:insert(name == 'clients' and {1, 'ann', 'secret'} or row)
  end`;
const reorderClients =
  "box.space.clients:format({{'id', 'unsigned'}, {'password_hash', 'string'}, {'nickname', 'string'}})";

describe('in select-only mode', () => {
  const login = { user: 'reader', password: 'reader-secret' };
  let folder: string;
  let environment: Record<string, string>;
  let node: RealTarantool;
  let gateway: GatewayProcess;

  beforeAll(async () => {
    folder = await mkdtemp(join(tmpdir(), 'shifted-'));
    node = await RealTarantool.start(`${createSpaces}
      box.schema.user.create('${login.user}', {password = '${login.password}'})
      box.schema.user.grant('${login.user}', 'read', 'universe')
      require('console').listen('${folder}/console')`);
    const { stdout } = await adopt([node.port], login);
    const edited = stdout
      .replace(/( {6}users:\n(?:.*\n)*?).*password_hash.*\n/, '$1')
      .replace(/( agents:\n(?:.*\n)*?).*password_hash.*\n/, '$1')
      .replace(/( guests:\n(?:.*\n)*?)(.*password_hash.*\n)(.*\n)/, '$1$3$2')
      .replace(/.*name: field2.*\n/, '');
    const path = join(folder, 'config.yaml');
    await writeFile(path, edited);
    environment = { CLUSTER_CONFIG: path, TARANTOOL_PASSWORD: login.password };
    gateway = await GatewayProcess.start(path, environment);
  });
  afterAll(async () => {
    await Promise.all([gateway?.end('SIGKILL'), node?.stop()]);
    await rm(folder, { recursive: true });
  });

  test.for([
    '{ user(id: 1) { nickname } }',
    '{ users(filter: { nickname: { eq: "secret" } }) { totalCount } }',
    '{ agent(id: 1) { nickName } }',
    '{ guest(id: 1) { nickname } }',
    '{ tuple(id: 1) { field3 } }',
  ])('%s is refused', async (query) => {
    const { errors } = await ask(gateway, query);
    expect(errors).toMatchObject([
      { message: expect.stringContaining('ask the operator'), extensions: { code: 'NOT_AVAILABLE' } },
    ]);
    await expect.poll(() => gateway.output).toContain('as fields[2]');
  });

  test('check names each of these spaces', async () => {
    const { code, output } = await run(['check'], environment);
    expect(code).toBe(1);
    const names = [...output.matchAll(/^error +schema .*spaces\.(\w+)/gm)].map(([, name]) => name);
    expect(new Set(names)).toEqual(new Set(['agents', 'guests', 'tuples', 'users']));
  });

  test('adopt gives no field the name of another', async () => {
    expect(await ask(gateway, '{ twin(id: 1) { eMail } }')).toEqual({ data: { twin: { eMail: 'ann' } } });
  });

  test('a format that its owner changes is noticed by the next read', async () => {
    const query = '{ client(id: 1) { nickname } }';
    expect(await ask(gateway, query)).toEqual({ data: { client: { nickname: 'ann' } } });
    await evaluateInConsole(reorderClients, {
      path: `${folder}/console`,
      signal: AbortSignal.timeout(10_000),
    });
    expect((await ask(gateway, query)).errors[0].message).toContain('ask the operator');
  });
});

describe('with the role', () => {
  const {
    page,
    problems,
    run: runLua,
  } = useExistingSpaces(
    {
      users: existing(fieldsOf('id:unsigned nickname:string')),
      agents: existing(fieldsOf('id:unsigned nick_name:string')),
      guests: existing(fieldsOf('id:unsigned alias:string', { alias: { renamed_from: 'nickname' } })),
      tuples: existing(fieldsOf('id:unsigned field3:string')),
      twins: existing(fieldsOf('id:unsigned e_mail_value:string e_mail:string')),
      clients: existing(fieldsOf('id:unsigned nickname:string')),
    },
    createSpaces,
  );

  const read = (space: string) => page({ space, order: 'id' });

  test.for(['users', 'agents', 'guests', 'tuples'])('%s is refused', async (space) => {
    expect(await read(space)).toMatchObject({ status: 'rejected' });
    expect((await problems()).find((text) => text.includes(space))).toContain('as fields[2]');
  });

  test('a field whose own name is similar to that of another is served', async () => {
    expect(await read('twins')).toMatchObject({ status: 'ok' });
  });

  test('a format that its owner changes is noticed by the next read', async () => {
    expect(await read('clients')).toMatchObject({ status: 'ok' });
    await runLua(reorderClients);
    expect(await read('clients')).toMatchObject({ status: 'rejected' });
  });
});
