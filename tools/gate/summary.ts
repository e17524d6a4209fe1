/**
 * The last step of `.ci/run`: prints the slowest test files and the skipped tests of all steps, and fails on an unexpected skip.
 * Its arguments are the file of results, and the versions of Tarantool that this machine lacks, such as "Tarantool 3".
 */
import { readFile } from 'node:fs/promises';
import { optionalNeeds } from './needs.js';
import { describeReason, describeSkips, fileResultSchema, findSkips } from './test-results.js';

const slowFileCount = 15;
const print = (line: string) => process.stdout.write(`${line}\n`);

const [resultsPath = '', ...absentVersions] = process.argv.slice(2);
const text = await readFile(resultsPath, 'utf8');
const lines = text.trimEnd().split('\n');
const results = lines.map((line) => fileResultSchema.parse(JSON.parse(line)));

print('The slowest files:');
const slowestFirst = results.toSorted((a, b) => b.durationMs - a.durationMs);
for (const { file, durationMs } of slowestFirst.slice(0, slowFileCount))
  print(`  ${file} (${Math.round(durationMs / 1000)} s)`);

const { expected, unexpected } = findSkips(results, [...optionalNeeds, ...absentVersions]);
for (const line of describeSkips(expected)) print(line);

if (unexpected.length > 0) {
  print(
    'The gate does not expect these skips. Supply what is missing, or declare it with `needs` of test/support/needs.ts:',
  );
  for (const skip of unexpected) print(`  ${skip.file} > ${skip.name}: skipped ${describeReason(skip)}`);
  process.exitCode = 1;
}
