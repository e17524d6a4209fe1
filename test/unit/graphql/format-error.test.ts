import 'reflect-metadata';
import { GraphQLError } from 'graphql';
import { describe, expect, test } from 'vitest';
import { BadInputError } from '../../../src/base/errors.js';
import { formatError, findInternalCause } from '../../../src/graphql/errors/format-error.js';
import {
  IdempotencyKeyReusedError,
  IdsExhaustedError,
  MutationOutcomeUnknownError,
  RecordError,
  ScanTooLongError,
  ScanUnfinishedError,
} from '../../../src/records/model/errors.js';
import {
  ClusterUnavailableError,
  NodeOutdatedError,
  OutcomeUnknownError,
  OverloadedError,
  StoppingError,
  TransferRefusedError,
  TransferUnconfirmedError,
  UnknownNodeError,
} from '../../../src/replicaset/errors.js';

const secret = 'connect ECONNREFUSED admin:hunter2@10.0.0.7:3301';

/** Wrapped as graphql-js does. */
function thrownByResolver(originalError: Error): GraphQLError {
  return new GraphQLError(originalError.message, { originalError, path: ['employee'] });
}
const format = (error: GraphQLError) => formatError(error.toJSON(), error);

describe('a public error', () => {
  test.each<[Error, object]>([
    [
      new BadInputError('input.name', 'must not be blank'),
      {
        code: 'BAD_USER_INPUT',
        field: 'input.name',
        reason: 'must not be blank',
        errors: [expect.any(Object)],
      },
    ],
    [
      new UnknownNodeError('x', ['a', 'b']),
      {
        code: 'BAD_USER_INPUT',
        field: 'read.node',
        reason: 'must be one of a, b',
        errors: [expect.any(Object)],
      },
    ],
    [
      new RecordError('Room 7 exists already', {
        code: 'ROOM_EXISTS',
        field: 'input.id',
        id: '7',
        errors: [],
      }),
      { code: 'ROOM_EXISTS', field: 'input.id', id: '7', errors: [] },
    ],
    [new IdempotencyKeyReusedError('k'), { code: 'IDEMPOTENCY_KEY_REUSED', idempotencyKey: 'k' }],
    [new IdsExhaustedError(), { code: 'IDS_EXHAUSTED' }],
    [new ScanUnfinishedError(), { code: 'DEADLINE_EXCEEDED' }],
    [new ScanTooLongError(50), { code: 'LIMIT_EXCEEDED', limit: 'examinedRows', max: 50 }],
    [
      new NodeOutdatedError('a', { cause: new Error(secret) }),
      { code: 'NODE_OUTDATED', retryable: true, node: 'a' },
    ],
    [
      new ClusterUnavailableError({
        summary: 'No leader within 5000 ms',
        term: 7,
        lastLeader: 'a',
        waitedMs: 5000.4,
        cause: new Error(secret),
      }),
      { code: 'CLUSTER_UNAVAILABLE', retryable: true, term: 7, lastLeader: 'a', waitedMs: 5000 },
    ],
    [new StoppingError(secret), { code: 'CLUSTER_UNAVAILABLE', retryable: true }],
    [new OverloadedError('writes'), { code: 'OVERLOADED', queue: 'writes', retryable: true }],
    [
      new MutationOutcomeUnknownError('k', { cause: new Error(secret) }),
      { code: 'OUTCOME_UNKNOWN', retryable: true, idempotencyKey: 'k' },
    ],
    [
      new TransferRefusedError({ reason: 'LAGGING', to: 'b', leader: 'a', rowsBehind: 7 }),
      { code: 'TRANSFER_REFUSED', retryable: true, reason: 'LAGGING', leader: 'a' },
    ],
    [
      new TransferUnconfirmedError('b', { cause: new Error(secret) }),
      { code: 'OUTCOME_UNKNOWN', retryable: true },
    ],
  ])('%o has its code and details, and no internal message', (cause, extensions) => {
    const error = thrownByResolver(cause);
    const formatted = format(error);
    expect(formatted.extensions).toEqual(extensions);
    expect(formatted.path).toEqual(['employee']);
    expect(JSON.stringify(formatted)).not.toContain('hunter2');
    expect(findInternalCause(error)).toBeUndefined();
  });

  test('of graphql-js keeps its message', () => {
    const error = new GraphQLError('Syntax Error', {
      extensions: { code: 'GRAPHQL_PARSE_FAILED', http: {} },
    });
    expect(format(error)).toEqual({ message: 'Syntax Error', extensions: { code: 'GRAPHQL_PARSE_FAILED' } });
    expect(format(new GraphQLError('Too many errors')).extensions).toEqual({ code: 'BAD_REQUEST' });
  });
});

test('an error of a plugin, which has no path, keeps its code', () => {
  const error = new GraphQLError('Closed', { extensions: { code: 'CLOSED', until: 7 } });
  expect(format(error)).toEqual({ message: 'Closed', extensions: { code: 'CLOSED', until: 7 } });
});

describe('an unknown error', () => {
  const masked = { message: 'Internal server error', extensions: { code: 'INTERNAL_SERVER_ERROR' } };
  test.each<[string, Error]>([
    ['an error', new Error(secret)],
    [
      'an unknown outcome without a key to repeat it with',
      new OutcomeUnknownError({ message: secret, node: 'a' }),
    ],
    ['an error of GraphQL with no code', new GraphQLError(secret)],
    [
      'an error of GraphQL with an internal code',
      new GraphQLError(secret, { extensions: { code: 'INTERNAL_SERVER_ERROR' } }),
    ],
    [
      'an error of GraphQL with a code of its own',
      new GraphQLError(secret, { extensions: { code: 'ECONNREFUSED' } }),
    ],
  ])('is masked, and its cause is available for the log: %s', (_name, cause) => {
    const error = thrownByResolver(cause);
    expect(format(error)).toEqual({ ...masked, path: ['employee'] });
    expect(findInternalCause(error)).toBe(cause);
  });

  test.each([new Error(secret), secret, null, undefined, 7, { message: secret }])(
    'is masked if it is %o',
    (error) => {
      expect(formatError({ message: secret }, error)).toEqual(masked);
    },
  );
});
