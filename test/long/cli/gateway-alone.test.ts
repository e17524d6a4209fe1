import { afterEach, beforeEach, describe, expect, test } from 'vitest';
import { waitFor } from '../../../tools/testkit/wait-for.js';
import { Place } from '../../support/processes/place.js';

let place: Place;
beforeEach(async () => {
  place = await Place.create();
});
afterEach(() => place.leave());

const readiness = async () =>
  (await fetch(`${place.url}/readyz`, { headers: { connection: 'close' } })).status;

describe('npm run gateway', () => {
  test('waits for nodes that start later', async () => {
    const gateway = place.run(['serve']);
    await gateway.waitForOutput(/Listening on/);
    await gateway.waitForOutput(/instance003 is unreachable/);
    expect(await readiness()).toBe(503);
    const nodes = place.startNodes();
    await nodes.waitForOutput(/Ctrl-C stops/);
    await waitFor('the gateway is ready', async () => (await readiness()) === 200);
    expect(await place.query('{ employees(first: 1) { nodes { name } } }')).toEqual({
      employees: { nodes: [{ name: 'John Doe' }] },
    });
    // Each change is logged, not each attempt. A new node can refuse the password, and then lack its functions, for a moment.
    const states = gateway.output.match(/instance003(?: is \w+|: password refused)/g) ?? [];
    expect(states[0]).toBe('instance003 is unreachable');
    expect(states.filter((state, at) => state === states[at - 1])).toEqual([]);
    gateway.signal('SIGTERM');
    expect(await gateway.exit()).toBe(0);
    expect(await place.nodeProcesses()).toHaveLength(3);
  });

  test('exits if the nodes reject its login, with a message that does not contain the password', async () => {
    const nodes = place.startNodes();
    await nodes.waitForOutput(/Ctrl-C stops/);
    const gateway = place.run(['serve'], { TARANTOOL_PASSWORD: 'hidden' });
    expect(await gateway.exit()).toBe(1);
    expect(gateway.output).toMatch(
      /The nodes reject user "gateway": password refused: .*TARANTOOL_PASSWORD to its password/,
    );
    expect(gateway.output).not.toContain('hidden');
  });

  test('exits if its port is in use', async () => {
    const first = place.run(['serve']);
    await first.waitForOutput(/Listening on/);
    const second = place.run(['serve']);
    expect(await second.exit()).toBe(1);
    expect(second.output).toMatch(/Cannot listen on .*set PORT to another/);
  });
});
