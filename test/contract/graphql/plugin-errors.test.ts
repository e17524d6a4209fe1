import { expect, test } from 'vitest';
import { shareGraphQL } from '../../../src/extensions/shared-graphql.js';
import { startGateway } from '../http/gateway-under-test.js';

/** What the gateway sees of the class in a copy of graphql that a plugin has bundled. It has nothing in common with the class in its own copy. */
class ErrorOfOtherCopy extends Error {
  override readonly name = 'GraphQLError';
  readonly [Symbol.toStringTag] = 'GraphQLError';
  readonly extensions: object;

  constructor(message: string, extensions: object) {
    super(message);
    this.extensions = extensions;
  }

  toJSON(): object {
    return { message: this.message, extensions: this.extensions };
  }
}

async function postWithPluginThatThrows(thrown: Error) {
  shareGraphQL();
  const listener = { didResolveOperation: () => Promise.reject(thrown) };
  await using gateway = await startGateway({ plugins: [{ requestDidStart: async () => listener }] });
  const { status, body } = await gateway.post('{ __typename }');
  return { status, errors: body.errors };
}

test("a plugin's error of a bundled copy of graphql is not masked", async () => {
  const error = new ErrorOfOtherCopy('Name the operation', { code: 'UNNAMED', http: { status: 422 } });
  expect(await postWithPluginThatThrows(error)).toEqual({
    status: 422,
    errors: [{ message: 'Name the operation', extensions: { code: 'UNNAMED' } }],
  });
});

test('an error that only has extensions stays masked', async () => {
  const error = Object.assign(new Error('A secret'), { extensions: { code: 'UNNAMED' } });
  expect((await postWithPluginThatThrows(error)).errors).toMatchObject([
    { message: 'Internal server error' },
  ]);
});
