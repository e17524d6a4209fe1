import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest';
import { parse } from 'yaml';
import { readClusterConfig } from '../../../src/config/cluster-config.js';
import { waitForSchema } from '../../../tools/testkit/wait-for-schema.js';
import { waitFor } from '../../../tools/testkit/wait-for.js';
import { run } from '../../support/adopted.js';
import { startWithTokens, type Caller } from '../../support/callers.js';
import { TestCluster, withSettings } from '../../support/cluster.js';

/* What test/cluster/cases/named-rules.yaml cannot reach. Each test continues the previous test. */

const withoutRules = parse(`
workspaces:
  fields: [{ name: id, type: unsigned }, { name: owner, type: string }]
  rows: [[1, ann]]
channels:
  fields: [{ name: id, type: unsigned }, { name: workspace_id, type: unsigned, references: workspaces }]
  rows: [[1, 1]]
messages:
  fields: [{ name: id, type: unsigned }, { name: channel_id, type: unsigned, references: channels }]
  rows: [[1, 1]]
reactions:
  fields: [{ name: id, type: unsigned }, { name: message_id, type: unsigned, references: messages }]
`);

const withRules = structuredClone(withoutRules);
withRules.workspaces.rules = { owned: { owner: { claim: 'sub' }, channels: {} } };
withRules.channels.rules = { moderated: { workspace: 'owned' } };
withRules.messages.rules = { reviewable: { channel: 'moderated' } };
withRules.messages.fields[1].update = 'reviewable';
withRules.reactions.read = { message: 'reviewable' };
withRules.reactions.write = true;

function subscribe(caller: Caller, document: string) {
  const subscription = caller.subscribe(document);
  onTestFinished(() => subscription.stop());
  const { events } = subscription;
  return (count: number) => waitFor(`${count} events arrive`, () => (events.length >= count ? events : null));
}

describe('a project with named rules', () => {
  let cluster: TestCluster;
  const command = (name: string) => run([name], { CLUSTER_CONFIG: cluster.definition.path });

  beforeAll(async () => {
    cluster = await TestCluster.prepare({ names: ['n1'], adjust: withSettings({ spaces: withRules }) });
    await cluster.restart('n1');
    await waitForSchema(cluster);
  });
  afterAll(() => cluster.stop());

  test('live queries and subscriptions follow a name over three spaces', async () => {
    const gateway = await startWithTokens(cluster);
    onTestFinished(() => gateway.stop());
    const [ann, bob] = await Promise.all([gateway.as({ sub: 'ann' }), gateway.as({ sub: 'bob' })]);
    const { data } = await ann.post<{ reactions: { changesCursor: string } }>(
      '{ reactions { changesCursor } }',
    );
    const after = data?.reactions.changesCursor;
    const events = subscribe(ann, `subscription { reactionChanged(after: "${after}") { kind id } }`);
    const results = subscribe(bob, 'query @live { reactions { nodes { id } } }');
    await results(1);

    await ann.post('mutation { addReaction(input: { id: 1, messageId: 1 }) { bookmark } }');
    await events(1);
    await ann.post('mutation { updateWorkspace(input: { id: 1, owner: "bob" }) { bookmark } }');
    expect(await results(2)).toEqual([{ nodes: [] }, { nodes: [{ id: '1' }] }]);
    expect(await events(2)).toEqual([{ kind: 'ADDED', id: '1' }, 'CURSOR_EXPIRED']);
  });

  test('a mistake is printed first, and its heirs in one line', async () => {
    const spaces = structuredClone(withRules);
    spaces.workspaces.rules.owned = { onwer: { claim: 'sub' } };
    await cluster.reconfigure(withSettings({ spaces }));

    const { warnings } = await readClusterConfig(cluster.definition.path);
    const outputs = [warnings.join('\n'), (await command('check')).output, (await command('plan')).output];
    for (const output of outputs)
      expect(output.replaceAll(/\s+/g, ' ').match(/is unknown|is invalid, .*? it\b/g), output).toEqual([
        'is unknown',
        'is invalid, and 4 rules of channels, messages, reactions inherit it',
      ]);
  });
});
