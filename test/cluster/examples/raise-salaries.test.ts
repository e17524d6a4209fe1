import type { GraphQLResolveInfo } from 'graphql';
import { pino } from 'pino';
import { Arg, Authorized, Ctx, Info, Mutation, Resolver } from 'type-graphql';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { RaiseSalaries } from '../../../examples/operations/raise-salaries.js';
import { systemClock } from '../../../src/base/clock.js';
import { createHttpServer, type HttpServer } from '../../../src/http/server.js';
import type { RecordContext } from '../../../src/records/context.js';
import { CustomMutation } from '../../../src/records/custom-mutation.js';
import type { OpenReplicaSet } from '../../../src/replicaset/open-replica-set.js';
import { useCluster } from '../../support/cluster.js';
import { unsharded } from '../../support/fakes/fake-replica-set.js';
import { openTestReplicaSet } from '../../support/replica-set.js';

// One node is enough: it stores the outcomes. The clerks may not read every field, so only they themselves can repeat their mutations.
const cluster = useCluster({
  names: ['instance001'],
  adjust: (config) => {
    const { employees } = Object(config['roles_cfg'])['roles.records'].spaces;
    employees.fields.push({ name: 'email', type: 'string', is_nullable: true, permission: 'emails:read' });
    employees.fields.push({
      name: 'badge',
      type: 'string',
      is_nullable: true,
      lowercase: true,
      pattern: '^b',
    });
    employees.fields[2] = { name: 'position', type: 'string', index: true };
    employees.read = { not: { position: { claim: 'unseen' } } };
    employees.write = true;
  },
});
let replicaSet: OpenReplicaSet;
let server: HttpServer;
let url: string;

const permissions = 'employees:read,employees:write,salaries:read';

/** What the next call of `assignBadge` computes. */
let nextBadge = '';

@Resolver()
class AssignBadge {
  @Authorized('employees:write')
  @Mutation(() => Boolean, { nullable: true })
  async assignBadge(
    @Arg('idempotencyKey', () => String) idempotencyKey: string,
    @Ctx() context: RecordContext,
    @Info() info: GraphQLResolveInfo,
  ): Promise<boolean> {
    const mutation = new CustomMutation({ idempotencyKey }, context, info);
    await mutation.updateAll('employees', [{ id: 1, badge: nextBadge }]);
    return true;
  }
}

beforeAll(async () => {
  replicaSet = openTestReplicaSet(cluster(), { maxWaitingRequests: 100 });
  replicaSet.start();
  server = createHttpServer({
    spaces: cluster().definition.spaces,
    shards: unsharded(replicaSet),
    clock: systemClock,
    logger: pino({ level: 'silent' }),
    settings: { host: '127.0.0.1', port: 0, requestTimeoutMs: 10_000 },
    resolvers: [RaiseSalaries, AssignBadge],
    authenticator: {
      identify: ({ authorization }) => ({
        subject: authorization ?? '',
        permissions: new Set((authorization === 'guest' ? 'employees:write' : permissions).split(',')),
        claims: { unseen: authorization === 'junior' ? 'Manager' : 'Owner' },
        expiresAt: null,
      }),
    },
  });
  ({ url } = await server.start());
});
afterAll(async () => {
  await server.stop();
  await replicaSet.stop();
});

/** Resolves to `data`, or to the codes of the errors. */
async function ask(query: string, subject = 'clerk'): Promise<unknown> {
  const response = await fetch(`${url}/graphql`, {
    method: 'POST',
    headers: { 'content-type': 'application/json', authorization: subject },
    body: JSON.stringify({ query }),
  });
  const { data, errors } = Object(await response.json());
  return errors?.map(({ message, extensions }: never) => [Object(extensions).code, message]) ?? data;
}

const raise = (position: string, percent: number, key: string) =>
  `mutation { raiseSalaries(position: "${position}", percent: ${percent}, idempotencyKey: "${key}") { name salary } }`;

const salaryOf = (id: number) => ask(`{ employee(id: ${id}) { salary } }`);

test('a repetition gets the first result, and changes nothing, although the employee is another by then', async () => {
  const first = { raiseSalaries: [{ name: 'Jane Smith', salary: 4400 }] };
  expect(await ask(raise('Developer', 10, 'once'))).toEqual(first);
  await ask(
    'mutation { updateEmployee(input: { id: 2, position: "Architect", salary: 9000 }) { bookmark } }',
  );
  expect(await ask(raise('Developer', 10, 'once'))).toEqual(first);
  expect(await salaryOf(2)).toEqual({ employee: { salary: 9000 } });
  const reused = [['IDEMPOTENCY_KEY_REUSED', expect.stringContaining('was used for another request')]];
  expect(await ask(raise('Developer', 20, 'once'))).toEqual(reused);
  expect(await ask(raise('Developer', 10, 'once'), 'another clerk')).toEqual(reused);
});

test('a position without employees has no salary to raise, also when it has some by the time of a repetition', async () => {
  expect(await ask(raise('Pilot', 10, 'no-pilots'))).toEqual({ raiseSalaries: [] });
  await ask(
    'mutation { addEmployee(input: { id: 7, name: "Amelia", position: "Pilot", salary: 100 }) { bookmark } }',
  );
  expect(await ask(raise('Pilot', 10, 'no-pilots'))).toEqual({ raiseSalaries: [] });
  expect(await salaryOf(7)).toEqual({ employee: { salary: 100 } });
});

test('it needs the permissions of @Authorized', async () => {
  expect(await ask(raise('Manager', 10, 'forbidden'), 'guest')).toEqual([
    ['FORBIDDEN', 'Mutation.raiseSalaries needs the permission salaries:read'],
  ]);
});

test('more than 100 employees, or an impossible salary, change nothing', async () => {
  expect(await ask(raise('Manager', -200, 'negative'))).toEqual([
    ['BAD_USER_INPUT', 'raiseSalaries would store an invalid value in row 1'],
  ]);
  for (const count of [100, 1]) {
    const interns = '{ name: "Tim", position: "Intern", salary: 10 }'.repeat(count);
    await ask(`mutation { addEmployees(input: { employees: [${interns}] }) { bookmark } }`);
  }
  expect(await ask(raise('Intern', 10, 'many'))).toEqual([
    ['BAD_USER_INPUT', 'raiseSalaries would change more than 100 rows'],
  ]);
  expect(await ask('{ employees(filter: { salary: { eq: 10 } }) { totalCount } }')).toEqual({
    employees: { totalCount: 101 },
  });
});

test('a class finds only the rows that the rules show to its caller', async () => {
  expect(await ask(raise('Manager', 0, 'hidden'), 'junior')).toEqual({ raiseSalaries: [] });
  expect(await ask(raise('Manager', 0, 'shown'))).toMatchObject({ raiseSalaries: [{ name: 'John Doe' }] });
});

test('a resolver class cannot write past a pattern, but its repetition still gets the first result', async () => {
  const assignBadge = (badge: string) => {
    nextBadge = badge;
    return ask('mutation { assignBadge(idempotencyKey: "badge") }');
  };
  expect(await assignBadge('A1')).toEqual([
    ['BAD_USER_INPUT', 'assignBadge.badge must match the pattern ^b'],
  ]);
  expect(await assignBadge('B1')).toEqual({ assignBadge: true });
  expect(await assignBadge('A1')).toEqual({ assignBadge: true });
  expect(await ask('{ employee(id: 1) { badge } }')).toEqual({ employee: { badge: 'b1' } });
});
