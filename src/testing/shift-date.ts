/*
 * Shifts the ways in which JavaScript reads the time of day. The shifted time keeps running, and timers and `performance` are not
 * affected. Libraries of fake timers stop the time instead.
 */

/** The global objects that read the time. */
export interface Realm {
  Date: DateConstructor;
  readonly Intl: Pick<typeof Intl, 'DateTimeFormat'>;
  readonly Temporal: typeof Temporal;
}

/** Makes the present of a realm run ahead of the real time, for the rest of the process. */
export function shiftDate(realm: Realm, getOffsetMs: () => number): void {
  const RealDate = realm.Date;
  const readRealMs = RealDate.now;
  const now = (): number => readRealMs() + getOffsetMs();

  // A proxy has the prototype of the original, so `instanceof` holds for all dates, also for those that Node.js makes.
  realm.Date = new Proxy(RealDate, {
    construct: (target, args, subclass) =>
      Reflect.construct(target, args.length === 0 ? [now()] : args, subclass),
    apply: () => new RealDate(now()).toString(),
  });
  RealDate.now = now;
  RealDate.prototype.constructor = realm.Date;

  shiftFormats(realm.Intl.DateTimeFormat.prototype, now);
  shiftTemporal(realm.Temporal, now);
}

/** Without an argument, a format shows the present. */
function shiftFormats(prototype: Intl.DateTimeFormat, now: () => number): void {
  const original = Object.create(null, Object.getOwnPropertyDescriptors(prototype));
  Object.defineProperty(prototype, 'format', {
    get(this: Intl.DateTimeFormat) {
      const format = Reflect.get(original, 'format', this);
      return (date: unknown = now()) => format(date);
    },
  });
  prototype.formatToParts = function formatToParts(date = now()) {
    return original.formatToParts.call(this, date);
  };
}

function shiftTemporal({ Instant, Now }: Realm['Temporal'], now: () => number): void {
  const instant = () => Instant.fromEpochMilliseconds(now());
  const zonedDateTimeISO = (timeZone: Temporal.TimeZoneLike = Now.timeZoneId()) =>
    instant().toZonedDateTimeISO(timeZone);
  Object.assign(Now, {
    instant,
    zonedDateTimeISO,
    plainDateTimeISO: (timeZone?: Temporal.TimeZoneLike) => zonedDateTimeISO(timeZone).toPlainDateTime(),
    plainDateISO: (timeZone?: Temporal.TimeZoneLike) => zonedDateTimeISO(timeZone).toPlainDate(),
    plainTimeISO: (timeZone?: Temporal.TimeZoneLike) => zonedDateTimeISO(timeZone).toPlainTime(),
  });
}
