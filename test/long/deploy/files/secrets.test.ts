import { execFileSync } from 'node:child_process';
import { expect, test } from 'vitest';
import { createProject, threeHosts } from '../../../unit/admin/setup/project.js';

/** Runs a script in a new project, and then copies the project to its folder `copy` with the rules of deploy.sh. Returns the copied files. */
async function copyAfter(script: string): Promise<string> {
  const project = await createProject();
  await project.setUp(threeHosts);
  const lines = `umask 022; git init --quiet; mkdir copy; ${script}
    rules=$(sh deploy/systemd/find-secrets.sh)
    printf '%s\\n' "$rules" | rsync -r --delete-after --filter='merge -' --filter='merge deploy/systemd/rsync-filter' ./ copy/
    find copy -type f`;
  return execFileSync('sh', ['-ec', lines], { cwd: project.folder, encoding: 'utf8', stdio: 'pipe' });
}

test('no secret reaches a host, and earlier copies are removed', async () => {
  const copied = await copyAfter(`
    touch public.txt 'leak [1] é*.json' copy/leak.bak; chmod 600 leak*; cp leak* copy/
    mkdir -m 700 private; touch private/leak
    cat deploy/systemd/passwords.env >leak.txt
    cat deploy/systemd/gateway.env >deploy/systemd/gateway.env.leak
    echo '-----BEGIN PRIVATE KEY-----' >leak-account; echo leak-account >.gitignore
    tar czf 'leak 2.tgz' deploy/systemd/*.env
    chmod -R go= deploy`);
  expect(copied).not.toContain('leak');
  for (const path of ['public.txt', 'deploy/config.yaml', 'deploy/systemd/install.sh'])
    expect(copied).toContain(path);
});

test('private code stops the copy', async () => {
  await expect(copyAfter('touch plugins.ts; chmod 600 plugins.ts')).rejects.toThrow(
    /is private.*\n +plugins\.ts/,
  );
});

test('an archive without a known password is copied with a notice', async () => {
  const output = await copyAfter(
    'exec 2>&1; tar czf settings.tgz deploy/systemd/gateway.env; touch keys.ZIP',
  );
  expect(output).toMatch(/archives can hide secrets.*\n +keys\.ZIP\n +settings\.tgz\n/);
  expect(output).toContain('copy/settings.tgz');
});

test.each(['restore', 'install', 'release'])('%s notices a missing certificate first', async (command) => {
  const project = await createProject();
  await project.setUp({ ...threeHosts, certificate: '/etc/ssl/api.pem' });
  // This ssh only records its commands, and fails as `test` does for a missing file.
  await project.write('ssh', '#!/bin/sh\necho "$*" >>ssh.log\nexit 1\n');
  const script = `umask 022; chmod +x ssh; mkdir -p node_modules/.bin; ln -s /bin/true node_modules/.bin/employee-gateway
    PATH="$PWD:$PATH" deploy/systemd/deploy.sh ${command}`;

  expect(() => execFileSync('sh', ['-ec', script], { cwd: project.folder, stdio: 'pipe' })).toThrow(
    'Nothing was changed: on db1, /etc/ssl/api.pem must have the certificate',
  );
  expect(await project.read('ssh.log')).toMatch(/^.* 'test' '-s' \S+\n$/);
});
