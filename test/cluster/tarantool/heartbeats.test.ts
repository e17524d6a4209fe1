import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import { expect, test } from 'vitest';
import { packageRoot } from '../../../src/base/package-root.js';
import { findTestTarantool } from '../../support/tarantool.js';

/* The heartbeats of a leader on Tarantool 2.6, by a simulated clock in milliseconds. The lease lasts 500. */

const script = (answerTimes: readonly number[]) => `
  local now, answer_times, lapses = 0, {${answerTimes.join(', ')}}, 0
  local state = {
      configuration = {name = 'a', members = {{name = 'a'}, {name = 'b'}}, quorum = 2, timeout = 250},
      role = 'leader', term = 1, lease_until = 500, verified = {}, peers = {},
      now = function() return now end,
      heartbeat_due = {wait = function(_, time) now = now + time end},
  }
  local function answer()
      now = now + table.remove(answer_times, 1)
      lapses = lapses + (now >= state.lease_until and 1 or 0)
      return {term = 1}
  end
  package.loaded['tarantool2.raft_state'] = state
  package.loaded['replicaset.fibers'] = {loop = function(_, step) while #answer_times > 0 do step() end end}
  require('tarantool2.heartbeats').send_to({name = 'b', connection = {}, call = answer})
  print(lapses)
  os.exit(0)
`;

test.each([
  { follower: 'answers at once', answerTimes: [1, 1, 1, 1], lapses: 0 },
  { follower: 'always takes 200 ms', answerTimes: [200, 200, 200, 200], lapses: 0 },
  { follower: 'takes 400 ms once', answerTimes: [1, 400, 1, 1], lapses: 1 },
])('if a follower $follower, the number of expired leases is $lapses', async ({ answerTimes, lapses }) => {
  const { path } = await findTestTarantool();
  const cwd = `${packageRoot}cluster/instances.enabled/employees`;
  const { stdout } = await promisify(execFile)(path, ['-e', script(answerTimes)], { cwd });
  expect(stdout).toBe(`${lapses}\n`);
});
