import { expect, onTestFinished, test } from 'vitest';
import { withPermissions } from '../../support/identities.js';
import { declare } from '../../support/spaces.js';
import { startGateway } from '../http/gateway-under-test.js';
import { transports } from '../http/transports.js';

const employeesWith = (field: object) =>
  declare({
    employees: {
      fields: [
        { name: 'id', type: 'unsigned' },
        { type: 'string', ...field },
      ],
    },
  });
const query = '{ employees(filter: { name: { eq: "Nobody" } }) { totalCount } }';

test.each(transports)(
  'over $name, trusted documents and permissions follow a new declaration',
  async ({ open }) => {
    const gateway = await startGateway({
      spaces: employeesWith({ name: 'nmae' }),
      authenticator: withPermissions('employees:read'),
      settings: { trustedManifest: { mode: 'enforce', texts: new Map([['id', query]]) } },
      plugins: [{}],
    });
    const transport = open(gateway);
    onTestFinished(() => {
      transport.dispose();
      return gateway.stop();
    });
    const run = async (text = query) => JSON.stringify(await transport.run({ query: text }));
    const replace = (field: object) =>
      gateway.server.api.replace({ spaces: employeesWith(field) }, async () => {});

    expect(await run()).toContain('errors');
    await replace({ name: 'name' });
    expect(await run()).toContain('"totalCount":0');
    expect(await run('{ __typename }')).toContain('DOCUMENT_NOT_TRUSTED');
    await replace({ name: 'name', permission: 'names:read' });
    expect(await run()).toContain('FORBIDDEN');
  },
);
