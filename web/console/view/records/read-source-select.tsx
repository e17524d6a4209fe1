import type { NodeState } from '../../graphql/operations.js';
import type { Address } from '../../state/address.js';
import { roleOf } from '../../state/messages.js';
import { Choice } from '../choice.js';
import { navigate } from '../navigation.js';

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
  const offered = consistencies.filter(([value]) => !isSharded || value !== 'LINEARIZABLE');
  const answeringNode = nodes.find(({ name }) => name === answeredBy);
  return (
    <fieldset class="source">
      <legend>Read from</legend>
      <div class="choices">
        {offered.map(([value, label, title]) => (
          <Choice
            key={value}
            name="source"
            label={label}
            title={title}
            chosen={address.node === '' && address.read === value}
            onChoose={() => navigate({ read: value, node: '' })}
          />
        ))}
        {nodes.map((node) => (
          <Choice
            key={node.name}
            name="source"
            label={node.name}
            title={`Reads from ${node.name}, regardless of its role`}
            chosen={address.node === node.name}
            onChoose={() => navigate({ node: node.name })}
          />
        ))}
      </div>
      <p class="muted answered" role="status" data-testid="answered-by">
        {answeredBy !== null && (
          <>
            Answered by <strong>{answeredBy}</strong>
            {answeringNode !== undefined && ` (${roleOf(answeringNode).toLowerCase()})`}
          </>
        )}
      </p>
    </fieldset>
  );
}
