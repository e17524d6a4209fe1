import type { TopologyState } from '../graphql/operations.js';
import { listHealthNotices } from '../state/messages.js';

/** A label for each sick node and each detour. */
export function HealthLabels({ topologies }: { topologies: readonly TopologyState[] }) {
  return (
    <>
      {listHealthNotices(topologies).map(({ label, explanation, isSevere }) => (
        <span key={label} class={isSevere ? 'health severe' : 'health'} title={explanation}>
          {label}
        </span>
      ))}
    </>
  );
}
