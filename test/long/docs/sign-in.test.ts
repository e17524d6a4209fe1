import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { parseEnv } from 'node:util';
import { expect, onTestFinished, test } from 'vitest';
import { parse } from 'yaml';
import { createFetch } from '../../../src/client/client.js';
import { toPost } from '../../support/clients.js';
import { packageRoot } from '../../../src/base/package-root.js';
import { withSettings } from '../../support/cluster.js';
import { findCodeBlocks } from '../../support/guides/code-blocks.js';
import { createProject, start } from '../../support/tested-project.js';
import { createSigner, TokenIssuer } from '../../support/fakes/token-issuer.js';

/* The settings of docs/sign-in.md, with tokens in the format of each provider. Only the URL of the keys is replaced. */

const blocks = findCodeBlocks(readFileSync(join(packageRoot, 'docs/sign-in.md'), 'utf8'));
const findBlock = (text: string): string => blocks.find((block) => block.text.includes(text))?.text ?? '';

const providers = [
  {
    name: 'Keycloak',
    settings: findBlock('JWT_ISSUER=https://keycloak'),
    tenantClaim: 'tenant',
    claims: JSON.parse(findBlock('"realm_access"')),
  },
  {
    name: 'Auth0',
    settings: findBlock('JWT_ISSUER=https://your-tenant.auth0.com'),
    tenantClaim: 'org_id',
    claims: {
      iss: 'https://your-tenant.auth0.com/',
      aud: ['https://api.example.com', 'https://your-tenant.auth0.com/userinfo'],
      sub: 'auth0|abc123',
      'https://example.com/roles': ['member'],
      org_id: 'acme',
    },
  },
  {
    name: 'Entra ID',
    settings: findBlock('JWT_ISSUER=https://login.microsoftonline.com'),
    tenantClaim: 'tid',
    claims: {
      iss: 'https://login.microsoftonline.com/YOUR_TENANT_ID/v2.0',
      aud: 'CLIENT_ID_OF_THE_API',
      sub: 'Xq3-pairwise_Subject',
      roles: ['member'],
      tid: 'acme',
    },
  },
];

test.each(providers)('a user of $name gets a row, after a refresh of an expired token', async (provider) => {
  const issuer = await TokenIssuer.start();
  onTestFinished(() => issuer.close());
  issuer.signers.push(await createSigner('RS256', 'provider'));

  const config = parse(findBlock('tenant_id').replaceAll('claim: tenant', `claim: ${provider.tenantClaim}`));
  const project = await createProject({ adjust: withSettings(config.roles_cfg['roles.records']) });
  const { url } = await start({ project, env: { ...parseEnv(provider.settings), JWT_JWKS_URL: issuer.url } });

  const getToken = ({ fresh }: { readonly fresh: boolean }) =>
    issuer.token({ claims: { roles: undefined, ...provider.claims, ...(!fresh && { exp: 1 }) } });
  const signIn = async () =>
    (await createFetch({ getToken })(url, toPost({ query: findBlock('upsertUser') }))).json();
  const user = { id: provider.claims.sub, tenantId: 'acme' };
  expect(await signIn()).toEqual({ data: { upsertUser: { wasAdded: true, user } } });
  expect(await signIn()).toEqual({ data: { upsertUser: { wasAdded: false, user } } });
});
