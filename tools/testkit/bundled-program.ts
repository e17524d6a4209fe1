import { join } from 'node:path';
import { packageRoot } from '../../src/base/package-root.js';

/** The command `employee-gateway` as it is shipped. It starts in less than half the time of the compiled sources. */
export const bundledProgram = join(packageRoot, 'dist/bundled/employee-gateway.js');
