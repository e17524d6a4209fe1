import { expect, test } from 'vitest';
import { matchSpaces } from '../../../src/admin/release/access/matches.js';
import { findWidenings } from '../../../src/admin/release/access/widenings.js';
import { restoreEmptyMaps } from '../../../src/admin/release/empty-maps.js';
import { parseDeclaration } from '../../../src/records/declaration/declaration.js';
import { findField, findSpace, type Space } from '../../../src/records/model/space.js';
import { everyRow } from '../../../src/records/query/filter.js';
import { Access } from '../../../src/records/store/access.js';
import { declare } from '../../support/spaces.js';

const id = { name: 'id', type: 'unsigned' };
const isOwner = { owner: { claim: 'sub' } };
const isOpen = { state: { eq: 'open' } };
const isClosed = { state: { eq: 'closed' } };

interface Chat {
  readonly channels?: object;
  readonly messages?: object;
  /** Further keys of `messages.channel_id`. */
  readonly reference?: object;
}

const buildChat = ({ channels, messages, reference }: Chat) => ({
  channels: {
    fields: [id, { name: 'owner', type: 'string' }, { name: 'state', type: 'string' }],
    ...channels,
  },
  messages: {
    fields: [id, { name: 'channel_id', type: 'unsigned', references: 'channels', ...reference }],
    ...messages,
  },
});

const declareChat = (chat: Chat) => declare(buildChat(chat));
const listMistakes = (chat: Chat) => declareChat(chat).flatMap(({ ruleMistakes }) => ruleMistakes);
const createAccess = (spaces: readonly Space[], ...permissions: readonly string[]) =>
  new Access({ spaces }, { subject: 'ann', permissions: new Set(permissions), claims: { sub: 'ann' } });

function buildFilter(chat: Chat, path: string, ...permissions: readonly string[]) {
  const spaces = declareChat(chat);
  const [spaceName = ''] = path.split('.');
  return createAccess(spaces, ...permissions).getRuleFilter(findSpace(spaceName, spaces), `spaces.${path}`);
}

test.each(['postable', 'owner', 'eq', 'claim', 'messages', 'constructor'])(
  'the name %s stands for the read rule and the named rule of the related space',
  (name) => {
    const channels = { read: isOwner, rules: { [name]: isOpen } };
    const writtenOut = { channels, messages: { add: { channel: { and: [isOwner, isOpen] } } } };
    expect(buildFilter({ channels, messages: { add: { channel: name } } }, 'messages.add')).toEqual(
      buildFilter(writtenOut, 'messages.add'),
    );
  },
);

test('a space uses its own names without a relation, also in read', () => {
  const channels = { rules: { owned: isOwner, mine: 'owned' }, read: 'mine' };
  expect(buildFilter({ channels }, 'channels.read')).toEqual({ owner: { eq: 'ann' } });
});

test('an operand that equals a name stays a value', () => {
  const channels = { rules: { open: isOwner }, read: isOpen };
  expect(buildFilter({ channels }, 'channels.read')).toEqual(isOpen);
});

test('a permission in a named rule opens its heirs without a lookup', () => {
  const channels = { rules: { moderated: { or: [{ permission: 'chat:all' }, isOwner] } } };
  const messages = { write: { channel: 'moderated' } };
  expect(buildFilter({ channels, messages }, 'messages.write', 'chat:all')).toBe(everyRow);
});

test('named rules alone restrict nothing, and an unused rule gets a warning', () => {
  const channels = { rules: { postable: isOpen, owned: isOwner } };
  const { spaces, warnings } = parseDeclaration(
    buildChat({ channels, reference: { update: { channel: 'owned' } } }),
  );
  expect(spaces.map(({ hasRules }) => hasRules)).toEqual([false, true]);
  expect(warnings).toEqual([expect.stringContaining('spaces.channels.rules.postable: restricts nothing')]);
});

test('names in before and after do not merge two alternatives', () => {
  const listCases = (open: unknown, closed: unknown) => {
    const alternatives = [open, closed].map((state) => ({ before: state, after: state }));
    const channels = { rules: { open: isOpen, closed: isClosed }, update: { or: alternatives } };
    return findSpace('channels', declareChat({ channels })).updateCases;
  };
  expect(listCases('open', 'closed')).toEqual(listCases(isOpen, isClosed));
});

test.each([
  [
    { channels: { rules: { a: 'b', b: { not: 'a' } } } },
    'spaces.channels.rules.b -> spaces.channels.rules.a -> spaces.channels.rules.b',
  ],
  [
    { channels: { rules: { a: { messages: 'b' } } }, messages: { rules: { b: { channel: 'a' } } } },
    'spaces.messages.rules.b -> spaces.channels.rules.a -> spaces.messages.rules.b',
  ],
  [
    {
      channels: { rules: { a: true }, read: { messages: 'readable' } },
      messages: { read: { channel: 'a' } },
    },
    'spaces.messages.read -> spaces.channels.read -> spaces.messages.read',
  ],
])('the cycle in %j is refused with its path', (chat, path) => {
  expect(listMistakes(chat)).toContainEqual(expect.stringContaining(`makes a rule inherit itself (${path})`));
});

test.each([
  [
    { read: { messages: 'mine' } },
    { read: { channel: 'readable' }, rules: { mine: true } },
    'mine includes spaces.messages.read',
  ],
  [
    { read: { messages: 'readable' }, write: true },
    { read: { channel: 'writable' } },
    'writable includes spaces.channels.read',
  ],
])('a cycle says which name has put a read rule on its path: %#', (channels, messages, reason) => {
  expect(listMistakes({ channels, messages })).toContainEqual(
    expect.stringContaining(`), because the name ${reason};`),
  );
});

test.each([
  [{ channels: { postable: isOpen } }, 'move postable under rules:'],
  [{ messages: { answerable: { channel: 'readable' } } }, 'move answerable under rules:'],
  [{ channels: { public: true }, reference: { update: { channel: 'public' } } }, 'move public under rules:'],
  [{ channels: { ready: isOpen }, messages: { add: { channel: 'ready' } } }, 'move ready under rules:'],
  [{ channels: { delete: isOpen } }, 'did you mean remove?'],
  [{ channels: { open: 1, read: isOpen } }, 'open: is unknown; use'],
])('the unknown key in %j gets the hint %s', (chat, hint) => {
  expect(parseDeclaration(buildChat(chat)).problems).toEqual([expect.stringContaining(hint)]);
});

test.each([
  [{ channel: 'postabel' }, /channel: must be readable, writable, postable, true, .*did you mean postable/],
  [{ channel: 'toString' }, /channel: must be readable, writable, postable, true/],
  ['postable', /add: must be true, false, .*write \{ channel: postable \}/],
  [{ channel_id: 'postable' }, /to inherit a rule, write channel: postable/],
])('the wrong use %j of a name says what is possible', (add, mistake) => {
  const chat = { channels: { rules: { postable: isOpen } }, messages: { add } };
  expect(listMistakes(chat)).toEqual([expect.stringMatching(mistake)]);
});

test.each([
  [{ read: isOwner }, 'rules.read: is a reserved name; a named rule restricts nothing by itself'],
  [{ writable: isOwner }, 'rules.writable: is a reserved name, which stands for read and write'],
  [{ or: [isOwner] }, 'rules.or: is a reserved name'],
  [{ yes: isOwner }, 'rules.yes: is a reserved name'],
  [{ 'a.b': isOwner }, 'rules.a.b: must have up to 60 letters'],
  [{ owned: null }, 'rules.owned: must be owned, true, false'],
  [[isOwner], 'rules: must be a map of rules by their names'],
  [
    Object.fromEntries(Array.from({ length: 101 }, (_, number) => [`rule${number}`, true])),
    'rules: must have 100 rules at most',
  ],
])('invalid named rules close their space: %#', (rules, mistake) => {
  expect(listMistakes({ channels: { rules } })).toEqual([
    expect.stringContaining(`spaces.channels.${mistake}`),
  ]);
});

test('a refusal for a mistake names the field, not its position', () => {
  const inheriting = { channels: { rules: { a: 1 } }, reference: { update: { channel: 'a' } } };
  expect(listMistakes(inheriting)).toContain(
    'spaces.channels.rules.a: is invalid, and spaces.messages.fields.channel_id.update inherits it',
  );
  expect(() => buildFilter({ reference: { update: { before: true } } }, 'messages.read')).toThrow(
    'invalid rule at spaces.messages.fields.channel_id.update.before',
  );
});

test('custom code that compares a hidden field is refused with its name', () => {
  const spaces = declareChat({ reference: { read: { channel: isOwner } } });
  const messages = findSpace('messages', spaces);
  expect(() => createAccess(spaces).assertVisible(messages, [findField('channel_id', messages)])).toThrow(
    'the rule spaces.messages.fields.channel_id.read matches every row',
  );
});

test('the former name of a renamed space has its named rules', () => {
  const channels = { renamed_from: 'rooms', rules: { owned: isOwner }, write: 'owned' };
  expect(buildFilter({ channels }, 'rooms.write')).toEqual({ owner: { eq: 'ann' } });
  expect(parseDeclaration(buildChat({ channels })).warnings).toEqual([]);
});

const listWidenings = (before: Chat, after: Chat) =>
  findWidenings(matchSpaces(declareChat(before), declareChat(after), []));

const guardWith = (name: string, rule: object): Chat => ({
  channels: { rules: { [name]: rule } },
  messages: { add: { channel: name } },
  reference: { update: { channel: name } },
});

test('a wider named rule widens its heirs, and a new name does not', () => {
  expect(listWidenings(guardWith('a', isOwner), guardWith('a', { or: [isOwner, isOpen] }))).toEqual([
    'messages: its rules can let more rows be added',
    'messages.channel_id: its update rule can let more users change it',
  ]);
  expect(listWidenings(guardWith('a', isOwner), guardWith('b', isOwner))).toEqual([]);
});

test('a field can turn its update rule into a write rule without a widening, but not the reverse', () => {
  const [update, write] = [{ reference: { update: false } }, { reference: { write: false } }];
  expect(listWidenings(update, write)).toEqual([]);
  expect(listWidenings(write, update)).toEqual(['messages.channel_id: it loses its write rule']);
  expect(listWidenings(update, {})).toEqual(['messages.channel_id: it loses its update rule']);
});

const withEmpty = (empty: object) =>
  buildChat({ channels: { rules: { in: { messages: empty } } }, messages: { rules: empty } });

test('the named rules that a node returns get their empty maps back', () => {
  expect(restoreEmptyMaps(withEmpty([]))).toStrictEqual(withEmpty({}));
});
