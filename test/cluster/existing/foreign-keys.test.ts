import { expect, onTestFinished, test } from 'vitest';
import { parse } from 'yaml';
import { parseDeclaration } from '../../../src/records/declaration/declaration.js';
import { adopt, withRelations } from '../../support/adopted.js';
import { needs } from '../../support/needs.js';
import { RealTarantool } from '../../support/node/real-tarantool.js';

const script = `
  local function create(name, format, foreign_key)
    local space = box.schema.space.create(name, {format = format, foreign_key = foreign_key})
    space:create_index('pk')
    return space
  end
  local function key(name, space, field, type)
    return {name, type or 'unsigned', foreign_key = {space = space, field = field}}
  end
  local id = {'id', 'unsigned'}
  create('people', {id, {'badge', 'unsigned'}})
  create('teams', {id})
  local tasks = create('tasks', {
    id,
    key('owner_id', 'people', 'id'),
    key('team_id', 'people', 1),
    key('parent_id', nil, 'id'),
    key('author', 'people', 'id'),
    key('payer_id', 'people', 'id', 'integer'),
    key('person_id', 'people', 'badge'),
    {'tester_id', 'unsigned'},
    {'signer_id', 'unsigned'},
    {'signer_badge', 'unsigned'},
  }, {
    tester = {space = 'people', field = {tester_id = 'id'}},
    signer = {space = 'people', field = {[9] = 1, [10] = 2}},
  })
  for _, name in ipairs({'owner_id', 'team_id', 'parent_id', 'author', 'payer_id'}) do
    tasks:create_index(name, {unique = false, parts = {name}})
  end
  box.schema.user.grant('guest', 'read', 'universe')`;

test('adopt proposes the foreign keys, whatever the names suggest', needs('Tarantool 3'), async () => {
  const node = await RealTarantool.start(script);
  onTestFinished(() => node.stop());
  const { stdout, stderr } = await adopt([node.port], { user: 'guest', password: '' });
  const proposed = [...stdout.matchAll(/name: (\w+).* # references: (.*)/g)];
  expect(Object.fromEntries(proposed.map(([, name, target]) => [name, target]))).toEqual({
    owner_id: 'people',
    team_id: 'people',
    parent_id: 'tasks',
    author: 'people (name must end in _id: it refers to a space)',
    payer_id: 'people (type must be unsigned, as the primary key that it refers to)',
    tester_id: 'people (needs an index)',
  });
  expect(stderr.match(/\S+(?=: its foreign key cannot become a relation)/g)).toEqual([
    'person_id',
    expect.stringMatching(/^signer_\w+:signer_\w+$/),
  ]);
  const { spaces } = parse(withRelations(stdout)).roles_cfg['roles.records'];
  expect(parseDeclaration(spaces).problems).toEqual([]);
});
