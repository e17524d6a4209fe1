import { onTestFinished, test } from 'vitest';
import { useBrowser } from '../../../support/browser/browser.js';
import { seeText } from '../../../support/browser/editor-scenario.js';
import { useCluster, withSettings } from '../../../support/cluster.js';
import { startGateway } from '../../../support/gateway.js';

const spaces = {
  teams: { fields: [{ name: 'team', type: 'string' }], rows: [['Lions "B"']] },
  members: {
    fields: [
      { name: 'id', type: 'unsigned' },
      { name: 'team_id', type: 'string', references: 'teams' },
    ],
  },
};
const cluster = useCluster({ names: ['instance001'], adjust: withSettings({ spaces }) });
const visit = useBrowser();

test.each([
  ['playground', 'Add a member', '[title^="Execute Query"]'],
  ['graphiql', 'AddMember', '.graphiql-execute-button-primary'],
])('the example mutation of %s runs untouched with a reference to a string key', async (path, tab, play) => {
  const gateway = await startGateway(cluster());
  onTestFinished(() => gateway.stop());
  const { page } = await visit(`${gateway.url}/${path}`);
  await seeText(page, '#root', /totalCount/);
  await page.getByText(tab, { exact: true }).click();
  await page.locator(play).click();
  await seeText(page, '#root', /"bookmark":\s+"/);
});
