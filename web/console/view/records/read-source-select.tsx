import type { NodeState } from '../../graphql/operations.js';
import type { ConsoleAddress } from '../../state/address.js';
import { describeNodeRole } from '../../state/messages.js';
import { navigate } from '../navigation.js';
import { Select } from '../select.js';

interface Props {
  /** The parsed URL fragment. `read` is a consistency level, which applies unless `node` names a node. */
  readonly address: ConsoleAddress;
  readonly nodes: readonly NodeState[];
  /** True if the rows are spread over shards. Such a list cannot be read linearizably. */
  readonly isSharded: boolean;
  /** The name of the node that has served the current page; null if unknown. */
  readonly answeredBy: string | null;
}

interface SourceOption {
  readonly value: string;
  readonly label: string;
  readonly tooltip: string;
}

const consistencyOptions: readonly SourceOption[] = [
  { value: 'LEADER', label: 'Leader', tooltip: 'Includes every acknowledged write' },
  {
    value: 'LINEARIZABLE',
    label: 'Linearizable',
    tooltip: 'Includes every acknowledged write; a quorum confirms the leader first',
  },
  { value: 'REPLICA', label: 'Replica', tooltip: 'Reads from a healthy follower; includes your own writes' },
];

/** Chooses where a list is read from, by consistency level or by node, and shows which node has answered. */
export function ReadSourceSelect({ address, nodes, isSharded, answeredBy }: Props) {
  const supportedConsistencies = consistencyOptions.filter(
    ({ value }) => !isSharded || value !== 'LINEARIZABLE',
  );
  const options = [...supportedConsistencies, ...nodes.map(buildNodeOption)];
  const chosenValue = address.node || address.read;
  const chosenOption = options.find(({ value }) => value === chosenValue);
  const answeringNode = nodes.find(({ name }) => name === answeredBy);

  return (
    <div class="source" title={chosenOption?.tooltip}>
      {/* The text comes first, so that a change of its length does not move the control. */}
      <p class="answered" role="status" data-testid="answered-by">
        {answeredBy !== null && (
          <>
            Answered by <strong>{answeredBy}</strong>
            {answeringNode !== undefined && ` (${describeNodeRole(answeringNode).toLowerCase()})`}
          </>
        )}
      </p>
      <span aria-hidden="true">Read from</span>
      <Select
        aria-label="Read from"
        value={chosenValue}
        options={options.map(({ value, label }) => [value, label])}
        onInput={switchToSource}
      />
    </div>
  );
}

function buildNodeOption({ name }: NodeState): SourceOption {
  return { value: name, label: name, tooltip: `Reads from ${name}, regardless of its role` };
}

function switchToSource(value: string): void {
  const isConsistency = consistencyOptions.some((option) => option.value === value);
  navigate(isConsistency ? { read: value, node: '' } : { node: value });
}
