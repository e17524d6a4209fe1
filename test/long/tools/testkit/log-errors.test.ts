import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { findLogErrors } from '../../../../tools/testkit/log-errors.js';

test('forbidden lines of node logs are found, unless a restart has repaired the problem', async () => {
  const directory = await mkdtemp(join(tmpdir(), 'log-errors-'));
  const logs = {
    a: ['I> subscribed', 'E> ER_SPLIT_BRAIN: Split-Brain discovered: got an async transaction', 'I> ready'],
    b: ['I> ready', 'Segmentation fault'],
    c: ['W> Stepping down in term 6: observed term 7'],
    f: [
      'E> Fiber shard has failed (1 so far): no such index',
      "W> The schema could not be updated; trying again: /app/records/schema.lua:7: attempt to index local 'space'",
      'main/117/lua utils.c:677 E> LuajitError: /app/changes/log.lua:3: unexpected',
      "W> Closing the connection: /app/vshard/util.lua:340: attempt to index local 'cond' (a nil value)",
      'E> LuajitError: Wrong config for role roles.records: it is invalid',
      'main/116/applier/replicator@127.0.0.1:3302 box.cc:594 E> ER_READONLY: Cannot modify data',
    ],
    d: [
      'E> ER_SPLIT_BRAIN: Split-Brain discovered: got a request with lsn from an already processed range',
      'W> Restarting to recover the synchronous queue: Split-Brain discovered: already processed range',
      'I> ready',
    ],
    e: [
      'W> Restarting to recover the synchronous queue: Split-Brain discovered: already processed range',
      'E> ER_SPLIT_BRAIN: Split-Brain discovered: got a request with lsn from an already processed range',
    ],
  };
  for (const [name, lines] of Object.entries(logs)) {
    await mkdir(join(directory, 'data', name), { recursive: true });
    await writeFile(join(directory, 'data', name, 'node.log'), lines.join('\n'));
  }
  expect(await findLogErrors(directory, Object.keys(logs))).toEqual({
    lines: [
      'a: E> ER_SPLIT_BRAIN: Split-Brain discovered: got an async transaction',
      'b: Segmentation fault',
      ...logs.f.slice(0, 3).map((line) => `f: ${line}`),
      'e: E> ER_SPLIT_BRAIN: Split-Brain discovered: got a request with lsn from an already processed range',
    ],
    repairs: 2,
  });
  await rm(directory, { recursive: true });
});
