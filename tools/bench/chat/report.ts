import { alignColumns } from '../../../src/base/terminal.js';
import { percentile } from '../../testkit/percentile.js';
import { format, judgeMaximum } from '../harness/format-results.js';
import { type MessageCost, scenarioTitles } from './scenarios.js';
import { type RateResults, messagesPerSecond } from './steady-rate.js';
import { type Usage, sumCpuMs } from './usage.js';

/** The first two are relative to Zero, and `growth` to a tenth of the messages. */
const targets = { cpu: 0.5, bytes: 2, growth: 1.2, p99Seconds: 0.5 };

/** The costs of the scenarios on one side. */
export interface SideCosts {
  readonly name: string;
  readonly costs: readonly MessageCost[];
}

/** Returns a string such as `gateway 12.0, node 3.5`. */
const formatProcesses = ({ cpuMs }: Usage): string =>
  Array.from(cpuMs, ([name, ms]) => `${name} ${ms.toFixed(1)}`).join(', ');

const formatCpuPerSecond = (usage: Usage): string => format((1_000 * sumCpuMs(usage)) / usage.elapsedMs);

export function renderCosts(sides: readonly SideCosts[]): string {
  const table = [['one message', 'CPU ms', 'by process', 'kB', 'last screen ms', 'idle CPU ms/s']];
  for (const [index, { scenario }] of sides[0]?.costs.entries() ?? []) {
    table.push([scenarioTitles[scenario], '', '', '', '', '']);
    for (const { name, costs } of sides) {
      const cost = costs[index];
      if (cost !== undefined) table.push([`  ${name}`, ...formatCost(cost)]);
    }
  }
  return ['', ...alignColumns(table)].join('\n');
}

function formatCost({ usage, lastScreenMs, idle }: MessageCost): readonly string[] {
  return [
    sumCpuMs(usage).toFixed(1),
    formatProcesses(usage),
    (usage.bytes / 1_000).toFixed(1),
    lastScreenMs === null ? '-' : format(lastScreenMs),
    formatCpuPerSecond(idle),
  ];
}

type Judge = (cost: MessageCost, baseline: MessageCost) => string;

function renderRatios(subject: SideCosts, baseline: SideCosts, judge: Judge): string {
  const lines = subject.costs.flatMap((cost, index) => {
    const other = baseline.costs[index];
    return other === undefined ? [] : `  ${scenarioTitles[cost.scenario]}: ${judge(cost, other)}`;
  });
  return ['', `Ratios of ${subject.name} to ${baseline.name}`, ...lines].join('\n');
}

const judgeCpu = (cost: MessageCost, baseline: MessageCost, target: number): string =>
  `CPU time ${judgeMaximum(sumCpuMs(cost.usage) / sumCpuMs(baseline.usage), target)}`;

export const renderPeerRatios = (gateway: SideCosts, peer: SideCosts): string =>
  renderRatios(gateway, peer, (cost, baseline) => {
    const cpu = judgeCpu(cost, baseline, targets.cpu);
    if (cost.lastScreenMs === null || baseline.lastScreenMs === null) return cpu;
    const bytes = judgeMaximum(cost.usage.bytes / baseline.usage.bytes, targets.bytes);
    return `${cpu}, bytes ${bytes}, last screen ${(cost.lastScreenMs / baseline.lastScreenMs).toFixed(2)}`;
  });

export const renderGrowthRatios = (large: SideCosts, usual: SideCosts): string =>
  renderRatios(large, usual, (cost, baseline) => judgeCpu(cost, baseline, targets.growth));

export function renderRate({ messageCount, delaysMs, usage }: RateResults, userCount: number): string {
  const toSeconds = (share: number) => percentile(delaysMs, share) / 1_000;
  const p99 = judgeMaximum(toSeconds(0.99), targets.p99Seconds);
  return [
    '',
    `${userCount} users, ${messagesPerSecond} messages a second: ${format(messageCount)} messages, shown ${format(delaysMs.length)} times`,
    `  seconds until the screen: p50 ${toSeconds(0.5).toFixed(3)}, p99 ${p99}, max ${toSeconds(1).toFixed(2)}`,
    `  CPU ms/s: ${formatCpuPerSecond(usage)}; CPU ms in all: ${formatProcesses(usage)}`,
  ].join('\n');
}
