import {
  type CommandDefinitions,
  environmentOption,
  operatorOptions,
  type OptionDefinitions,
} from '../command.js';
import { skipTasksOption } from '../tasks/commands.js';
import { defaultListLimit } from './limit.js';

/** The options that select entries of the change log. */
const selectionOptions: OptionDefinitions = {
  '--since': {
    placeholder: 'time',
    description: 'From this time on, such as 2026-01-31T12:00Z, or an age: 15m, 2h, 1d',
  },
  '--until': { placeholder: 'time', description: 'Up to this time' },
  '--subject': { placeholder: 'subject', description: 'Only the changes of this user' },
  '--operation': {
    placeholder: 'name',
    description: 'Only the changes of this mutation, such as removeEmployees, or of import',
  },
  '--kind': { placeholder: 'kind', description: 'Only rows that were added, updated or removed' },
  '--transaction': {
    placeholder: 'id',
    description: 'Only the changes of this transaction. The history command shows the id',
  },
};

/** The commands that work with the change log. */
export const historyCommands: CommandDefinitions = {
  history: {
    summary: 'Show the last changes of a space or row, and their authors',
    operands: {
      '<space>': 'The name of the space',
      '[id]': 'Only this row. Write -- before an id that begins with a dash',
    },
    options: {
      ...selectionOptions,
      '--limit': { placeholder: 'count', description: 'Show this many changes', default: defaultListLimit },
      '--json': { description: 'Print JSON Lines, with whole rows' },
      ...environmentOption,
    },
    example: 'history employees 7 --since 2h',
    load: async () => (await import('./history.js')).runHistoryCommand,
  },
  undo: {
    summary: 'Revert the transactions of the selected changes',
    details:
      'Needs --since or --transaction. Without --apply, it only shows what it would do. Exit code 1: some rows cannot be reverted.',
    operands: {
      '<space>': 'The name of the space',
      '[id]':
        'Only the transactions that changed this row. Their other rows are reverted too. Write -- before an id that begins with a dash',
    },
    options: {
      ...selectionOptions,
      '--apply': { description: 'Revert the rows' },
      '--partial': { description: 'Revert the other rows of a transaction even if some must stay' },
      '--with-task-writes': { description: 'Also revert what tasks have since written about these rows' },
      ...skipTasksOption,
      '--limit': { placeholder: 'count', description: 'List this many rows', default: defaultListLimit },
      ...operatorOptions,
    },
    example: 'undo employees --since 15m --kind removed',
    load: async () => (await import('./undo.js')).runUndoCommand,
  },
  erase: {
    summary: 'Erase the remaining copies of removed rows',
    details:
      'The copies are in the change log, in the stored results of writes and in tasks. They are erased immediately and permanently, together with those of the rows that a cascade has removed. The history of other rows loses the erased ids.',
    operands: {
      '<space>': 'The name of the space',
      '<id...>': 'The removed rows. Write -- before ids that begin with a dash',
    },
    options: operatorOptions,
    example: 'erase employees 7 12',
    load: async () => (await import('./erase.js')).runEraseCommand,
  },
};
