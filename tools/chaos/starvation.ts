import { spawn } from 'node:child_process';

/** Also ends if its parent is killed. */
const spin = 'while (process.ppid === Number(process.argv[1]));';

/** Starts processes that only use CPU time. Returns a function that ends them. */
export function starve(count: number): () => void {
  // Linux can divide the CPU time among sessions first, and each node has its own.
  const options = { detached: true, stdio: 'ignore' } as const;
  const children = Array.from({ length: count }, () =>
    spawn(process.execPath, ['--eval', spin, String(process.pid)], options),
  );
  return () => {
    for (const child of children) child.kill('SIGKILL');
  };
}
