import { expect, test } from 'vitest';
import { createFetch } from '../../../src/client/client.js';
import { identifyUser } from '../../../src/client/users.js';

/* The client module leaves the global `JSON.parse` of an application alone, which misreads these keys in some versions of V8. */

test('a mutation is sent with its own escaped keys, and not with similar keys of an earlier mutation', async () => {
  const bodies: string[] = [];
  const fetch = createFetch({
    async fetch(input, init) {
      bodies.push(await new Request(input, init).text());
      return Response.json({ data: {} });
    },
  });
  for (const key of [String.raw`gr\\u0`, String.raw`gr\u00f6\u00dfe`]) {
    const body = `{"query":"mutation { add }","variables":{"sentColor":1,"${key}":1}}`;
    const headers = { 'content-type': 'application/json' };
    await fetch('http://127.0.0.1/graphql', { method: 'POST', headers, body });
  }
  expect(bodies[1]).toContain('{"sentColor":1,"größe":1}');
});

const toToken = (claims: string): string => `e30.${Buffer.from(claims).toString('base64url')}.`;

test('a claim with an escaped name identifies the user', () => {
  const users = [String.raw`a\\/`, String.raw`a\/b`].map((name) =>
    identifyUser(toToken(`{"claimBefore":1,"${name}":"Moon"}`), ['a/b']),
  );
  expect(users).toEqual(['[null,null,null]', '[null,null,"Moon"]']);
});
