import { expect, onTestFinished, test } from 'vitest';
import { metricPrefix } from '../../../../src/observability/prometheus.js';
import { findFreePorts } from '../../../../tools/testkit/free-ports.js';
import { waitForSchema } from '../../../../tools/testkit/wait-for-schema.js';
import { TestCluster, withSettings } from '../../../support/cluster.js';
import { fieldsOf } from '../../../support/existing-spaces.js';
import { startGateway } from '../../../support/gateway.js';
import { openLive } from '../live-queries.js';

const seats = { key: ['line', 'letter'], fields: fieldsOf('line:unsigned letter:string price:integer') };

test('a row that only combines parts of the ids in a query does not run it', async () => {
  const cluster = await TestCluster.start({ names: ['a1'], adjust: withSettings({ spaces: { seats } }) });
  onTestFinished(() => cluster.stop());
  await waitForSchema(cluster);
  const address = `127.0.0.1:${(await findFreePorts(1))[0]}`;
  const gateway = await startGateway(cluster, { METRICS_ADDRESS: address });
  onTestFinished(() => gateway.stop());

  const pair = openLive(gateway, 'first: seat(id: "1:A") { price } second: seat(id: "2:B") { price }');
  const between = openLive(gateway, 'seat(id: "1:B") { price }');
  await pair.expectLast({ first: null, second: null });
  await between.expectLast({ seat: null });

  await cluster.evaluate('a1', `box.space.seats:insert({1, 'B', 10})`);
  await between.expectLast({ seat: { price: 10 } });
  await cluster.evaluate('a1', `box.space.seats:insert({2, 'B', 20})`);
  await pair.expectLast({ first: null, second: { price: 20 } });
  const metrics = await (await fetch(`http://${address}/metrics`)).text();
  expect(metrics).toMatch(new RegExp(`^${metricPrefix}live_query_runs_total{.*"unchanged".*} 0$`, 'm'));
});
