import { expect, onTestFinished, test } from 'vitest';
import { waitForSchema } from '../../../tools/testkit/wait-for-schema.js';
import { onLeader } from '../../support/changes.js';
import { useCluster, withSettings } from '../../support/cluster.js';
import { fieldsOf } from '../../support/existing-spaces.js';
import { startGateway } from '../../support/gateway.js';

const cards = {
  unique: [{ fields: ['owner'], where: { is_main: { eq: true } } }],
  fields: fieldsOf('id:unsigned owner:string is_main:boolean', { is_main: { default: true } }),
};
const cluster = useCluster({ names: ['a1'], adjust: withSettings({ spaces: { cards } }) });

test('a row that another program has stored without a value matches the condition of a key by its default', async () => {
  await waitForSchema(cluster());
  const gateway = await startGateway(cluster());
  onTestFinished(() => gateway.stop());
  const add = (input: string) => gateway.ask(`mutation { addCard(input: { ${input} }) { __typename } }`);
  await add('id: 1, owner: "cy"');

  await onLeader(
    cluster(),
    `box.space.cards:insert({2, 'ann'}) box.space.cards:insert({3, 'bob', box.NULL})`,
  );
  for (const owner of ['ann', 'bob']) {
    await expect(add(`id: 4, owner: "${owner}"`)).rejects.toMatchObject({ codes: ['CARD_EXISTS'] });
  }
  await add('id: 4, owner: "ann", isMain: false');
});
