import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest';
import { parse } from 'yaml';
import { z } from 'zod';
import { waitFor } from '../../../tools/testkit/wait-for.js';
import { startWithTokens, type Caller, type GatewayWithTokens } from '../../support/callers.js';
import { useCluster, withSettings } from '../../support/cluster.js';
import { Dice } from '../../support/dice.js';
import { seed } from '../../support/setup/seed.js';

/*
 * After any sequence of writes, a copy that a subscription keeps equals its query, or the subscription has ended. ROUNDS makes the
 * randomized test longer.
 */

const spaces = parse(`
projects:
  read:
    or:
      - { permission: 'tickets:all' }
      - { members: { user: { claim: sub } }, not: { bans: { user: { claim: sub } } } }
      - { ancestors: { owner: { claim: sub } } }
  write: true
  fields:
    - { name: id, type: unsigned }
    - { name: owner, type: string, default: ann }
    - { name: parent_id, type: unsigned, is_nullable: true, references: projects, tree: true }
members:
  read: true
  write: true
  fields:
    - { name: id, type: unsigned }
    - { name: project_id, type: unsigned, references: projects, on_remove: cascade }
    - { name: user, type: string, index: true }
    - { name: is_lead, type: boolean, default: false }
bans:
  read: true
  write: true
  fields:
    - { name: id, type: unsigned }
    - { name: project_id, type: unsigned, references: projects, on_remove: cascade }
    - { name: user, type: string, index: true }
tickets:
  read: { project: readable }
  write: true
  fields:
    - { name: id, type: unsigned }
    - { name: project_id, type: unsigned, references: projects, on_remove: cascade }
    - name: budget
      type: unsigned
      default: 0
      read: { or: [{ permission: 'tickets:all' }, { project: { members: { user: { claim: sub }, is_lead: { eq: true } } } }] }
`);

const cluster = useCluster({ names: ['a1'], adjust: withSettings({ spaces }) });
let gateway: GatewayWithTokens;
let admin: Caller;
let bob: Caller;
let lastId = 0;

const nextId = (): number => (lastId += 1);

/** Makes the writes in one transaction, and resolves to the codes of the errors. */
const tryWrite = (...writes: readonly string[]) =>
  admin.codesOf(
    `mutation @transaction { ${writes.map((each, index) => `w${index}: ${each} { bookmark }`).join(' ')} }`,
  );
const write = async (...writes: readonly string[]) => expect(await tryWrite(...writes)).toEqual([]);

const addProject = (id: number, values = '') => `addProject(input: { id: ${id}, ${values} })`;
const addTicket = (id: number, project: number) => `addTicket(input: { id: ${id}, projectId: ${project} })`;
const addMember = (id: number, project: number, values = 'user: "bob"') =>
  `addMember(input: { id: ${id}, projectId: ${project}, ${values} })`;
const addBan = (id: number, project: number) =>
  `addBan(input: { id: ${id}, projectId: ${project}, user: "bob" })`;
const update = (type: string, id: number, values: string) => `update${type}(input: { id: ${id}, ${values} })`;
const remove = (type: string, id: number) => `remove${type}(input: { id: ${id} })`;

/** Bob always sees this project, and owns it. */
const homeProject = nextId();

beforeAll(async () => {
  gateway = await startWithTokens(cluster());
  [admin, bob] = await Promise.all([gateway.as({ sub: 'admin' }, 'tickets:all'), gateway.as({ sub: 'bob' })]);
  await waitFor(
    'the spaces are served',
    async () => (await bob.codesOf('{ tickets { changesCursor } }')).length === 0,
  );
  await write(addProject(homeProject, 'owner: "bob"'), addMember(nextId(), homeProject));
});
afterAll(() => gateway.stop());

const ticket = z.object({ id: z.string(), projectId: z.string(), budget: z.number().nullable() });
const list = z.object({ tickets: z.object({ nodes: z.array(ticket), changesCursor: z.string() }) });
const change = z.object({ id: z.string(), ticket: ticket.nullable() });

async function loadTickets() {
  const response = await bob.post('{ tickets(last: 200) { nodes { id projectId budget } changesCursor } }');
  const { nodes, changesCursor } = list.parse(response.data).tickets;
  return { rows: new Map(nodes.map((node) => [node.id, node])), cursor: changesCursor };
}

function subscribe(after: string) {
  const subscription = bob.subscribe(
    `subscription { ticketChanged(after: "${after}") { id ticket { id projectId budget } } }`,
  );
  onTestFinished(() => subscription.stop());
  return subscription;
}

/** Resolves to the changes up to now, or to null if the subscription ends instead. */
async function collectChanges(events: readonly unknown[]) {
  const lastTicket = nextId();
  await write(addTicket(lastTicket, homeProject));
  const isLast = (event: unknown) =>
    typeof event === 'string' || change.parse(event).id === String(lastTicket);
  await waitFor('the last change arrives, or the subscription ends', () => events.some(isLast));
  const errorCode = events.find((event) => typeof event === 'string');
  if (errorCode === undefined) return z.array(change).parse(events);
  expect(errorCode).toBe('CURSOR_EXPIRED');
  return null;
}

interface Ids {
  readonly project: number;
  readonly first: number;
  readonly second: number;
}

/** The writes before the cursor, and the transactions after it. The project has a ticket. */
type Story = (ids: Ids) => readonly [before: readonly string[], ...after: (readonly string[])[]];

async function resumeAfter(story: Story) {
  const ids = { project: nextId(), first: nextId(), second: nextId() };
  const [before, ...transactions] = story(ids);
  await write(addProject(ids.project), addTicket(nextId(), ids.project), ...before);
  const { cursor } = await loadTickets();
  for (const transaction of transactions) await write(...transaction);
  return collectChanges(subscribe(cursor).events);
}

test.for<[string, Story]>([
  [
    'was given and taken back',
    ({ project, first }) => [[], [addMember(first, project)], [remove('Member', first)]],
  ],
  [
    'was taken and given back',
    ({ project, first, second }) => [
      [addMember(first, project)],
      [remove('Member', first)],
      [addMember(second, project)],
    ],
  ],
  [
    'was barred for a while',
    ({ project, first, second }) => [
      [addMember(first, project)],
      [addBan(second, project)],
      [remove('Ban', second)],
    ],
  ],
  [
    'to a field was given and taken back',
    ({ project, first }) => [
      [addMember(first, project)],
      [update('Member', first, 'isLead: true')],
      [update('Member', first, 'isLead: false')],
    ],
  ],
  [
    'came and went with moves in a tree',
    ({ project }) => [
      [],
      [update('Project', project, `parentId: ${homeProject}`)],
      [update('Project', project, 'parentId: null')],
    ],
  ],
])('a cursor expires if access %s, because a further page can be from that time', async ([, story]) => {
  expect(await resumeAfter(story)).toBeNull();
});

test.for<[string, Story]>([
  [
    'a membership begins before the other ends',
    ({ project, first, second }) => [
      [addMember(first, project)],
      [addMember(second, project)],
      [remove('Member', first)],
    ],
  ],
  [
    'a transaction replaces a membership',
    ({ project, first, second }) => [
      [addMember(first, project)],
      [remove('Member', first), addMember(second, project)],
    ],
  ],
  [
    'a move in a tree takes over from a membership',
    ({ project, first }) => [
      [addMember(first, project)],
      [update('Project', project, `parentId: ${homeProject}`)],
      [remove('Member', first)],
    ],
  ],
  [
    'a membership lasts only during a ban',
    ({ project, first, second }) => [
      [],
      [addBan(first, project)],
      [addMember(second, project)],
      [remove('Member', second)],
      [remove('Ban', first)],
    ],
  ],
])('a cursor stays valid if %s', async ([, story]) => {
  expect(await resumeAfter(story)).toHaveLength(1);
});

/** Draws a change of access, some writes of tickets, and usually the opposite change. */
function drawWrites(dice: Dice, projects: readonly number[]): readonly string[] {
  const [firstTicket, secondTicket, member] = [nextId(), nextId(), nextId()];
  const project = dice.oneOf(projects);
  const anyProject = () => dice.oneOf(projects);
  const anyTicket = () => dice.oneOf([firstTicket, secondTicket]);
  const id = nextId();

  const [grant, revocation] = dice.oneOf([
    [addMember(member, project), remove('Member', member)],
    [addMember(member, project, 'user: "bob", isLead: true'), update('Member', member, 'user: "eve"')],
    [addMember(member, project), update('Member', member, `projectId: ${anyProject()}`)],
    [addBan(id, project), remove('Ban', id)],
    [update('Project', project, 'owner: "bob"'), update('Project', project, 'owner: "ann"')],
    [update('Project', project, `parentId: ${homeProject}`), update('Project', project, 'parentId: null')],
    [update('Project', project, `parentId: ${anyProject()}`), update('Project', project, 'parentId: null')],
    [remove('Project', project), addProject(project)],
  ] as const);
  const drawTicketWrite = () =>
    dice.oneOf([
      addTicket(anyTicket(), anyProject()),
      addTicket(anyTicket(), project),
      update('Ticket', anyTicket(), `budget: ${nextId()}`),
      update('Ticket', anyTicket(), `projectId: ${anyProject()}`),
      remove('Ticket', anyTicket()),
    ]);
  const ending = dice.chance(0.8) ? [revocation] : [];
  return [grant, addTicket(firstTicket, project), ...dice.repeat(0, 2, drawTicketWrite), ...ending];
}

test(
  'after random writes, a copy equals its query, or its subscription has ended',
  { timeout: 600_000 },
  async () => {
    const dice = new Dice(seed);
    let comparedCopies = 0;

    for (let round = 0; round < Number(process.env['ROUNDS'] ?? 15); round++) {
      const projects = [nextId(), nextId(), nextId()];
      const memberships = dice.someOf(projects, 0, 2).map((project) => addMember(nextId(), project));
      await write(...projects.map((project) => addProject(project)), ...memberships);

      // One client follows all the time. The other has its cursor from a first page, and loads and subscribes between the writes.
      const first = await loadTickets();
      const follower = { rows: first.rows, subscription: subscribe(first.cursor) };
      const writes = dice.repeat(1, 2, () => drawWrites(dice, projects)).flat();
      const loadIndex = dice.between(0, writes.length - 1);
      const subscribeIndex = dice.between(loadIndex, writes.length - 1);
      const copies = [follower];
      let lateRows = first.rows;
      for (const [index, each] of writes.entries()) {
        // A write to a row that is gone, or a move that would make a cycle, is refused.
        await tryWrite(each);
        if (index === loadIndex) lateRows = (await loadTickets()).rows;
        if (index === subscribeIndex) copies.push({ rows: lateRows, subscription: subscribe(first.cursor) });
      }

      for (const { rows, subscription } of copies) {
        const changes = await collectChanges(subscription.events);
        await subscription.stop();
        if (changes === null) continue;
        for (const { id, ticket: row } of changes) {
          if (row === null) rows.delete(id);
          else rows.set(id, row);
        }
        expect(rows, `Round ${round}, loaded after write ${loadIndex}:\n${writes.join('\n')}`).toEqual(
          (await loadTickets()).rows,
        );
        comparedCopies += 1;
      }
      await cluster().evaluate(
        'a1',
        'for _, row in box.space.tickets:pairs() do box.space.tickets:delete(row[1]) end',
      );
    }
    expect(comparedCopies).toBeGreaterThan(0);
  },
);
