import { mutation, OperationError, t, task, type Database } from 'employee-gateway';
import { findMembership } from './organizations.ts';

// One transaction cannot remove a large organization. So `closeOrganization` hides it, and a task removes it in steps.
// The task has no `each`, because it must finish one space before it begins the next.

export const closeOrganization = mutation(
  {
    description:
      'Hides an organization at once, and removes it with all that it has. This cannot be stopped.',
    args: { id: t.id },
    returns: t.boolean,
    writes: ['organizations'],
    permission: 'organizations:write',
    // The rules refuse a write that hides its own row. Bypassing them means testing the caller's role here.
    rows: 'all',
  },
  async ({ id }, db, caller) => {
    const membership = await findMembership(db, id, caller.subject);
    if (!membership)
      throw new OperationError('ORGANIZATION_NOT_FOUND', 'You have no organization with this id');
    if (membership.role !== 'ADMIN')
      throw new OperationError('ORGANIZATION_FORBIDDEN', 'Only an admin can close an organization');

    await db.organizations.update(id, { isClosed: true });
    removeClosedOrganization.enqueue(db, { id, space: spaces[0] });
    return true;
  },
);

/** Children come before their parents, because a cascade has a limit too. */
const spaces = [
  'attachments',
  'comments',
  'booking_labels',
  'bookings',
  'rooms',
  'labels',
  'invitations',
  'memberships',
] as const;
type Space = (typeof spaces)[number];

export const removeClosedOrganization = task(
  {
    args: { id: t.id, space: t.enum('RemovedSpace', spaces) },
    as: 'task',
    writes: [...spaces, 'organizations'],
    // No user can write to a closed organization. If a hold expires during a step, the step fails, and is retried.
    isolation: 'none',
  },
  async ({ id, space }, db): Promise<void> => {
    const rows = await findNextRows(db, id, space);
    for (const row of rows) await db[space].remove(row.id);

    // The next step is stored in the transaction of this one, so no failure ends the chain.
    const nextSpace = rows.length > 0 ? space : spaces[spaces.indexOf(space) + 1];
    if (nextSpace) removeClosedOrganization.enqueue(db, { id, space: nextSpace });
    // The cascade takes any row that an operator has added meanwhile.
    else await db.organizations.remove(id);
  },
);

/** One attempt writes at most 2 MiB, and an attachment can have 64 KiB, or a third more as Base64. */
function findNextRows(db: Database, id: number, space: Space): Promise<readonly { id: number }[]> {
  const filter = { organizationId: { eq: id } };
  if (space === 'attachments')
    return db.attachments.find({ filter: { comment: { booking: filter } }, first: 20 });
  if (space === 'comments') return db.comments.find({ filter: { booking: filter }, first: 100 });
  return db[space].find({ filter, first: 100 });
}
