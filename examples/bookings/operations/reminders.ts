import { t, task, type Database, type Row } from 'employee-gateway';
import { findMembership } from './organizations.ts';

const noticeMs = 60 * 60 * 1000;

/**
 * Stores the reminder in the transaction of `db`. It is due an hour before the booking, or at once if that time has passed. A booking
 * that is later moved to an earlier time can miss its reminder.
 */
export function enqueueReminder(
  db: Database,
  { id, startsAt }: Pick<Row<'bookings'>, 'id' | 'startsAt'>,
): void {
  const at = new Date(Date.parse(startsAt) - noticeMs);
  sendReminder.enqueue(db, { bookingId: id, startsAt }, { at });
}

export const sendReminder = task(
  // A serializable task would send the mail again if the booking changed during the request.
  { args: { bookingId: t.id, startsAt: t.dateTime }, as: 'task', isolation: 'none' },
  async ({ bookingId, startsAt }, db, { id, signal }) => {
    // A task cannot be withdrawn, so it tests whether it is still needed.
    const booking = await db.bookings.get(bookingId);
    if (booking === null || booking.status === 'CANCELED') return;

    const wasMoved = Date.parse(booking.startsAt) !== Date.parse(startsAt);
    if (wasMoved) {
      enqueueReminder(db, booking);
      return;
    }

    // This also ends the retries if the mail service is down until the booking starts.
    const hasStarted = Date.parse(booking.startsAt) <= Date.now();
    if (hasStarted) return;

    const membership = await findMembership(db, booking.organizationId, booking.bookedBy);
    if (!membership?.email) return;

    const mailUrl = process.env['MAIL_URL'];
    if (!mailUrl) {
      // oxlint-disable-next-line no-console -- The output of the gateway stands in for the mail.
      console.log(`The reminder for booking ${bookingId} is not sent, because MAIL_URL is not set`);
      return;
    }

    const response = await fetch(mailUrl, {
      method: 'POST',
      // An attempt can be repeated after the mail has left. The key lets the mail service drop the duplicate.
      headers: { 'content-type': 'application/json', 'idempotency-key': id },
      body: JSON.stringify({ to: membership.email, title: booking.title, startsAt: booking.startsAt }),
      signal,
    });
    if (!response.ok) throw new Error(`The mail service responded with ${response.status}`);
  },
);
