import type { NodeState } from '../../graphql/operations.js';
import type { Address } from '../../state/address.js';
import { roleOf } from '../../state/messages.js';
import { navigate } from '../navigation.js';
import { Select } from '../select.js';

interface Props {
  readonly address: Address;
  readonly nodes: readonly NodeState[];
  /** Lists of a sharded space cannot be linearizable. */
  readonly isSharded: boolean;
  readonly answeredBy: string | null;
}

const consistencies = [
  ['LEADER', 'Leader', 'Includes every acknowledged write'],
  ['LINEARIZABLE', 'Linearizable', 'Includes every acknowledged write; a quorum confirms the leader first'],
  ['REPLICA', 'Replica', 'Reads from a healthy follower; includes your own writes'],
] as const;

export function ReadSourceSelect({ address, nodes, isSharded, answeredBy }: Props) {
  const offered = [
    ...consistencies.filter(([value]) => !isSharded || value !== 'LINEARIZABLE'),
    ...nodes.map(({ name }) => [name, name, `Reads from ${name}, regardless of its role`] as const),
  ];
  const chosen = address.node || address.read;
  const answeringNode = nodes.find(({ name }) => name === answeredBy);
  return (
    <div class="source" title={offered.find(([value]) => value === chosen)?.[2]}>
      <span aria-hidden="true">Read from</span>
      <Select
        aria-label="Read from"
        value={chosen}
        options={offered.map(([value, label]) => [value, label])}
        onInput={(value) =>
          navigate(
            consistencies.some(([each]) => each === value) ? { read: value, node: '' } : { node: value },
          )
        }
      />
      <p class="answered" role="status" data-testid="answered-by">
        {answeredBy !== null && (
          <>
            Answered by <strong>{answeredBy}</strong>
            {answeringNode !== undefined && ` (${roleOf(answeringNode).toLowerCase()})`}
          </>
        )}
      </p>
    </div>
  );
}
