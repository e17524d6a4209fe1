import { expect, test } from 'vitest';
import { mergeRepeatedFindings, warning } from '../../../src/admin/checks/findings.js';
import { mergeRepeatedWarnings } from '../../../src/base/repeated-warnings.js';
import { parseDeclaration } from '../../../src/records/declaration/declaration.js';
import { listLikelySpaces } from '../../../src/records/store/live/likely-spaces.js';
import { parseNodeDiagnosis } from '../../../src/tarantool/node-diagnosis.js';

const names = ['deals', 'notes', 'rooms', 'teams', 'units'];
const entries = names.map((name, index) => {
  const reference = { name: 'source_id', type: 'unsigned', references: names[index - 1] };
  return [name, { fields: [{ name: 'id', type: 'unsigned' }, ...(index === 0 ? [] : [reference])] }];
});
const { spaces } = parseDeclaration(Object.fromEntries(entries));

test('one warning for many spaces is printed once, with their names', () => {
  const repeated = names.map(
    (name, index) => `line ${index}, field code: spaces.${name}.fields[${index}]: differs from deals`,
  );
  expect(mergeRepeatedWarnings(['first', ...repeated.slice(1), 'last of notes'], spaces)).toEqual([
    'first',
    'field code: spaces.<space>.fields[…]: differs from deals (for 4 spaces: notes, rooms, teams, units)',
    'last of notes',
  ]);
});

test('a warning for nearly all of many spaces names the exceptions', () => {
  const manyNames = Array.from({ length: 30 }, (_, index) => `part${index}_items`);
  const fields = [{ name: 'id', type: 'unsigned' }];
  const many = parseDeclaration(Object.fromEntries(manyNames.map((name) => [name, { fields }]))).spaces;
  const warnings = manyNames.map((name) => `${name} is open`);

  expect(mergeRepeatedWarnings(warnings, many)).toEqual(['<space> is open (for all 30 spaces)']);
  expect(mergeRepeatedWarnings(warnings.slice(1), many)).toEqual([
    '<space> is open (for 29 spaces: all but part0_items)',
  ]);
});

test('a warning for a few spaces keeps its lines', () => {
  const warnings = names.slice(0, 3).map((name, index) => `line ${index}: spaces.${name}: is open`);
  expect(mergeRepeatedWarnings(warnings, spaces)).toEqual(warnings);
});

test('check lists a finding for many spaces once, with its fix', () => {
  const findings = names.map((name) => ({ item: 'rules', ...warning(`${name} is open`, `close ${name}`) }));
  expect(mergeRepeatedFindings(findings, spaces)).toEqual([
    { item: 'rules', ...warning(`<space> is open (for 5 spaces: ${names.join(', ')})`, 'close <space>') },
  ]);
});

test('check accepts the diagnosis of a node with 400 spaces', () => {
  const diagnosis = parseNodeDiagnosis({
    time: 0,
    user: 'gateway',
    rights: [],
    spaces: Array.from({ length: 400 }, (_, index) => ({ name: `space${index}`, is_synchronous: true })),
    schema: { version: 1 },
    replication_timeout: 1,
    election_timeout: 1,
    net_msg_max: 1,
  });
  expect(diagnosis.spaces).toHaveLength(400);
});

test('the first run of a live query expects the spaces that its references reach in a few steps', () => {
  const likely = listLikelySpaces(spaces.slice(-1), spaces);
  expect(likely.map(({ name }) => name)).toEqual(['units', 'teams', 'rooms', 'notes']);
});
