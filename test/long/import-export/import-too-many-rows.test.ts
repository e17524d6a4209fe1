import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { maxFileRows } from '../../../src/import-export/import/options.js';
import { upload } from '../../cluster/import-export/imports.js';
import { callerOf } from '../../support/callers.js';
import { fieldsOf } from '../../support/existing-spaces.js';
import { useProject } from '../releases/project.js';

const { cluster, command, gateway } = useProject({ items: { fields: fieldsOf('id:unsigned name:string?') } });
const message = 'A file may have 5000000 rows at most: split it';

// The first row is invalid, so a check of the rows would report a second problem.
describe.each([
  { name: 'items.csv', start: 'id,name\nwrong,a\n', row: ',a\n' },
  { name: 'items.jsonl', start: '{"id":"wrong"}\n', row: '{}\n' },
])('$name with one row too many is refused before any row is checked', ({ name, start, row }) => {
  const buildFile = () => start + row.repeat(maxFileRows);

  test('by the command', async () => {
    const path = join(cluster().directory, name);
    await writeFile(path, buildFile());
    const { code, output } = await command(`import items ${path}`);
    expect(output).toContain(`${message}\nNothing was written: 1 problem`);
    expect(code).toBe(1);
  });

  test('by the route', async () => {
    const result = await upload(callerOf(gateway().url), `${name}?dry-run`, buildFile());
    expect(result).toMatchObject({ rows: 0, problems: [{ message }] });
  });
});
