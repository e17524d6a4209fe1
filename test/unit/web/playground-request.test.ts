import { execFileSync } from 'node:child_process';
import { expect, test } from 'vitest';
import { formatCurl, parseRequest } from '../../../web/playground/request.js';

const tab = { endpoint: 'http://127.0.0.1:4000/graphql', query: '{ a }' };

test.each(['Authorization: Bearer x', '["a"]', 'null', '{"a b": "c"}', '{"a": "Я"}', '{"a": {"b": "c"}}'])(
  'the headers %s are refused, not dropped',
  (headers) => expect(() => parseRequest({ ...tab, headers }, {})).toThrow('HTTP headers must be JSON'),
);

test.each(['id: 1', '{ id: 1 }', '[1]'])('the variables %s are refused, not dropped', (variables) => {
  expect(() => parseRequest({ ...tab, variables }, {})).toThrow('Query variables must be JSON');
});

test.each([
  ['{ a(text: "@live") }', {}, 'once'],
  ['query @live { a }', {}, 'live'],
  ['fragment F on T { a } subscription { ...F }', {}, 'events'],
  ['query A { a } subscription B { b }', { operationName: 'B' }, 'events'],
  ['query A { a } query B @live { b }', { position: 20 }, 'live'],
])('%s with %j has the delivery %s', (query, choice, delivery) => {
  expect(parseRequest({ ...tab, query }, choice).delivery).toBe(delivery);
});

test.each(["O'Brien", '$HOME `id` \\ "!'])('a shell passes %s to curl unchanged', (name) => {
  const json = JSON.stringify({ name });
  const request = parseRequest({ ...tab, variables: json, headers: json }, {});
  const script = String.raw`curl() { printf '%s\n' "$@"; }; ${formatCurl(request)}`;
  const words = execFileSync('sh', ['-c', script], { encoding: 'utf8' }).split('\n');
  expect(words).toContain(`name: ${name}`);
  expect(words).toContain(JSON.stringify(request.body));
});

test('the curl command of a subscription asks for an event stream', () => {
  const request = parseRequest({ ...tab, query: 'subscription { a }' }, {});
  expect(formatCurl(request)).toContain("-N -H 'accept: text/event-stream'");
});
