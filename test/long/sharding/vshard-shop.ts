import { type ConfigMap, mergeScopes } from '../../../src/config/scopes.js';
import { nodeNames } from '../../../tools/testkit/sharded-nodes.js';
import { waitFor } from '../../../tools/testkit/wait-for.js';
import { Shop } from '../spaces/shop.js';

const shards = ['shard-a', 'shard-b'];
export const names = [...shards.flatMap((shard) => nodeNames(shard, 3)), 'router'];
export const masters = ['a1', 'b1'];
export const login = { user: 'till', password: 'till-secret' };

const createSpace = `
  local format = {{'id', 'unsigned'}, {'bucket_id', 'unsigned'}, {'total', 'unsigned'}}
  local sales = box.schema.space.create('sales', {format = format})
  sales:create_index('pk')
  sales:create_index('bucket_id', {unique = false, parts = {'bucket_id'}})`;

const defineRoute = `
  function route(id, method, total)
    local bucket = vshard.router.bucket_id_strcrc32(id)
    local row, err = vshard.router.callrw(bucket, 'box.space.sales:' .. method, {total and {id, bucket, total} or id}, {timeout = 10})
    assert(err == nil, tostring(err))
    return row and row[3]
  end`;

/** Two replica sets with `failover: manual` and a router, which know nothing of this project. Needs the real vshard. */
export class VshardShop extends Shop {
  override async open(): Promise<void> {
    await this.configure({});
    await Promise.all(names.map((name) => this.start(name)));
    for (const master of masters) await this.console(master, createSpace.replaceAll('\n', ' '));
    await this.console('router', defineRoute.replaceAll('\n', ' '));
    for (const [at, master] of masters.entries())
      await this.console(master, `vshard.storage.bucket_force_create(${1500 * at + 1}, 1500)`);
    const knowsAll =
      'vshard.router.discovery_wakeup() return vshard.router.info().bucket.available_rw == 3000';
    await waitFor('the router knows the buckets', () => this.console('router', knowsAll), {
      timeoutMs: 30_000,
    });
  }

  /** Writes config.yaml, with more options of the storages. */
  override async configure(options: ConfigMap): Promise<void> {
    const listen = (name: string) => [{ uri: `127.0.0.1:${this.ports[names.indexOf(name)]}` }];
    const instancesOf = (list: readonly string[]) => ({
      instances: Object.fromEntries(list.map((name) => [name, { iproto: { listen: listen(name) } }])),
    });
    const replicaSets = shards.map((shard, at) => [
      shard,
      { ...instancesOf(nodeNames(shard, 3)), leader: 'replication' in options ? undefined : masters[at] },
    ]);
    const storages = {
      sharding: { roles: ['storage'] },
      replication: { failover: 'manual' },
      replicasets: Object.fromEntries(replicaSets),
    };
    const users = {
      copier: { password: 'copier-secret', roles: ['replication', 'sharding'] },
      till: { password: login.password, privileges: [{ permissions: ['read'], universe: true }] },
    };
    const config = {
      credentials: { users },
      iproto: { advertise: { peer: { login: 'copier' }, sharding: { login: 'copier' } } },
      sharding: { bucket_count: 3000, rebalancer_mode: 'off' },
      groups: {
        routers: { sharding: { roles: ['router'] }, replicasets: { router: instancesOf(['router']) } },
        storages: mergeScopes(storages, options),
      },
    };
    await this.writeConfig(config);
  }
}
