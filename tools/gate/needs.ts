/** What a test can need. The gate installs or requires these, so it fails if a test is skipped for lack of one. */
type SuppliedNeed = 'Chromium' | 'Firefox' | 'curl' | 'faketime' | 'Python' | 'rclone' | 'the Git history';

/** The gate expects a skip for lack of a version only on a machine without that version. */
type VersionNeed = 'Tarantool 2' | 'Tarantool 3';

/** What the gate cannot supply, or leaves out on purpose. It expects tests to be skipped for lack of these. */
export const optionalNeeds = [
  'a second Tarantool 3',
  'vshard',
  'SeaweedFS',
  'PostgreSQL',
  'the Python module tarantool',
  'IPv6',
  'mount namespaces',
  'user namespaces',
  'network namespaces',
  'systemd with cgroup v2',
  'FULL_SIZE=1',
] as const;

export type Need = SuppliedNeed | VersionNeed | (typeof optionalNeeds)[number];

/** How to meet a need, where its name does not say that. */
export const remedies: ReadonlyMap<string, string> = new Map<Need, string>([
  ['Chromium', 'Install chromium-headless-shell, or set CHROMIUM to the path of a Chromium or Chrome.'],
  ['Firefox', 'Install firefox-esr, or set FIREFOX to the path of a Firefox.'],
  ['Tarantool 2', 'Set TARANTOOL to the path of that version.'],
  ['Tarantool 3', 'Set TARANTOOL to the path of that version.'],
  ['a second Tarantool 3', 'Put Tarantool 3.8.0 on the PATH as tarantool3-old.'],
  ['the Git history', 'Use a clone with its whole history.'],
  ['vshard', 'Install that module where Tarantool 3 finds it.'],
  ['SeaweedFS', 'Put its program weed on the PATH.'],
  ['PostgreSQL', 'Install postgresql, or set POSTGRES_BIN to the folder of initdb.'],
  ['the Python module tarantool', 'Run pip install tarantool.'],
  ['mount namespaces', 'Run the tests as root.'],
  ['network namespaces', 'Run the tests as root, with iproute2 and /dev/net/tun.'],
]);
