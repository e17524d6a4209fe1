import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { join } from 'node:path';
import { parseEnv } from 'node:util';
import { build } from 'rolldown';
import { expect, onTestFinished, test } from 'vitest';
import { parse } from 'yaml';
import { toPost } from '../../support/clients.js';
import { packageRoot } from '../../../src/base/package-root.js';
import { createFetch } from '../../../src/client/client.js';
import { findFreePorts } from '../../../tools/testkit/free-ports.js';
import { useBrowser } from '../../support/browser/browser.js';
import { logIn, OidcProvider } from '../../support/hosts/oidc-provider.js';
import { withSettings } from '../../support/cluster.js';
import { findCodeBlocks } from '../../support/guides/code-blocks.js';
import { createProject, start } from '../../support/tested-project.js';
import { createSigner, TokenIssuer } from '../../support/fakes/token-issuer.js';

/* The settings of docs/sign-in.md, with tokens in the format of each provider, and its recipe with a real provider. Only URLs are replaced. */

const blocks = findCodeBlocks(readFileSync(join(packageRoot, 'docs/sign-in.md'), 'utf8'));
const findBlock = (text: string): string => blocks.find((block) => block.text.includes(text))?.text ?? '';

const upsert = toPost({ query: findBlock('upsertUser') });

const providers = [
  {
    name: 'Keycloak',
    settings: findBlock('JWT_ISSUER=https://id.example.com'),
    tenantClaim: 'tenant',
    claims: {
      iss: 'https://id.example.com/realms/staff',
      aud: 'employee-gateway',
      sub: '7d1c9a52-3f0e-4b8a-9c41-5e2f6a8b0d13',
      realm_access: { roles: ['member'] },
      tenant: 'acme',
    },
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
  const gatewayFetch = createFetch({ getToken });
  const signIn = async () => (await gatewayFetch(url, upsert)).json();
  const user = { id: provider.claims.sub, tenantId: 'acme' };
  expect(await signIn()).toEqual({ data: { upsertUser: { wasAdded: true, user } } });
  expect(await signIn()).toEqual({ data: { upsertUser: { wasAdded: false, user } } });
});

const open = useBrowser();

/** Bundles a module as a front end would, and serves a page that has its exports in `window.app`, until the end of the test. */
async function serveFrontEnd(source: string, origin: string): Promise<void> {
  // From this path, `employee-gateway/client` resolves through the `exports` of the package.
  const input = join(packageRoot, 'recipe.js');
  const plugin = {
    name: 'recipe',
    resolveId: (id: string) => (id === input ? id : null),
    load: (id: string) => (id === input ? source : null),
  };
  const { output } = await build({ input, plugins: [plugin], platform: 'browser', write: false });
  const html = '<script type="module">window.app = await import("/app.js")</script>';

  const server = createServer(({ url }, response) => {
    const isScript = url === '/app.js';
    response.setHeader('content-type', isScript ? 'text/javascript' : 'text/html');
    response.end(isScript ? output[0].code : html);
  });
  await once(server.listen(Number(new URL(origin).port), '127.0.0.1'), 'listening');
  onTestFinished(() => void server.close());
}

test('the recipe signs in, renews the token of requests and sockets, and signs in again without a valid refresh token', async () => {
  const [port] = await findFreePorts(1);
  const origin = `http://127.0.0.1:${port}`;
  const provider = await OidcProvider.start({ redirectUri: `${origin}/`, hasDefaultResource: true });
  onTestFinished(() => provider.stop());
  const config = parse(findBlock('tenant_id'));
  const project = await createProject({
    adjust: withSettings(config.roles_cfg['roles.records']),
    files: { 'operations/me.ts': findBlock('operations/me.ts') },
  });
  const consoleSettings = parseEnv(findBlock('CONSOLE_CLIENT_ID=web'));
  const { url } = await start({
    project,
    env: { ...provider.settings, ...consoleSettings, CORS_ORIGINS: origin },
  });
  const recipe = findBlock('UserManager')
    .replace('https://id.example.com/realms/staff', provider.issuer)
    .replace('https://api.example.com/graphql', url);
  await serveFrontEnd(recipe, origin);

  const { page } = await open(origin, {
    forgives: /^(request|WebSocket) to \w+:\/\/127\.0\.0\.1:|\b40[01]\b/,
  });
  const sendUpsert = `app.gatewayFetch('${url}', ${JSON.stringify(upsert)}).then((response) => response.json())`;
  const askSocket = 'app.socket.iterate({ query: "{ me { name } }" }).next().then(({ value }) => value)';
  const spoilTokens = (tokens: object) =>
    page.evaluate(`{
    const key = sessionStorage.key(0);
    sessionStorage[key] = JSON.stringify({ ...JSON.parse(sessionStorage[key]), ...${JSON.stringify(tokens)} });
  }`);

  await page.waitForFunction('window.app');
  await page.evaluate(`void ${sendUpsert}`);
  await logIn(page, 'ann');
  await page.waitForFunction('window.app');
  const user = { id: 'ann', tenantId: 'acme' };
  expect(await page.evaluate(sendUpsert)).toMatchObject({ data: { upsertUser: { wasAdded: true, user } } });

  await spoilTokens({ access_token: 'expired' });
  expect(await page.evaluate(`Promise.all([${sendUpsert}, ${askSocket}])`)).toMatchObject([
    { data: { upsertUser: { wasAdded: false, user } } },
    { data: { me: { name: 'Ann' } } },
  ]);
  expect(new Set(provider.grants)).toEqual(new Set(['authorization_code', 'refresh_token']));

  await page.context().clearCookies();
  await spoilTokens({ access_token: 'expired', refresh_token: 'expired' });
  await page.evaluate(`void ${sendUpsert}`);
  await page.getByLabel('Login').waitFor();
});
