import { expect, test } from 'vitest';
import { ApolloClient, HttpLink, InMemoryCache, gql } from '@apollo/client';
import { bodyOf, clients } from '../../../../tools/bench/harness/clients.js';

test('the benchmark sends the accept header and the extensions of the installed Apollo Client', async () => {
  let headers: unknown;
  let body = '';
  const link = new HttpLink({
    uri: 'http://127.0.0.1/graphql',
    fetch: async (_, options) => {
      headers = options?.headers;
      body = JSON.stringify(options?.body);
      return Response.json({ data: { a: 1 } });
    },
  });
  await new ApolloClient({ link, cache: new InMemoryCache() }).query({ query: gql('{ a }') });
  const [apollo] = clients;
  expect(apollo?.headers).toMatchObject(Object(headers));
  const { extensions } = JSON.parse(JSON.parse(body));
  expect(apollo?.extensions).toEqual(extensions);
});

test('extensions are added to a body that has none', () => {
  const client = { name: '', headers: {}, extensions: { a: 1 } };
  expect(bodyOf('{"query":"{ a }"}', client)).toBe('{"query":"{ a }","extensions":{"a":1}}');
  expect(bodyOf('{}', { name: '', headers: {} })).toBe('{}');
});
