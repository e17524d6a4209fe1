import { expect, onTestFinished, test } from 'vitest';
import { writeOperations } from '../../../tools/testkit/private-config.js';
import { waitFor } from '../../../tools/testkit/wait-for.js';
import { ask } from '../../support/adopted.js';
import { useCluster } from '../../support/cluster.js';
import { GatewayProcess } from '../../support/processes/gateway-process.js';

const cluster = useCluster({ names: ['a1'] });

const operations = `
import { mutation, query, t } from 'employee-gateway';

export const forget = query({ returns: t.int }, () => {
  Promise.reject(new Error('Forgotten'));
  return 1;
});
export const refused = mutation({ returns: t.int, writes: ['employees'] }, (_args, db) => {
  [-1].forEach(async (salary) => db.employees.update(1, { salary }));
  return 1;
});
`;

test('a rejection that custom code does not await is logged once, and the gateway goes on', async () => {
  await writeOperations(cluster().definition.path, operations);
  const gateway = await GatewayProcess.start(cluster().definition.path);
  onTestFinished(() => void gateway.end('SIGKILL'));

  // The response reports this error, so the log does not.
  expect(await ask(gateway, 'mutation { refused }')).toHaveProperty('errors');
  expect(await ask(gateway, '{ forget }')).toEqual({ data: { forget: 1 } });
  await waitFor('the rejection is logged', () => gateway.output.includes('Forgotten'));
  expect(gateway.output.match(/A promise that nothing awaits/g)).toHaveLength(1);
  expect(await ask(gateway, '{ employee(id: 1) { name } }')).toEqual({
    data: { employee: { name: 'John Doe' } },
  });
});
