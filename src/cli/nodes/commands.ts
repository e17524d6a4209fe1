import { environmentOption, operatorOptions, type Commands } from '../command.js';

/** In seconds. A node that starts reads all of its data; the others wait only for elections and connections. */
export const defaultTimeouts = { transfer: 15, wait: 300, expel: 30 } as const;

const timeoutOption = (seconds: number) =>
  ({
    '--timeout': [`Give up after the seconds that follow, instead of ${seconds}`, 'a number of seconds'],
  }) as const;

export const nodeCommands = {
  transfer: {
    summary: 'Make this node the leader of its replica set; without a name, any follower that is up to date',
    operands: ['[NODE]'],
    options: {
      '--from': ['Move leadership away from the node that follows, if it leads', 'the name of a node'],
      ...timeoutOption(defaultTimeouts.transfer),
      ...environmentOption,
    },
    run: async ({ signal }, args) => (await import('./nodes.js')).transfer(signal, args),
  },
  wait: {
    summary: 'Wait until there is a leader, and all nodes replicate. Exit code 1: not in time',
    options: { ...timeoutOption(defaultTimeouts.wait), ...environmentOption },
    run: async ({ signal }, args) => (await import('./nodes.js')).wait(signal, args),
  },
  expel: {
    summary: 'Remove a stopped node that config.yaml no longer has from the quorum, by its name or id',
    operands: ['NODE'],
    options: {
      '--shard': ['Look only in the replica set that follows. With shards, an id needs it', 'a name'],
      ...timeoutOption(defaultTimeouts.expel),
      ...operatorOptions,
    },
    run: async ({ signal }, args) => (await import('./nodes.js')).expel(signal, args),
  },
} satisfies Commands;
