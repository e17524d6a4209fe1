import { asObject, isObject } from '../base/json.js';
import { type ConfigMap, valueAt } from './scopes.js';

interface OptionType {
  /** Completes the message "<option> must be …". */
  readonly description: string;
  readonly accepts: (value: unknown) => boolean;
}

const mapType: OptionType = { description: 'a map', accepts: isObject };
const listType: OptionType = { description: 'a list', accepts: Array.isArray };
const uriListType: OptionType = {
  description: 'a list such as [{uri: "127.0.0.1:3301"}]',
  accepts: Array.isArray,
};
const secondsType: OptionType = {
  description: 'a number of seconds, such as 0.25',
  accepts: Number.isFinite,
};
const stringType: OptionType = {
  description: 'a string: put quotes around it',
  accepts: (value) => typeof value === 'string',
};

/** The options of config.yaml that the gateway reads. Tarantool requires the same types. */
const typedOptions = [
  { path: ['credentials'], type: mapType },
  { path: ['credentials', 'users'], type: mapType },
  { path: ['iproto'], type: mapType },
  { path: ['iproto', 'advertise'], type: mapType },
  { path: ['iproto', 'listen'], type: uriListType },
  { path: ['replication'], type: mapType },
  { path: ['replication', 'timeout'], type: secondsType },
  { path: ['replication', 'election_timeout'], type: secondsType },
  { path: ['roles'], type: listType },
  { path: ['roles_cfg'], type: mapType },
  { path: ['roles_cfg', 'roles.records'], type: mapType },
];

/**
 * Returns a problem for each option of a Tarantool instance that has a wrong type, such as `timeout: 250ms`. The
 * problems show no value, because it can be a password.
 */
export function checkOptionTypes(options: ConfigMap): readonly string[] {
  const users = asObject(valueAt(options, 'credentials', 'users'));
  const passwordOptions = Object.keys(users).map((user) => ({
    path: ['credentials', 'users', user, 'password'],
    type: stringType,
  }));

  return [...typedOptions, ...passwordOptions].flatMap(({ path, type }) => {
    const value = valueAt(options, ...path);
    if (value == null || type.accepts(value)) return [];
    return [`${path.join('.')} must be ${type.description}`];
  });
}
