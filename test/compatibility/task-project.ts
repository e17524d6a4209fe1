import { probeSource, type TaskProbe } from '../support/task-probe.js';

/** The operations with which a release has stored its tasks. Later versions must run the tasks with the same code, after its upgrade steps. */
export const taskOperations = `
import { mutation, t, task } from 'employee-gateway';
${probeSource}

export const raise = task({ args: { id: t.id, reason: t.string }, as: 'task', writes: ['employees'] }, async (args, db, run) => {
  await probe('raise', args, run);
  db.employees.update(args.id, { salary: 6000 });
});

export const onChange = task({ on: { space: 'employees', kinds: ['UPDATED'] } }, (change, db, run) => probe('onChange', change, run));

export const promote = mutation({ args: { id: t.id }, returns: t.boolean, writes: ['employees'] }, ({ id }, db) => {
  db.employees.update(id, { position: 'Director' });
  raise.enqueue(db, { id, reason: 'Beförderung' });
}, () => true);
`;

/** Resolves to what the first call of each kind of task has got. */
export async function waitForFirstCalls(probe: TaskProbe): Promise<readonly object[]> {
  const calls = [];
  for (const name of ['raise', 'onChange']) {
    const [call] = await probe.waitForCalls(name, 1);
    calls.push({ name, id: call?.id, input: call?.input });
  }
  return calls;
}
