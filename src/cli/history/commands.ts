import { environmentOption, operatorOptions, type Commands } from '../command.js';

const selectionOptions = {
  '--since': ['From this time on, such as 2026-01-31T12:00Z, or 15m, 2h or 1d ago', 'a time'],
  '--until': ['Up to this time', 'a time'],
  '--subject': ['Only the changes of this user', 'a subject'],
  '--operation': ['Only those of this mutation, such as removeEmployees, or of import', 'a name'],
  '--kind': ['Only rows that were added, updated or removed', 'added, updated or removed'],
  '--transaction': ['Only those of the transaction with this id', 'an id that history shows'],
} as const;

export const historyCommands = {
  history: {
    summary: 'Show the last changes of a space or a row, and who has made them',
    operands: ['SPACE', '[ID]'],
    options: {
      ...selectionOptions,
      '--limit': ['Show this many changes instead of 50', 'a number'],
      '--json': 'Print JSON Lines, with whole rows',
      ...environmentOption,
    },
    run: async ({ signal }, args) => (await import('./history.js')).history(signal, args),
  },
  undo: {
    summary:
      'Show how changes would be put back, with the rest of their transactions. Exit code 1: some rows stay',
    operands: ['SPACE', '[ID]'],
    options: {
      ...selectionOptions,
      '--apply': 'Put them back',
      '--limit': ['List this many rows instead of 50', 'a number'],
      ...operatorOptions,
    },
    run: async ({ signal }, args) => (await import('./undo.js')).undo(signal, args),
  },
  erase: {
    summary: 'Erase the copies of removed rows from the change log and from stored results',
    operands: ['SPACE', 'ID...'],
    options: operatorOptions,
    run: async ({ signal }, args) => (await import('./erase.js')).erase(signal, args),
  },
} satisfies Commands;
