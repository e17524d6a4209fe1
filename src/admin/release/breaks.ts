import { BreakingChangeType, findBreakingChanges, type BreakingChange } from 'graphql';
import { buildGatewaySchema } from '../../graphql/build-schema.js';
import type { Space } from '../../records/model/space.js';

/** These follow from a change of a field that had them. */
const implied = new Set([BreakingChangeType.TYPE_REMOVED, BreakingChangeType.DIRECTIVE_REMOVED]);

const placeOf = ({ description }: BreakingChange) => /^(\w+)\.(\w+)/.exec(description)?.slice(1) ?? [];

/**
 * What can break a client, without own operations: those of the running gateways are not known. The change of a field stands for
 * the same in its inputs and filters.
 */
export function findBreaks(before: readonly Space[], after: readonly Space[]): readonly string[] {
  const all = findBreakingChanges(buildGatewaySchema(before), buildGatewaySchema(after));
  const rowTypes = new Set(before.map(({ names }) => names.type));
  const ofRows = all.filter((change) => rowTypes.has(placeOf(change)[0] ?? ''));
  const repeats = (change: BreakingChange) =>
    !ofRows.includes(change) &&
    ofRows.some((ofRow) => ofRow.type === change.type && placeOf(ofRow)[1] === placeOf(change)[1]);
  return all.flatMap((change) => (implied.has(change.type) || repeats(change) ? [] : change.description));
}
