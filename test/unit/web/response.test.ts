import { expect, test } from 'vitest';
import { ApiError, type ApiResponse, readResponse } from '../../../web/console/graphql/response.js';

const data = { employee: { name: 'Ada' } };
const bad = {
  message: 'Bad',
  extensions: { code: 'BAD_USER_INPUT', field: 'id', reason: 'must be valid' },
};

const errorOf = (response: ApiResponse<unknown>): unknown => {
  try {
    return { returned: readResponse(response) };
  } catch (error) {
    return error;
  }
};

test('the data of a response without errors is returned', () => {
  expect(readResponse({ data })).toBe(data);
});

test('an error is thrown, even if there is data', () => {
  const error = errorOf({ data, errors: [bad] });
  expect(error).toBeInstanceOf(ApiError);
  expect(error).toMatchObject({
    code: 'BAD_USER_INPUT',
    field: 'id',
    reason: 'must be valid',
    retryable: false,
  });
});

test('an empty response is a retryable error', () => {
  expect(errorOf({})).toMatchObject({ code: 'NO_RESPONSE', retryable: true });
});
