import { describe, expect, test } from 'vitest';
import { parseCommandLine } from '../../../../src/cli/command-line.js';
import { decideAccessMode } from '../../../../src/config/access-mode.js';
import { parseSettings } from '../../../../src/config/settings.js';
import { packageRoot } from '../../../../src/base/package-root.js';
import { readDeployed, readEnvironment, readUnit, settingNames } from '../../../support/hosts/deploy.js';

const gateway = (await readUnit('systemd/employee-gateway.service')).get('Service');
const node = (await readUnit('systemd/employee-node@.service')).get('Service');
const operations = await readDeployed('../docs/operations.md');

describe('deploy/systemd/employee-gateway.service', () => {
  test('runs a command that there is, from where docs/operations.md installs it', () => {
    const [command = ''] = gateway?.get('ExecStart') ?? [];
    const [program, script, ...args] = command.split(' ');
    expect(program).toBe('/usr/bin/node');
    const [folder] = gateway?.get('WorkingDirectory') ?? [];
    expect(script).toBe(`${folder}/dist/bundled/employee-gateway.js`);
    expect(operations).toContain(`mkdir -p ${folder}\n`);
    expect(parseCommandLine(args)).toMatchObject({ kind: 'run', command: 'serve' });
  });

  test('has settings that there are in its example', async () => {
    const variables = await readEnvironment('systemd/gateway.env.example');
    expect(Object.keys(variables).filter((name) => !settingNames.has(name))).toEqual([]);
    const settings = parseSettings(variables, { cwd: '/', packageRoot });
    expect(decideAccessMode(settings)).toBe('token-required');
  });
});

describe('deploy/systemd/employee-node@.service', () => {
  test('runs the instance that it is named after, with the configuration that the gateway reads', async () => {
    const { CLUSTER_CONFIG } = await readEnvironment('systemd/gateway.env.example');
    expect(node?.get('ExecStart')).toEqual([`/usr/bin/tarantool --config ${CLUSTER_CONFIG}`]);
    expect(node?.get('Environment')).toEqual(['TT_INSTANCE_NAME=%i']);
    const [folder] = node?.get('WorkingDirectory') ?? [];
    expect(node?.get('ReadWritePaths')).toEqual([`${folder}/var`]);
  });

  test('gets the passwords that deploy/config.yaml asks for', async () => {
    const asked = [...(await readDeployed('config.yaml')).matchAll(/env: (\w+_PASSWORD)/g)];
    expect(Object.keys(await readEnvironment('systemd/node.env.example'))).toEqual(
      asked.map(([, name]) => name),
    );
  });
});

test('each unit reads its variables from the file that the head of its example names', async () => {
  for (const [unit, name] of [
    [gateway, 'gateway'],
    [node, 'node'],
  ] as const) {
    const [path = ''] = unit?.get('EnvironmentFile') ?? [];
    expect(await readDeployed(`systemd/${name}.env.example`)).toContain(`# ${path}, read by`);
  }
});

test.each(['employee-gateway', 'employee-node@'])('systemd never gives up restarting %s', async (name) => {
  const unit = await readUnit(`systemd/${name}.service`);
  expect(unit.get('Unit')?.get('StartLimitIntervalSec')).toEqual(['0']);
});
