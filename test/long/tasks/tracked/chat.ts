import { z } from 'zod';
import { waitFor } from '../../../../tools/testkit/wait-for.js';
import type { Caller } from '../../../support/callers.js';
import { fieldsOf } from '../../../support/existing-spaces.js';
import { probeSource } from '../../../support/task-probe.js';

/* A chat in which the members of a channel remove messages. A rule protects the pinned messages. */

export const messages = {
  read: { channel: { members: { login: { claim: 'sub' }, team: { claim: 'team' } } } },
  remove: { is_pinned: { eq: false } },
  write: true,
  fields: fieldsOf('id:unsigned channel_id:unsigned is_pinned:boolean', {
    channel_id: { references: 'channels' },
  }),
};

export const spaces = {
  channels: { fields: fieldsOf('id:unsigned'), rows: [[1], [2]] },
  members: {
    fields: fieldsOf('id:unsigned channel_id:unsigned login:string team:string', {
      channel_id: { references: 'channels' },
    }),
  },
  messages,
  notices: { fields: fieldsOf('id:unsigned text:string') },
};

export const operations = `
import { mutation, OperationError, t, task } from 'employee-gateway';
${probeSource}
const args = { filter: t.filter('messages') };
const caller = { as: 'caller', tracked: true };
const each = { space: 'messages', filter: ({ filter }) => filter };
const starting = (kind) => mutation({ args, returns: t.id, writes: [], permission: [] }, (given, db) => kind.enqueue(db, given));
const removeRow = async ({ row }, db, run) => {
  await probe('remove', row, run);
  db.messages.remove(row.id);
};

export const removeEach = task({ ...caller, args, each, writes: ['messages'] }, removeRow);
export const removeSelection = starting(removeEach);
// With shards, the task is then in the bucket of the idempotency key.
export const removeFromAnyShard = mutation({ args, returns: t.id, writes: ['messages'] }, (given, db) => removeEach.enqueue(db, given));
export const removeEachPatiently = task({ ...caller, args, each, writes: ['messages'], retryForMs: 3_600_000 }, removeRow);
export const removePatiently = starting(removeEachPatiently);

export const announce = task({ ...caller, args: { text: t.string }, writes: ['notices'] }, async ({ text }, db, run) => {
  if ((await probe('announce', { text }, run)) === 'fail') throw new OperationError('SECRET', 'A secret');
  db.notices.add({ text });
});
export const startAnnouncing = mutation(
  { args: { delayMs: t.optional(t.int) }, returns: t.id, writes: [], permission: [], isolation: 'serializable' },
  async ({ delayMs }, db) => {
    await db.notices.count();
    const id = announce.enqueue(db, { text: 'hello' }, delayMs == null ? {} : { at: new Date(Date.now() + delayMs) });
    await probe('start', { id }, {});
    return id;
  },
);

export const archiveEach = task(
  {
    ...caller, args, each, writes: ['messages', 'notices'],
    onDone: ({ done, failed }, db) => db.notices.add({ text: 'archived ' + done + ', kept ' + failed }),
  },
  ({ row }, db) => {
    db.notices.add({ text: 'copy ' + row.id });
    announce.enqueue(db, { text: 'gone ' + row.id });
    db.messages.remove(row.id);
  },
);
export const archiveSelection = starting(archiveEach);

export const delegateEach = task({ ...caller, args, each, writes: ['notices'] }, (_input, db) => announce.enqueue(db, { text: 'later' }));
export const delegateSelection = starting(delegateEach);

const refuse = () => { throw new OperationError('NO_SUMMARY', 'No summary'); };
export const removeEachAndFail = task({ ...caller, args, each, writes: ['messages'], retryForMs: 3_600_000, onDone: refuse }, removeRow);
export const removeAndFail = starting(removeEachAndFail);
`;

const statusSchema = z.object({
  state: z.string(),
  total: z.number().nullable(),
  done: z.number(),
  failed: z.number(),
});
type Status = z.infer<typeof statusSchema>;

const fields = '{ state total done failed }';

export const followQuery = `query ($id: ID!) @live { backgroundTask(id: $id) ${fields} }`;

/** Runs one mutation, and resolves to the id that it returns. */
export async function start(user: Caller, field = 'removeSelection(filter: {})'): Promise<string> {
  const { data, errors } = await user.post(`mutation { id: ${field} }`);
  return z.uuid({ error: JSON.stringify(errors) }).parse(data?.['id']);
}

export async function readStatus(user: Caller, id: string): Promise<Status | null> {
  const { data, errors } = await user.post(`query ($id: ID!) { backgroundTask(id: $id) ${fields} }`, { id });
  if (errors !== undefined) throw new Error(JSON.stringify(errors));
  return statusSchema.nullable().parse(data?.['backgroundTask']);
}

export async function cancel(user: Caller, id: string): Promise<Status | null> {
  const { data, errors } = await user.post<{ canceled: { backgroundTask: unknown } }>(
    `mutation ($id: ID!) { canceled: cancelBackgroundTask(input: { id: $id }) { backgroundTask ${fields} } }`,
    { id },
  );
  if (errors !== undefined) throw new Error(JSON.stringify(errors));
  return statusSchema.nullable().parse(data?.canceled.backgroundTask);
}

/** Resolves to the first status that has the wanted values. */
export const waitForStatus = (user: Caller, id: string, wanted: Partial<Status>): Promise<Status> =>
  waitFor(
    `the task has ${JSON.stringify(wanted)}`,
    async () => {
      const status = await readStatus(user, id);
      return JSON.stringify({ ...status, ...wanted }) === JSON.stringify(status) ? status : null;
    },
    { timeoutMs: 30_000 },
  );
