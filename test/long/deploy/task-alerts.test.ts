import { test } from 'vitest';
import { type Alert, expectAlerts, type Samples } from '../../support/hosts/prometheus.js';

/* The rules about tasks in deploy/prometheus, evaluated by promtool. */

const due = 'task_oldest_due_seconds{task="mail"}';
const failed = 'tasks{task="mail",state="failed"}';
const full = 'task_queue_full{task="mail"}';

test.each<[string, Samples, Alert[]]>([
  [
    'tasks for later',
    { [due]: 0, [failed]: 0, 'tasks{task="mail",state="waiting"}': 1e6, [full]: 0, tasks_paused: 0 },
    [],
  ],
  ['an overdue task', { [due]: '0+60x10', tasks_paused: 0 }, [{ alertname: 'TasksOverdue' }]],
  ['an overdue task during a failover', { [due]: '0+60x9 stale' }, [{ alertname: 'TasksOverdue' }]],
  ['a queue that has caught up', { [due]: '0+60x8 0 0' }, []],
  ['a failed task', { [failed]: 1 }, [{ alertname: 'TasksFailed' }]],
  ['a retried task', { [failed]: '1x7 0x3' }, []],
  ['a full queue', { [full]: 1 }, [{ alertname: 'TaskQueueFull' }]],
  [
    'a growing backlog',
    { 'task_change_backlog_ratio{task="mail"}': 0.2 },
    [{ alertname: 'ChangeTaskBehind' }],
  ],
  ['a pause, which explains overdue tasks', { [due]: 900, tasks_paused: 1 }, [{ alertname: 'TasksPaused' }]],
  ['a short pause', { tasks_paused: '0x7 1x3' }, []],
  [
    'a paused shard beside one that is behind',
    {
      'tasks_paused{shard="a"}': 1,
      'task_oldest_due_seconds{shard="a",task="mail"}': 900,
      'tasks_paused{shard="b"}': 0,
      'task_oldest_due_seconds{shard="b",task="mail"}': 900,
    },
    [{ alertname: 'TasksPaused' }, { alertname: 'TasksOverdue', shard: 'b' }],
  ],
])('alerts for %s', (_, samples, alerts) => expectAlerts([samples, samples], alerts));
