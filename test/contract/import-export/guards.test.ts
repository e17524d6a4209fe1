import { describe, expect, test } from 'vitest';
import { UnauthenticatedError } from '../../../src/auth/errors.js';
import type { Authenticator } from '../../../src/auth/identity.js';
import { withoutPermissions, withPermissions } from '../../support/fakes/identities.js';
import { FakeRecords } from '../../support/fakes/fake-records.js';
import { ManualClock } from '../../support/fakes/manual-clock.js';
import { declare, permissions } from '../../support/spaces.js';
import { startGateway, type GatewayUnderTest } from '../http/gateway-under-test.js';

interface Request {
  readonly file?: string;
  readonly method?: string;
  readonly headers?: Readonly<Record<string, string>>;
  readonly body?: string;
}

/** Resolves to the status, and the code of the error. */
async function send({ url }: GatewayUnderTest, route: string, request: Request = {}): Promise<string> {
  // The simulated nodes cannot write an import.
  const { file = `employees.csv${route === 'import' ? '?dry-run' : ''}` } = request;
  const { method = route === 'export' ? 'GET' : 'POST', headers } = request;
  const { body = 'name,position,salary\nAnn,Clerk,1\n' } = request;
  const response = await fetch(`${url}/${route}/${file}`, {
    method,
    headers: { ...(method === 'POST' && { 'content-type': 'text/csv' }), ...headers },
    ...(method === 'POST' && { body }),
  });
  const text = await response.text();
  return response.ok ? '200' : `${response.status} ${JSON.parse(text).errors?.[0].extensions.code}`;
}

const withToken: Authenticator = {
  identify(credentials) {
    if (credentials.authorization !== 'Bearer valid') throw new UnauthenticatedError('Send a token');
    return withPermissions(...permissions).identify(credentials);
  },
};

describe.each([
  ['export', 'employees:read'],
  ['import', 'employees:write'],
])('/%s', (route, permission) => {
  test('takes a token in the header, and none in the URL', async () => {
    await using gateway = await startGateway({ authenticator: withToken });
    const [headers, file] = [{ authorization: 'Bearer valid' }, 'employees.csv?access_token=valid'];
    expect(await send(gateway, route, { file })).toBe('401 UNAUTHENTICATED');
    expect(await send(gateway, route, { file, headers })).toBe('400 BAD_REQUEST');
    expect(gateway.replicaSet.calls).toEqual([]);
    expect(await send(gateway, route, { headers })).toBe('200');
  });

  test(`needs ${permission}`, async () => {
    await using gateway = await startGateway({ authenticator: withoutPermissions(permission) });
    expect(await send(gateway, route)).toBe('403 FORBIDDEN');
  });

  test('is refused for pages of other origins, unless CORS_ORIGINS has them', async () => {
    await using gateway = await startGateway({ settings: { corsOrigins: ['https://app.example'] } });
    for (const headers of [{ origin: 'https://other.example' }, { 'sec-fetch-site': 'cross-site' }])
      expect(await send(gateway, route, { headers })).toBe('403 FORBIDDEN');
    expect(await send(gateway, route, { headers: { origin: 'https://app.example' } })).toBe('200');
  });

  test.each([
    ['enforce', '403 DOCUMENT_NOT_TRUSTED'],
    ['log', '200'],
  ] as const)('under TRUSTED_DOCUMENTS=%s gets %s', async (mode, outcome) => {
    await using gateway = await startGateway({ settings: { trustedManifest: { mode, texts: new Map() } } });
    expect(await send(gateway, route)).toBe(outcome);
  });

  test('has the rate limit of /graphql', async () => {
    await using gateway = await startGateway({ clock: new ManualClock(), settings: { rateLimit: 1 } });
    await gateway.post('{ __typename }');
    expect(await send(gateway, route)).toBe('429 RATE_LIMITED');
  });

  test('refuses other spaces, formats, methods and parameters', async () => {
    await using gateway = await startGateway();
    for (const file of ['_user.csv', 'employees.ods', 'employees', 'employees.undefined'])
      expect(await send(gateway, route, { file })).toBe('404 NOT_FOUND');
    expect(await send(gateway, route, { method: 'DELETE' })).toBe('405 METHOD_NOT_ALLOWED');
    for (const search of ['colums=id', 'decimal=point&decimal=comma', 'decimal=%FF'])
      expect(await send(gateway, route, { file: `employees.csv?${search}` })).toBe('400 BAD_REQUEST');
  });
});

test.each([
  ['employees.csv', 'text/csv', 422],
  ['employees.sql', 'text/csv', 404],
  ['employees.csv', 'application/sql', 415],
])('SQL that is posted to %s as %s gets the advice to export CSV', async (file, type, status) => {
  await using gateway = await startGateway();
  const response = await fetch(`${gateway.url}/import/${file}`, {
    method: 'POST',
    headers: { 'content-type': type },
    body: 'INSERT INTO employees VALUES (1);\n',
  });
  expect(response.status).toBe(status);
  expect(await response.text()).toContain('export each table as CSV');
});

test('an import takes no content type that a form can send', async () => {
  await using gateway = await startGateway();
  for (const type of ['text/plain', 'application/x-www-form-urlencoded', 'multipart/form-data; boundary=x'])
    expect(await send(gateway, 'import', { file: 'employees.csv', headers: { 'content-type': type } })).toBe(
      '415 UNSUPPORTED_MEDIA_TYPE',
    );
  expect(gateway.replicaSet.writes).toEqual([]);
});

test.each([
  ['read_only', { existing: true, read_only: true }, false],
  ['mutations: false', { mutations: false }, false],
  ['nodes without the role', {}, true],
])('with %s, a space can be exported but not imported', async (_, keys, isReadOnly) => {
  const fields = [
    { name: 'id', type: 'unsigned' },
    { name: 'text', type: 'string' },
  ];
  const spaces = declare({ short_notes: { ...keys, fields } });
  await using gateway = await startGateway({
    spaces,
    rows: new FakeRecords(spaces),
    settings: { isReadOnly },
  });
  for (const file of ['short_notes.csv', 'shortNotes.csv']) {
    expect(await send(gateway, 'export', { file })).toBe('200');
    expect(await send(gateway, 'import', { file, body: 'id,text\n1,a\n' })).toMatch(/^40[03] /);
  }
  expect(gateway.replicaSet.writes).toEqual([]);
});
