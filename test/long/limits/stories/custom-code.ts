import { pointCount } from '../project.js';
import { badInput, exceeded, graphql, kibibyte, mebibyte, times, type Story } from '../story.js';
import { fillingText } from './writes.js';

const hourMs = 3_600_000;

/** A custom query of project.ts that returns its argument. */
const calling = (name: string): Pick<Story, 'request' | 'outcome'> => ({
  request: (size) => graphql(`{ ${name}(size: ${size}) }`),
  outcome: (size) => ({ data: { [name]: size } }),
});

const enqueue = ({ size = 1, characters = 1, delayMs = hourMs }) =>
  graphql(`mutation { enqueue(size: ${size}, characters: ${characters}, delayMs: ${delayMs}) }`);

export const customCodeStories: readonly Story[] = [
  {
    stated: 'rows of one `find`',
    max: 1_000,
    farAbove: pointCount,
    ...calling('findPoints'),
    refusal: exceeded('foundRows', 1_000),
    isLargeRead: true,
  },
  {
    stated: 'rows that the reads of a run examine',
    max: 1_000_000,
    below: 900_000,
    farAbove: 1_000_000_000,
    ...calling('scanPoints'),
    refusal: exceeded('examinedRows', 1_000_000),
    isLargeRead: true,
  },
  {
    stated: 'rows and groups that the reads return',
    max: 50_000,
    farAbove: 1_000_000_000,
    ...calling('readPoints'),
    refusal: exceeded('returnedRows', 50_000),
    isLargeRead: true,
  },
  {
    stated: 'rows and groups that the reads return',
    variant: 'a mutation',
    max: 50_000,
    farAbove: 1_000_000,
    request: (size) =>
      graphql(`mutation { getPointsAndWriteNote(size: ${size}, body: "${fillingText(1)}") }`),
    outcome: (size) => ({ data: { getPointsAndWriteNote: size } }),
    change: () => ({
      operation: 'getPointsAndWriteNote',
      kind: 'ADDED',
      count: 1,
      values: { body: fillingText(1) },
    }),
    refusal: exceeded('returnedRows', 50_000),
    isLargeRead: true,
  },
  {
    stated: 'The run fails when it exceeds the budget',
    max: 500,
    farAbove: 100_000,
    ...calling('getPricedPoints'),
    refusal: exceeded('readCost', 500),
  },
  {
    stated: 'a longer list fails',
    max: 100,
    farAbove: 1_000_000,
    request: (size) => graphql(`{ listNumbers(size: ${size}) }`),
    outcome: (size) => ({ data: { listNumbers: times(size, () => 1) } }),
    refusal: exceeded('listItems', 100),
  },
  {
    stated: 'writes of one run',
    max: 1_000,
    farAbove: 1_000_000_000,
    request: (size) => graphql(`mutation { writeNotes(size: ${size}, body: "${fillingText(1_000)}") }`),
    outcome: (size) => ({ data: { writeNotes: size } }),
    change: (count) => ({
      operation: 'writeNotes',
      kind: 'ADDED',
      count,
      values: { body: fillingText(1_000) },
    }),
    refusal: badInput('more than 1000 rows'),
  },
  {
    stated: 'conflicts of a serializable mutation',
    max: 100,
    below: 100,
    farAbove: 1_000_000_000,
    request: (size) => graphql(`mutation { loseRuns(size: ${size}) }`),
    outcome: (size) => ({ data: { loseRuns: size } }),
    refusal: { code: 'CONFLICT' },
  },
  {
    stated: 'tasks that one transaction enqueues',
    variant: 'tasks',
    max: 200,
    farAbove: 1_000_000_000,
    request: (size) => enqueue({ size }),
    outcome: (size) => ({ data: { enqueue: size } }),
    refusal: badInput('more than 200 tasks'),
  },
  {
    stated: 'tasks that one transaction enqueues',
    variant: 'arguments',
    max: 512 * kibibyte,
    farAbove: 10 * mebibyte,
    request: (size) => enqueue({ characters: size - '{"text":""}'.length }),
    outcome: () => ({ data: { enqueue: 1 } }),
    refusal: badInput('more than 524288 bytes'),
  },
  {
    stated: 'rights of the caller in a task',
    max: 24,
    below: 23.9,
    farAbove: 100_000,
    request: (hours) => enqueue({ delayMs: hours * hourMs }),
    outcome: () => ({ data: { enqueue: 1 } }),
    refusal: exceeded('callerLifetimeMs', 24 * hourMs),
  },
  {
    stated: 'response of a route |',
    max: 32 * mebibyte,
    farAbove: 2 ** 40,
    request: (size) => ({ path: `/routes/download/${size}` }),
    outcome: (size) => ({ text: 'x'.repeat(size) }),
    refusal: exceeded('responseBytes', 32 * mebibyte),
  },
  {
    stated: 'response of a route that is stored for a retry',
    max: 16 * kibibyte,
    below: 16 * kibibyte - 100,
    farAbove: 10 * mebibyte,
    request: (size, id) => ({
      path: `/routes/order/${size}`,
      headers: { 'idempotency-key': String(id) },
      body: '',
      manner: { kind: 'twice' },
    }),
    outcome: (size) => ({ text: 'x'.repeat(size) }),
    refusal: { code: 'RESULT_ERASED' },
  },
];
