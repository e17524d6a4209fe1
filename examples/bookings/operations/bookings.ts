import { mutation, OperationError, t } from 'employee-gateway';
import { findMembership } from './organizations.ts';
import { enqueueReminder } from './reminders.ts';

/** Long enough to enter a card, and short enough that an abandoned payment does not block the room. */
const holdMs = 15 * 60 * 1000;

export const book = mutation(
  {
    description: 'Books a room. A room with a price is only held until it is paid.',
    args: { roomId: t.id, title: t.string, startsAt: t.dateTime, endsAt: t.dateTime },
    returns: t.nullable(t.row('bookings')),
    writes: ['bookings'],
    permission: 'bookings:write',
    // The rule `add: false` leaves no other way to book. Bypassing it means testing the caller's role here.
    rows: 'all',
  },
  async ({ roomId, title, startsAt, endsAt }, db, caller) => {
    const user = caller.subject;
    const room = await db.rooms.get(roomId);
    const membership = room && (await findMembership(db, room.organizationId, user));
    if (!room || !membership)
      throw new OperationError('ROOM_NOT_FOUND', 'Your organizations have no room with this id');
    if (membership.role === 'VIEWER') throw new OperationError('BOOKING_FORBIDDEN', 'A viewer cannot book');

    const { organizationId, priceCents } = room;
    const holdUntil = priceCents > 0 ? new Date(Date.now() + holdMs).toISOString() : null;
    const id = await db.bookings.add({
      organizationId,
      roomId,
      title,
      startsAt,
      endsAt,
      bookedBy: user,
      priceCents,
      holdUntil,
    });
    enqueueReminder(db, { id, startsAt });
    return db.bookings.get(id);
  },
);
