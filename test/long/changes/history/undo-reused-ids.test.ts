import { expect, test } from 'vitest';
import { waitFor } from '../../../../tools/testkit/wait-for.js';
import { fieldsOf } from '../../../support/existing-spaces.js';
import { useProject } from '../../releases/project.js';

/* An undo gives no row a parent that only has the id of its former one. */

const { command, send } = useProject(
  {
    projects: { fields: fieldsOf('id:unsigned tenant:string') },
    tasks: {
      fields: fieldsOf('id:unsigned project_id:unsigned', {
        project_id: { references: 'projects', on_remove: 'cascade' },
      }),
    },
  },
  { names: ['instance001'] },
);

const mutate = (name: string, input: string) =>
  send(`mutation { ${name}(input: { ${input} }) { __typename } }`);

const readTenantOfTask = async (id: number): Promise<string | undefined> =>
  (await send(`{ task(id: ${id}) { project { tenant } } }`)).task?.project.tenant;

/** Tenant a removes a project with a task, and tenant b uses the id of that project. */
async function reuseProject(id: number): Promise<void> {
  await mutate('addProject', `id: ${id}, tenant: "a"`);
  await mutate('addTask', `id: ${id}, projectId: ${id}`);
  await mutate('removeProject', `id: ${id}`);
  await mutate('addProject', `id: ${id}, tenant: "b"`);
}

async function undoLatest(id: number, kind: string) {
  const { output } = await command(`history projects ${id} --kind ${kind} --limit 1`);
  const [, transaction] = /transaction (\S+)/.exec(output) ?? [];
  return command(`undo projects --transaction ${transaction} --apply`);
}

test('removed children do not return into a new parent, but do once their own has returned', async () => {
  await reuseProject(1);
  expect((await undoLatest(1, 'removed')).output).toContain('tasks 1 stays: its transaction stays');
  const { code, output } = await command(
    'undo projects 1 --since 1h --operation removeProject --partial --apply',
  );
  expect(output).toContain('tasks 1  its former projectId meant an earlier projects 1');
  expect(code).toBe(1);
  expect(await readTenantOfTask(1)).toBeUndefined();

  expect(await undoLatest(1, 'added')).toMatchObject({ code: 0 });
  expect(await command('undo projects 1 --since 1h --operation removeProject --apply')).toMatchObject({
    code: 0,
  });
  expect(await readTenantOfTask(1)).toBe('a');
});

test('a new parent is not turned into the former one while a row refers to it', async () => {
  await mutate('addProject', 'id: 2, tenant: "a"');
  await mutate('addTask', 'id: 2, projectId: 2');
  const addedAt = Date.now();
  await waitFor('the clock has advanced', () => Date.now() > addedAt);
  const since = new Date().toISOString();
  await mutate('removeProject', 'id: 2');
  await mutate('addProject', 'id: 2, tenant: "b"');
  await mutate('addTask', 'id: 20, projectId: 2');

  const { code, output } = await command(`undo projects 2 --since ${since} --apply`);
  expect(output).toContain('projects 2  tasks 20 refers to the row that has this id now');
  expect(code).toBe(1);
  expect(await readTenantOfTask(20)).toBe('b');
  expect(await readTenantOfTask(2)).toBeUndefined();
});
