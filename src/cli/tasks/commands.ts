import { type CommandDefinitions, environmentOption, type OptionDefinitions } from '../command.js';
import { defaultListLimit } from '../history/limit.js';

/** For the commands that change many rows. */
export const skipTasksOption: OptionDefinitions = {
  '--skip-tasks': { description: 'Run no change tasks for these writes' },
};

export const taskCommands: CommandDefinitions = {
  tasks: {
    summary: 'Count, list, run, retry, cancel and resume tasks',
    details:
      'Without an action, counts the tasks of each kind. run starts a task or schedule of the project, and shows its progress until it ends; a gateway must run it. retry and cancel need ids, --kind or --state. skip drops the backlog of the change task that --kind names. pause and resume also concern schedules and expiry. Exit code 1: some tasks were left as they are, or the task of run or some of its rows have failed.',
    operands: {
      '[action]': 'list, run, retry, cancel, skip, pause or resume',
      '[id...]': 'The tasks to retry or cancel, or the name of the task to run',
    },
    options: {
      '--kind': { placeholder: 'name', description: 'Only the tasks of this name' },
      '--state': {
        placeholder: 'state',
        description:
          'Only the tasks that are waiting, running or failed. retry takes failed tasks by default',
      },
      '--args': { placeholder: 'json', description: 'The arguments for run, as a JSON object' },
      ...skipTasksOption,
      '--limit': { placeholder: 'count', description: 'List this many tasks', default: defaultListLimit },
      '--after': { placeholder: 'cursor', description: 'List the next page' },
      '--json': { description: 'Print the counts or the list as JSON' },
      ...environmentOption,
    },
    example: 'tasks retry --kind sendReminder',
    load: async () => (await import('./tasks.js')).runTasksCommand,
  },
};
