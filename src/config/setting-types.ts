/* The types of settings: zod schemas that turn the string of an environment variable into a value. */
import { resolve } from 'node:path';
import { z } from 'zod';
import { isLoopbackHost } from '../auth/loopback.js';
import { parseRolePermissions } from '../auth/roles.js';
import { parseAddress } from '../base/address.js';
import { pageNames, type PageName } from '../http/pages/page-names.js';
import { cleanVariableValue } from './environment.js';

/** Makes a setting null when its variable is unset. */
export const nullByDefault = <Schema extends z.ZodType>(type: Schema) => z.nullable(type).default(null);

/** Accepts decimal digits for a number from `min` to `max`. `note` is appended to the error message. */
export function integerInRange({ min, max, note = '' }: { min: number; max: number; note?: string }) {
  return z
    .string()
    .refine((text) => /^\d+$/.test(text) && Number(text) >= min && Number(text) <= max, {
      error: `use an integer from ${min} to ${max}${note}`,
    })
    .transform(Number);
}

/** Makes an enum of lowercase words accept upper case, too: `LOG_LEVEL=INFO`. */
export const ignoreCase = <Value extends string>(type: z.ZodType<Value, Value>) =>
  z.string().toLowerCase().pipe(type);

export const onOrOffText = ignoreCase(z.enum(['on', 'off'], { error: 'use on or off' }));
export const onOrOff = onOrOffText.transform((text) => text === 'on');

/** Accepts a path, and makes it absolute. */
export const pathRelativeTo = (cwd: string) => z.string().transform((value) => resolve(cwd, value));

const splitList = (text: string): readonly string[] => text.split(',').map(cleanVariableValue);

export const commaSeparatedList = z
  .string()
  .transform(splitList)
  .refine((parts) => parts.every((part) => part !== ''), {
    error: 'use one value, or several separated by commas',
  });

export const httpUrl = z.string().refine((text) => /^https?:/.test(text) && URL.canParse(text), {
  error: 'use a URL such as http://127.0.0.1:4318',
});

/** The URL of the public keys that verify tokens. */
export const secureKeyUrl = z.string().refine(isSecureUrl, {
  error: 'use an https URL without a password (http is accepted for this machine only)',
});

/**
 * True for an https URL, or an http URL on this machine, without credentials. The keys need TLS, because an attacker
 * who can replace them in transit can sign tokens.
 */
export function isSecureUrl(text: string): boolean {
  if (!URL.canParse(text)) return false;
  const { protocol, hostname, username, password } = new URL(text);
  if (username !== '' || password !== '') return false;
  return protocol === 'https:' || (protocol === 'http:' && isLoopbackHost(hostname));
}

export const httpOriginList = commaSeparatedList.refine((origins) => origins.every(isHttpOrigin), {
  error: 'use origins such as https://staff.example, without a path, separated by commas',
});

function isHttpOrigin(text: string): boolean {
  if (!URL.canParse(text)) return false;
  const { protocol, origin } = new URL(text);
  return /^https?:$/.test(protocol) && origin === text;
}

export const hostAndPort = z.string().transform((text, context) => {
  const addressOrProblem = parseAddress(text);
  // A port without a host, such as `9464`, is parsed with the host `*`.
  if (typeof addressOrProblem !== 'string' && addressOrProblem.host !== '*') return addressOrProblem;
  context.addIssue({ code: 'custom', message: 'use host:port, such as 127.0.0.1:9464' });
  return z.NEVER;
});

/** The permissions of each role, such as `hr=employees:read,salaries:read`. */
export const rolePermissionMap = z.string().transform((text, context) => {
  const parsed = parseRolePermissions(text);
  if ('map' in parsed) return parsed.map;
  for (const problem of parsed.problems) context.addIssue({ code: 'custom', message: problem });
  return z.NEVER;
});

/** The names of web UIs; `on` stands for all of them, and `off` for the empty list. */
export const pageNameList = z
  .string()
  .transform(expandPageNames)
  .refine((names) => names.every(isPageName), {
    error: `use on, off, or some of ${pageNames.join(', ')}`,
  })
  // After `refine`, this filter removes nothing. It only narrows the type.
  .transform((names) => names.filter(isPageName));

function expandPageNames(text: string): readonly string[] {
  if (text === 'on') return pageNames;
  if (text === 'off') return [];
  return splitList(text);
}

const isPageName = (text: string): text is PageName => pageNames.some((known) => known === text);
