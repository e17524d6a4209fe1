import type { TaskCommand, BulkResult, TasksOverview } from '../../../src/tasks/admin/model.js';
import { toGatewayUrl } from '../../gateway-url.js';
import { fetchWithToken } from '../../token-renewal.js';

/** Longer than the gateway needs for one part of a command, even during a failover. */
const timeoutMs = 30_000;

/** Rejects with an Error whose message is shown to the user. */
async function request<Result>(path: string, command?: TaskCommand): Promise<Result> {
  const headers = { 'content-type': 'application/json' };
  const post = command === undefined ? {} : { method: 'POST', body: JSON.stringify(command) };
  const options = { ...post, headers, signal: AbortSignal.timeout(timeoutMs) };

  const response = await fetchWithToken(toGatewayUrl(path), options).catch(() => null);
  if (response === null) throw new Error('Gateway unreachable');
  if (response.ok) return response.json();

  const body: { errors?: readonly { message: string }[] } = await response.json().catch(() => ({}));
  const message = body.errors?.[0]?.message ?? `The gateway has responded with status ${response.status}`;
  throw new Error(message);
}

/** Fetches the counts of all kinds, and one page of tasks. An empty parameter is left out. */
export function fetchTasks(
  parameters: Readonly<Record<'kind' | 'state' | 'after', string>>,
): Promise<TasksOverview> {
  const given = Object.entries(parameters).filter(([, value]) => value !== '');
  return request(`tasks.json?${new URLSearchParams(given).toString()}`);
}

/** Repeats a command until it has reached all of its tasks, or until the signal aborts. Resolves to the sum of the results. */
export async function runTaskCommand(
  command: TaskCommand,
  { signal, onProgress }: { readonly signal: AbortSignal; readonly onProgress: (changed: number) => void },
): Promise<BulkResult> {
  let changed = 0;
  for (;;) {
    const result = await request<BulkResult>('tasks.json', command);
    changed += result.changed;
    if (result.isComplete || signal.aborted) return { ...result, changed };
    onProgress(changed);
  }
}
