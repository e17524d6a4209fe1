import type { SpaceDescription } from '../../spaces.js';
import { listTitles, rewordCondition } from './violations.js';

/** Rewords the message of an import about a constraint or a rule. It has no name of a constraint, but ends with the gateway's reason. */
export function rewordImportViolation(message: string, space: SpaceDescription): string {
  const replaceEnd = (end: string, newEnd: string) => message.slice(0, -end.length) + newEnd;

  for (const constraint of space.fields.flatMap(({ constraints = [] }) => constraints)) {
    if (constraint.kind === 'check') {
      const end = `condition ${constraint.condition}`;
      if (message.endsWith(end))
        return replaceEnd(end, `condition: ${rewordCondition(constraint.condition, space)}`);
    } else if (constraint.kind === 'same') {
      const end = `same ${constraint.sharedFields.join(' and ')}`;
      if (message.endsWith(end)) return replaceEnd(end, `same ${listTitles(constraint.sharedFields, space)}`);
    }
  }
  return message.replace('the rules do not let your token write it', 'you may write only certain rows');
}
