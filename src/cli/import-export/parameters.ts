import { repeatableOptions } from '../../import-export/read/options.js';
import type { CommandArguments } from '../command-arguments.js';

/** Converts the options to the form of URL parameters: names without dashes, and an empty string for a switch. */
export function toParameters(args: CommandArguments): ReadonlyMap<string, string> {
  const parameters = new Map<string, string>();
  for (const { name, value = '' } of args.options) parameters.set(name.slice('--'.length), value);

  // All uses of an option such as --ignore count. If only the last did, the columns of the earlier uses would be imported.
  for (const [name, separator] of repeatableOptions) {
    if (args.has(`--${name}`)) parameters.set(name, args.getValues(`--${name}`).join(separator));
  }
  return parameters;
}
