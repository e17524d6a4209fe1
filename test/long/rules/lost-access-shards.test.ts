import { expect, onTestFinished, test } from 'vitest';
import { waitFor } from '../../../tools/testkit/wait-for.js';
import { startWithTokens } from '../../support/callers.js';
import { fieldsOf } from '../../support/existing-spaces.js';
import { useShardedCluster } from '../../support/sharded-cluster.js';

const cluster = useShardedCluster({
  spaces: {
    teams: {
      fields: fieldsOf('id:unsigned owner:string'),
      rows: [
        [1, 'bob'],
        [2, 'ann'],
      ],
    },
    notes: {
      sharding_key: ['id'],
      read: { team: { owner: { claim: 'sub' } } },
      write: false,
      fields: fieldsOf('id:unsigned team_id:unsigned text:string', { team_id: { references: 'teams' } }),
    },
  },
});

/** Ann has more notes than one batch of candidates, so the gateway lists Bob's teams, and then reads the notes of these teams. */
const addNotes = `
  for round = 0, 200 do box.space.notes:insert({30 * round + 19, 2, 'other', 20}) end
  box.space.notes:insert({30 * 300 + 19, 1, 'old', 20})`;

/** Holds the first read that names the teams, until `is_held` is false again. */
const holdRead = `
  local queries = require('records.read.queries')
  local parse = queries.parse
  queries.parse = function(kind, request, ...)
    if type(request.access) == 'table' and request.access.team_id ~= nil then
      queries.parse = parse
      rawset(_G, 'is_held', true)
      while rawget(_G, 'is_held') do require('fiber').sleep(0.001) end
    end
    return parse(kind, request, ...)
  end`;

test('a page under a rule across shards has no row that was written after the loss of access', async () => {
  const gateway = await startWithTokens(cluster().nodes);
  onTestFinished(() => gateway.stop());
  const bob = await gateway.as({ sub: 'bob' });
  const readNotes = () => bob.post('{ notes { nodes { text } } }');
  await cluster().evaluate('shard-b', addNotes);
  expect(await readNotes()).toEqual({ data: { notes: { nodes: [{ text: 'old' }] } } });

  await cluster().evaluate('shard-b', holdRead);
  const reading = readNotes();
  const isHeld = async () => (await cluster().evaluate('shard-b', "return rawget(_G, 'is_held')")) === true;
  await waitFor('the read is held', isHeld);
  await cluster().evaluate('shard-a', "box.space.teams:replace({1, 'ann'})");
  await cluster().evaluate(
    'shard-b',
    "box.space.notes:update(30 * 300 + 19, {{'=', 'text', 'secret'}}) rawset(_G, 'is_held', false)",
  );

  expect(await reading).toEqual({ data: { notes: { nodes: [] } } });
});
