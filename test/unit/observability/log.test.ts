import { stripVTControlCharacters } from 'node:util';
import { expect, test } from 'vitest';
import { createLog, createPrettyDestination } from '../../../src/observability/log.js';
import { NodeError } from '../../../src/tarantool/errors.js';

function open() {
  const lines: string[] = [];
  return { lines, log: createLog({ logLevel: 'info' }, { write: (text) => lines.push(text) }) };
}

test('a line is a JSON object with the cause of an error', () => {
  const { lines, log } = open();
  const cause = new Error('connect ECONNREFUSED');
  const error = new NodeError('NODE_FAILURE', { outcome: 'unknown', node: 'a', message: 'Lost', cause });
  log.error({ err: error }, 'Failed');
  expect(JSON.parse(lines.join(''))).toMatchObject({
    level: 50,
    msg: 'Failed',
    err: { message: 'Lost: connect ECONNREFUSED', code: 'NODE_FAILURE', node: 'a', outcome: 'unknown' },
  });
});

test('rows quoted in errors of Tarantool are removed, in causes as well', () => {
  const { lines, log } = open();
  const cause = new Error(
    'Duplicate key exists in unique index "id" with old tuple - [1, "Jo ]", 987654] and new tuple - [1, "J", 987654]',
  );
  const error = new NodeError('NODE_FAILURE', {
    outcome: 'unknown',
    node: 'a',
    message: cause.message,
    cause,
  });
  log.error({ err: error }, 'Failed');
  expect(lines.join('')).toContain('Duplicate key exists');
  expect(lines.join('')).not.toContain('987654');
});

test('a thrown value that is not an Error is logged as it is', () => {
  const { lines, log } = open();
  log.error({ err: 'a text' }, 'Failed');
  expect(JSON.parse(lines.join(''))).toMatchObject({ err: 'a text' });
});

test('on a terminal a line has the time, the level, the message, and then the details', async () => {
  const written: string[] = [];
  const log = createLog(
    { logLevel: 'info' },
    await createPrettyDestination({ write: (text) => written.push(text) }),
  );
  log.warn({ node: 'instance001' }, 'instance001 is unreachable');
  log.debug('Below the level');
  const [first = '', second = ''] = written.join('').split('\n');
  const plain = stripVTControlCharacters(first);
  expect(plain).toMatch(/^\[\d\d:\d\d:\d\d\.\d{3}\] WARN: instance001 is unreachable$/);
  expect(second).toContain('"instance001"');
});
