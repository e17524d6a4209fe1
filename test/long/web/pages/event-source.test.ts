import { join } from 'node:path';
import { build } from 'rolldown';
import { expect, onTestFinished, test } from 'vitest';
import { packageRoot } from '../../../../src/base/package-root.js';
import { findFreePorts } from '../../../../tools/testkit/free-ports.js';
import { waitFor } from '../../../../tools/testkit/wait-for.js';
import { useBrowser } from '../../../support/browser/browser.js';
import { useCluster } from '../../../support/cluster.js';
import { startGateway } from '../../../support/gateway.js';

const cluster = useCluster({ names: ['instance001'] });
const visit = useBrowser();
const write = (call: string) => cluster().evaluate('instance001', `box.space.employees:${call}`);

test('event-source.ts reports each change once through a gateway restart, then an expired cursor', async () => {
  const environment = { PORT: String((await findFreePorts(1))[0]) };
  let gateway = await startGateway(cluster(), environment);
  onTestFinished(() => gateway.stop());
  const input = join(packageRoot, 'examples/clients/event-source.ts');
  const { output } = await build({ input, write: false, output: { format: 'iife', name: 'example' } });
  const { changesCursor } = Object(await gateway.ask('{ employees { changesCursor } }')).employees;
  const { page } = await visit(gateway.url, { forgives: /net::ERR_|WebSocket|503/ });
  const seen: string[] = [];
  await page.exposeFunction('report', (text: string) => seen.push(text));
  await page.evaluate(`${output[0].code}
    void example.followChanges('/graphql', '${changesCursor}', {
      onChange: ({ id }) => report(id),
      onErrors: ([error]) => report(error.extensions.code),
    })`);

  await write(`insert({10, 'Ann', 'Cook', 1})`);
  await waitFor('the first change', () => seen.includes('10'));
  await gateway.stop();
  await write(`insert({11, 'Bob', 'Cook', 1})`);
  gateway = await startGateway(cluster(), environment);
  await waitFor('the second change', () => seen.includes('11'));
  await write('truncate()');
  await waitFor('the error', () => seen.includes('CURSOR_EXPIRED'));
  expect(seen).toEqual(['10', '11', 'CURSOR_EXPIRED']);
});
