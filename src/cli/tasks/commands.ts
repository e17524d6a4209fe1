import { type CommandDefinitions, environmentOption, type OptionDefinitions } from '../command.js';
import { defaultListLimit } from '../history/limit.js';

/** For the commands that change many rows. */
export const skipTasksOption: OptionDefinitions = {
  '--skip-tasks': { description: 'Run no change tasks for these writes' },
};

export const taskCommands: CommandDefinitions = {
  tasks: {
    summary: 'Count, list, retry, cancel and resume tasks',
    details:
      'Without an action, counts the tasks of each kind. retry and cancel need ids, --kind or --state. skip drops the backlog of the change task that --kind names. pause and resume also concern schedules and expiry. Exit code 1: some tasks were left as they are.',
    operands: {
      '[action]': 'list, retry, cancel, skip, pause or resume',
      '[id...]': 'The tasks to retry or cancel',
    },
    options: {
      '--kind': { placeholder: 'name', description: 'Only the tasks of this name' },
      '--state': {
        placeholder: 'state',
        description:
          'Only the tasks that are waiting, running or failed. retry takes failed tasks by default',
      },
      '--limit': { placeholder: 'count', description: 'List this many tasks', default: defaultListLimit },
      '--after': { placeholder: 'cursor', description: 'List the next page' },
      '--json': { description: 'Print the counts or the list as JSON' },
      ...environmentOption,
    },
    example: 'tasks retry --kind sendReminder',
    load: async () => (await import('./tasks.js')).runTasksCommand,
  },
};
