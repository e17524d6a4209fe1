import type { TestCluster } from '../../../support/cluster.js';

/** Long enough for a run of a live query, and far below the time for which a gateway waits for a log. */
const delaySeconds = 0.04;

const delayReplies = `
  local names, delay = ...
  local is_installed = rawget(_G, 'late_logs') ~= nil
  rawset(_G, 'late_logs', {})
  for _, name in ipairs(names) do late_logs[name] = true end
  if is_installed then return end

  local get = records.get
  records.get = function(request, ...)
      local reply = get(request, ...)
      local has_entries = reply.entries ~= nil and #reply.entries > 0
      if has_entries and late_logs[request.space] then
          rawset(_G, 'late_replies', (rawget(_G, 'late_replies') or 0) + 1)
          require('fiber').sleep(delay)
      end
      return reply
  end`;

/** Makes the changes of these spaces reach a gateway later than the other changes of their transactions. Replaces an earlier choice. */
export async function delayLogs(cluster: TestCluster, spaces: readonly string[]): Promise<void> {
  await Promise.all(
    cluster.running.map((node) => cluster.evaluate(node, delayReplies, spaces, delaySeconds)),
  );
}

/** True if a running node has delayed a reply. */
export async function hasDelayedLogs(cluster: TestCluster): Promise<boolean> {
  const chunk = `return rawget(_G, 'late_replies') ~= nil`;
  const answers = await Promise.all(cluster.running.map((node) => cluster.evaluate(node, chunk)));
  return answers.includes(true);
}
