import type { Dice } from '../../../support/dice.js';

/* A chat with a tree of folders. Its keys are drawn, and every rule leads to the caller through relations. */

export type KeyType = 'unsigned' | 'string' | 'uuid';

export interface Layout {
  /** With shards, a message is apart from its channel, so only the gateway can join them, and no derived field does. */
  readonly isSharded: boolean;
  readonly keyTypes: Readonly<Record<'channels' | 'messages' | 'folders', KeyType>>;
}

/** Each layout has all three types of keys. */
export function drawLayout(dice: Dice, { isSharded }: Pick<Layout, 'isSharded'>): Layout {
  const [channels = 'unsigned', messages = 'string', folders = 'uuid'] = dice.shuffle<KeyType>([
    'unsigned',
    'string',
    'uuid',
  ]);
  return { isSharded, keyTypes: { channels, messages, folders } };
}

const text = (name: string) => ({ name, type: 'string' });
const integer = (name: string) => ({ name, type: 'integer' });
const user = (name: string) => ({ name, type: 'string', references: 'users' });

const isCaller = { claim: 'sub' };

/** The `spaces` of config.yaml. */
export function declareWorkspace({ isSharded, keyTypes }: Layout): Readonly<Record<string, object>> {
  const id = (space: keyof typeof keyTypes) => ({ name: 'id', type: keyTypes[space] });
  const reference = (name: string, space: keyof typeof keyTypes) => ({
    name,
    type: keyTypes[space],
    references: space,
  });
  const shardedBy = (field: string) => (isSharded ? { sharding_key: [field] } : {});
  const unlessSharded = (keys: object) => (isSharded ? {} : keys);

  return {
    clocks: { fields: [{ name: 'id', type: 'unsigned' }, integer('tick')] },
    users: { fields: [text('id'), text('name')] },
    channels: {
      ...shardedBy('id'),
      read: { memberships: { user_id: isCaller } },
      write: true,
      fields: [id('channels'), text('name')],
      derived: {
        pin_count: { count: 'pins' },
        best_pin: { max: 'pins.score' },
        worst_pin: { min: 'pins.score' },
        ...unlessSharded({
          total_score: { sum: 'messages.score' },
          best_score: { max: 'messages.score' },
          praised_count: { count: 'messages', filter: { reactions: { weight: { gt: 50 } } } },
          reaction_weight: { sum: 'messages.reaction_weight' },
        }),
      },
    },
    memberships: {
      ...shardedBy('channel_id'),
      key: ['channel_id', 'user_id'],
      read: { channel: 'readable' },
      write: true,
      fields: [reference('channel_id', 'channels'), user('user_id')],
      derived: { best_pin: { from: 'channel.best_pin' } },
    },
    pins: {
      ...shardedBy('channel_id'),
      key: ['channel_id', 'slot'],
      read: { channel: 'readable' },
      indexes: [['channel_id', 'score']],
      write: true,
      fields: [reference('channel_id', 'channels'), text('slot'), integer('score')],
    },
    messages: {
      ...shardedBy('id'),
      read: { channel: 'readable' },
      search: ['body'],
      write: true,
      fields: [
        id('messages'),
        reference('channel_id', 'channels'),
        user('author_id'),
        { ...reference('parent_id', 'messages'), is_nullable: true, inverse: 'replies' },
        text('body'),
        integer('score'),
      ],
      ...unlessSharded({
        derived: {
          reply_count: { count: 'replies' },
          reaction_weight: { sum: 'reactions.weight' },
          channel_name: { from: 'channel.name' },
        },
      }),
    },
    reactions: {
      ...shardedBy('message_id'),
      key: ['message_id', 'emoji'],
      read: { message: 'readable' },
      write: true,
      fields: [reference('message_id', 'messages'), text('emoji'), integer('weight')],
    },
    folders: {
      read: { or: [{ owner: isCaller }, { ancestors: { owner: isCaller } }] },
      write: true,
      fields: [
        id('folders'),
        { ...reference('parent_id', 'folders'), is_nullable: true, tree: true },
        { ...text('owner'), is_nullable: true, index: true },
        text('name'),
        integer('size'),
      ],
      derived: {
        level: { count: 'ancestors' },
        file_size: { sum: 'files.size' },
        size_below: { sum: 'descendants.size' },
        file_size_below: { sum: 'descendants.file_size' },
      },
    },
    files: {
      read: { folder: 'readable' },
      write: true,
      fields: [{ name: 'id', type: 'unsigned' }, reference('folder_id', 'folders'), integer('size')],
    },
  };
}
