import { mkdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { withHeldRebuilds, type RebuildPhase } from '../../../../tools/testkit/held-rebuild.js';
import { SeededRandom } from '../../../../tools/testkit/random.js';
import { waitFor } from '../../../../tools/testkit/wait-for.js';
import { commandFor } from '../../../support/backups.js';
import { startWithTokens, type Caller, type GatewayWithTokens } from '../../../support/callers.js';
import { TestCluster, withSettings } from '../../../support/cluster.js';
import { reloadNodes } from '../../../support/joins.js';
import { declareCardSpaces, nameBoards, type CardDesign } from './cards/card-design.js';
import { CardLife } from './cards/card-life.js';
import type { CardData } from './cards/card-model.js';
import { declareSpaces, everything, firstDesign, type Design } from './design.js';
import { emptyData, Sight, type Data, type User } from './model.js';
import { declareReports, ReportLife, reportOperations, type ReportData } from './reports/report-life.js';

export const admin: User = { sub: 'admin', tenant: null };
export const users = [
  { sub: 'ann', tenant: 'a' },
  { sub: 'amy', tenant: 'a' },
  { sub: 'bob', tenant: 'b' },
  admin,
] as const;

export interface Backup {
  readonly folder: string;
  readonly data: Data;
  readonly design: Design;
  readonly cardData: CardData;
  readonly reportData: ReportData;
}

export interface Exit {
  readonly isOk: boolean;
  readonly output: string;
}

/** The file of a custom operation that makes the calls which it is given. */
const operations = `
import { mutation, t } from 'employee-gateway';
export const writeCards = mutation(
  { args: { calls: t.json }, returns: t.int, writes: ['cards'], permission: 'cards:write' },
  ({ calls }, db) => {
    for (const [method, ...args] of calls) db.cards[method](...args);
  },
  ({ cards }) => cards.length,
);`;

const withDesigns = (design: Design, cardDesign: CardDesign, rankCount: number) =>
  withSettings({
    spaces: {
      ...declareSpaces(design),
      ...declareCardSpaces(cardDesign, nameBoards(design.tasks)),
      reports: declareReports(rankCount),
    },
  });

/** A project on real nodes, with the model that it must equal. */
export class Life {
  readonly random: SeededRandom;
  readonly cluster: TestCluster;
  readonly cards: CardLife;
  readonly reports: ReportLife;
  design = firstDesign();
  data = emptyData();
  readonly backups: Backup[] = [];
  /** The ids that the nodes have generated, such as `projects 7`. A restore does not forget them. */
  readonly generatedIds = new Set<string>();
  /** The phases of a rebuild in which the leader was killed. */
  readonly killedPhases: RebuildPhase[] = [];
  #gateway: GatewayWithTokens | null = null;
  /** The space for which the roles of the gateway have permissions. */
  #permittedSpace = '';
  readonly #callers = new Map<User, Caller>();
  #count = 0;

  private constructor(seed: number, cluster: TestCluster, cards: CardLife) {
    this.random = new SeededRandom(seed);
    this.cluster = cluster;
    this.cards = cards;
    this.reports = new ReportLife(seed);
  }

  static async start(seed: number, nodes: readonly string[]): Promise<Life> {
    const cards = new CardLife(seed);
    const adjust = withDesigns(firstDesign(), cards.design, 0);
    const life = new Life(seed, await TestCluster.start({ names: nodes, adjust }), cards);
    // The setting for held rebuilds needs the directory of the cluster.
    await life.saveDesign(life.design);
    if (life.isTarantool3) await reloadNodes(life.cluster, nodes);
    const folder = join(life.cluster.directory, 'operations');
    await mkdir(folder);
    await writeFile(join(folder, 'cards.js'), operations);
    await writeFile(join(folder, 'reports.js'), reportOperations);
    await life.updatePermissions();
    await life.waitUntilServed();
    return life;
  }

  async stop(): Promise<void> {
    await this.#gateway?.stop();
    await this.cluster.stop();
  }

  /** A number that no earlier call has returned. */
  nextNumber(): number {
    this.#count += 1;
    return this.#count;
  }

  chance(probability: number): boolean {
    return this.random.next() < probability;
  }

  /** Undefined for an empty list. */
  pick<T>(choices: readonly T[]): T | undefined {
    return choices[this.random.between(0, choices.length - 1)];
  }

  sightOf(user: User): Sight {
    return new Sight(this.data, this.design, user);
  }

  callerFor(user: User): Caller {
    const caller = this.#callers.get(user);
    if (caller === undefined) throw new Error(`${user.sub} has no token`);
    return caller;
  }

  /** A path that does not exist yet. */
  newPath(kind: string): string {
    return join(this.cluster.directory, `${kind}-${this.nextNumber()}`);
  }

  saveDesign(
    design: Design,
    cardDesign = this.cards.design,
    rankCount = this.reports.rankCount,
  ): Promise<void> {
    return this.cluster.reconfigure((config) => {
      withDesigns(design, cardDesign, rankCount)(config);
      if (this.isTarantool3) withHeldRebuilds(this.cluster.directory)(config);
    });
  }

  get isTarantool3(): boolean {
    return this.cluster.tarantool.engine === 'tarantool3';
  }

  /** True if a new index of the tasks causes a rebuild. */
  get canRebuild(): boolean {
    return this.isTarantool3 && this.data.tasks.rows.size > 0;
  }

  /** A rebuild changes this id. */
  async readTaskSpaceId(): Promise<unknown> {
    return this.cluster.evaluate(await this.cluster.waitForLeader(), 'return box.space.tasks.id');
  }

  async run(args: readonly string[], environment: object = {}): Promise<Exit> {
    const command = commandFor(this.cluster, args, environment);
    const code = await command.exit();
    if (code !== 0 && code !== 1)
      throw new Error(`${args.join(' ')} has ended with ${code}:\n${command.output}`);
    return { isOk: code === 0, output: command.output };
  }

  /** Restarts the gateway if its roles lack the present name of the space: they are a setting. */
  async updatePermissions(): Promise<void> {
    if (this.#permittedSpace === this.design.tasks.name) return;
    this.#permittedSpace = this.design.tasks.name;
    await this.#gateway?.stop();
    // Without the former name: a gateway refuses a release that removes a permission of its roles.
    const spaces = ['projects', this.#permittedSpace, nameBoards(this.design.tasks).name, 'cards', 'reports'];
    const ofSpaces = spaces.flatMap((name) => [`${name}:read`, `${name}:write`]);
    const roles = [...ofSpaces, 'history:view', everything].map((each) => `${each}=${each}`);
    const gateway = await startWithTokens(this.cluster, { JWT_ROLE_PERMISSIONS: roles.join(';') });
    this.#gateway = gateway;
    for (const user of users) {
      const claims = user === admin ? { sub: user.sub } : { ...user };
      const permissions = user === admin ? [everything] : [];
      this.#callers.set(user, await gateway.as(claims, 'history:view', ...permissions));
    }
  }

  async waitUntilServed(): Promise<void> {
    const query = '{ projects { totalCount } projectHistory { nextCursor } cardHistory { nextCursor } }';
    await waitFor(
      'the spaces are served',
      async () => (await this.callerFor(admin).codesOf(query)).length === 0,
    );
  }
}
