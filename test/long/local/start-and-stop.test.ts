import { cp, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, test } from 'vitest';
import { parse, stringify } from 'yaml';
import { waitFor } from '../../../tools/testkit/wait-for.js';
import { existing, fieldsOf } from '../../support/existing-spaces.js';
import { needs } from '../../support/needs.js';
import { Place } from '../../support/processes/place.js';

let place: Place;
beforeEach(async () => {
  place = await Place.create();
});
afterEach(() => place.leave());

const isUp = /Ctrl-C stops everything/;
const names = '{ employees { nodes { name } } }';

describe('npm start', () => {
  test('runs on IPv6, with settings from .env below those of the environment', needs('IPv6'), async () => {
    await writeFile(
      place.configPath,
      (await readFile(place.configPath, 'utf8')).replaceAll(
        /127\.0\.0\.1:\d+/g,
        (uri) => `'${uri.replace('127.0.0.1', '[::1]')}'`,
      ),
    );
    await writeFile(join(place.directory, '.env'), 'export HOST="[::1]"\r\nPORT=1 # loses\r\n');
    const launched = place.start();
    await launched.waitForOutput(isUp);
    expect(launched.output).toContain(`http://[::1]:${place.environment['PORT']}/graphql`);
    expect(launched.output).toContain(`instance001  [::1]:${place.ports[0]}`);
    expect(launched.output).not.toContain('.env has changed');
    await writeFile(join(place.directory, '.env'), 'PORT=2\n');
    await launched.waitForOutput(/\.env has changed: stop and start again/);
  });

  test('does not lead a second project with the same ports to the data of the first', async () => {
    await place.start().waitForOutput(isUp);
    const CLUSTER_CONFIG = join(place.directory, 'second/config.yaml');
    await cp(place.configPath, CLUSTER_CONFIG);
    const outputOf = async (command: string, changes: Record<string, string>) => {
      const launched = place.run([command], changes);
      await launched.exit();
      return launched.output;
    };
    const second = await outputOf('start', {
      CLUSTER_CONFIG,
      DATA_DIR: join(place.directory, 'second/data'),
    });
    for (const port of place.ports)
      expect(second).toMatch(new RegExp(`:${port}, .*change this port in ${CLUSTER_CONFIG}`));
    expect(second).toContain('set PORT');
    expect(second).not.toContain('serve');
    expect(await outputOf('start', { CLUSTER_CONFIG })).toMatch(/already running(?!.*serve)/);
    expect(await outputOf('start', {})).toMatch(/already running.*employee-gateway serve/);
    const checked = await outputOf('check', { CLUSTER_CONFIG });
    expect(checked).toContain(`is a node of another project, ${place.directory},`);
    expect(checked).not.toContain('Passed');
    expect(await outputOf('check', {})).not.toContain('another project');
  });

  test('gets ready although requests need a token', async () => {
    const launched = place.start({
      JWT_JWKS_URL: `${place.url}/keys`,
      JWT_ISSUER: 'issuer',
      JWT_AUDIENCE: 'gateway',
      JWT_ROLE_PERMISSIONS: 'hr=employees:read',
    });
    await launched.waitForOutput(isUp);
    expect((await fetch(`${place.url}/graphql?query={__typename}`)).status).toBe(401);
  });

  test('gets ready although the space of another program is missing', async () => {
    // Without data, start refuses existing spaces.
    const first = place.start();
    await first.waitForOutput(isUp);
    first.signal('SIGTERM');
    await first.exit();
    const config = parse(await readFile(place.configPath, 'utf8'));
    config.roles_cfg['roles.records'].spaces.orders = existing(fieldsOf('id:unsigned'));
    await writeFile(place.configPath, stringify(config));
    await place.start().waitForOutput(isUp);
    await expect(place.query('{ orders { nodes { id } } }')).rejects.toThrow('NOT_AVAILABLE');
  });

  test('treats two SIGINT in a row as one, because npm forwards a Ctrl-C', async () => {
    const launched = place.start();
    await launched.waitForOutput(isUp);
    launched.signal('SIGINT');
    launched.signal('SIGINT');
    expect(await launched.exit()).toBe(0);
    expect(await place.nodeProcesses()).toEqual([]);
  });

  test('reports a killed node and the new leader, and starts missing and new nodes on SIGUSR2', async () => {
    const launched = place.start();
    const [, leader, pid] = await launched.waitForOutput(
      /(instance00\d) +127\S+ +leader +process (\d+)[^]*Ctrl-C/,
    );
    process.kill(Number(pid), 'SIGKILL');
    await launched.waitForOutput(new RegExp(`${leader} \\(process ${pid}\\) was ended by SIGKILL`));
    await launched.waitForOutput(/New leader instance00\d, term \d+, after \d+ ms without a leader/);
    expect(await place.query(names)).toEqual({
      employees: { nodes: [{ name: 'John Doe' }, { name: 'Jane Smith' }] },
    });
    launched.signal('SIGUSR2');
    await launched.waitForOutput(new RegExp(`Started ${leader}`));
    expect(await place.nodeProcesses()).toHaveLength(3);

    await place.addNode('instance004');
    launched.signal('SIGUSR2');
    await launched.waitForOutput(/Started instance004 \(process/);
    const members = '{ topology { quorum nodes { name reachable } } }';
    const seen = await waitFor('the gateway sees it', async () => {
      const { topology } = Object(await place.query(members));
      return topology.nodes.at(-1)?.name === 'instance004' && topology.nodes.at(-1)?.reachable
        ? topology
        : null;
    });
    expect(seen.quorum).toBe(3);
  });
});

test('no process is left after a SIGKILL of the launcher while a node is frozen', async () => {
  const launched = place.startNodes();
  await launched.waitForOutput(isUp);
  await place.freezeNode();
  launched.signal('SIGKILL');
  await waitFor('every node has exited', async () => (await place.nodeProcesses()).length === 0, {
    timeoutMs: 2_000,
  });
});
