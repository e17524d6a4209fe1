import { onTestFinished, test } from 'vitest';
import { useBrowser } from '../../../support/browser/browser.js';
import { followLink, listAndAdd, seeLiveChange, seeText } from '../../../support/browser/editor-scenario.js';
import { asGraphiql } from '../../../support/browser/graphiql.js';
import { useCluster } from '../../../support/cluster.js';
import { startGateway } from '../../../support/gateway.js';

/* The bundled GraphiQL. useBrowser checks for script errors and requests to other origins. */

const cluster = useCluster({ names: ['instance001'] });
const visit = useBrowser();

test('GraphiQL runs its examples, the query of a link, and query @live', async () => {
  const gateway = await startGateway(cluster());
  onTestFinished(() => gateway.stop());
  const editor = await asGraphiql(await visit(`${gateway.url}/graphiql`));
  await listAndAdd(editor, 'graphiql');
  await editor.choose('Live employees');
  await seeLiveChange(editor, gateway);
  await followLink(editor);
  await editor.page.goto(`${gateway.url}/graphiql?query=query @live { employee(id: 1) { position } }`);
  await seeText(editor.page, '#root', /@live/);
  await seeLiveChange(editor, gateway);
});
