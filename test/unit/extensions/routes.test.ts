import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import * as fc from 'fast-check';
import { expect, onTestFinished, test } from 'vitest';
import { loadProject, type ProjectConfig } from '../../../src/extensions/load.js';
import { matchSegments, splitPath, toPathShape } from '../../../src/extensions/routes/paths.js';
import { encodeStoredResponse, parseStoredResponse } from '../../../src/extensions/routes/responses.js';
import { spaces } from '../../support/spaces.js';

/** Loads a file that has one route for each declaration: `r0` in line 2, `r1` in line 3. */
function loadRoutes(declarations: readonly string[], project: Partial<ProjectConfig> = {}) {
  const folder = mkdtempSync(join(tmpdir(), 'routes-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  mkdirSync(join(folder, 'operations'));
  const lines = declarations.map((text, index) => `export const r${index} = route({ ${text} }, () => {});`);
  writeFileSync(
    join(folder, 'operations/a.ts'),
    ["import { route } from 'employee-gateway';", ...lines].join('\n'),
  );
  return loadProject({ path: join(folder, 'config.yaml'), spaces, ...project });
}

const expectProblem = (loading: Promise<unknown>, text: string) =>
  expect(loading).rejects.toMatchObject({ problems: [expect.stringContaining(text)] });

test.each([
  [`method: 'TRACE', path: '/a'`, 'operations/a.ts:2: r0.method.0: must be one of GET, HEAD'],
  [`method: [], path: '/a'`, 'r0.method: must not be empty'],
  [`method: 'GET', path: 'a'`, 'must begin with a slash'],
  [`method: 'GET', path: '/routes/a'`, 'must not begin with /routes'],
  [`method: 'GET', path: '/a/*'`, 'has the segment *'],
  [`method: 'GET', path: '/a/..'`, 'has the segment ..'],
  [`method: 'GET', path: '/:id.pdf'`, 'has the segment :id.pdf'],
  [`method: 'GET', path: '/:id/:id'`, 'has :id twice'],
  [`method: 'GET', path: '/a', writes: ['employees']`, 'GET and HEAD cannot write'],
  [`method: 'GET', path: '/a', isolation: 'none'`, 'is only for methods that can write'],
  [`method: 'GET', path: '/a', public: 'false'`, 'must be true or false'],
  [`method: 'GET', path: '/a', public: true, permission: 'employees:read'`, 'reads no token'],
  [`method: 'GET', path: '/a', rows: 'all'`, "is required with rows: 'all'"],
  [`method: 'GET', path: '/a', permission: 'refunds:grant'`, 'grant it under access'],
  [`method: 'POST', path: '/a', callerHeaders: ['api key']`, 'must be the name of a header'],
  [`method: 'GET', path: '/a', timeout: 1`, 'timeout'],
])('a route with %s is refused', (declaration, text) => expectProblem(loadRoutes([declaration]), text));

test('two routes for the same requests are refused', () =>
  expectProblem(
    loadRoutes([`method: 'GET', path: '/a/:id'`, `method: ['POST', 'HEAD'], path: '/a/:key/'`]),
    'r1: HEAD /a/:key/ is also served by r0 of operations/a.ts:2',
  ));

test('in select-only mode, a route cannot write', () =>
  expectProblem(
    loadRoutes([`method: 'POST', path: '/a', writes: ['employees']`], { isSelectOnly: true }),
    'needs the role roles.records',
  ));

test('a custom permission can be required by a route alone', async () => {
  const access = { visitors: null, users: ['refunds:grant'], roles: new Map() };
  const { routes } = await loadRoutes([`method: 'POST', path: '/a', permission: 'refunds:grant'`], {
    access,
  });
  expect(routes).toMatchObject([{ permissions: ['refunds:grant'] }]);
});

test('a route has the default permissions and the default isolation of a mutation', async () => {
  const declaration = `method: 'POST', path: '/a', writes: ['employees']`;
  const { routes } = await loadRoutes([declaration], { isolation: 'serializable' });
  const permissions = expect.arrayContaining(['employees:write', 'employees:read']);
  expect(routes).toMatchObject([{ permissions, isolation: 'serializable' }]);
});

test('two paths have the same shape if and only if they match the same requests', async () => {
  const paths = fc
    .array(fc.constantFrom('a', 'b', ':'), { maxLength: 2 })
    .map((segments) => `/${segments.map((text, index) => (text === ':' ? `:p${index}` : text)).join('/')}`);
  const values = ['a', 'b', 'c'];
  const requests = [[], ...values.flatMap((first) => [[first], ...values.map((second) => [first, second])])];
  const listMatched = (path: string) => requests.filter((request) => matchSegments(splitPath(path), request));

  const property = fc.property(paths, paths, (one, other) => {
    const matchSameRequests = JSON.stringify(listMatched(one)) === JSON.stringify(listMatched(other));
    expect(toPathShape(one) === toPathShape(other)).toBe(matchSameRequests);
  });
  await fc.assert(property, { seed: Number(process.env['SEED'] ?? 1) });
});

const maxStoredBytes = 16 * 1024;

function replay(status: number, body: Buffer, headers: [string, string][] = []) {
  return parseStoredResponse(
    encodeStoredResponse({ status, headers, body, isReplayed: false }, { runId: 'run' }),
  );
}

test('a retry gets a response of up to 16 KiB, including its headers', () => {
  const body = Buffer.alloc(maxStoredBytes - 2, 255);
  expect(replay(200, body, [['a', 'b']]).body.equals(body)).toBe(true);
  expect(() => replay(200, body, [['a', 'bc']])).toThrow('Its response was not stored');
});

test.each([
  { status: 200, applied: true },
  { status: 303, applied: true },
  { status: 399, applied: true },
  { status: 400, applied: false },
])('the retry of a larger response with the status $status is told applied: $applied', (details) => {
  expect(() => replay(details.status, Buffer.alloc(maxStoredBytes + 1))).toThrow(
    expect.objectContaining({ code: 'RESULT_ERASED', details }),
  );
});
