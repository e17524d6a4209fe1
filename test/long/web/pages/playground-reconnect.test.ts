import { expect, onTestFinished, test } from 'vitest';
import { asObject } from '../../../../src/base/json.js';
import { findFreePorts } from '../../../../tools/testkit/free-ports.js';
import { startGateway } from '../../../contract/http/gateway-under-test.js';
import { useBrowser } from '../../../support/browser/browser.js';
import { seeText } from '../../../support/browser/editor-scenario.js';
import { FakeRecords } from '../../../support/fakes/fake-records.js';
import { spaces } from '../../../support/spaces.js';

const visit = useBrowser();

test('Playground does not warn of missing events that arrive, also without `cursor`', async () => {
  const rows = new FakeRecords(spaces, { employees: [[1, 'Ada', 'Clerk', 1000]] });
  const [port = 0] = await findFreePorts(1);
  await using first = await startGateway({ rows, settings: { port } });
  await using writer = await startGateway({ rows });
  const setPosition = (position: string) =>
    writer.post(`mutation { updateEmployee(input: { id: 1, position: "${position}" }) { bookmark } }`);

  const { body } = await writer.post('{ employees { changesCursor } }');
  const cursor = JSON.stringify(asObject(body.data?.['employees'])['changesCursor']);
  const query = `subscription { employeeChanged(after: ${cursor}) { employee { position } } }`;
  const { page } = await visit(`${first.url}/playground?query=${encodeURIComponent(query)}`, {
    forgives: /ERR_CONNECTION|WebSocket connection|No response from/,
  });
  await seeText(page, '#root', /employeeChanged\(after/);
  await page.locator('[title="Execute Query (Ctrl-Enter)"]').click();
  await setPosition('Earlier');
  await seeText(page, '#root', /"Earlier"/);

  await first.stop();
  await seeText(page, '#link', /Reconnecting/);
  await setPosition('Meanwhile');
  const second = await startGateway({ rows, settings: { port } });
  onTestFinished(() => second.stop());
  await seeText(page, '#root', /has resumed[^]*"Meanwhile"/);
  expect(await page.locator('#root').textContent()).not.toContain('missing');
  expect(await page.getByText('"Earlier"').count()).toBe(1);
});
