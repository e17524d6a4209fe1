import Fastify, { type FastifyInstance, type FastifyReply, type FastifyRequest } from 'fastify';
import { pino } from 'pino';
import { beforeAll, expect, test } from 'vitest';
import { allowAll } from '../../../../src/auth/identity.js';
import { createApolloServer } from '../../../../src/graphql/apollo.js';
import { defaultLimits } from '../../../../src/graphql/limits/limits.js';
import { eventStream, negotiateMediaType } from '../../../../src/graphql/media-type.js';
import { Pipeline } from '../../../../src/graphql/pipeline.js';
import { handleByApollo } from '../../../../src/http/apollo-post.js';
import { handleJsonPost } from '../../../../src/http/json-post.js';
import { parseOperation } from '../../../../src/http/operation-request.js';
import { hostileOperations, type HostileOperation } from '../../../support/attacks/hostile-operations.js';
import { FakeReplicaSet, unsharded } from '../../../support/fakes/fake-replica-set.js';
import { ManualClock } from '../../../support/fakes/manual-clock.js';
import { spaces } from '../../../support/spaces.js';

/* The fast path and Apollo Server give the same responses, byte for byte. */

/** The `accept` headers of clients, with their defaults. */
const acceptOfClients = {
  'Apollo Client 4': 'application/graphql-response+json,application/json;q=0.9',
  'urql 6':
    'application/graphql-response+json, application/graphql+json, application/json, text/event-stream, multipart/mixed',
  'graphql-request 7': 'application/graphql-response+json, application/json',
  GraphiQL: 'application/json, multipart/mixed',
  'GraphiQL without incremental delivery': 'application/graphql-response+json, application/json;q=0.9',
  'the console': 'application/graphql-response+json',
  fetch: '*/*',
  axios: 'application/json, text/plain, */*',
  'a browser tab': 'text/html,application/xhtml+xml,application/xml;q=0.9,*/*;q=0.8',
  'a client that prefers application/json': 'application/json, application/graphql-response+json;q=0.5',
} as const;

const operations: readonly HostileOperation[] = [
  { query: '{ employee(id: 1) { id name salary } }' },
  { query: 'query ($id: ID!) { employee(id: $id) { name } }', variables: { id: 2 } },
  { query: 'query A { __typename } query B { topology { term } }', operationName: 'B' },
  { query: 'query A { __typename } query B { __typename }' },
  { query: '{ __schema { queryType { name } } }' },
  { query: '{' },
  { query: '{ nothing }' },
  { query: 'query ($id: ID!) { employee(id: $id) { id } }' },
  { query: '{ good: employee(id: 1) { name } bad: employee(id: 0) { name } }' },
  { query: 'mutation { updateEmployee(input: {id: 1, salary: 1}) { employee { salary } } }' },
  { query: 'mutation { removeEmployee(input: {id: 9}) { employee { id } } }' },
  { query: 'subscription { leadershipChanged { term } }' },
  { extensions: { persistedQuery: { version: 1, sha256Hash: 'a'.repeat(64) } } },
  { query: '{ __typename }', variables: null, extensions: null, operationName: null },
  { query: '{ __typename }', variables: [] },
  { query: '' },
  {},
];

async function openPath(kind: 'fast' | 'Apollo Server'): Promise<FastifyInstance> {
  const clock = new ManualClock();
  const logger = pino({ level: 'silent' });
  const replicaSet = new FakeReplicaSet(clock, [[1, 'John Doe', 'Manager', 5000]]);
  const pipeline = new Pipeline({
    spaces,
    shards: unsharded(replicaSet),
    clock,
    logger,
    requestTimeoutMs: 1_000,
    authenticator: allowAll,
    introspection: true,
    limits: defaultLimits,
    rateLimiter: null,
    trustedDocuments: null,
  });
  const apollo = createApolloServer(pipeline, { logger, introspection: true, plugins: [] });
  await apollo.start();
  const contextOf = async ({ method, headers, socket }: FastifyRequest) =>
    pipeline.createContext({
      transport: 'http',
      byGet: method === 'GET',
      requestId: 'request-1',
      idempotencyKey: String(headers['idempotency-key']),
      identity: await allowAll.identify({ authorization: null, address: socket.remoteAddress ?? '' }),
      signal: new AbortController().signal,
    });
  const app = Fastify();
  app.route({
    method: ['GET', 'POST'],
    url: '/graphql',
    async handler(request: FastifyRequest, reply: FastifyReply) {
      const operation = parseOperation(request);
      const context = await contextOf(request);
      const mediaType = negotiateMediaType(request.headers.accept) ?? eventStream;
      return kind === 'fast'
        ? handleJsonPost(operation, reply, { pipeline, context, mediaType })
        : handleByApollo(operation, reply, { apollo, context });
    },
  });
  return app;
}

function searchOf(operation: HostileOperation): string {
  const search = new URLSearchParams();
  for (const [name, value] of Object.entries(operation)) {
    search.set(name, typeof value === 'string' ? value : JSON.stringify(value));
  }
  return search.toString();
}

interface Sent {
  readonly method: 'GET' | 'POST';
  readonly operation: HostileOperation;
  readonly headers: Readonly<Record<string, string>>;
}

async function responseOf(app: FastifyInstance, { method, operation, headers }: Sent) {
  const response = await app.inject({
    method,
    url: method === 'GET' ? `/graphql?${searchOf(operation)}` : '/graphql',
    headers: { 'idempotency-key': 'key-1', ...headers },
    ...(method === 'POST' && { payload: operation }),
  });
  const { date: _, ...rest } = response.headers;
  return { status: response.statusCode, headers: rest, body: response.body };
}

let fast: FastifyInstance;
let slow: FastifyInstance;
beforeAll(async () => {
  fast = await openPath('fast');
  slow = await openPath('Apollo Server');
});

async function compare(requests: readonly Sent[]): Promise<void> {
  for (const sent of requests) {
    expect(await responseOf(fast, sent), JSON.stringify(sent)).toEqual(await responseOf(slow, sent));
  }
}

const byBothMethods = (list: Iterable<HostileOperation>, accept: string): readonly Sent[] =>
  [...list].flatMap((operation) =>
    (['POST', 'GET'] as const).map((method) => ({ method, operation, headers: { accept } })),
  );

test.each(Object.entries(acceptOfClients))('%s: both paths give the same bytes', async (_, accept) => {
  await compare(byBothMethods(operations, accept));
});

test('both paths give the same bytes for generated operations, valid and invalid', async () => {
  await compare(byBothMethods(hostileOperations(200, 20_261_217), acceptOfClients['Apollo Client 4']));
});
