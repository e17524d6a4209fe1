import { appendFile, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { z } from 'zod';
import { packageRoot } from '../../../src/base/package-root.js';
import { waitFor } from '../../../tools/testkit/wait-for.js';
import { useDeployedProject } from '../../support/hosts/deployed-project.js';
import { needs } from '../../support/needs.js';

/* One server of docs/operations.md, which grows to three hosts with a real systemd. Each test continues the one before. */

const setup = 'node_modules/.bin/employee-gateway setup';
const deploy = 'deploy/systemd/deploy.sh';
const archive = '/var/lib/employee-archive/current';
const steadyClient = join(packageRoot, 'test/support/hosts/steady-client.mjs');
const importedRows = 100_000;
/** The metrics of an idle gateway can be this old. */
const idlePollIntervalMs = 1_000;

/** The longer deadline is for the other test files, which share the cores. */
const settings =
  'ANONYMOUS_PERMISSIONS=employees:read,employees:write,salaries:read\nREQUEST_TIMEOUT_MS=30000\n';

const reportSchema = z.object({
  failures: z.array(z.string()),
  longestMs: z.number(),
  writes: z.number(),
  rows: z.number(),
});

describe('setup on one server', needs('Tarantool 3', 'network namespaces', 'systemd with cgroup v2'), () => {
  const { hosts, inProject, run } = useDeployedProject(['db1', 'db2', 'db3']);
  /** A new project has two rows. */
  let expectedRows = 2;

  /** Runs a command while clients on db3 use the proxy on `host`. Resolves to the duration of the longest request. */
  async function expectNothingLost(host: string, command = 'true'): Promise<number> {
    const client = hosts.network.on('db3', ['node', `'${steadyClient}'`, host, command]).join(' ');
    const output = await run(`NODE_EXTRA_CA_CERTS=../api.crt ${client} 2>&1`);
    const report = reportSchema.parse(JSON.parse(output.trim().split('\n').at(-1) ?? ''));
    expectedRows += report.writes;
    expect(report).toMatchObject({ failures: [], rows: expectedRows });
    return report.longestMs;
  }

  const putCertificate = (host: string) =>
    run(`cat ../api.crt ../api.key | ssh ${host} 'cat >/etc/ssl/api.pem'`);

  const readIdentity = async () => ({
    passwords: await readFile(inProject('deploy/systemd/passwords.env'), 'utf8'),
    archive: await hosts.run('db1', `cat ${archive}/archive.id`),
  });

  const hasBase = async () => (await hosts.run('db1', `find ${archive} -name base.json || true`)) !== '';

  async function waitForBase(): Promise<void> {
    await waitFor('the archive has a base', hasBase, { timeoutMs: 60_000 });
  }

  /** Resolves when the archive has all writes until now. */
  async function waitForCatchUp(): Promise<void> {
    const startedAt = performance.now();
    const script =
      'fetch("http://127.0.0.1:9464/metrics").then((response) => response.text()).then(console.log)';
    async function hasCaughtUp(): Promise<boolean> {
      const waitedMs = performance.now() - startedAt;
      const metrics = await hosts.run('db1', `node -e '${script}'`);
      const ageSeconds = Number(/^employee_gateway_archive_age_seconds (.+)/m.exec(metrics)?.[1]);
      return 1000 * ageSeconds + idlePollIntervalMs < waitedMs;
    }
    await waitFor('the archive has caught up', hasCaughtUp, { timeoutMs: 60_000 });
  }

  test('nothing is installed without authentication', async () => {
    await run(`${setup} db1 --certificate /etc/ssl/api.pem`);
    await expect(run(`${deploy} install`)).rejects.toThrow('Nothing was installed: set JWT_JWKS_URL');
  });

  test('only the proxy listens on the network', async () => {
    await run(
      'openssl req -x509 -newkey ed25519 -nodes -subj /CN=db1 -addext subjectAltName=DNS:db1,DNS:db2 -keyout ../api.key -out ../api.crt',
    );
    await putCertificate('db1');
    await appendFile(inProject('deploy/systemd/gateway.env'), settings);
    expect(await run(`${deploy} install`)).toMatch(/^ok +quorum/m);
    await waitForBase();

    const addresses = await hosts.run('db1', "ss -Hltun | awk '{ print $5 }' | sort | xargs");
    expect(addresses).toBe('0.0.0.0:443 127.0.0.1:3301 127.0.0.1:4000 127.0.0.1:9464\n');
  });

  test('the gateway does not start if its settings on the host lose the authentication', async () => {
    const path = '/etc/employees/gateway.env';
    const restart = 'systemctl restart employee-gateway';
    await expect(hosts.run('db1', `sed -i.bak /^ANONYMOUS/d ${path}; ${restart}`)).rejects.toThrow('failed');
    expect(await hosts.readLog('db1')).toContain('Authentication is off');
    await hosts.run('db1', `mv ${path}.bak ${path}; systemctl stop employee-gateway; ${restart}`);
  });

  test('a restart with 100,000 rows fails no read, write or subscription', async ({ annotate }) => {
    const rows = Array.from({ length: importedRows }, (_, index) => `Employee ${index},Developer,${index}\n`);
    await writeFile(inProject('../rows.csv'), `name,position,salary\n${rows.join('')}`);
    await run(`${deploy} run import employees ../rows.csv`);
    expect(await hosts.run('db1', 'find /var/lib/employee-imports -name rows.csv')).toBe('');
    expectedRows += importedRows;

    const longestMs = await expectNothingLost('db1', `${deploy} restart`);
    await annotate(`The longest request took ${longestMs} ms`);
  });

  test('the archive restores a node that has lost its data', async () => {
    await waitForCatchUp();
    await hosts.run(
      'db1',
      'systemctl stop employee-node@instance001 && rm -r /opt/tarantool/employees/var/lib',
    );
    await run(`${deploy} restore`);
    await expectNothingLost('db1');
  });

  test('growing to three hosts fails no request, and keeps the passwords and the archive', async () => {
    await waitForBase();
    const identity = await readIdentity();
    await putCertificate('db2');
    await run(`${setup} db1 db2 db3`);
    await expectNothingLost('db1', `${deploy} install`);
    expect(await readIdentity()).toEqual(identity);
    await waitForCatchUp();
  });

  test('the other hosts serve all rows after the loss of the first', async () => {
    await hosts.network.unplug('db1');
    await expectNothingLost('db2');
  });
});
