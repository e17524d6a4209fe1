import Fastify from 'fastify';
import { expect, onTestFinished, test } from 'vitest';
import { Traffic } from '../../../../tools/testkit/traffic.js';
import { waitFor } from '../../../../tools/testkit/wait-for.js';

/** Sends one request, whose first attempt is refused. Resolves to the marks of all its attempts. */
async function listAttempts({ isWrite, retryAfter }: { isWrite: boolean; retryAfter: string }) {
  const app = Fastify();
  onTestFinished(() => app.close());
  const attempts: { key: unknown; retry: unknown }[] = [];
  app.post('/graphql', async ({ headers }, reply) => {
    attempts.push({ key: headers['idempotency-key'], retry: headers['retry-attempt'] });
    if (attempts.length > 1) return { data: {} };
    const errors = [{ message: 'Retry later', extensions: { code: 'OVERLOADED', retryable: true } }];
    return reply.code(503).header('retry-after', retryAfter).send({ errors });
  });
  const url = await app.listen({ host: '127.0.0.1', port: 0 });

  const createRequest = () => ({ path: '/graphql', body: '{}', isWrite });
  const traffic = new Traffic({ saturatingClients: 1, createRequest }, [url]);
  // The first arrival is due at once, and the second after a day.
  traffic.setRate(1 / 86_400);
  await waitFor('the request has arrived', () => attempts.length > 0);
  await traffic.waitForOpenRequests();
  await traffic.stop();
  return attempts;
}

test('a query has no key, and its retry is marked as by the client module', async () => {
  expect(await listAttempts({ isWrite: false, retryAfter: '0' })).toEqual([{}, { retry: '1' }]);
});

test('a write is retried with its key', async () => {
  const attempts = await listAttempts({ isWrite: true, retryAfter: '0' });
  expect(attempts).toEqual([{ key: expect.any(String) }, attempts[0]]);
});

test('a request is given up if Retry-After exceeds the time for retries', async () => {
  expect(await listAttempts({ isWrite: true, retryAfter: '31' })).toHaveLength(1);
});
