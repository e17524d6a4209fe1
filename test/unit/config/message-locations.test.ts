import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { getErrorMessage } from '../../../src/base/errors.js';
import { parseClusterConfig } from '../../../src/config/cluster-config.js';
import { createMessageLocator, omitLine } from '../../../src/config/message-locations.js';

/** The field is on line 10, and the further key of the space on line 11. */
const buildConfig = (field: string, spaceKey = '') => `roles: [roles.records]
replication: { failover: election }
groups: { g: { replicasets: { r: { instances: { a: { iproto: { listen: [{ uri: 'h:1' }] } } } } } } }
roles_cfg:
  roles.records:
    spaces:
      deals:
        fields:
          - &id { name: id, type: unsigned }
          - { name: amount, ${field} }
        ${spaceKey}
      notes: { fields: [*id] }
`;

function getMessages(text: string): string {
  try {
    return parseClusterConfig('config.yaml', text).warnings.join('\n');
  } catch (error) {
    return getErrorMessage(error);
  }
}

test.each([
  ['type: decimal, optional: true', 'is unknown (hint: did you mean is_nullable?)'],
  ['type: decimal, isNullable: true', 'did you mean is_nullable?'],
  ['type: decimal, required: true', 'a field is required unless'],
  ['type: string, maxLength: 5', 'did you mean max?'],
  ['type: money', 'type: decimal, scale: 2'],
  ['type: VARCHAR(20)', 'did you mean string?'],
  ['type: strng', 'did you mean string?'],
  ['type: [string]', 'did you mean array?'],
  ['type: { a: b }', 'must be one of'],
  ['type: unsigned, references: note', 'did you mean notes?'],
  ['type: string, read: { amont: { eq: a } }', 'did you mean amount?'],
])('the mistake "%s" has its line, its field and a hint', (field, hint) => {
  const message = getMessages(buildConfig(field));
  expect(message).toContain('line 10, field amount: spaces.deals.fields[1]');
  expect(message).toContain(hint);
});

test.each([
  ['indices: []', /line 11: .*did you mean indexes\?/],
  ['unique: [[id, amont]]', /line 11: .*did you mean amount\?/],
  ['label: [title]', /line 11: .*there is no field title/],
  ['fields.x y: 1', /line 11: /],
  ['rows: [[1, x]]', /line 11, field amount: /],
  ['rows: [{ amount: x }]', /line 11, field amount: /],
])('the mistake "%s" of a space has its line', (spaceKey, expected) => {
  expect(getMessages(buildConfig('type: integer', spaceKey))).toMatch(expected);
});

test.each(['derived: { twice: { add: [amount, amount] } }', 'checks: { positive: { amount: { gt: 0 } } }'])(
  'a field with a wrong type is not reported as missing by %s',
  (spaceKey) => {
    expect(getMessages(buildConfig('type: money', spaceKey))).not.toContain('line 11');
  },
);

test.each(['\n', '\r\n', '\r'])(
  'a message of a node is located through an alias, with line ends %j',
  (lineEnd) => {
    const locate = createMessageLocator(buildConfig('type: integer').replaceAll('\n', lineEnd));
    expect(locate('spaces.notes.fields[0].type: x')).toBe('line 9, field id: spaces.notes.fields[0].type: x');
    expect(locate('There is no leader')).toBe('There is no leader');
  },
);

const listWarnings = (config: string) => parseClusterConfig('config.yaml', config).warnings;

test('a warning that has moved to another line is the same warning', () => {
  const text = buildConfig('type: integer', 'write: { owner: true }');
  expect(listWarnings(`\n${text}`)).not.toEqual(listWarnings(text));
  expect(listWarnings(`\n${text}`).map(omitLine)).toEqual(listWarnings(text).map(omitLine));
});

test('any unknown key is found on its line', async () => {
  await fc.assert(
    fc.property(fc.string(), fc.nat(5), (suffix, blankLines) => {
      const spaceKey = `${JSON.stringify(`fields-${suffix}`)}: 1`;
      const text = '\n'.repeat(blankLines) + buildConfig('type: integer', spaceKey);
      expect(getMessages(text)).toContain(`line ${11 + blankLines}: `);
    }),
  );
});

test.each(['size: number', 'size: { type: number }', 'size number'])(
  'the field "%s" is shown with name and type',
  (field) => {
    const config = buildConfig('type: number').replace('{ name: amount, type: number }', field);
    expect(getMessages(config)).toContain('write { name: size, type: number }');
  },
);

test('a message names the other field that it refers to', () => {
  const locate = createMessageLocator(buildConfig('type: string'));
  expect(locate('spaces.notes: the name is taken by spaces.deals.fields[1].inverse; use another')).toBe(
    'line 12: spaces.notes: the name is taken by spaces.deals.fields.amount.inverse; use another',
  );
});
