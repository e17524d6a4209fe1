import { probeSource } from '../../support/task-probe.js';

/* The project of the tests of routes that write. */

const id = { name: 'id', type: 'unsigned' };
const accountRows = Array.from({ length: 30 }, (_, index) => [index + 1, 0]);

export const spaces = {
  accounts: { fields: [id, { name: 'balance', type: 'integer' }], rows: accountRows },
  notes: { fields: [id, { name: 'text', type: 'string', pattern: '^[a-z]*$' }] },
};

export const operations = `
import { route, t, task } from 'employee-gateway';
${probeSource}

export const notify = task({ as: 'task', args: { account: t.id } }, (args, _db, run) => probe('notify', args, run));

// The probe decides the status, and can delay the handler.
export const deposit = route(
  { method: ['POST', 'PUT'], path: '/accounts/:id', public: true, writes: ['accounts'], isolation: 'serializable' },
  async (request, db, caller, params) => {
    const { id, balance } = await db.accounts.get(Number(params.id));
    const amount = Number(await request.text());
    const status = await probe('deposit', { amount }, {});
    db.accounts.update(id, { balance: balance + amount });
    notify.enqueue(db, { account: id });
    return Response.json({ balance: balance + amount }, { status, headers: { 'x-before': String(balance) } });
  },
);

export const addNote = route({ method: 'POST', path: '/notes/:id', writes: ['notes'] }, async (request, db, caller, { id }) => {
  const text = await request.text();
  db.notes.add({ id: Number(id), text });
  return new Response(text, { status: 201 });
});
`;

/** Sends a POST to a route. Resolves to the parts of the response that a retry must repeat, and the code of an error. */
export async function post(url: string, body: string, headers: Readonly<Record<string, string>> = {}) {
  const response = await fetch(url, { method: 'POST', body, headers: { connection: 'close', ...headers } });
  const text = await response.text();
  return {
    status: response.status,
    text,
    code: /"code":"(\w+)"/.exec(text)?.[1],
    before: response.headers.get('x-before'),
    isReplayed: response.headers.has('idempotent-replayed'),
  };
}
