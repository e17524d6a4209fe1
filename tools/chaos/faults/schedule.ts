import { SeededRandom } from '../../testkit/random.js';

/** Each kind of fault, as `--help` describes it. */
export const faultDescriptions = {
  kill: 'SIGKILL; the node is started again after 1 to 5 s',
  stop: 'SIGTERM; the node is started again after 1 to 5 s',
  freeze: 'SIGSTOP for 0.05 to 1.5 s',
  partition: 'a link carries nothing for up to 6 s',
  'partition-oneway': 'a link carries nothing in one direction',
  reset: 'a connection breaks after the commit, before the reply',
  delay: 'a link gets slow',
  killall: 'SIGKILL for all nodes at once',
  snapshot: 'a node stalls for 0.2 s, takes a snapshot meanwhile, and is restarted',
  'hang-disk': 'a node cannot write its log for 4.5 to 6 s (Tarantool 3, strace)',
  'slow-disk': 'each write to a log takes 0.4 s (Tarantool 3, strace)',
  throttle: 'a node runs a tenth of the time (Tarantool 3)',
  'throttle-all': 'all nodes run half of the time (Tarantool 3)',
  hide: 'the gateways cannot reach the leader, but the nodes can (Tarantool 3)',
  join: 'a follower loses its data, and joins again (Tarantool 3)',
  reload: 'a node reloads its configuration (Tarantool 3)',
  'down-frozen': 'a follower is down, and the other frozen, during a burst (Tarantool 3)',
  'burst-snapshot':
    'the leader takes a snapshot while a burst waits for frozen followers, and is restarted (Tarantool 3)',
  'burst-backup': 'a backup begins while a burst waits for frozen followers (Tarantool 3)',
  'burst-join': 'a follower joins while a burst waits for the other, which is frozen (Tarantool 3)',
} as const;
export type FaultKind = keyof typeof faultDescriptions;

export const isFaultKind = (name: string): name is FaultKind => Object.hasOwn(faultDescriptions, name);
export const faultKinds = Object.keys(faultDescriptions).filter(isFaultKind);

/** Faults that send a burst of large writes, and leave it without a quorum. */
export const burstKinds: readonly FaultKind[] = [
  'down-frozen',
  'burst-snapshot',
  'burst-backup',
  'burst-join',
];

/** Faults that only Tarantool 3 is meant to handle. Each begins when all nodes are healthy, so that its pause is its own. */
export const tarantool3Kinds: readonly FaultKind[] = [
  'hang-disk',
  'slow-disk',
  'throttle',
  'throttle-all',
  'hide',
  'join',
  'reload',
  ...burstKinds,
];

/** The node is determined when the fault is injected. Followers are numbered by name. */
export type Role = 'leader' | 'follower 1' | 'follower 2';

/** One or more processes at one end of a link. */
export type End = Role | 'gateway' | 'peers' | 'followers';

/** One fault of a schedule. Times are milliseconds since the start of the run. */
export interface PlannedFault {
  readonly number: number;
  readonly at: number;
  readonly kind: FaultKind;
  /** Until recovery begins. */
  readonly durationMs: number;
  /** Null for faults of links, and of all nodes. */
  readonly victim: Role | null;
  /** For `partition-oneway`, from the first to the second. */
  readonly link: readonly [End, End] | null;
  /** `delay` and `slow-disk`: by how much. `reset`: the number of bytes of the reply that still pass. `snapshot`: when in the stall it is requested. With a burst: for how long followers are frozen. Otherwise 0. */
  readonly amount: number;
}

export interface SchedulePlan {
  readonly seed: number;
  readonly durationMs: number;
  readonly kinds: readonly FaultKind[];
}

/** `replication.timeout` of the default configuration. */
const replicationTimeoutMs = 250;

/** Clients are connected and write. */
const firstAtMs = 1_500;
/** Time between two faults: sometimes too short for an election and the recovery of a node. */
const interval = { min: 800, max: 3_000 } as const;

/** Deterministic: the same plan makes the same schedule on every machine. Each kind occurs once before any is repeated. */
export function planFaults({ seed, durationMs, kinds }: SchedulePlan): PlannedFault[] {
  const random = new SeededRandom(seed);
  const faults: PlannedFault[] = [];
  let round: FaultKind[] = [];
  for (let at = firstAtMs; ;) {
    if (round.length === 0) round = shuffle(kinds, random);
    const kind = round.pop() ?? 'kill';
    const fault = { number: faults.length + 1, at, kind, ...draw(kind, random) };
    if (at + fault.durationMs > durationMs) return faults;
    faults.push(fault);
    at += fault.durationMs + random.between(interval.min, interval.max);
  }
}

type Drawn = Pick<PlannedFault, 'durationMs' | 'victim' | 'link' | 'amount'>;

function draw(kind: FaultKind, random: SeededRandom): Drawn {
  const nothing = { victim: null, link: null, amount: 0 };
  const longerThan = (times: number): number =>
    Math.round(replicationTimeoutMs * random.between(times * 10, 240) * 0.1);
  switch (kind) {
    case 'kill':
    case 'stop':
      return { ...nothing, victim: drawRole(random), durationMs: random.between(1_000, 5_000) };
    case 'freeze': {
      const durationMs = Math.round(replicationTimeoutMs * random.between(2, 60) * 0.1);
      return { ...nothing, victim: drawRole(random), durationMs };
    }
    case 'partition':
      return { ...nothing, link: drawLink(random), durationMs: longerThan(1) };
    case 'partition-oneway':
      return { ...nothing, link: drawOneWay(random), durationMs: longerThan(1) };
    case 'reset':
      return { ...nothing, link: ['gateway', 'leader'], amount: random.between(0, 40), durationMs: 300 };
    case 'delay': {
      const amount = random.between(20, 300);
      return { ...nothing, link: drawLink(random), amount, durationMs: random.between(1_000, 4_000) };
    }
    case 'killall':
      return { ...nothing, durationMs: random.between(200, 2_000) };
    case 'snapshot':
      return { ...nothing, victim: drawRole(random), amount: random.between(0, 5), durationMs: 1_000 };
    case 'hang-disk':
    case 'throttle':
      return { ...nothing, victim: drawRole(random), durationMs: drawSicknessMs(random) };
    case 'slow-disk':
      return { ...nothing, victim: drawRole(random), amount: 400, durationMs: drawSicknessMs(random) };
    case 'throttle-all':
      return { ...nothing, durationMs: drawSicknessMs(random) };
    case 'hide':
      return { ...nothing, link: ['gateway', 'leader'], durationMs: drawSicknessMs(random) };
    case 'join':
      return { ...nothing, victim: drawFollower(random), durationMs: 100 };
    case 'reload':
      return { ...nothing, victim: drawRole(random), durationMs: 1_000 };
    case 'down-frozen': {
      // The leader resigns after two heartbeats.
      const amount = random.between(4 * replicationTimeoutMs, 10 * replicationTimeoutMs);
      return {
        ...nothing,
        victim: drawFollower(random),
        amount,
        durationMs: amount + random.between(0, 3_000),
      };
    }
    case 'burst-snapshot':
    case 'burst-backup':
    case 'burst-join': {
      // Sometimes long enough for the leader to resign.
      const amount = random.between(replicationTimeoutMs, 3 * replicationTimeoutMs);
      const victim = kind === 'burst-join' ? drawFollower(random) : 'leader';
      return { ...nothing, victim, amount, durationMs: 1_000 };
    }
    default:
      return kind satisfies never;
  }
}

/** Longer than a sick leader may stay: check-progress.ts. */
const drawSicknessMs = (random: SeededRandom): number => random.between(4_500, 6_000);

/** Mostly the leader: its failure has the greatest effect. */
function drawRole(random: SeededRandom): Role {
  return random.next() < 0.7 ? 'leader' : drawFollower(random);
}

const drawFollower = (random: SeededRandom): Role => random.pick(['follower 1', 'follower 2']);

function drawLink(random: SeededRandom): readonly [End, End] {
  return random.pick<readonly [End, End]>([
    ['leader', 'peers'],
    ['leader', 'peers'],
    ['gateway', 'leader'],
    ['gateway', 'leader'],
    ['gateway', 'followers'],
    ['follower 1', 'leader'],
    ['follower 2', 'peers'],
    ['follower 1', 'follower 2'],
  ]);
}

function drawOneWay(random: SeededRandom): readonly [End, End] {
  return random.pick<readonly [End, End]>([
    ['leader', 'peers'],
    ['peers', 'leader'],
    ['gateway', 'leader'],
    ['leader', 'gateway'],
    ['follower 1', 'leader'],
    ['leader', 'follower 2'],
  ]);
}

function shuffle<T>(items: readonly T[], random: SeededRandom): T[] {
  const shuffled = [...items];
  for (let last = shuffled.length - 1; last > 0; last -= 1) {
    const other = random.between(0, last);
    const [a, b] = [shuffled[last], shuffled[other]];
    if (a !== undefined && b !== undefined) [shuffled[last], shuffled[other]] = [b, a];
  }
  return shuffled;
}
