import { expect, test } from 'vitest';
import { parseClaims } from '../../../src/auth/viewer.js';

test.each([
  ['acme', 'acme'],
  ['a=b, c', 'a=b, c'],
  ['', ''],
  ['7', 7],
  ['"7"', '7'],
  ['007', '007'],
  ['18446744073709551615', '18446744073709551615'],
  ['true', true],
  ['[1, "a"]', [1, 'a']],
])('the claim x=%s is %j', (text, value) => expect(parseClaims([`x=${text}`])).toEqual({ x: value }));

test('a repeated claim is a list', () => {
  expect(parseClaims(['team=1', 'team=2', 'team = a'])).toEqual({ team: [1, 2, 'a'] });
});

test.each([
  ['tenant', /as name=value/],
  [' =acme', /as name=value/],
  ['sub=bob', /sets the claim sub itself/],
  ['teams=[a,b]', /teams is not valid JSON/],
])('the claim %j is refused', (entry, message) => expect(() => parseClaims([entry])).toThrow(message));
