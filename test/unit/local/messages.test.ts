import { expect, test } from 'vitest';
import {
  describeDeclarationProblems,
  renderStartupSummary,
  type StartupSummary,
} from '../../../src/local/messages.js';
import type { NodeView } from '../../../src/replicaset/view.js';
import { paintWithoutColors } from '../../../src/base/terminal.js';

const node = (name: string, port: number): NodeView => ({
  name,
  uri: `127.0.0.1:${port}`,
  reach: 'unknown',
  status: null,
  problem: null,
  lastSeenAt: null,
  clocksAhead: null,
});

const summary: StartupSummary = {
  url: 'http://127.0.0.1:4000',
  views: [
    {
      shard: null,
      state: 'led',
      term: 3,
      leader: 'paris',
      previousLeader: null,
      quorum: 2,
      nodes: [node('paris', 3301), node('marseille', 3302)],
      observedAt: new Date(0),
    },
  ],
  pids: new Map([['paris', 11]]),
  tarantool: { path: '/usr/bin/tarantool', version: '2.6.0', engine: 'tarantool2' },
  dataDir: '/srv/.data',
  seconds: 1.234,
};

test('the summary of a start has the URLs, the nodes and the leader', () => {
  expect(renderStartupSummary(summary, paintWithoutColors)).toBe(`Ready after 1.2 s

  Console     http://127.0.0.1:4000/
  GraphiQL    http://127.0.0.1:4000/graphiql
  Playground  http://127.0.0.1:4000/playground
  GraphQL     http://127.0.0.1:4000/graphql
  WebSocket   ws://127.0.0.1:4000/graphql
  Readiness   http://127.0.0.1:4000/readyz
  Nodes       paris      127.0.0.1:3301  leader    process 11
              marseille  127.0.0.1:3302  starting  not running
  Leader      paris, term 3
  Tarantool   2.6.0 (/usr/bin/tarantool), for development only: use Tarantool 3 in production
  Data        /srv/.data

Ctrl-C stops everything; the data stays in /srv/.data`);
});

test('the summary has the URL of the metrics, if they are served', () => {
  const metricsAddress = { host: '::1', port: 9464 };
  const text = renderStartupSummary({ ...summary, metricsAddress }, paintWithoutColors);
  expect(text).toContain('  Metrics     http://[::1]:9464/metrics\n');
});

test('the summary without a gateway has no URLs', () => {
  const tarantool = { path: '/opt/tarantool', version: '3.3.0', engine: 'tarantool3' } as const;
  const text = renderStartupSummary({ ...summary, url: null, tarantool }, paintWithoutColors);
  expect(text).toMatch(/^Ready after 1\.2 s\n\n {2}Nodes/);
  expect(text).toMatch(/Tarantool {2}3\.3\.0 \(\/opt\/tarantool\)$/m);
});

test('problems of declared spaces are printed with what to do', () => {
  const message = 'title is unique, but rows 7 and 9 have equal values';
  const problem = { space: 'rooms', path: 'spaces.rooms.fields[1]', message };
  expect(describeDeclarationProblems([problem], '/srv/config.yaml'))
    .toBe(`The spaces in /srv/config.yaml have problems. Everything else works.
  - spaces.rooms.fields[1]: title is unique, but rows 7 and 9 have equal values
Change the declaration, or correct any rows that are named: the leader then continues by itself`);
  expect(describeDeclarationProblems([], '/srv/config.yaml')).toBe(
    'The spaces in /srv/config.yaml have no problems any more',
  );
});

test('the summary of a start names the settings for pages that are off, in place of their URLs', () => {
  const withoutPages = renderStartupSummary({ ...summary, pages: [] }, paintWithoutColors);
  expect(withoutPages).toContain('set WEB_UIS=on and INTROSPECTION=on');
  expect(withoutPages).not.toMatch(/4000\/(graphiql|playground|\n)/);
  expect(renderStartupSummary({ ...summary, pages: ['console'] }, paintWithoutColors)).toMatch(
    /Console +http.*\n +GraphiQL +off: add graphiql to WEB_UIS/,
  );
});
