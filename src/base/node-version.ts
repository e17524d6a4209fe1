import { OperatorError } from './errors.js';

/** As in `engines` of package.json, which npm only warns about. */
const minMajor = 26;

/** Throws an OperatorError on an older Node.js, where a missing function would otherwise fail in the middle of some work. */
export function assertSupportedNode(version = process.versions.node): void {
  if (Number.parseInt(version, 10) >= minMajor) return;
  throw new OperatorError(`Node.js ${version} is too old`, [`install Node.js ${minMajor} or later`]);
}
