import { getIntrospectionQuery } from 'graphql';
import { expect, test } from 'vitest';
import { asObject } from '../../../src/base/json.js';
import type { Plugin } from '../../../src/graphql/plugins.js';
import { startGateway } from '../http/gateway-under-test.js';

test('a plugin that hides types from one caller does not hide them from the next', async () => {
  const hideTypes: Plugin = {
    requestDidStart: async () => ({
      async willSendResponse({ request, response: { body } }) {
        if (body.kind !== 'single' || request.http?.headers.has('x-hide') !== true) return;
        Object.assign(asObject(body.singleResult.data?.['__schema']), { types: [] });
      },
    }),
  };
  await using gateway = await startGateway({ plugins: [hideTypes] });
  const hidden = await gateway.post(getIntrospectionQuery(), {}, { 'x-hide': '1' });
  const whole = await gateway.post(getIntrospectionQuery());
  expect(hidden.body.data).toHaveProperty('__schema.types', []);
  expect(whole.body.data).toHaveProperty('__schema.types.0.name');
});

test.each([[[]], [[{}]]])(
  'a too large introspection gets status 400, with the plugins %j',
  async (plugins) => {
    await using gateway = await startGateway({ plugins });
    const aliases = Array.from({ length: 100 }, (_, n) => `a${n}: types { fields { name type { name } } }`);
    const headers = { accept: 'application/graphql-response+json' };
    const { status, body } = await gateway.post(`{ __schema { ${aliases.join(' ')} } }`, {}, headers);
    expect(status).toBe(400);
    expect(body).toMatchObject({ errors: [{ extensions: { code: 'LIMIT_EXCEEDED', limit: 'cost' } }] });
  },
);

test('a repeated introspection is compressed like the first', async () => {
  await using gateway = await startGateway({ settings: { compression: true } });
  const first = await gateway.post(getIntrospectionQuery());
  const second = await gateway.post(getIntrospectionQuery());
  expect([first, second].map(({ headers }) => headers.get('content-encoding'))).toEqual(['gzip', 'gzip']);
  expect(second.body).toEqual(first.body);
});
