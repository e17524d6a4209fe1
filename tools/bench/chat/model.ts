import { SeededRandom } from '../../testkit/random.js';

/* The rows of a chat, and the results that its live queries must have. */

export const channelCount = 300;
const userCount = 500;
/** The other users are never online. */
export const maxOnlineUsers = 480;
export const listSizes = { page: 50, mentions: 20 };

/** The channels of the scenarios, of which `senderId` is a member. */
export const channelIds = { everybody: 1, team: 2, offline: channelCount };
export const senderId = `u${userCount - 1}`;
const teamSize = 25;

export interface Reaction {
  readonly userId: string;
  readonly emoji: string;
}

export interface NewMessage {
  readonly channelId: number;
  readonly authorId: string;
  readonly parentId: number | null;
  readonly body: string;
  readonly mentionedId: string | null;
}

export interface Message extends NewMessage {
  readonly id: number;
  readonly createdAt: string;
  readonly reactions: readonly Reaction[];
}

interface Channel {
  readonly id: number;
  readonly name: string;
  readonly members: readonly string[];
  /** The messages that are no replies, the oldest first. */
  readonly roots: Message[];
  activeAt: string;
}

interface User {
  readonly id: string;
  readonly name: string;
  readonly channels: Channel[];
  readonly mentions: Message[];
}

/** One live query of a user. */
export type View =
  { readonly name: 'sidebar' | 'mentions' } | { readonly name: 'page'; readonly channelId: number };

/** An entry of a result: a channel in the sidebar, or a message. */
export interface Entry {
  readonly id: number;
  readonly name?: string;
  readonly time?: number;
  readonly body?: string;
  readonly author?: string;
  readonly reactions?: readonly Reaction[];
  readonly replyCount?: number;
}

export type Result = readonly Entry[];

export interface Table {
  readonly name: string;
  readonly rows: readonly Readonly<Record<string, string | number | null>>[];
}

const listRange = (length: number, first = 0): readonly number[] =>
  Array.from({ length }, (_, index) => first + index);

function requireItem<Item>(item: Item | undefined): Item {
  if (item === undefined) throw new RangeError('The chat has no such row');
  return item;
}

export class ChatModel {
  readonly #users = new Map<string, User>();
  readonly #channels = new Map<number, Channel>();
  readonly #messages: Message[] = [];
  readonly #replyCounts = new Map<number, number>();
  readonly #random = new SeededRandom(7);

  /** 500 users and 300 channels: one with everybody, 10 with 100 members, 139 with 25, and 150 with two. Always the same rows. */
  constructor(messageCount: number) {
    for (const index of listRange(userCount))
      this.#users.set(`u${index}`, { id: `u${index}`, name: `User ${index}`, channels: [], mentions: [] });
    for (const id of listRange(channelCount, 1)) {
      const channel = { id, name: `channel-${id}`, members: this.#pickMembers(id), roots: [], activeAt: '' };
      this.#channels.set(id, channel);
      for (const userId of channel.members) this.#getUser(userId).channels.push(channel);
    }
    // Each channel gets a message first, so that each has a place in the sidebar.
    for (const id of listRange(messageCount, 1))
      this.#addStoredMessage(id <= channelCount ? id : this.#pickChannel());
  }

  get userIds(): readonly string[] {
    return [...this.#users.keys()];
  }

  listMembers(channelId: number): readonly string[] {
    return this.#getChannel(channelId).members;
  }

  /** The first ten users look at the channel `team`, and the others at another of their own channels. */
  chooseChannel(userId: string): number {
    const others = this.#getUser(userId).channels.filter(({ id }) => id !== channelIds.everybody);
    const channel = others.find(({ members }) => members.length === teamSize) ?? others[0];
    return channel?.id ?? channelIds.everybody;
  }

  /** Adds the next message that is sent. Of five in a row, one is a reply and one mentions a member. */
  addNextMessage(channelId: number, authorId: string): Message {
    const { members, roots } = this.#getChannel(channelId);
    const turn = this.#messages.length % 5;
    const message = {
      channelId,
      authorId,
      parentId: turn === 4 ? requireItem(roots.at(-1)).id : null,
      mentionedId: turn === 2 ? requireItem(members[0]) : null,
      body: `Message ${this.#messages.length} of the chat, about as long as the stored ones.`,
    };
    return this.#add(message, []);
  }

  countReplies(messageId: number): number {
    return this.#replyCounts.get(messageId) ?? 0;
  }

  /** The result that a view must have now. */
  read(userId: string, view: View): Result {
    if (view.name === 'page') return this.#readPage(userId, view.channelId);
    const { channels, mentions } = this.#getUser(userId);
    if (view.name === 'mentions') {
      const newest = mentions.slice(-listSizes.mentions).toReversed();
      return newest.map(({ id, body }) => ({ id, body }));
    }
    const entries = channels.map(({ id, name, activeAt }) => ({ id, name, time: Date.parse(activeAt) }));
    return entries.toSorted((a, b) => b.time - a.time);
  }

  /** The rows of each table, with their values in the declared order. A table comes after those that it references. */
  listTables(): readonly Table[] {
    const channels = [...this.#channels.values()];
    const messages = this.#messages;
    const rowsByName = {
      users: Array.from(this.#users.values(), ({ id, name }) => ({ id, name })),
      channels: channels.map(({ id, name, activeAt }) => ({ id, name, activeAt })),
      memberships: channels.flatMap(({ id, members }) =>
        members.map((userId) => ({ channelId: id, userId })),
      ),
      messages: messages.map(({ id, channelId, authorId, parentId, body, createdAt }) => {
        return { id, channelId, authorId, parentId, body, createdAt };
      }),
      reactions: messages.flatMap(({ id, reactions }) => reactions.map((row) => ({ messageId: id, ...row }))),
      mentions: messages.flatMap(({ id, mentionedId }) =>
        mentionedId === null ? [] : { userId: mentionedId, messageId: id },
      ),
    };
    return Object.entries(rowsByName).map(([name, rows]) => ({ name, rows }));
  }

  #readPage(userId: string, channelId: number): Result {
    const { members, roots } = this.#getChannel(channelId);
    if (!members.includes(userId)) return [];
    const newest = roots.slice(-listSizes.page).toReversed();
    return newest.map(({ id, body, authorId, reactions }) => {
      return { id, body, author: this.#getUser(authorId).name, reactions, replyCount: this.countReplies(id) };
    });
  }

  #getUser(id: string): User {
    return requireItem(this.#users.get(id));
  }

  #getChannel(id: number): Channel {
    return requireItem(this.#channels.get(id));
  }

  /** Gives the message its id and time, which both sides store as they are. */
  #add(fields: NewMessage, reactions: readonly Reaction[]): Message {
    const id = this.#messages.length + 1;
    const createdAt = new Date(Date.UTC(2025, 0, 1) + id * 60_000).toISOString();
    const message = { ...fields, id, createdAt, reactions };
    const channel = this.#getChannel(message.channelId);
    this.#messages.push(message);
    channel.activeAt = createdAt;
    if (message.parentId === null) channel.roots.push(message);
    else this.#replyCounts.set(message.parentId, this.countReplies(message.parentId) + 1);
    if (message.mentionedId !== null) this.#getUser(message.mentionedId).mentions.push(message);
    return message;
  }

  #addStoredMessage(channelId: number): void {
    const { members, roots } = this.#getChannel(channelId);
    const authorId = this.#pick(members);
    const isReply = this.#random.next() < 0.2 && roots.length > 0;
    const parentId = isReply ? this.#pick(roots.slice(-5)).id : null;
    const words = listRange(8).map(() => `word${Math.floor(20_000 ** this.#random.next())}`);
    const mentionedId = this.#random.next() < 0.05 ? this.#pick(members) : null;
    const reactions = this.#random.next() < 0.15 ? [{ userId: this.#pick(members), emoji: '+1' }] : [];
    this.#add({ channelId, authorId, parentId, body: words.join(' '), mentionedId }, reactions);
  }

  #pickMembers(channelId: number): readonly string[] {
    const { userIds } = this;
    if (channelId === channelIds.everybody) return userIds;
    if (channelId === channelIds.team) return [...userIds.slice(0, 10), ...userIds.slice(10 - teamSize)];
    if (channelId === channelIds.offline) return userIds.slice(-2);

    let size = 2;
    if (channelId <= 12) size = 100;
    else if (channelId <= 150) size = teamSize;
    const members = new Set<string>();
    while (members.size < size) members.add(this.#pick(userIds));
    return [...members];
  }

  #pickChannel(): number {
    const share = this.#random.next();
    if (share < 0.1) return channelIds.everybody;
    if (share < 0.35) return this.#random.between(2, 12);
    return share < 0.8 ? this.#random.between(13, 150) : this.#random.between(151, channelCount);
  }

  #pick<Item>(items: readonly Item[]): Item {
    return requireItem(items[this.#random.between(0, items.length - 1)]);
  }
}
