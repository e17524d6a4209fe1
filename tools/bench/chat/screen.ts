import { isDeepStrictEqual } from 'node:util';
import type { ChatModel, Message, Result, View } from './model.js';

/** True if a result has the effect of a message, or a later state. */
type ShowsMessage = (result: Result) => boolean;

/** One open live query: what it shows, and the messages that it has yet to show. */
export class Screen {
  /** The results since the last call of `verify`. */
  #received: Result[] = [];
  #verified: Result | null = null;
  #awaited: { readonly isShown: ShowsMessage; readonly onShown: () => void }[] = [];
  readonly #model: ChatModel;
  readonly #userId: string;
  readonly #view: View;

  constructor(model: ChatModel, userId: string, view: View) {
    this.#model = model;
    this.#userId = userId;
    this.#view = view;
  }

  get isWaiting(): boolean {
    return this.#awaited.length > 0 || this.#latest === null;
  }

  /** The rows that the last call of `verify` has found equal to the model. */
  get verifiedRowCount(): number {
    return this.#verified?.length ?? 0;
  }

  get #latest(): Result | null {
    return this.#received.at(-1) ?? this.#verified;
  }

  receive(result: Result): void {
    this.#received.push(result);
    const shown = this.#awaited.filter(({ isShown }) => isShown(result));
    this.#awaited = this.#awaited.filter((awaited) => !shown.includes(awaited));
    for (const { onShown } of shown) onShown();
  }

  /** Calls `onShown` when this screen shows the model's newest message, if that message concerns it. Its user must be a member. */
  expect(message: Message, onShown: () => void): void {
    const isShown = this.#createTest(message);
    if (isShown !== null) this.#awaited.push({ isShown, onShown });
  }

  /** Forgets all results but the latest. Between several messages that are in flight together, the model has no states. */
  skipToLatest(): void {
    this.#received = this.#received.slice(-1);
  }

  /** Returns a problem, unless the latest result equals the model, and each earlier one equals the model now or at the last call. */
  verify(): string | null {
    const expected = this.#model.read(this.#userId, this.#view);
    const isExpected = (result: Result | null) => isDeepStrictEqual(result, expected);
    const earlier = this.#received
      .slice(0, -1)
      .filter((result) => !isDeepStrictEqual(result, this.#verified));
    const wrong = [...earlier, this.#latest].find((result) => !isExpected(result));
    if (wrong !== undefined)
      return `the ${this.#view.name} of ${this.#userId} is ${JSON.stringify(wrong)}, not ${JSON.stringify(expected)}`;
    this.#verified = expected;
    this.#received = [];
    return null;
  }

  #createTest({ id, channelId, parentId, mentionedId, createdAt }: Message): ShowsMessage | null {
    const view = this.#view;
    const hasNewest: ShowsMessage = ([newest]) => newest !== undefined && newest.id >= id;
    if (view.name !== 'page') {
      if (view.name === 'mentions') return mentionedId === this.#userId ? hasNewest : null;
      const sentAt = Date.parse(createdAt);
      return (channels) =>
        channels.some(({ id: shownId, time = 0 }) => shownId === channelId && time >= sentAt);
    }
    if (view.channelId !== channelId) return null;
    if (parentId === null) return hasNewest;

    const count = this.#model.countReplies(parentId);
    return (messages) =>
      messages.some(({ id: shownId, replyCount = 0 }) => shownId === parentId && replyCount >= count);
  }
}
