import type { TestCluster } from '../cluster.js';

/**
 * Has every write to a file fail on these nodes, as on a full disk. A limit on the size of files stands in for the disk
 * (setrlimit(2)), which needs no rights and ends with the process.
 */
export async function fillDisk(cluster: TestCluster, names: readonly string[]): Promise<void> {
  await Promise.all(names.map((name) => cluster.evaluate(name, setLimit('0'))));
}

/**
 * Ends what `fillDisk` began. Tarantool 3 ends its process when it cannot write a term: such a node is started again, as systemd
 * and `npm start` do.
 */
export async function freeDisk(cluster: TestCluster, names: readonly string[]): Promise<void> {
  const free = async (name: string) => {
    const { hasExited } = cluster.process(name);
    try {
      if (!hasExited()) await cluster.evaluate(name, setLimit('limit[1]'));
    } catch (error) {
      if (!hasExited()) throw error;
    }
    if (hasExited()) await cluster.restart(name);
  };
  await Promise.all(names.map(free));
}

/** On Linux: RLIMIT_FSIZE is 1, SIGXFSZ 25, SIG_IGN 1; a limit is the one in force, and the one up to which it may be raised. */
const setLimit = (bytes: string): string => `
  local ffi = require('ffi')
  pcall(ffi.cdef, [[
      int getrlimit(int resource, void *limit);
      int setrlimit(int resource, const void *limit);
      intptr_t signal(int number, intptr_t handler);
  ]])
  local limit = ffi.new('uint64_t[2]')
  assert(ffi.C.getrlimit(1, limit) == 0)
  limit[0] = ${bytes}
  ffi.C.signal(25, 1)
  assert(ffi.C.setrlimit(1, limit) == 0)
`;
