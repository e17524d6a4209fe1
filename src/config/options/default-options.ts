/*
 * The options of Tarantool that nodes with the role have unless config.yaml sets them. The nodes take them from
 * replicaset/default_options.lua, which has the reasons. A test compares this copy with a running node.
 */

export const defaultOptions = {
  'compat.replication_synchro_timeout': 'new',
  'database.use_mvcc_engine': true,
  'feedback.enabled': false,
  'iproto.net_msg_max': 16_384,
  'iproto.readahead': 131_072,
  'memtx.memory': 512 * 2 ** 20,
  'replication.connect_timeout': 5,
  'replication.election_fencing_mode': 'strict',
  'replication.election_timeout': 1,
  'replication.sync_lag': 31_536_000,
  'replication.synchro_queue_max_size': 0,
  'replication.timeout': 0.25,
  'snapshot.by.wal_size': 512 * 2 ** 20,
  'wal.mode': 'fsync',
} as const;
