import { expect, onTestFinished, test } from 'vitest';
import { waitForSchema } from '../../../tools/testkit/wait-for-schema.js';
import { waitFor } from '../../../tools/testkit/wait-for.js';
import { configWith } from '../../support/callers.js';
import { useCluster, withSettings } from '../../support/cluster.js';
import { compileSettings } from '../../support/compiled.js';
import { fieldsOf } from '../../support/existing-spaces.js';
import { startGateway } from '../../support/gateway.js';

const own = { owner: { claim: 'sub' } };
const declare = (
  keys: object = {},
  fields: Record<string, object> = {},
  lines = 'id:unsigned owner:string',
) => ({
  spaces: { notes: { fields: fieldsOf(lines, fields), read: own, write: true, ...keys } },
});
const cluster = useCluster({ names: ['a1'], adjust: withSettings(declare({ read: true })) });

test('a gateway with rules that the nodes have left behind is refused, and not ready', async () => {
  await waitForSchema(cluster());
  const formerFile = await configWith(cluster(), declare({ read: true }).spaces);
  await cluster().reconfigure(withSettings(declare()));
  await cluster().storeDeclaration();
  const isComplete = `return #require('records.releases.stored').list() == 1
    and require('records.releases.stored').has(require('records.releases.active').hash)`;
  await waitFor('the leader has completed the change', () => cluster().evaluate('a1', isComplete));

  const gateway = await startGateway(cluster(), { CLUSTER_CONFIG: formerFile, STOP_TIMEOUT_MS: '100' });
  onTestFinished(() => gateway.stop());
  await expect(gateway.ask('{ notes { totalCount } }')).rejects.toMatchObject({
    codes: ['CLUSTER_UNAVAILABLE'],
    extensions: { retryable: true },
  });
  const response = await fetch(`${gateway.url}/readyz/accepting`);
  expect([response.status, await response.json()]).toEqual([503, { status: 'outdated' }]);
});

/** Stores two declarations and retires the first, in a transaction that is rolled back. Returns the state of the first. */
const judgeRelease = `local earlier, later = ...
  local active = require('records.releases.active')
  local leadership = require('replicaset.leadership')
  local storage = require('records.releases.storage')
  local begin, commit, hash = box.begin, leadership.commit, active.hash
  box.begin()
  box.begin, leadership.commit, active.hash = function() end, function() end, later.hash
  local _, state = pcall(function()
    box.space._schema:delete('records_retired')
    box.space._schema:delete(storage.LIST_KEY)
    storage.write({earlier, later}, later.hash)
    require('records.releases.retired').add_others({})
    return require('records.releases.retired').list()[1].state
  end)
  box.begin, leadership.commit, active.hash = begin, commit, hash
  box.rollback()
  return tostring(state)`;

test.each([
  ['a new field', false, declare({}, {}, 'id:unsigned owner:string title:string?')],
  ['an index and a default', false, declare({}, { owner: { index: true, default: 'ann' } })],
  ['a new space', false, { spaces: { ...declare().spaces, tags: declare().spaces.notes } }],
  ['a renamed space', false, { spaces: { memos: declare({ renamed_from: 'notes' }).spaces.notes } }],
  ['access', true, { ...declare(), access: { users: ['notes:read'] } }],
  ['a write rule', true, declare({ write: own })],
  ['a named rule', true, declare({ rules: { own } })],
  ['the end of mutations', true, declare({ mutations: false })],
  ['a permission of a field', true, declare({}, { owner: { permission: 'owners:read' } })],
  ['a rule of a field', true, declare({}, { owner: { write: false } })],
  ['a preset', true, declare({}, { owner: { default: { claim: 'sub' } } })],
  ['a hidden field', true, declare({}, {}, 'id:unsigned')],
  ['a hidden space', true, { spaces: { tags: declare().spaces.notes } }],
])('whether %s changes who has access is %s', async (_change, changesAccess, later) => {
  const declarations = [declare(), later].map(compileSettings);
  expect(await cluster().evaluate('a1', judgeRelease, ...declarations)).toBe(
    changesAccess ? 'refused' : 'harmless',
  );
});
