/*
 * An old Node.js must be able to load this file, so it imports nothing and uses no recent syntax. An entry point calls it before it
 * imports the rest of the program, which an old Node.js can fail to parse or to link.
 */

/** As in `engines` of package.json, which npm only warns about. `JSON.parse` of earlier releases misreads keys with escapes. */
const minMajor = 26;
const minMinor = 15;

interface NodeBuild {
  readonly version: string;
  /** False if Node.js was compiled without Temporal, which is optional. */
  readonly hasTemporal: boolean;
}

/** Returns why the gateway cannot run on a Node.js, and what to do. Null if it can run. */
export function findNodeProblem(
  { version, hasTemporal }: NodeBuild = {
    version: process.versions.node,
    hasTemporal: 'Temporal' in globalThis,
  },
): string | null {
  const [major = 0, minor = 0] = version.split('.').map(Number);
  const isTooOld = major < minMajor || (major === minMajor && minor < minMinor);
  if (isTooOld) return `Node.js ${version} is too old: install Node.js ${minMajor}.${minMinor} or later`;
  if (!hasTemporal)
    return `This build of Node.js ${version} lacks Temporal: install the build from https://nodejs.org`;
  return null;
}

/** Throws on a Node.js on which the gateway cannot run. */
export function assertSupportedNode(): void {
  const problem = findNodeProblem();
  if (problem !== null) throw new Error(problem);
}

/** Prints the problem and exits with 1 on a Node.js on which the gateway cannot run. */
export function exitOnUnsupportedNode(): void {
  const problem = findNodeProblem();
  if (problem === null) return;
  process.stderr.write(`${problem}\n`);
  process.exit(1);
}
