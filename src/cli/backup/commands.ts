import { type CommandDefinitions, environmentOption, operatorOptions } from '../command.js';
import { archiveOptions } from './archive-options.js';
import { momentOptions, restoreOptions } from './restore-options.js';

export const backupCommands: CommandDefinitions = {
  backup: {
    summary: 'Copy the data of the running cluster, and verify the copy',
    operands: { '<folder>': 'A new folder, or the existing backup or archive to inspect' },
    options: {
      '--verify': {
        description: 'Verify an existing backup instead, and show what it holds. Needs no cluster',
      },
      '--declaration': {
        description: 'Print the space declarations of an existing backup instead',
      },
      ...momentOptions,
      ...operatorOptions,
    },
    example: 'backup backups/monday',
    load: async () => (await import('./backup.js')).runBackupCommand,
  },
  archive: {
    summary: 'Keep a continuous backup, from which any moment can be restored',
    details:
      'Runs until it is stopped. Needs Tarantool 3 on this machine, and the memory of one node for each shard.',
    operands: { '[folder]': 'The archive, or a new folder' },
    options: {
      ...archiveOptions,
      ...operatorOptions,
    },
    example: 'archive /var/backups/employees --keep 14d',
    load: async () => (await import('./archive.js')).runArchiveCommand,
  },
  restore: {
    summary: 'Restore the data of nodes from a backup or an archive into DATA_DIR',
    details: 'Overwrites nothing. DATA_DIR is an environment variable (default: .data).',
    operands: {
      '<backup>': 'The folder of the backup or the archive',
      '[node...]': 'The nodes to restore (default: all)',
    },
    options: { ...restoreOptions, ...environmentOption },
    example: 'restore backups/monday instance001',
    load: async () => (await import('./restore.js')).runRestoreCommand,
  },
};
