/* The latest events of a subscription, as both GraphQL editors list them. */

/** Playground creates a text editor for each event, and GraphiQL prints the whole list again, so a long list slows the page down. */
const maxEvents = 30;

export interface ReceivedEvent {
  /** The place among all events of the subscription, counted from 1. */
  readonly number: number;
  readonly receivedAt: Date;
  readonly result: unknown;
}

export interface ShownEvents {
  /** The oldest event comes first. */
  readonly events: readonly ReceivedEvent[];
  /** Says how many earlier events are left out. Null if the list is complete. */
  readonly notice: string | null;
}

/** Returns the local time of day. Unlike an age, it stays true while the page is open. */
export const formatArrival = (receivedAt: Date): string => receivedAt.toLocaleTimeString('en-GB');

/** Shows its events once per frame, so that a burst does not block the page. Shows nothing after the signal has aborted. */
export class EventList {
  readonly #show: (shown: ShownEvents) => void;
  readonly #signal: AbortSignal;
  readonly #events: ReceivedEvent[] = [];
  #receivedCount = 0;
  #isRenderDue = false;

  constructor(show: (shown: ShownEvents) => void, signal: AbortSignal) {
    this.#show = show;
    this.#signal = signal;
  }

  add(result: unknown): void {
    this.#receivedCount += 1;
    this.#events.push({ number: this.#receivedCount, receivedAt: new Date(), result });
    if (this.#events.length > maxEvents) this.#events.shift();

    if (!this.#isRenderDue) requestAnimationFrame(() => this.render());
    this.#isRenderDue = true;
  }

  /** Shows new events immediately. Must be called when the subscription ends. */
  render(): void {
    if (!this.#isRenderDue || this.#signal.aborted) return;
    this.#isRenderDue = false;

    const removedCount = this.#receivedCount - this.#events.length;
    const notice = removedCount === 0 ? null : `Earlier events that are not shown: ${removedCount}`;
    this.#show({ events: [...this.#events], notice });
  }
}
