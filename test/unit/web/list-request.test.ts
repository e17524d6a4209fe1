import { describe, expect, test } from 'vitest';
import { type Address, formatAddress, parseAddress } from '../../../web/console/state/address.js';
import {
  filterInputsOf,
  filterProblemsOf,
  readOptionsOf,
  variablesOf,
} from '../../../web/console/state/list-request.js';
import { personSpace } from './console-spaces.js';

const space = personSpace();
const first = parseAddress('');

test('an address keeps any text, and omits defaults', () => {
  const address = { ...first, space: 'people', filter: { 'name-contains': ' R&D + 5% #ü=' } };
  expect(parseAddress(formatAddress(address))).toEqual(address);
  expect(formatAddress({ ...address, filter: { 'name-contains': '' } })).toBe('#space=people');
});

test('the first request reads the first page, ordered by id', () => {
  expect(variablesOf(space, first)).toEqual({
    first: 10,
    filter: {},
    orderBy: { field: 'ID', direction: 'ASC' },
  });
});

test('further pages start at a cursor', () => {
  expect(variablesOf(space, { ...first, after: 'c' })).toMatchObject({ first: 10, after: 'c' });
  expect(variablesOf(space, { ...first, before: 'c' })).toMatchObject({ last: 10, before: 'c' });
});

const readFrom = (source: Partial<Address>) => readOptionsOf({ ...first, ...source }, 'bookmark');

describe('the bookmark of the last mutation', () => {
  test('is sent with reads from followers', () => {
    expect(readFrom({ read: 'REPLICA' })).toEqual({ consistency: 'REPLICA', bookmark: 'bookmark' });
    expect(readFrom({ node: 'paris' })).toEqual({ node: 'paris', bookmark: 'bookmark' });
  });

  test('is not sent with reads from the leader', () => {
    expect(readFrom({ read: 'LEADER' })).toEqual({ consistency: 'LEADER' });
    expect(readFrom({ read: 'LINEARIZABLE' })).toEqual({ consistency: 'LINEARIZABLE' });
  });
});

test('the inputs of a filter depend on the types and permissions of the fields', () => {
  expect(filterInputsOf(personSpace('salaries:read')).map(({ key, label }) => `${key}: ${label}`)).toEqual([
    'name-contains: Name contains',
    'isActive-eq: Is active',
    'account-gte: Account from',
    'account-lte: Account to',
    'hiredAt-gte: Hired at (UTC) from',
    'hiredAt-lte: Hired at (UTC) to',
    'departmentId-eq: Department',
  ]);
});

test('typed values of a filter are sent with the types of their fields', () => {
  const filter = {
    'name-contains': 'Ada',
    'salary-gte': '4 000',
    'salary-lte': '',
    'isActive-eq': 'false',
    'departmentId-eq': '7 · Research',
  };
  expect(filterProblemsOf(space, filter)).toEqual({});
  expect(variablesOf(space, { ...first, filter }).filter).toEqual({
    name: { contains: 'Ada' },
    salary: { gte: 4000 },
    isActive: { eq: false },
    departmentId: { eq: '7' },
  });
});

test('a value of a filter that cannot be sent has a message', () => {
  const filter = { 'salary-lte': 'abc', 'hiredAt-gte': '2030-01-01', 'departmentId-eq': 'Research' };
  expect(filterProblemsOf(space, filter)).toEqual({
    'salary-lte': 'Salary: Must be an integer.',
    'hiredAt-gte': 'Hired at (UTC): Must be a date with a time, such as 2026-01-31 12:00.',
    'departmentId-eq': 'Department: Choose one from the list, or enter its id.',
  });
});
