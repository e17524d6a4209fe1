import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { parse, stringify } from 'yaml';
import { packageRoot } from '../../../src/base/package-root.js';
import { parseClusterConfig } from '../../../src/config/cluster-config.js';
import { buildGatewaySchema } from '../../../src/graphql/build-schema.js';
import { parseDeclaration } from '../../../src/records/declaration/declaration.js';
import { findField, findSpace } from '../../../src/records/model/space.js';
import { declareManySpaces } from '../../../tools/testkit/many-spaces.js';

const id = { name: 'id', type: 'unsigned' };
const teams = { fields: [id] };
const tasks = {
  fields: [
    id,
    { name: 'team_id', type: 'unsigned', references: 'teams' },
    { name: 'state', type: 'string', values: ['OPEN', 'DONE'] },
  ],
};

const parseTeamId = (declaration: object) =>
  findField('team_id', findSpace('tasks', parseDeclaration(declaration).spaces));

async function parseSavedFile(newFields: readonly string[]) {
  const config = parse(
    await readFile(join(packageRoot, 'cluster/instances.enabled/employees/config.yaml'), 'utf8'),
  );
  declareManySpaces({ spaceCount: 40, fieldCount: 12 }, newFields)(config);
  const { spaces } = parseClusterConfig('config.yaml', stringify(config, { aliasDuplicateObjects: false }));
  return findField('title', findSpace('ab_records', spaces));
}

test('a saved file does not parse its unchanged spaces again', async () => {
  expect(await parseSavedFile(['remark'])).toBe(await parseSavedFile([]));
});

test('an unchanged space follows a change of the space that it refers to', () => {
  expect(parseTeamId({ teams, tasks }).isSerial).toBe(true);
  expect(parseTeamId({ teams: { fields: [{ ...id, generated: false }] }, tasks }).isSerial).toBe(false);
});

test('the mistake of an unchanged space is reported at each save', () => {
  const notes = { fields: [id, { name: 'text', type: 'strng' }] };
  const { problems } = parseDeclaration({ notes });
  expect(problems).toHaveLength(1);
  expect(parseDeclaration({ notes }).problems).toEqual(problems);
});

test('the enum of an unchanged space gives way to a new space with its name', () => {
  buildGatewaySchema(parseDeclaration({ teams, tasks }).spaces);
  const schema = buildGatewaySchema(parseDeclaration({ teams, tasks, task_states: { fields: [id] } }).spaces);
  expect(schema.getType('TaskState_')).toBeDefined();
});
