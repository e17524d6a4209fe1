import { execFile } from 'node:child_process';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { deployed } from './deploy.js';

/** By the name of a series without its prefix. A text is a series in the notation of promtool. */
export type Samples = Readonly<Record<string, number | string>>;
export type Scrape = Readonly<Record<string, number>>;
export type Alert = {
  readonly alertname: string;
  readonly node?: string;
  readonly peer?: string;
  readonly shard?: string;
  readonly queue?: string;
};

/** The gateway's own metrics, without durations and present sicknesses: those depend on the load of the machine. */
export async function scrape(address: string): Promise<Scrape> {
  const text = await (await fetch(`http://${address}/metrics`, { headers: { connection: 'close' } })).text();
  const lines = [
    ...text.matchAll(/^employee_gateway_(?!\w+_duration_|node_sick|sick_leader_stays)(.+) (\S+)$/gm),
  ];
  return Object.fromEntries(lines.map(([, series = '', value]) => [series, Number(value)]));
}

/** Exactly these alerts fire if the gateways report the samples for ten minutes. */
export const expectAlerts = (gateways: readonly Samples[], alerts: readonly Alert[]): Promise<void> =>
  testRules(gateways, alerts, { interval: '1m', firing: 'ALERTS{alertstate="firing"}' });

/** Exactly these alerts fire at any time if Prometheus gets the scrapes 15 s apart, and then the last one for ten minutes. */
export function expectAlertsDuring(scrapes: readonly Scrape[], alerts: readonly Alert[]): Promise<void> {
  const all = [...scrapes, ...Array.from({ length: 40 }, () => scrapes.at(-1))];
  const series = [...new Set(scrapes.flatMap((each) => Object.keys(each)))].map((key) => [
    key,
    all.map((each) => each?.[key]?.toFixed(6) ?? 'stale').join(' '),
  ]);
  const firing = 'max_over_time(ALERTS{alertstate="firing"}[1h])';
  return testRules([Object.fromEntries(series)], alerts, {
    interval: '15s',
    firing,
    at: `${15 * all.length}s`,
  });
}

/** Rejects with the output of promtool. */
async function testRules(
  gateways: readonly Samples[],
  alerts: readonly Alert[],
  { interval, firing, at = '10m' }: { interval: string; firing: string; at?: string },
): Promise<void> {
  const series = gateways.flatMap((samples, index) =>
    Object.entries(samples).map(([key, value]) => {
      const [name, labels = '}'] = key.split('{');
      return {
        series: `employee_gateway_${name}{instance="gateway${index}",${labels}`,
        values: typeof value === 'string' ? value : `${value.toFixed(6)}+0x10`,
      };
    }),
  );
  const expected = alerts.map((alert) => Object.entries(alert).map(([name, value]) => `${name}="${value}"`));
  const query = {
    expr: `count by (alertname, shard, node, peer, queue) (${firing})`,
    eval_time: at,
    exp_samples: expected.map((labels) => ({ labels: `{${labels.join()}}`, value: 1 })),
  };
  const tests = [{ interval, input_series: series, promql_expr_test: [query] }];
  const file = { rule_files: [deployed('prometheus/alerts.yaml')], evaluation_interval: interval, tests };
  const directory = await mkdtemp(join(tmpdir(), 'alerts-'));
  try {
    await writeFile(join(directory, 'test.json'), JSON.stringify(file));
    await promisify(execFile)('promtool', ['test', 'rules', 'test.json'], { cwd: directory });
  } finally {
    await rm(directory, { recursive: true });
  }
}
