import { randomBytes } from 'node:crypto';
import { ConfigError } from '../../base/errors.js';
import { defaultCredentials, isDefaultPassword } from '../../config/access-mode.js';
import { cleanVariableValue } from '../../config/environment.js';

/** 192 bits. As hexadecimal digits, they need no quotes in any kind of environment file. */
const passwordBytes = 24;

const header = `# The passwords of the Tarantool users. Keep a copy in a safe place: git ignores this file.
# To change a password: node_modules/employee-gateway/docs/operations.md.
`;

/** What systemd, Compose, Kustomize and deploy.sh all read as the same string. */
const portablePassword = /^[\w.,:+/=@%^~!*?-]*$/;

/**
 * Returns the content of passwords.env with a password for each variable. Existing lines stay, and a variable that is missing or empty
 * gets a random password. `existingText` is null if the file does not exist.
 */
export function completePasswords(existingText: string | null, variables: readonly string[]): string {
  const lines = (existingText ?? header).replace(/\n$/, '').split('\n');
  let hasChanged = false;
  for (const variable of variables) {
    const index = lines.findLastIndex((line) => parseLine(line)?.name === variable);
    const existingValue = parseLine(lines[index] ?? '')?.value ?? '';
    if (existingValue.trim() !== '') continue;

    const line = `${variable}=${randomBytes(passwordBytes).toString('hex')}`;
    if (index === -1) lines.push(line);
    else lines[index] = line;
    hasChanged = true;
  }
  return hasChanged || existingText === null ? `${lines.join('\n')}\n` : existingText;
}

/**
 * Checks the passwords for hosts with systemd. There, systemd reads the file for the nodes, and deploy.sh cuts the password of the
 * gateways out of its line. Both must get the same string.
 * @throws ConfigError, which names no password
 */
export function assertPortablePasswords(path: string, text: string): void {
  const problems = text.split('\n').flatMap((line) => {
    const entry = parseLine(line);
    if (entry === null) return [];
    if (line.startsWith(`${entry.name}=`) && portablePassword.test(entry.value)) return [];
    return [`write ${entry.name}=value without spaces and quotes, in letters, digits and _.,:+/=@%^~!*?-`];
  });
  if (problems.length > 0) throw new ConfigError(`Invalid ${path}`, problems);
}

/** @throws ConfigError if one of the variables has the default password of any user */
export function assertSecretPasswords(path: string, text: string, variables: readonly string[]): void {
  const entries = text.split('\n').map(parseLine);
  const problems = variables.flatMap((variable) => {
    const password = cleanVariableValue(entries.findLast((entry) => entry?.name === variable)?.value ?? '');
    const isDefault = [...defaultCredentials.keys()].some((user) => isDefaultPassword(user, password));
    if (!isDefault) return [];
    return `${variable} is a default password, and other machines can reach the nodes: change it (docs/operations.md#passwords)`;
  });
  if (problems.length > 0) throw new ConfigError(`Invalid ${path}`, problems);
}

function parseLine(line: string): { readonly name: string; readonly value: string } | null {
  const [, name, value = ''] = /^\s*(?:export\s+)?(\w+)\s*=(.*)$/s.exec(line) ?? [];
  return name === undefined ? null : { name, value };
}
