import { run } from '../../support/adopted.js';
import type { TestCluster } from '../../support/cluster.js';

/* What the tests of `expires` share. */

export const patience = { timeoutMs: 30_000 };
export const past = '2020-01-01T00:00:00Z';

export const removeDue = `return require('records.expiry.expiry').remove_due()`;

/** Lua that defines `time(text)`, which returns a datetime as this version of Tarantool stores it. */
export const defineTime = `local times = require('records.values.times')
  local time = (times.datetime.unavailable and times.datetime.as_text or times.datetime).parse`;

export const runCommand = (cluster: TestCluster, line: string) =>
  run(line.split(' '), { CLUSTER_CONFIG: cluster.definition.path });
