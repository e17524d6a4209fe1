import { afterAll, beforeAll, expect, test } from 'vitest';
import { waitFor } from '../../../tools/testkit/wait-for.js';
import { Place } from '../../support/processes/place.js';

let place: Place;
let pids: ReadonlyMap<string, number>;
let leader: string;

beforeAll(async () => {
  place = await Place.create();
  const nodes = place.startNodes();
  await nodes.waitForOutput(/Ctrl-C stops/);
  pids = new Map(
    [...nodes.output.matchAll(/(instance00\d) +127\S+ +\w+ +process (\d+)/g)].map(([, name = '', pid]) => [
      name,
      Number(pid),
    ]),
  );
  leader = /Leader +(\w+),/.exec(nodes.output)?.[1] ?? '';
});
afterAll(() => place.leave());

async function topology(...args: readonly string[]) {
  const command = place.run(['topology', ...args]);
  const code = await command.exit();
  return { code, text: command.output };
}

function kill(name: string): void {
  const pid = pids.get(name);
  if (pid === undefined) throw new Error(`No process of ${name} is known`);
  process.kill(pid, 'SIGKILL');
}

/** Repeats the command until its output satisfies `condition`. */
async function topologyWhere(what: string, condition: (text: string) => boolean) {
  let last = { code: null as unknown, text: '' };
  const run = async () => {
    last = await topology();
    return condition(last.text) ? last : null;
  };
  return waitFor(what, run).catch((cause: unknown) => {
    throw new Error(`Last output:\n${last.text}`, { cause });
  });
}

test('npm run topology shows a healthy cluster, a dead leader, and a cluster without a leader', async () => {
  const healthy = await topologyWhere(
    'all nodes replicate',
    (text) => text.match(/^ .*follow.*follow/gm)?.length === 6,
  );
  expect(healthy.code).toBe(0);
  expect(healthy.text).toContain(`leader ${leader}, writable`);

  kill(leader);
  const survivors = [...pids.keys()].filter((name) => name !== leader);
  const [next = '', other = ''] = survivors;
  const marks = survivors.map((name) => new RegExp(`! +${name} +${leader} +disconnected.* stopped`));
  const newLeader = new RegExp(`leader (${survivors.join('|')}), writable`);
  const broken = await topologyWhere(
    'a survivor leads, and both show the dead node as disconnected and stopped',
    (text) => newLeader.test(text) && marks.every((mark) => mark.test(text)),
  );
  expect(broken.code).toBe(0);
  expect(broken.text).toMatch(new RegExp(`${leader} +127\\S+ +unreachable`));

  const json: unknown = JSON.parse((await topology('--json')).text);
  expect(json).toMatchObject({ name: 'replicaset001', state: 'led', quorum: 2 });
  const status = { packageVersion: expect.any(String), declaration: { hash: expect.any(String) } };
  expect(json).toMatchObject({ nodes: [...pids.keys()].map((name) => (name === leader ? {} : { status })) });

  kill(next);
  kill(other);
  const dead = await topology();
  expect(dead.code).toBe(1);
  expect(dead.text).toContain('no writable leader: 0 of 3 nodes answer, 2 are needed to elect one');
});
