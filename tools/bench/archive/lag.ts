import { spawn } from 'node:child_process';
import { readdir } from 'node:fs/promises';
import { dirname, join, resolve } from 'node:path';
import { createInterface } from 'node:readline';
import { setTimeout as delay } from 'node:timers/promises';
import { type ArchiveSite, getArchiveFolder } from '../../testkit/archive/commands.js';
import { waitFor } from '../../testkit/wait-for.js';
import type { BenchTarget } from '../harness/bench-targets.js';
import { addProbe, probe } from '../changes/probes.js';
import { mutation } from '../harness/workloads.js';

const probePauseMs = 50;
const catchUpTimeoutMs = 60_000;

/**
 * Follows the log files in the working directory. Tarantool reads them, because large blocks are compressed. Prints "ready" at the end
 * of the existing rows. Then prints the id of each probe, and the time, once the log has its confirmation: a restore needs that too.
 */
const followLogs = `local clock, fiber, fio, xlog = require('clock'), require('fiber'), require('fio'), require('xlog')
  local unconfirmed = {}
  local function say(text) io.stdout:write(text, '\\n') io.stdout:flush() end
  local function take(row)
    if row.HEADER.type == 'INSERT' and row.BODY.tuple[2] == '${probe.name}' then
      unconfirmed[row.BODY.tuple[1]] = row.HEADER.lsn
    elseif row.HEADER.type == 'RAFT_CONFIRM' then
      for id, lsn in pairs(unconfirmed) do
        if lsn <= row.BODY[box.iproto.key.LSN] then
          say(('%d %d'):format(id, 1000 * clock.time()))
          unconfirmed[id] = nil
        end
      end
    end
  end
  local function list_logs() local paths = fio.glob('*.xlog') table.sort(paths) return paths end
  local function find_next_log(current)
    for _, path in ipairs(list_logs()) do if path > current then return path end end
  end

  local path = table.remove(list_logs())
  local next_row, reader, start = xlog.pairs(path)
  local is_ready = false
  while true do
    -- A log is complete once the next one exists. The reader of an incomplete log continues where it has stopped.
    local next_path = find_next_log(path)
    for _, row in next_row, reader, start do take(row) end
    if next_path ~= nil then
      path = next_path
      next_row, reader, start = xlog.pairs(path)
    else
      if not is_ready then say('ready') end
      is_ready = true
      fiber.sleep(0.002)
    end
  end`;

/** Adds probes under the mutation workload. Resolves to the time from the acknowledgment of each until the archive's log has it. */
export async function measureLag(
  gateway: BenchTarget,
  site: ArchiveSite,
  durationMs: number,
): Promise<readonly number[]> {
  const follower = spawn(resolve(site.tarantool.path), ['-e', followLogs], {
    cwd: await findLogFolder(site),
    stdio: ['ignore', 'pipe', 'inherit'],
  });
  try {
    const archivedAt = new Map<number, number>();
    let isReady = false;
    createInterface({ input: follower.stdout }).on('line', (line) => {
      const [id, time] = line.split(' ');
      if (line === 'ready') isReady = true;
      else archivedAt.set(Number(id), Number(time));
    });
    const waitForLog = async (what: string, isThere: () => boolean) => {
      await waitFor(what, () => isThere() || follower.exitCode !== null, { timeoutMs: catchUpTimeoutMs });
      if (!isThere()) throw new Error('The reader of the log of the archive has exited');
    };
    await waitForLog('the log of the archive is read', () => isReady);

    const acknowledgedAt = await probeUnderLoad(gateway, durationMs);
    const hasAll = () => [...acknowledgedAt.keys()].every((id) => archivedAt.has(id));
    await waitForLog('the archive has all probes', hasAll);
    // The archive can have a write before its response has reached the client.
    return [...acknowledgedAt].map(([id, time]) => Math.max(0, (archivedAt.get(id) ?? Infinity) - time));
  } finally {
    follower.kill('SIGKILL');
  }
}

/** Resolves to the time of each acknowledgment, by the id of the probe. */
async function probeUnderLoad(
  gateway: BenchTarget,
  durationMs: number,
): Promise<ReadonlyMap<number, number>> {
  const acknowledgedAt = new Map<number, number>();
  const endsAt = performance.now() + durationMs;
  async function addProbes(): Promise<void> {
    do {
      const id = await addProbe(gateway.url);
      acknowledgedAt.set(id, Date.now());
      await delay(probePauseMs);
    } while (performance.now() < endsAt);
  }
  await Promise.all([gateway.run(mutation, { durationMs, maxResponses: Infinity }), addProbes()]);
  return acknowledgedAt;
}

/** Resolves to the folder in which the replica of the archive writes its log. */
async function findLogFolder(site: ArchiveSite): Promise<string> {
  const workFolder = join(getArchiveFolder(site), '.work');
  const paths = await readdir(workFolder, { recursive: true });
  const log = paths.find((path) => /(^|\/)\d{20}\.xlog$/.test(path));
  if (log === undefined) throw new Error(`${workFolder} has no log`);
  return join(workFolder, dirname(log));
}
