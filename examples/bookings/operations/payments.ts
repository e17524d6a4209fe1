import { createHmac, timingSafeEqual } from 'node:crypto';
import { route, type Database, type Row } from 'employee-gateway';

/** The event that the payment provider sends for a successful payment. */
interface Payment {
  readonly reference: string;
  readonly bookingId: number;
  readonly cents: number;
}

export const receivePayment = route(
  // The provider has no token. The signature takes its place.
  { method: 'POST', path: '/payment', public: true, rows: 'all', writes: ['payments', 'bookings'] },
  async (request, db) => {
    const body = Buffer.from(await request.arrayBuffer());
    if (!hasValidSignature(body, request.headers.get('x-signature')))
      return new Response('Invalid signature', { status: 401 });

    const payment = parsePayment(body);
    if (payment === null)
      return new Response('The body must be JSON with reference, bookingId and cents', { status: 400 });

    // The route is serializable: of two simultaneous deliveries, the second runs again, and finds the first.
    const { reference, bookingId, cents } = payment;
    const [recorded] = await db.payments.find({ filter: { reference: { eq: reference } } });
    if (recorded) return new Response('ok');

    // The money has arrived in any case, so a payment that confirms nothing is recorded too.
    const booking = await db.bookings.get(bookingId);
    const isAccepted = booking !== null && cents === booking.priceCents && (await awaitsPayment(db, booking));
    await db.payments.add({ reference, cents, bookingId: booking?.id ?? null, isRefundDue: !isAccepted });
    if (isAccepted) await db.bookings.update(bookingId, { status: 'CONFIRMED', holdUntil: null });
    return new Response('ok');
  },
);

function hasValidSignature(body: Buffer, signature: string | null): boolean {
  const secret = process.env['PAYMENT_SECRET'];
  // Any client could sign with an empty secret. The error is logged, and its status 500 makes the provider retry.
  if (!secret)
    throw new Error('PAYMENT_SECRET is not set. Set it to the signing secret of the payment provider');

  const expected = createHmac('sha256', secret).update(body).digest();
  const given = Buffer.from(signature ?? '', 'hex');
  return given.length === expected.length && timingSafeEqual(given, expected);
}

function parsePayment(body: Buffer): Payment | null {
  try {
    const { reference, bookingId, cents } = JSON.parse(body.toString());
    const isValid = typeof reference === 'string' && isUnsigned(bookingId) && isUnsigned(cents);
    return isValid ? { reference, bookingId, cents } : null;
  } catch {
    return null;
  }
}

function isUnsigned(value: unknown): value is number {
  return typeof value === 'number' && Number.isSafeInteger(value) && value >= 0;
}

async function awaitsPayment(db: Database, booking: Row<'bookings'>): Promise<boolean> {
  if (booking.status !== 'TENTATIVE' || booking.holdUntil === null) return false;
  const organization = await db.organizations.get(booking.organizationId);
  return organization !== null && !organization.isClosed;
}
