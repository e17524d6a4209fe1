import { join, relative } from 'node:path';
import { packageRoot } from '../../../src/base/package-root.js';

/** Where a test file leaves its errors and the logs of its nodes. The folder is removed if the file passes. */
export const getFailureFolder = (testFile: string): string =>
  join(packageRoot, '.test-failures', relative(join(packageRoot, 'test'), testFile));
