import { describe, expect, onTestFinished, test } from 'vitest';
import { waitFor } from '../../../tools/testkit/wait-for.js';
import { FakeRecords } from '../../support/fakes/fake-records.js';
import { withPermissions } from '../../support/fakes/identities.js';
import { declare } from '../../support/spaces.js';
import { startGateway } from '../../contract/http/gateway-under-test.js';
import { transports } from '../../contract/http/transports.js';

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

const withStates = (...values: string[]) => employeesWith({ name: 'state', values });

const eventOf = (id: string, state: string) => ({ data: { employeeChanged: { employee: { id, state } } } });

describe.each(transports.slice(1))('over $name, a subscription to changes', ({ open }) => {
  /** Resolves when a subscription without a cursor has its first event. */
  async function subscribe() {
    const spaces = withStates('NEW');
    const gateway = await startGateway({
      spaces,
      rows: new FakeRecords(spaces),
      authenticator: withPermissions('employees:read'),
    });
    const transport = open(gateway);
    onTestFinished(() => {
      transport.dispose();
      return gateway.stop();
    });
    const { results } = transport.listen({
      query: 'subscription { employeeChanged { employee { id state } } }',
    });
    const write = (id: number, state: string) =>
      gateway.replicaSet.records.space('employees').log.append(null, [id, state]);
    await waitFor('an event', () => {
      write(1, 'NEW');
      return results.length > 0;
    });
    const later = () => results.filter((result) => !JSON.stringify(result).includes('"id":"1"'));
    const received = (count: number) =>
      waitFor(`${count} results`, () => (later().length >= count ? later() : null));
    return { api: gateway.server.api, write, received };
  }

  test('continues with each new declaration, and has the rows that are written meanwhile', async () => {
    const { api, write, received } = await subscribe();
    await api.replace({ spaces: withStates('NEW', 'PAID') }, async () => write(2, 'PAID'));
    await api.replace({ spaces: withStates('NEW', 'PAID', 'SENT') }, async () => {});
    write(3, 'SENT');
    expect(await received(2)).toEqual([eventOf('2', 'PAID'), eventOf('3', 'SENT')]);
  });

  test('continues after a refused declaration', async () => {
    const { api, write, received } = await subscribe();
    const refuse = async () => {
      write(2, 'NEW');
      throw new Error('Refused');
    };
    await expect(api.replace({ spaces: withStates('PAID') }, refuse)).rejects.toThrow('Refused');
    expect(await received(1)).toEqual([eventOf('2', 'NEW')]);
  });

  test.each([
    ['removed', { name: 'title' }, 'GRAPHQL_VALIDATION_FAILED'],
    ['private', { name: 'state', permission: 'states:read' }, 'FORBIDDEN'],
  ])('has an error when its field is %s', async (_, field, code) => {
    const { api, write, received } = await subscribe();
    await api.replace({ spaces: employeesWith(field) }, async () => write(2, 'secret'));
    const text = JSON.stringify(await received(1));
    expect(text).toContain(code);
    expect(text).not.toContain('secret');
  });
});
