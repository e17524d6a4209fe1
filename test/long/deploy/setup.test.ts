import { appendFile, readFile, rm, writeFile } from 'node:fs/promises';
import { describe, expect, test } from 'vitest';
import { waitFor } from '../../../tools/testkit/wait-for.js';
import { useDeployedProject } from '../../support/hosts/deployed-project.js';
import { needs } from '../../support/needs.js';

/* The first deployment of docs/operations.md, on five hosts with a real systemd. Each test continues the one before. */

const hostNames = ['db1', 'db2', 'db3', 'web1', 'web2'];

const callerRoute = `import { route } from 'employee-gateway';
export const caller = route({ method: 'GET', path: '/caller', public: true }, (request, _db, { subject }) => new Response(subject + ' ' + request.url));
`;

describe('setup on hosts', needs('Tarantool 3', 'network namespaces', 'systemd with cgroup v2'), () => {
  const { hosts, inProject, run } = useDeployedProject(hostNames);

  /** Sends a request through the proxy on web2, from another host. */
  async function query(text: string): Promise<unknown> {
    const request = {
      method: 'POST',
      headers: { 'content-type': 'application/json' },
      body: JSON.stringify({ query: text }),
    };
    const script = `fetch("http://web2:8080/graphql", ${JSON.stringify(request)}).then((response) => response.text()).then(console.log)`;
    return JSON.parse(await hosts.run('db3', `node -e '${script}'`));
  }

  test('three steps start three nodes, two gateways and their proxies', async () => {
    await run('node_modules/.bin/employee-gateway setup db1 db2 db3 --gateway web1 --gateway web2');
    await writeFile(inProject('operations/caller.ts'), callerRoute);
    await appendFile(
      inProject('deploy/systemd/gateway.env'),
      'ANONYMOUS_PERMISSIONS=employees:read,employees:write,salaries:read\n',
    );
    await run('cp deploy/systemd/passwords.env notes.txt; sed -i.bak s/^#/##/ deploy/systemd/passwords.env');
    expect(await run('deploy/systemd/deploy.sh install')).toContain('Passed: 0 errors');

    expect(
      await query('mutation { updateEmployee(input: {id: 1, name: "Ann"}) { employee { name } } }'),
    ).toEqual({
      data: { updateEmployee: { employee: { name: 'Ann' } } },
    });
  });

  test('the archive makes its first base', async () => {
    const hasBase = async () => (await hosts.readLog('db3')).includes('New base of');
    await waitFor('the archive has a base', hasBase, { timeoutMs: 60_000 });
    expect(await hosts.run('db3', 'systemd-analyze verify --man=no employee-archive.service 2>&1')).toBe('');
  });

  test('systemd accepts every line of the units', async () => {
    const verify = 'systemd-analyze verify --man=no';
    expect(await hosts.run('db1', `${verify} employee-node@instance001.service 2>&1`)).toBe('');
    expect(await hosts.run('web1', `${verify} employee-gateway.service employee-proxy.service 2>&1`)).toBe(
      '',
    );
  });

  test('only root reads a password, and the host of a gateway lacks that of admin', async () => {
    const passwords = await readFile(inProject('deploy/systemd/passwords.env'), 'utf8');
    const [, password = ''] = /^ADMIN_PASSWORD=(\w+)$/m.exec(passwords) ?? [];
    const listFiles = `grep -rl ${password} /etc/employees /opt/employees | sort | xargs -r stat -c '%U %a %n'`;
    expect(await hosts.run('web1', listFiles)).toBe('');
    expect(await hosts.run('db1', listFiles)).toBe(
      'root 600 /etc/employees/node.env\nroot 600 /etc/employees/operator.env\n',
    );
  });

  test('one command releases a new field of the project, although the host of a node does not get the file', async () => {
    const config = await readFile(inProject('config.yaml'), 'utf8');
    const field = '          - { name: city, type: string, default: Oslo }\n';
    await writeFile(inProject('config.yaml'), config.replace(/^ +rows:\n(?: +- .*\n)+/m, field));

    // Without this file, ssh does not reach the host.
    await run('mv ../db1/pid ../db1/hidden-pid');
    const output = await run('deploy/systemd/deploy.sh release').finally(() =>
      run('mv ../db1/hidden-pid ../db1/pid'),
    );
    expect(output).toMatch(/^Released \w+$/m);
    expect(output).toContain('When it is back, run deploy.sh install db1');
    expect(await query('{ employee(id: 1) { name city } }')).toEqual({
      data: { employee: { name: 'Ann', city: 'Oslo' } },
    });
  });

  test('install runs upgrade before any host gets another version of the package', async () => {
    await hosts.run('db2', `sed -i 's/"version": "/&0./' /opt/employee-gateway/package.json`);
    expect(await run('deploy/systemd/deploy.sh install db1')).toMatch(
      /needs an upgrade\n(?:.*\n)*Installing db1/,
    );
  });

  test('the arguments of run reach the command as they are', async () => {
    const folder = `/var/it's a $HOME; "backup"`;
    await writeFile(inProject('../folder'), folder);
    expect(await run('deploy/systemd/deploy.sh run backup "$(cat ../folder)"')).toContain(
      `Verified ${folder}\n`,
    );
  });

  test('a restore from an empty folder, or over data without consent, stops no node', async () => {
    await expect(run('deploy/systemd/deploy.sh restore')).rejects.toThrow('db1 has data');
    await hosts.run('db1', 'mkdir /var/nothing');
    await expect(run('deploy/systemd/deploy.sh restore db1:/var/nothing --replace-data')).rejects.toThrow(
      'backup.json',
    );
    expect(await query('{ employee(id: 1) { name } }')).toEqual({ data: { employee: { name: 'Ann' } } });
  });

  test('nodes that have lost all data stay empty, until one command restores the archive', async () => {
    const nodes = ['db1', 'db2', 'db3'].map((host, index) => ({
      host,
      unit: `employee-node@instance00${index + 1}`,
    }));
    for (const { host, unit } of nodes)
      await hosts.run(host, `systemctl stop ${unit} && rm -r /opt/tarantool/employees/var/lib`);
    for (const { host, unit } of nodes) await hosts.run(host, `systemctl start ${unit}`);
    await waitFor('db3 waits', async () => (await hosts.readLog('db3')).includes('no leader to join'));
    // db2 becomes a new host, and only the other hosts remember the cluster.
    await hosts.run(
      'db2',
      'systemctl disable --now employee-node@instance002 && rm -r /opt/tarantool/employees /opt/employees /etc/employees /etc/systemd/system/employee-* && systemctl daemon-reload',
    );
    await rm(inProject('deploy/systemd/installed-nodes'));
    await expect(run('deploy/systemd/deploy.sh install')).rejects.toThrow('no node has data');

    expect(await run('deploy/systemd/deploy.sh restore --id-gap 500')).toContain('/current-until-');
    expect(await query('{ employee(id: 1) { name city } }')).toEqual({
      data: { employee: { name: 'Ann', city: 'Oslo' } },
    });
    expect(
      await query(
        'mutation { addEmployee(input: {name: "B", position: "C", salary: 1}) { employee { id } } }',
      ),
    ).toEqual({
      data: { addEmployee: { employee: { id: '503' } } },
    });
  });

  test('the proxy reports the client and HTTPS, with the certificate of another user and an unknown gateway', async () => {
    await hosts.run(
      'web2',
      `cd /etc/ssl && openssl req -x509 -newkey ed25519 -nodes -subj /CN=web2 -keyout api.key -out api.crt &&
       cat api.crt api.key >api.pem && chown nobody api.pem && chmod 600 api.pem && systemctl stop employee-proxy`,
    );
    await run(
      'node_modules/.bin/employee-gateway setup --gateway web2 --gateway lost.invalid --proxy web2 --certificate /etc/ssl/api.pem',
    );
    await run('deploy/systemd/deploy.sh install web2');
    const script =
      'fetch("https://web2/routes/caller").then((response) => response.text()).then(console.log)';
    expect(await hosts.run('db3', `NODE_TLS_REJECT_UNAUTHORIZED=0 node -e '${script}'`)).toMatch(
      /10\.99\.0\.3 https:\/\/web2\//,
    );
  });
});
