import { setTimeout as delay } from 'node:timers/promises';
import { type ClusterDefinition, type Login, chooseLogin } from './cluster-config.js';
import { readConfiguredPassword } from './context-password.js';
import { bareValueOf } from './environment.js';
import { readNextPasswordFile, readPasswordFile } from './setting-files.js';
import type { Settings } from './settings.js';

/** A file on a network mount can hang, and a connection must not wait for it. */
const readTimeoutMs = 1_000;

/** The login of the gateway, from the settings, their password files and config.yaml. Rejects with ConfigError. */
export async function readLogin(
  settings: Settings,
  { cluster, environment }: { cluster: ClusterDefinition; environment: NodeJS.ProcessEnv },
): Promise<{ readonly login: Login; readonly warnings: readonly string[] }> {
  const { tarantoolUser: user, tarantoolPasswordFile: file, tarantoolNextPasswordFile: nextFile } = settings;
  const readCurrent = async () => (file === null ? settings.tarantoolPassword : readPasswordFile(file));
  const readNext = async () => (nextFile === null ? null : readNextPasswordFile(nextFile));
  const choose = (text: string) => choosePassword(text, cluster.users.get(user));
  const given = await readCurrent();
  // Only to report an invalid file before it is needed.
  await readNext();
  const isFromContext = given === null && cluster.users.get(user) === null;
  const ofContext = isFromContext ? await readConfiguredPassword(user, { cluster, environment }) : null;
  const login = chooseLogin(cluster, { user, password: given === null ? ofContext : given && choose(given) });
  const warnings = warningsAboutPassword(given, login);
  if (file === null && nextFile === null) return { login, warnings };

  const readPasswords = shareRead(async () => {
    // A file can be invalid while it is being replaced; the next refusal reads it again.
    const [current, next] = await Promise.all([
      readCurrent().catch(() => null),
      readNext().catch(() => null),
    ]);
    return [current ?? login.password, ...(next === null ? [] : [next])].map(choose);
  });
  return { login: { ...login, readPasswords }, warnings };
}

/** All connections share the read in flight, so that a file that hangs does not use up the threads of Node.js. */
function shareRead(read: () => Promise<readonly string[]>): () => Promise<readonly string[]> {
  let inFlight: Promise<readonly string[]> | null = null;
  return () =>
    (inFlight ??= Promise.race([
      read().finally(() => (inFlight = null)),
      delay(readTimeoutMs, [], { ref: false }),
    ]));
}

/** Spaces and quotes around a password can belong to it. They do not if config.yaml has the password without them. */
const choosePassword = (given: string, known: string | null | undefined): string =>
  bareValueOf(given) === known ? known : given;

/** `given`: null for the password in config.yaml. */
const warningsAboutPassword = (given: string | null, { password }: Login): readonly string[] =>
  given === password && /^\s|\s$|^(["']).*\1$/.test(password)
    ? [
        'The password of the gateway is used with the spaces or quotes around it: remove them if the nodes reject the login',
      ]
    : [];
