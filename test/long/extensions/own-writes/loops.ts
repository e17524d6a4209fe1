import type { Id, Table, Values } from './scripts.js';

/* Loops that read their own writes, and what they cost the leader. */

/** Returns the number of steps that a node has applied since the first call, in dry runs and commits. */
export const countStepsInLua = `
  local steps = require('records.write.steps')
  if steps.applied_count == nil then
    local apply_next = steps.apply_next
    steps.applied_count = 0
    steps.apply_next = function(...)
      steps.applied_count = steps.applied_count + 1
      return apply_next(...)
    end
  end
  return steps.applied_count`;

/** Returns the number of calls for dry runs that a node has got since the first call. */
export const countDryRunsInLua = `
  local dry_runs = require('records.write.dry_runs')
  if dry_runs.call_count == nil then
    local roll_back_after = dry_runs.roll_back_after
    dry_runs.call_count = 0
    dry_runs.roll_back_after = function(...)
      dry_runs.call_count = dry_runs.call_count + 1
      return roll_back_after(...)
    end
  end
  return dry_runs.call_count`;

export const countOpenRunsInLua = `
  local count = 0
  for _, info in pairs(require('fiber').info({backtrace = false})) do
    if info.name:find('open_dry_run') then count = count + 1 end
  end
  return count`;

/** Enough rounds of `appendRows` to open a dry run. */
export const roundsToOpen = 15;

export const listNumbers = (count: number): number[] =>
  Array.from({ length: count }, (_, index) => index + 1);

/** In each round, finds the last row with these values, and adds a row with the next `number`. Resolves to the last number. */
export async function appendRows(
  table: Table,
  values: Readonly<Record<string, Id>>,
  rounds: number,
): Promise<number> {
  const filter: Values = Object.fromEntries(Object.entries(values).map(([name, eq]) => [name, { eq }]));
  let number = 0;
  for (let round = 0; round < rounds; round += 1) {
    const [last] = await table.find({ filter, orderBy: 'number', descending: true, first: 1 });
    number = Number(last?.['number'] ?? 0) + 1;
    await table.add({ ...values, number });
  }
  return number;
}
