import { writeFile } from 'node:fs/promises';
import { request } from 'node:http';
import { join } from 'node:path';
import { json } from 'node:stream/consumers';
import { inspect } from 'node:util';
import { afterAll, beforeAll, describe, test } from 'vitest';
import { audience, issuer, TokenIssuer } from '../../support/fakes/token-issuer.js';
import { startGateway } from '../../support/gateway.js';
import { needs } from '../../support/needs.js';
import { findTestTarantool } from '../../support/tarantool.js';
import type { Keep, Kind } from './kinds.js';
import { response, runCase, type Send } from './steps.js';
import { readSubjects, spacesOf, type Step, type Subject } from './table.js';

const { engine } = await findTestTarantool();
const fitsEngine = (subject: Subject): boolean => (subject.engine ?? engine) === engine;
/** True if a kind with these traits can have the spaces of a subject. */
const canHave = (traits: readonly string[], subject: Subject): boolean =>
  fitsEngine(subject) && (engine === 'tarantool3' || !traits.includes(subject.withoutOnTarantool2 ?? ''));
const subjects = readSubjects();
const spaces = spacesOf(subjects.filter(fitsEngine));

const allPermissions = new Set(
  Object.entries(spaces).flatMap(([name, { fields }]) => [
    `${name}:read`,
    `${name}:write`,
    ...fields.flatMap(({ permission }) => permission ?? []),
  ]),
);
/** Each permission is also a role. `all` lacks those that only rules name. */
const named = new Set([
  ...allPermissions,
  ...(inspect(spaces, { depth: null }).match(/(?<=permission: ')[^']+/g) ?? []),
]);
const roles = [
  `all=${[...allPermissions].join()}`,
  'cluster:manage=cluster:manage',
  ...[...named].map((each) => `${each}=${each}`),
];

let tokens: TokenIssuer;
let tokenForAll: string;
const tokenFor = (given: readonly string[], claims = {}): Promise<string> =>
  tokens.token({ claims: { ...claims, roles: given } });

/** Declares a test for every case of this folder in each of these kinds of space. */
export function describeCases(kinds: readonly Kind[]): void {
  beforeAll(async () => {
    tokens = await TokenIssuer.start();
    tokenForAll = await tokenFor(['all']);
  });
  afterAll(() => tokens.close());
  describe.each(kinds)('$name', (kind) => describeKind(kind));
}

/** With `fetch`, the table takes a tenth more CPU time. */
function post(url: string, token: string, body: object): Promise<unknown> {
  const headers = { 'content-type': 'application/json', authorization: `Bearer ${token}` };
  return new Promise((resolve, reject) => {
    request(`${url}/graphql`, { method: 'POST', headers }, (reply) => resolve(json(reply)))
      .on('error', reject)
      .end(JSON.stringify(body));
  });
}

function describeKind({ traits, start }: Kind): void {
  const running: { stop(): Promise<void> }[] = [];
  const keep: Keep = (each) => {
    running.unshift(each);
    return each;
  };
  const ownSubjects = subjects.filter(({ without }) => !traits.some((trait) => trait === without));
  let url: string;

  beforeAll(async () => {
    const cluster = await start(spacesOf(ownSubjects.filter((each) => canHave(traits, each))), keep);
    // Not the URL of the issuer: a fetch can time out while this process builds the schema.
    const keyFile = join(cluster.directory, 'key.json');
    await writeFile(keyFile, JSON.stringify(tokens.newest.publicJwk));
    const gateway = await startGateway(cluster, {
      JWT_KEY_FILE: keyFile,
      JWT_ISSUER: issuer,
      JWT_AUDIENCE: audience,
      JWT_ROLE_PERMISSIONS: roles.join(';'),
      RATE_LIMIT: '0',
      FEDERATION: 'on',
    });
    ({ url } = keep(gateway));
  });
  afterAll(async () => {
    for (const each of running) await each.stop();
  });

  const sendAs =
    ({ permissions, claims }: Pick<Step, 'permissions' | 'claims'>): Send =>
    async (query, variables) => {
      const token =
        (permissions ?? claims) === undefined ? tokenForAll : await tokenFor(permissions ?? ['all'], claims);
      return response.parse(await post(url, token, { query, variables }));
    };

  for (const subject of ownSubjects) {
    describe(subject.file, canHave(traits, subject) ? {} : needs('Tarantool 3'), () => {
      for (const [name, steps] of Object.entries(subject.cases))
        test(name, () => runCase(steps, traits, sendAs));
    });
  }
}
