import { inspect } from 'node:util';
import { waitFor } from '../../testkit/wait-for.js';
import { LoadError, assertExamined } from '../harness/bench-targets.js';
import { type ChatModel, type Message, type View, channelIds, senderId } from './model.js';
import { Screen } from './screen.js';
import type { ChatClient, Side } from './side.js';

/** So many users open their queries at a time: the benchmark is not about a stampede. */
const usersPerStep = 10;
const timeoutMs = 120_000;

interface OpenScreen {
  readonly screen: Screen;
  readonly close: () => void;
}

/** The users of one side, with their connections and screens. Methods reject with LoadError after an error or a wrong result. */
export class Audience {
  readonly model: ChatModel;
  readonly side: Side;
  readonly #signal: AbortSignal;
  readonly #clients = new Map<string, ChatClient>();
  /** The open screens of each online user. */
  readonly #screens = new Map<string, Map<View['name'], OpenScreen>>();
  #problem: string | null = null;
  #unacknowledgedCount = 0;

  constructor(model: ChatModel, side: Side, signal: AbortSignal) {
    this.model = model;
    this.side = side;
    this.#signal = signal;
  }

  /** Lets the first users open their three queries. */
  open(userCount: number): Promise<void> {
    return this.#showInSteps(this.model.userIds.slice(0, userCount), (userId) => [
      { name: 'sidebar' },
      { name: 'page', channelId: this.model.chooseChannel(userId) },
      { name: 'mentions' },
    ]);
  }

  /** Lets all online users turn to one channel. */
  turnTo(channelId: number): Promise<void> {
    return this.#showInSteps([...this.#screens.keys()], () => [{ name: 'page', channelId }]);
  }

  /** Proves that the side applies the rules: the first user turns to a channel of others. */
  async checkHiddenChannel(): Promise<void> {
    const view: View = { name: 'page', channelId: channelIds.offline };
    assertExamined('messages in the hidden channel', this.model.read(senderId, view).length);
    await this.#showInSteps(this.model.userIds.slice(0, 1), () => [view]);
  }

  /** Sends the model's newest message without waiting, and calls `onShown` for each screen that then shows it. */
  send(message: Message, onShown: () => void): void {
    for (const userId of this.model.listMembers(message.channelId)) {
      for (const { screen } of this.#screens.get(userId)?.values() ?? []) screen.expect(message, onShown);
    }
    this.#unacknowledgedCount += 1;
    this.#getClient(message.authorId)
      .send(message)
      .then(
        () => (this.#unacknowledgedCount -= 1),
        (error: unknown) => this.#fail(error),
      );
  }

  /** Resolves when all messages are stored and shown. */
  async waitForScreens(): Promise<void> {
    const screens = this.#listScreens();
    const isComplete = () => this.#unacknowledgedCount === 0 && !screens.some(({ isWaiting }) => isWaiting);
    const hasEnded = () => this.#signal.aborted || this.#problem !== null || isComplete();
    await waitFor('all screens are up to date', hasEnded, { timeoutMs }).catch((error: unknown) =>
      this.#fail(error),
    );
    this.#throwIfFailed();
  }

  /** Compares all results since the last call with the model. At most one message may have been sent since then. */
  verifyEachResult(): void {
    const screens = this.#listScreens();
    for (const screen of screens) this.#problem ??= screen.verify();
    this.#throwIfFailed();
    const rowCount = screens.reduce((sum, { verifiedRowCount }) => sum + verifiedRowCount, 0);
    assertExamined(`rows on the screens of ${this.side.name}`, rowCount);
  }

  verifyLatestResults(): void {
    for (const screen of this.#listScreens()) screen.skipToLatest();
    this.verifyEachResult();
  }

  async close(): Promise<void> {
    for (const client of this.#clients.values()) await client.close();
  }

  async #showInSteps(
    userIds: readonly string[],
    listViews: (userId: string) => readonly View[],
  ): Promise<void> {
    for (let first = 0; first < userIds.length; first += usersPerStep) {
      for (const userId of userIds.slice(first, first + usersPerStep)) {
        for (const view of listViews(userId)) this.#show(userId, view);
      }
      await this.waitForScreens();
    }
    this.verifyEachResult();
  }

  /** Replaces the user's screen of the same name. */
  #show(userId: string, view: View): void {
    const screens = this.#screens.get(userId) ?? new Map<View['name'], OpenScreen>();
    this.#screens.set(userId, screens);
    screens.get(view.name)?.close();
    const screen = new Screen(this.model, userId, view);
    const close = this.#getClient(userId).watch(view, (result) => screen.receive(result));
    screens.set(view.name, { screen, close });
  }

  #listScreens(): readonly Screen[] {
    const ofUsers = [...this.#screens.values()];
    return ofUsers.flatMap((screens) => Array.from(screens.values(), ({ screen }) => screen));
  }

  #getClient(userId: string): ChatClient {
    const client = this.#clients.get(userId) ?? this.side.connect(userId, (error) => this.#fail(error));
    this.#clients.set(userId, client);
    return client;
  }

  #fail(error: unknown): void {
    this.#problem ??= inspect(error, { depth: 4 });
  }

  #throwIfFailed(): void {
    this.#signal.throwIfAborted();
    if (this.#problem !== null) throw new LoadError(`${this.side.name} has failed: ${this.#problem}`);
  }
}
