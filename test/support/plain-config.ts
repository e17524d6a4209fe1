import { stringify } from 'yaml';

const names = ['instance001', 'instance002', 'instance003'];

/** The config.yaml of a replica set that elects its leader and has none of our roles, as docs/from-the-tutorial.md assumes it. */
export function buildPlainConfig(ports: readonly number[] = [3301, 3302, 3303]) {
  const instances = names.map((name, index) => [
    name,
    { iproto: { listen: [{ uri: `127.0.0.1:${ports[index]}` }] } },
  ]);
  const users = {
    admin: { password: 'admin', roles: ['super'] },
    replicator: { password: 'topsecret', roles: ['replication'] },
  };
  return {
    credentials: { users },
    iproto: { advertise: { peer: { login: 'replicator' } } },
    replication: { failover: 'election' },
    groups: { group001: { replicasets: { replicaset001: { instances: Object.fromEntries(instances) } } } },
  };
}

/** The two files from which `tt` runs that replica set, by their names. */
export const buildPlainFiles = (config: object = buildPlainConfig()) => ({
  'config.yaml': stringify(config),
  'instances.yaml': names.map((name) => `${name}:\n`).join(''),
});
