import { expect, onTestFinished, test } from 'vitest';
import { sectionOf } from '../../../../tools/testkit/private-config.js';
import { waitFor } from '../../../../tools/testkit/wait-for.js';
import { TestCluster } from '../../../support/cluster.js';
import { needs } from '../../../support/needs.js';

/** Lua: returns the fencing mode right after a reload. */
const reload = "require('config'):reload() return box.cfg.election_fencing_mode";

test(
  'a leader is fenced during a reload that changes the address of a peer',
  needs('Tarantool 3'),
  async () => {
    const cluster = await TestCluster.start();
    onTestFinished(() => cluster.stop());
    const leader = await cluster.waitForLeader();
    const [moved = '', other = ''] = cluster.names.filter((name) => name !== leader);
    const socket = `unix/:${cluster.directory}/moved.sock`;

    // The peer does not listen there yet, so Tarantool would leave fencing off for the whole timeout.
    await cluster.reconfigure((config) => {
      const instances = sectionOf(config, 'groups', 'group001', 'replicasets', 'replicaset001', 'instances');
      sectionOf(instances, moved, 'iproto')['advertise'] = { peer: { uri: socket } };
      sectionOf(config, 'replication')['connect_timeout'] = 3;
    });
    expect(await cluster.evaluate(leader, reload)).toBe('strict');

    await cluster.freeze(other);
    const isFenced = "return box.info.election.state ~= 'leader' and box.info.ro";
    await waitFor(`${leader} has resigned`, () => cluster.evaluate(leader, isFenced));
    cluster.thaw(other);
    await cluster.waitForLeader();
  },
);
