import { describe, expect, test } from 'vitest';
import { waitFor } from '../../../tools/testkit/wait-for.js';
import { useCluster } from '../../support/cluster.js';
import { needs } from '../../support/needs.js';
import { waitForReplication } from '../../support/replication.js';

/** Tarantool calls `box.atomic` to compare the users. */
const noteOrder = `local fiber = require('fiber')
  rawset(_G, 'steps', {})
  local atomic = box.atomic
  box.atomic = function(...)
    if fiber.self():name() == 'sync_credentials' then table.insert(steps, 'compares users') end
    return atomic(...)
  end
  fiber.create(function()
    box.ctl.wait_rw()
    table.insert(steps, jit.status() and 'is writable' or 'is writable, and compiles nothing')
  end)`;

describe('a new leader', needs('Tarantool 3'), () => {
  const cluster = useCluster();

  test('serves before it compares its users with config.yaml, and compiles code again afterward', async () => {
    const leader = await cluster().waitForLeader();
    await waitForReplication(cluster());
    const followers = cluster().names.filter((name) => name !== leader);
    for (const name of followers) {
      // A follower that loads the file leaves the comparison for when it is writable.
      await cluster().evaluate(name, "require('config'):reload()");
      await cluster().evaluate(name, noteOrder);
    }

    await cluster().kill(leader);
    const next = await cluster().waitForLeader({ not: leader });
    const steps = await waitFor('the head start is over', () =>
      cluster().evaluate(next, 'return #steps >= 2 and jit.status() and {steps[1], steps[2]}'),
    );
    expect(steps).toEqual(['is writable, and compiles nothing', 'compares users']);
    await cluster().restart(leader);
  });
});
