import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { packageRoot } from '../../../src/base/package-root.js';

const read = (path: string): string => readFileSync(packageRoot + path, 'utf8');

test('the nodes report the version of package.json', () => {
  const lua = read('cluster/instances.enabled/employees/records/releases/version.lua');
  expect(JSON.parse(read('package.json'))).toMatchObject({ version: /^return '(.+)'$/m.exec(lua)?.[1] });
});
