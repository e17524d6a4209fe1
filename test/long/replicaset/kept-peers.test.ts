import { describe, expect, test } from 'vitest';
import { sectionOf } from '../../../tools/testkit/private-config.js';
import { useCluster } from '../../support/cluster.js';
import { needs } from '../../support/needs.js';

describe('a node', needs('Tarantool 3'), () => {
  const cluster = useCluster();

  test('keeps its peers until a reload, even one that fails before the roles are validated', async () => {
    const leader = await cluster().waitForLeader();
    const askMembers = (expression: string) =>
      cluster().evaluate(leader, `local members = require('replicaset.members') return ${expression}`);
    expect(await askMembers('members.peers() == members.peers()')).toBe(true);

    const [removed = '', kept] = cluster().names.filter((name) => name !== leader);
    await cluster().reconfigure((config) => {
      const instances = sectionOf(config, 'groups', 'group001', 'replicasets', 'replicaset001', 'instances');
      Reflect.deleteProperty(instances, removed);
      sectionOf(config)['roles'] = ['roles.missing', 'roles.records', 'roles.failover'];
    });
    const reload = "local config = require('config') return (pcall(config.reload, config))";
    expect(await cluster().evaluate(leader, reload)).toBe(false);
    expect(await askMembers('members.peer_names()')).toEqual([kept]);
  });
});
