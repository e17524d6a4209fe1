import type { Dice } from '../../../support/dice.js';
import type { KeyType, Layout } from './workspace-spaces.js';

type Row = Record<string, string | number | null>;

/** The key fields and the GraphQL type of each space, in an order in which rows can be added. */
const spaces = {
  clocks: { type: 'Clock', key: ['id'] },
  users: { type: 'User', key: ['id'] },
  channels: { type: 'Channel', key: ['id'] },
  memberships: { type: 'Membership', key: ['channelId', 'userId'] },
  pins: { type: 'Pin', key: ['channelId', 'slot'] },
  messages: { type: 'Message', key: ['id'] },
  reactions: { type: 'Reaction', key: ['messageId', 'emoji'] },
  folders: { type: 'Folder', key: ['id'] },
  files: { type: 'File', key: ['id'] },
} as const;

export type SpaceName = keyof typeof spaces;

/** One field of a mutation. */
export interface Write {
  readonly space: SpaceName;
  readonly field: string;
}

export const words = ['night', 'train', 'boat'];

/** The rows of some users. They have no link to the rows of another population, although they have the same values. */
export class Population {
  readonly dice: Dice;
  readonly layout: Layout;
  /** The first two open queries. */
  readonly userIds: readonly [string, string, string];
  readonly #rows = new Map<SpaceName, Row[]>();
  /** The writes that the nodes do not have yet. */
  #writes: Write[] = [];
  #lastNumber: number;

  /** Each population needs its own `number`. */
  constructor(dice: Dice, layout: Layout, number: number) {
    this.dice = dice;
    this.layout = layout;
    this.userIds = [`ann${number}`, `bob${number}`, `cem${number}`];
    this.#lastNumber = number * 10_000;
  }

  /** Returns the writes since the last call. */
  takeWrites(): readonly Write[] {
    const writes = this.#writes;
    this.#writes = [];
    return writes;
  }

  list(space: SpaceName, matches: (row: Row) => boolean = () => true): Row[] {
    return this.#rows.get(space)?.filter(matches) ?? [];
  }

  draw(space: SpaceName, matches?: (row: Row) => boolean): Row {
    return this.dice.oneOf(this.list(space, matches));
  }

  drawScore(): number {
    return this.dice.between(1, 100);
  }

  drawText(): string {
    return `${this.dice.oneOf(words)} ${this.drawScore()}`;
  }

  createKey(type: KeyType): string {
    this.#lastNumber += 1;
    if (type === 'uuid') return `00000000-0000-4000-8000-${String(this.#lastNumber).padStart(12, '0')}`;
    return type === 'string' ? `k${this.#lastNumber}` : String(this.#lastNumber);
  }

  add(space: SpaceName, row: Row): Row {
    this.#rows.set(space, [...this.list(space), row]);
    this.#write('add', space, row);
    return row;
  }

  update(space: SpaceName, row: Row, changes: Row): void {
    Object.assign(row, changes);
    this.#write('update', space, { id: toId(space, row), ...changes });
  }

  remove(space: SpaceName, row: Row): void {
    const others = this.list(space, (each) => each !== row);
    this.#rows.set(space, others);
    this.#write('remove', space, { id: toId(space, row) });
  }

  #write(verb: string, space: SpaceName, input: Row): void {
    const values = Object.entries(input).map(([name, value]) => `${name}: ${JSON.stringify(value)}`);
    const field = `${verb}${spaces[space].type}(input: { ${values.join(' ')} }) { __typename }`;
    this.#writes.push({ space, field });
  }
}

const toId = (space: SpaceName, row: Row): string => spaces[space].key.map((name) => row[name]).join(':');
export const idOf = (row: Row): string => String(row['id']);

function addChannel(population: Population, userIds: readonly string[]): Row {
  const id = population.createKey(population.layout.keyTypes.channels);
  const channel = population.add('channels', { id, name: population.drawText() });
  for (const userId of userIds) population.add('memberships', { channelId: id, userId });
  addPin(population, id);
  return channel;
}

function addPin(population: Population, channelId: string): void {
  population.add('pins', { channelId, slot: population.createKey('string'), score: population.drawScore() });
}

function addMessage(population: Population, channelId: string, parentId: string | null = null): Row {
  return population.add('messages', {
    id: population.createKey(population.layout.keyTypes.messages),
    channelId,
    authorId: population.dice.oneOf(population.userIds),
    parentId,
    body: population.drawText(),
    score: population.drawScore(),
  });
}

function addReaction(population: Population, messageId: string): void {
  const emoji = population.createKey('string');
  population.add('reactions', { messageId, emoji, weight: population.drawScore() });
}

function addFolder(population: Population, { parentId = null, owner = null }: Partial<Row>): Row {
  const id = population.createKey(population.layout.keyTypes.folders);
  const values = { name: population.drawText(), size: population.drawScore() };
  return population.add('folders', { id, parentId, owner, ...values });
}

function addFile(population: Population, folderId: string): void {
  population.add('files', { id: population.createKey('unsigned'), folderId, size: population.drawScore() });
}

/** Gives each of the first two users a channel of their own, and a deep tree. */
export function addFirstRows(population: Population): void {
  const [ann, bob, cem] = population.userIds;
  population.add('clocks', { id: population.createKey('unsigned'), tick: 0 });
  for (const id of population.userIds) population.add('users', { id, name: population.drawText() });

  for (const userIds of [[ann], [bob], [ann, bob, cem], [cem]]) {
    const channelId = idOf(addChannel(population, userIds));
    addPin(population, channelId);
    const messageIds = [1, 2, 3].map(() => idOf(addMessage(population, channelId)));
    addMessage(population, channelId, population.dice.oneOf(messageIds));
    for (const messageId of population.dice.someOf(messageIds, 2, 2)) addReaction(population, messageId);
  }

  for (const owner of [ann, bob]) {
    let parentId = idOf(addFolder(population, { owner }));
    for (let level = 1; level <= 5; level += 1) {
      parentId = idOf(addFolder(population, { parentId }));
      addFile(population, parentId);
    }
  }
}

/** Returns a folder and its ancestors, with the root last. */
function listPath(population: Population, folderId: unknown): readonly Row[] {
  const [folder] = population.list('folders', ({ id }) => id === folderId);
  return folder === undefined ? [] : [folder, ...listPath(population, folder['parentId'])];
}

/** Draws one of the deeper half of the folders or files, which only a walk of several levels links to their owner. */
function drawDeep(population: Population, space: 'folders' | 'files'): Row {
  const measureDepth = (row: Row) => listPath(population, row['folderId'] ?? row['id']).length;
  const rows = population.list(space).toSorted((a, b) => measureDepth(b) - measureDepth(a));
  return population.dice.oneOf(rows.slice(0, Math.ceil(rows.length / 2)));
}

/** Draws a folder of the other tree, so that a moved row leaves one user and joins another. */
function drawFolderOfOtherTree(population: Population, folderId: unknown): string {
  const root = listPath(population, folderId).at(-1);
  return idOf(population.draw('folders', ({ id }) => listPath(population, id).at(-1) !== root));
}

const drawChannelId = (population: Population): string => idOf(population.draw('channels'));

const isChildless = (population: Population, space: 'messages' | 'folders') => (row: Row) =>
  population.list(space, ({ parentId }) => parentId === row['id']).length === 0;

function removeAll(population: Population, space: SpaceName, matches: (row: Row) => boolean): void {
  for (const row of population.list(space, matches)) population.remove(space, row);
}

/** Grants a channel to one of the first two users, or revokes it. Returns the id of the channel. */
function toggleMembership(population: Population, wanted: 'grant' | 'revoke'): string {
  const pairs = population
    .list('channels')
    .flatMap((channel) =>
      population.userIds.slice(0, 2).map((userId) => ({ channelId: idOf(channel), userId })),
    );
  const find = ({ channelId, userId }: (typeof pairs)[number]) =>
    population.list('memberships', (row) => row['channelId'] === channelId && row['userId'] === userId)[0];
  const fitting = pairs.filter((pair) => (find(pair) === undefined) === (wanted === 'grant'));
  const pair = population.dice.oneOf(fitting.length > 0 ? fitting : pairs);

  const membership = find(pair);
  if (membership === undefined) population.add('memberships', pair);
  else population.remove('memberships', membership);
  return pair.channelId;
}

/** Each makes writes that one shard can commit together. Most change one row, because a second change could hide a missed one. */
export const changes: Readonly<Record<string, (population: Population) => unknown>> = {
  'rename a user': (p) => p.update('users', p.draw('users'), { name: p.drawText() }),
  'rename a channel': (p) => p.update('channels', p.draw('channels'), { name: p.drawText() }),
  'add a channel with its members': (p) => addChannel(p, p.dice.someOf(p.userIds, 1, 2)),
  'grant a channel': (p) => toggleMembership(p, 'grant'),
  'revoke a channel': (p) => toggleMembership(p, 'revoke'),
  'revoke a channel, and pin something there': (p) => addPin(p, toggleMembership(p, 'revoke')),
  'grant a channel, and remove its pins': (p) => {
    const id = toggleMembership(p, 'grant');
    removeAll(p, 'pins', ({ channelId }) => channelId === id);
    addPin(p, id);
  },
  'change a pin': (p) => p.update('pins', p.draw('pins'), { score: p.drawScore() }),
  'add a message': (p) => addMessage(p, drawChannelId(p)),
  'add a reply with a reaction': (p) => {
    const parent = p.draw('messages');
    addReaction(p, idOf(addMessage(p, String(parent['channelId']), idOf(parent))));
  },
  'change the score of a message': (p) => p.update('messages', p.draw('messages'), { score: p.drawScore() }),
  'change the body of a message': (p) => p.update('messages', p.draw('messages'), { body: p.drawText() }),
  'move a message to another channel': (p) => {
    const message = p.draw('messages');
    const from = message['channelId'];
    p.update('messages', message, { channelId: idOf(p.draw('channels', ({ id }) => id !== from)) });
  },
  'move a reply to another message': (p) => {
    const reply = p.draw('messages', isChildless(p, 'messages'));
    p.update('messages', reply, { parentId: idOf(p.draw('messages', (row) => row !== reply)) });
  },
  'remove a message with its reactions': (p) => {
    const message = p.draw('messages', isChildless(p, 'messages'));
    removeAll(p, 'reactions', ({ messageId }) => messageId === message['id']);
    p.remove('messages', message);
  },
  'add a reaction': (p) => addReaction(p, idOf(p.draw('messages'))),
  'change a reaction': (p) => p.update('reactions', p.draw('reactions'), { weight: p.drawScore() }),
  'remove a reaction': (p) => p.remove('reactions', p.draw('reactions')),
  'add a folder': (p) => addFolder(p, { parentId: idOf(drawDeep(p, 'folders')) }),
  'add a folder with a file': (p) => addFile(p, idOf(addFolder(p, { parentId: idOf(p.draw('folders')) }))),
  'change a folder': (p) =>
    p.update('folders', drawDeep(p, 'folders'), { name: p.drawText(), size: p.drawScore() }),
  'share a folder, or end that': (p) => {
    const folder = p.draw('folders', ({ parentId }) => parentId !== null);
    p.update('folders', folder, {
      owner: folder['owner'] === null ? p.dice.oneOf(p.userIds.slice(0, 2)) : null,
    });
  },
  'move a folder to the other tree': (p) => {
    const folder = drawDeep(p, 'folders');
    p.update('folders', folder, { parentId: drawFolderOfOtherTree(p, folder['id']) });
  },
  'remove a folder with its files': (p) => {
    const folder = p.draw('folders', (row) => row['parentId'] !== null && isChildless(p, 'folders')(row));
    removeAll(p, 'files', ({ folderId }) => folderId === folder['id']);
    p.remove('folders', folder);
  },
  'add a file': (p) => addFile(p, idOf(drawDeep(p, 'folders'))),
  'change a file': (p) => p.update('files', drawDeep(p, 'files'), { size: p.drawScore() }),
  'move a file to the other tree': (p) => {
    const file = drawDeep(p, 'files');
    p.update('files', file, { folderId: drawFolderOfOtherTree(p, file['folderId']) });
  },
  'remove a file': (p) => p.remove('files', drawDeep(p, 'files')),
};
