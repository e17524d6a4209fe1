import { resolve } from 'node:path';
import { ConfigError } from '../../../src/base/errors.js';
import { readInteger, readNames, readOptions, readPositiveNumber } from '../../command-options.js';
import { channelCount, maxOnlineUsers } from './model.js';
import { type ScenariosPlan, scenarioNames } from './scenarios.js';
import { messagesPerSecond } from './steady-rate.js';

const partNames = ['gateway', 'zero', 'growth', 'rate'] as const;

export interface ChatPlan extends ScenariosPlan {
  readonly parts: readonly (typeof partNames)[number][];
  readonly userCount: number;
  readonly messageCount: number;
  readonly rateUserCount: number;
  readonly rateMs: number;
  /** Gets a CPU profile of the gateway for each measurement. */
  readonly profileFolder: string | null;
}

/** The second scenario has ten watchers. */
const users = { usual: 200, from: 10, to: maxOnlineUsers };
const messages = { usual: 20_000, from: channelCount, to: 100_000 };
const sends = { usual: 20, from: 1, to: 1_000 };
const warmUps = { usual: 10, from: 0, to: 1_000 };
/** Each client of either side sends a ping within this time. */
const idleSeconds = { usual: 10, upTo: 60 };
/** Each channel then gets one message. */
const rateSeconds = { usual: channelCount / messagesPerSecond, upTo: 600 };

export const chatUsage = `--chat measures what one message of a chat costs while each online user has three live queries.

  --parts A,B     what to measure (default: all):
      gateway     the scenarios on a gateway with one node
      zero        the scenarios on Zero, which needs PostgreSQL
      growth      the scenarios on a gateway with ten times the stored messages
      rate        the time until the screen, with ${messagesPerSecond} messages a second to random channels
  --only A,B      some of the scenarios: ${scenarioNames.join(', ')}
  --users N       the online users, from ${users.from} to ${users.to} (default ${users.usual}, and ${maxOnlineUsers} for rate)
  --messages N    the stored messages, from ${messages.from} to 100,000 (default 20,000)
  --sends N       the measured messages of each scenario (default ${sends.usual})
  --warm-up N     the messages before those (default ${warmUps.usual})
  --idle S        the duration of each measurement of the idle servers (default ${idleSeconds.usual})
  --seconds S     the duration of rate (default ${rateSeconds.usual})
  --profile DIR   writes a CPU profile of the gateway for each measurement, which then costs more`;

/** @throws ConfigError with every problem in it */
export function parseChatArguments(args: readonly string[]): ChatPlan {
  const problems: string[] = [];
  const withValue = ['parts', 'only', 'users', 'messages', 'sends', 'warm-up', 'idle', 'seconds', 'profile'];
  const given = readOptions(args, { withValue, flags: ['chat'] }, problems);
  const userCount = readInteger(given, 'users', users, problems);
  const profileFolder = given.get('profile');
  const plan = {
    parts: readNames(given, 'parts', partNames, problems) ?? partNames,
    scenarios: readNames(given, 'only', scenarioNames, problems) ?? scenarioNames,
    userCount,
    messageCount: readInteger(given, 'messages', messages, problems),
    sendCount: readInteger(given, 'sends', sends, problems),
    warmUpCount: readInteger(given, 'warm-up', warmUps, problems),
    idleMs: 1_000 * readPositiveNumber(given, 'idle', idleSeconds, problems),
    rateUserCount: given.has('users') ? userCount : maxOnlineUsers,
    rateMs: 1_000 * readPositiveNumber(given, 'seconds', rateSeconds, problems),
    profileFolder: profileFolder === undefined ? null : resolve(profileFolder),
  };
  if (problems.length > 0) throw new ConfigError('Invalid arguments (see --help)', problems);
  return plan;
}
