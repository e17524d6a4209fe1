import { environmentOption, operatorOptions, type Commands } from '../command.js';
import { timeoutOption } from './timeout.js';

export const nodeCommands = {
  transfer: {
    summary: 'Make this node the leader of its replica set; without a name, any follower that is up to date',
    operands: ['[NODE]'],
    options: {
      '--from': ['Move leadership away from the node that follows, if it leads', 'the name of a node'],
      ...timeoutOption('transfer'),
      ...environmentOption,
    },
    run: async ({ signal }, args) => (await import('./nodes.js')).transfer(signal, args),
  },
  wait: {
    summary: 'Wait until there is a leader, and all nodes replicate. Exit code 1: not in time',
    options: { ...timeoutOption('wait'), ...environmentOption },
    run: async ({ signal }, args) => (await import('./nodes.js')).wait(signal, args),
  },
  expel: {
    summary: 'Remove a stopped node that config.yaml no longer has from the quorum, by its name or id',
    operands: ['NODE'],
    options: {
      '--shard': ['Look only in the replica set that follows. With shards, an id needs it', 'a name'],
      ...timeoutOption('expel'),
      ...operatorOptions,
    },
    run: async ({ signal }, args) => (await import('./nodes.js')).expel(signal, args),
  },
} satisfies Commands;
