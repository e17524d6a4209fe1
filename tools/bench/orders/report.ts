import { alignColumns } from '../../../src/base/terminal.js';
import { percentile } from '../../testkit/percentile.js';
import { gatewayName } from '../harness/bench-targets.js';
import { format } from '../harness/format-results.js';
import { geometricMean, median } from '../harness/results.js';
import { type Round, twoServersSuffix } from './rounds.js';

/** Returns a string such as `2 CONFLICT`, or `0`. */
export function formatFailures(failures: readonly string[]): string {
  const counts = Array.from(Map.groupBy(failures, String), ([failure, all]) => `${all.length} ${failure}`);
  return counts.join(', ') || '0';
}

const computeRate = (rounds: readonly Round[]): number => median(rounds.map(({ perSecond }) => perSecond));
const groupByClients = (rounds: readonly Round[]) => Map.groupBy(rounds, ({ clientCount }) => clientCount);
const groupBySystem = (rounds: readonly Round[]) => Map.groupBy(rounds, ({ system }) => system);
const computeMeanRate = (rounds: readonly Round[]): number =>
  geometricMean(Array.from(groupByClients(rounds).values(), computeRate));

function formatCells(rounds: readonly Round[]): string[] {
  const latenciesMs = rounds.flatMap((round) => round.latenciesMs);
  return [
    format(computeRate(rounds)),
    median(latenciesMs).toFixed(1),
    format(percentile(latenciesMs, 0.99)),
    median(rounds.map((round) => round.serverCpuMs)).toFixed(1),
    median(rounds.map((round) => round.databaseCpuMs)).toFixed(1),
    formatFailures(rounds.flatMap((round) => round.failures)),
  ];
}

export function renderRounds(rounds: readonly Round[]): string {
  const table = [
    ['', 'clients', 'per second', 'p50 ms', 'p99 ms', 'server CPU ms', 'database CPU ms', 'failed'],
  ];
  for (const [clientCount, alike] of groupByClients(rounds)) {
    for (const [system, own] of groupBySystem(alike))
      table.push([system, String(clientCount), ...formatCells(own)]);
  }

  const lines = ['', ...alignColumns(table), ''];
  for (const [system, own] of groupBySystem(rounds)) {
    if (system.startsWith(gatewayName)) continue;
    const rival = system.endsWith(twoServersSuffix) ? gatewayName + twoServersSuffix : gatewayName;
    const ratio = computeMeanRate(rounds.filter((round) => round.system === rival)) / computeMeanRate(own);
    lines.push(`Geometric mean: ${ratio.toFixed(2)} times ${system}`);
  }
  return lines.join('\n');
}
