import { expect, onTestFinished, test, vi } from 'vitest';

test('without the modules of Node.js, a request that getToken begins at once still fails with the cause', async () => {
  const getBuiltinModule = vi.spyOn(process, 'getBuiltinModule').mockReturnValue(undefined);
  onTestFinished(() => {
    getBuiltinModule.mockRestore();
    vi.resetModules();
  });
  vi.resetModules();
  const { createFetch } = await import('../../../src/client/client.js');
  const url = 'http://127.0.0.1/graphql?query={a}';
  const fetch: typeof globalThis.fetch = createFetch({
    getToken: () => fetch(url).then(() => 'new'),
    fetch: async () => new Response(null, { status: 401 }),
  });
  await expect(fetch(url)).rejects.toThrow('getToken must not wait for a fetch');
  expect(getBuiltinModule).toHaveBeenCalledWith('node:async_hooks');
});
