/*
 * The names of the configuration options of Tarantool 3, against which config.yaml is checked for typos. Each list
 * is a string of names separated by white space. `*` in a path is any key of a map, or any item of a list. A series
 * is all releases with the same minor version, such as 3.10.x.
 */

/** The last release of each series that the lists in this file cover. */
export const listedReleases: readonly string[] = ['3.8.3', '3.9.1', '3.10.0'];

const uriParams =
  'ssl_ca_file ssl_cert_file ssl_ciphers ssl_key_file ssl_password ssl_password_file transport';
const privilege = 'functions lua_call lua_eval permissions sequences spaces sql universe';
const ssl = 'ca_file ssl_cert ssl_ciphers ssl_key ssl_password ssl_password_file';

/**
 * For the path of each map ('' is the top level), the options that it has in any of the `listedReleases`. A map
 * that is not listed can have any key.
 */
export const optionNames: Readonly<Record<string, string>> = {
  '': `app audit_log compat config connpool console credentials database failover feedback fiber flightrec
    iproto isolated labels log lua memcs memtx metrics process quiver replication roles roles_cfg security
    session sharding snapshot sql stateboard threads vinyl wal`,
  app: 'cfg file module thread_group',
  audit_log: 'extract_key file filter format nonblock pipe spaces syslog to',
  'audit_log.spaces.*': 'extract_key',
  'audit_log.syslog': 'facility format identity server',
  compat: `binary_data_decoding box_backup_default_ttl box_cfg_replication_mode
    box_cfg_replication_sync_timeout box_consider_system_spaces_synchronous box_error_serialize_verbose
    box_error_unpack_type_and_code box_info_cluster_meaning box_recovery_triggers_deprecation
    box_session_push_deprecation box_space_execute_priv box_space_max box_tuple_extension
    box_tuple_new_vararg c_func_iproto_multireturn console_session_scope_vars datetime_apply_timezone_action
    datetime_setfn_timestamp_type_check fiber_channel_close_mode fiber_slice_default
    json_escape_forward_slash replication_synchro_timeout skip_replication_names sql_priv
    sql_seq_scan_default wal_cleanup_delay_deprecation yaml_pretty_multiline`,
  config: 'context etcd reload reload_jitter storage',
  'config.context.*': 'env file from rstrip',
  'config.etcd': 'endpoints http password prefix ssl username watchers',
  'config.etcd.http': 'request',
  'config.etcd.http.request': 'interface timeout unix_socket verbose',
  'config.etcd.ssl': 'ca_file ca_path ssl_cert ssl_key verify_host verify_peer',
  'config.etcd.watchers': 'reconnect_max_attempts reconnect_timeout',
  'config.storage': 'endpoints prefix reconnect_after timeout',
  'config.storage.endpoints.*': 'login params password uri',
  'config.storage.endpoints.*.params': uriParams,
  connpool: 'idle_timeout',
  console: 'enabled socket',
  credentials: 'roles users',
  'credentials.roles.*': 'privileges roles',
  'credentials.roles.*.privileges.*': privilege,
  'credentials.users.*': 'password privileges roles',
  'credentials.users.*.privileges.*': privilege,
  database: `hot_standby instance_uuid mode replicaset_uuid txn_isolation txn_synchro_timeout txn_timeout
    use_mvcc_engine`,
  failover: `call_timeout connect_timeout http iproto lease_interval log metrics probe_interval
    renew_interval replicasets replication_lag_threshold stateboard`,
  'failover.http': 'listen',
  'failover.http.listen.*': 'params uri',
  'failover.http.listen.*.params': `ssl_ca_file ssl_cert_file ssl_ciphers ssl_key_file ssl_password
    ssl_password_file ssl_verify_client transport`,
  'failover.iproto': 'ssl',
  'failover.iproto.ssl': ssl,
  'failover.log': 'file to',
  'failover.metrics': 'exporters',
  'failover.metrics.exporters.*': 'format path',
  'failover.replicasets.*': 'learners priority synchro_min_quorum synchro_mode',
  'failover.stateboard': 'enabled keepalive_interval renew_interval',
  feedback: 'crashinfo enabled host interval metrics_collect_interval metrics_limit send_metrics',
  fiber: 'io_collect_interval slice too_long_threshold top tx_user_pool_size worker_pool_threads',
  'fiber.slice': 'err warn',
  'fiber.top': 'enabled',
  flightrec: `enabled logs_log_level logs_max_msg_size logs_size metrics_interval metrics_period
    requests_max_req_size requests_max_res_size requests_size`,
  iproto: 'advertise drop_stale_connections listen net_msg_max readahead ssl threads',
  'iproto.advertise': 'client peer sharding',
  'iproto.advertise.peer': 'login params password uri',
  'iproto.advertise.peer.params': uriParams,
  'iproto.advertise.sharding': 'login params password uri',
  'iproto.advertise.sharding.params': uriParams,
  'iproto.listen.*': 'params uri',
  'iproto.listen.*.params': uriParams,
  'iproto.ssl': ssl,
  log: 'file format level modules nonblock pipe syslog to',
  'log.syslog': 'facility format identity server',
  lua: 'memory',
  memcs: 'dir',
  memtx: `allocator max_tuple_size memory min_tuple_size slab_alloc_factor slab_alloc_granularity
    sort_threads use_sort_data`,
  metrics: 'exclude include labels',
  process: 'background coredump pid_file strip_core title username work_dir',
  quiver: 'dir memory run_size',
  replication: `anon anon_ttl autoexpel bootstrap_strategy connect_timeout election_fencing_mode
    election_mode election_timeout failover linearizable_quorum mode peers reconnect_timeout
    skip_conflict sync_lag sync_timeout synchro_queue_max_size synchro_quorum synchro_timeout threads timeout`,
  'replication.autoexpel': 'by enabled prefix',
  security: `auth_delay auth_retries auth_type disable_guest password_enforce_digits
    password_enforce_lowercase password_enforce_specialchars password_enforce_uppercase
    password_history_length password_lifetime_days password_min_length secure_erasing`,
  session: 'users',
  'session.users.*': 'idle_timeout',
  sharding: `bucket_count connection_outdate_delay discovery_mode failover_ping_timeout lock
    rebalancer_bucket_send_timeout rebalancer_disbalance_threshold rebalancer_max_receiving
    rebalancer_max_sending rebalancer_mode roles router_thread_group sched_move_quota sched_ref_quota
    shard_index sync_timeout weight zone`,
  snapshot: 'by count dir snap_io_rate_limit',
  'snapshot.by': 'interval wal_size',
  sql: 'cache_size',
  stateboard: 'enabled keepalive_interval renew_interval',
  threads: 'groups',
  'threads.groups.*': 'name size',
  vinyl: `bloom_fpr cache defer_deletes dir max_tuple_size memory page_size range_size read_threads
    run_count_per_level run_size_ratio timeout write_threads`,
  wal: 'cleanup_delay dir dir_rescan_delay ext max_size mode queue_max_size retention_period',
  'wal.ext': 'new old spaces',
  'wal.ext.spaces.*': 'new old',
};

/** The options that the oldest of the `listedReleases` lacks, by the release that added them. */
export const laterOptions: Readonly<Record<string, string>> = {
  '3.9.0': `compat.datetime_apply_timezone_action config.reload_jitter
    failover.replicasets.*.synchro_min_quorum iproto.drop_stale_connections`,
  '3.10.0': `app.thread_group audit_log.syslog.format compat.box_cfg_replication_mode log.syslog.format memcs
    replication.mode sharding.router_thread_group`,
};

const enterprisePatterns = [
  /audit_log/,
  /config\.(etcd|reload_jitter|storage)/,
  /failover\.(http|iproto|metrics)/,
  /flightrec\.\w+/,
  /memcs/,
  /quiver/,
  // All security options but `auth_type`.
  /security\.(?!auth_type)\w+/,
  /stateboard/,
  /wal\.(ext|retention_period)/,
].map((pattern) => pattern.source);

/** Matches the whole path of an option for which only Tarantool Enterprise accepts a value. */
export const enterpriseOptions = new RegExp(`^(${enterprisePatterns.join('|')})$`);

/** The options of TLS, also the parameters of each URI. Before the release `openSince`, only Tarantool Enterprise accepts a value. */
export const tlsOptions = { paths: /^iproto\.(ssl|.*params\.ssl_\w+)$/, openSince: '3.9.0' } as const;
