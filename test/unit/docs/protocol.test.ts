import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { calledFunctions } from '../../../src/admin/checks/node-config-checks.js';
import { packageRoot } from '../../../src/base/package-root.js';

const read = (path: string): string => readFileSync(join(packageRoot, path), 'utf8');

test('docs/protocol.md names exactly the functions that the gateway needs', () => {
  const functions = read('docs/protocol.md').match(/(?<=`)(?:records|replicaset)\.\w+(?=`)/g);
  expect(new Set(functions)).toEqual(new Set(calledFunctions));
});
