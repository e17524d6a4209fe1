import type { TopologyState } from '../graphql/operations.js';
import { listHealthNotices } from '../state/health-notices.js';

/** Shows a label for each unhealthy node, each node that the gateway reaches only through another node, and an archive that is behind. */
export function HealthLabels({ topologies }: { topologies: readonly TopologyState[] }) {
  return (
    <>
      {listHealthNotices(topologies).map(({ label, topic, explanation, isSevere }) => (
        <span
          key={label}
          class={isSevere ? 'health severe' : 'health'}
          title={explanation}
          data-topic={topic}
        >
          <span>{label}</span>
        </span>
      ))}
    </>
  );
}
