import { expect, test } from 'vitest';
import { error, ok, renderFindingsAsJson } from '../../../../src/admin/checks/findings.js';

test('check --json has a summary and the findings', () => {
  const good = { item: 'leader', ...ok('a leads') };
  const bad = { item: 'nodes', ...error('b is not running', 'start it') };
  expect(JSON.parse(renderFindingsAsJson([bad, good]))).toEqual({
    ok: false,
    errors: 1,
    warnings: 0,
    findings: [
      { item: 'nodes', level: 'error', text: 'b is not running', fix: 'start it' },
      { item: 'leader', level: 'ok', text: 'a leads', fix: null },
    ],
  });
});
