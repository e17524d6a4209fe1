import { mkdir, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { parseDocument } from 'yaml';
import { packageRoot } from '../../../src/base/package-root.js';
import { waitFor } from '../../../tools/testkit/wait-for.js';
import { Place } from '../../support/processes/place.js';

/** Runs `start` in a project with one migration, and with further nullable fields of the employees. */
async function startWithMigration(migration: string, fieldNames: readonly string[] = []) {
  const place = await Place.create();
  onTestFinished(() => place.leave(/No such department/));
  const config = parseDocument(await readFile(place.configPath, 'utf8'));
  const fieldsPath = ['roles_cfg', 'roles.records', 'spaces', 'employees', 'fields'];
  for (const name of fieldNames) config.addIn(fieldsPath, { name, type: 'string', is_nullable: true });
  await writeFile(place.configPath, String(config));
  await mkdir(join(place.directory, 'migrations'));
  await writeFile(join(place.directory, 'migrations/0002_test.lua'), migration);

  const started = place.start();
  await started.waitForOutput(/Ctrl-C stops everything/);
  return { started, place };
}

test('start prints the error of a migration that keeps failing', async () => {
  const { started } = await startWithMigration(`return function() error('No such department') end`);
  await started.waitForOutput(/A background job of \w+ has failed: .*0002_test.lua:1: No such department/);
  expect(started.output.match(/No such department/g)).toHaveLength(1);
});

test('the example migration fills its field in rows that also lack an earlier field', async () => {
  const example = await readFile(join(packageRoot, 'examples/migrations/0002_department.lua'), 'utf8');
  const addShortRow = `box.space.employees:replace({7, 'Short row', 'Worker', 1})`;
  const migration = example.replace('    fill(employees)', `${addShortRow} $&`);
  const { place } = await startWithMigration(migration, ['note', 'department']);

  const employee = await waitFor('the migration has filled the field', async () => {
    const found = Object(await place.query('{ employee(id: 7) { note department } }')).employee;
    return found?.department == null ? null : found;
  });
  expect(employee).toEqual({ note: null, department: 'None yet' });
});
