import { expect, test } from 'vitest';
import { error, ok, renderFindingsAsJson } from '../../../../src/admin/checks/findings.js';

test('check --json has the names of version 0.1.0 beside those of today', () => {
  const good = { item: 'leader', ...ok('a leads') };
  const bad = { item: 'nodes', ...error('b is not running', 'start it') };
  expect(JSON.parse(renderFindingsAsJson([bad, good]))).toEqual({
    ok: false,
    well: false,
    errors: 1,
    problems: 1,
    warnings: 0,
    findings: [
      { item: 'nodes', level: 'error', text: 'b is not running', fix: 'start it', mend: 'start it' },
      { item: 'leader', level: 'ok', text: 'a leads', fix: null, mend: null },
    ],
  });
});
