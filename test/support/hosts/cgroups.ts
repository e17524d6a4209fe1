import { existsSync } from 'node:fs';
import { join } from 'node:path';

/** Where cgroup v2 is mounted, if it is. */
export const cgroupRoot = ['/sys/fs/cgroup', '/sys/fs/cgroup/unified'].find((path) =>
  existsSync(join(path, 'cgroup.controllers')),
);

export const canBootSystemd = (): boolean => existsSync('/lib/systemd/systemd') && cgroupRoot !== undefined;
