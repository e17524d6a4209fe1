import { environmentOption, operatorOptions, type Commands } from '../command.js';
import { restoreOptions } from './restore-options.js';

export const backupCommands = {
  backup: {
    summary: 'Copy the data of the running cluster into a new folder, and verify it',
    operands: ['FOLDER'],
    options: {
      '--verify': 'Verify an existing backup instead, and show what it holds. Needs no cluster',
      '--declaration': 'Print the spaces of config.yaml with which an existing backup was made instead',
      ...operatorOptions,
    },
    run: async ({ signal }, args) => (await import('./backup.js')).backup(signal, args),
  },
  restore: {
    summary: 'Write the data of these nodes, or of all, from a backup into DATA_DIR. Overwrites nothing',
    operands: ['BACKUP', '[NODE...]'],
    options: { ...restoreOptions, ...environmentOption },
    run: async ({ signal }, args) => (await import('./restore.js')).restore(signal, args),
  },
} satisfies Commands;
