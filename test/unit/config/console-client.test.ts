import { expect, test } from 'vitest';
import { decideWebFeatures } from '../../../src/config/access-mode.js';
import { resolveSignInClient } from '../../../src/config/console-client.js';
import { parseSettings } from '../../../src/config/settings.js';

const issuer = 'https://id.example.com/staff';
const tokens = { JWT_JWKS_URL: `${issuer}/keys`, JWT_ISSUER: issuer, JWT_AUDIENCE: 'api' };
const twoIssuers = { JWT_ISSUER: `blog,${issuer}` };
const parse = (client: string, others = {}) =>
  parseSettings({ ...tokens, CONSOLE_CLIENT_ID: client, ...others }, { cwd: '/', packageRoot: '/' });

test('a client id alone turns the console on, unless WEB_UIS is set', () => {
  expect(resolveSignInClient(parse('web'))).toEqual({
    issuer,
    clientId: 'web',
    parameters: { scope: 'openid profile' },
    origins: ['https://id.example.com'],
  });
  expect(decideWebFeatures(parse('web'))).toEqual({ introspection: false, pages: ['console'] });
  expect(decideWebFeatures(parse('web', { WEB_UIS: 'off' })).pages).toEqual([]);
});

test('parameters go to the provider, except issuer and token_origin', () => {
  const client = `web?audience=https://api&scope=api://1/use+openid email&issuer=${issuer}&token_origin=https://login.example.com/`;
  expect(resolveSignInClient(parse(client, twoIssuers))).toEqual({
    issuer,
    clientId: 'web',
    parameters: { audience: 'https://api', scope: 'openid api://1/use email' },
    origins: ['https://id.example.com', 'https://login.example.com'],
  });
});

test('quotes that Kustomize leaves in the value are no part of the client id', () => {
  expect(resolveSignInClient(parse('"web?audience=api&scope=profile+offline_access"'))).toMatchObject({
    clientId: 'web',
    parameters: { scope: 'openid profile offline_access' },
  });
});

test.each([
  ['web audience=api', {}, 'use a client id such as console'],
  ['?audience=api', {}, 'use a client id such as console'],
  ['web?audience', {}, 'audience has no value'],
  ['web?scope=a&scope=b', {}, 'scope is repeated'],
  ['web?response_type=token', {}, 'the console sets response_type itself'],
  ['web?client_secret=hidden', {}, '"web?client_secret=...": every browser could read'],
  ['web?token_origin=https://a;b', {}, 'token_origin must be an origin'],
  ['web?issuer=https://other.example.com', {}, 'issuer must be a value of JWT_ISSUER'],
  ['web', twoIssuers, 'JWT_ISSUER has several issuers'],
  ['web', { JWT_ISSUER: 'blog' }, 'must be the https URL of an OIDC provider'],
  ['web', { JWT_ISSUER: 'http://id.example.com' }, 'must be the https URL of an OIDC provider'],
  ['web', { JWT_ISSUER: ',' }, 'use one value'],
  ['web', { JWT_JWKS_URL: '', JWT_ISSUER: '', JWT_AUDIENCE: '' }, 'needs the settings for tokens'],
])('%s with %j is refused', (client, others, message) => {
  expect(() => parse(client, others)).toThrow(message);
});
