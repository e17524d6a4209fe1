import type { KindSummary } from '../../../../src/tasks/admin/model.js';
import { formatCount, formatTimeSpan } from '../../state/format.js';
import { listKindProblems } from '../../state/tasks.js';

/** Counts the tasks of each kind. */
export function KindTable({ kinds }: { kinds: readonly KindSummary[] }) {
  if (kinds.length === 0) return <p class="muted">No tasks.</p>;
  return (
    <div class="scroll" tabIndex={0} role="group" aria-labelledby="task-kinds-title">
      <table class="card-table">
        <thead>
          <tr>
            <th scope="col">Kind</th>
            {['Waiting', 'Running', 'Failed', 'Oldest due', 'Unread changes'].map((title) => (
              <th key={title} scope="col" class="number">
                {title}
              </th>
            ))}
          </tr>
        </thead>
        <tbody>
          {kinds.map((kind) => (
            <KindRow key={kind.name} kind={kind} />
          ))}
        </tbody>
      </table>
    </div>
  );
}

function KindRow({ kind }: { kind: KindSummary }) {
  const { name, waiting, running, failed, oldestDueSeconds, backlog } = kind;
  return (
    <tr>
      <th scope="row">
        {name}
        {listKindProblems(kind).map((problem) => (
          <p key={problem} class="kind-problem">
            {problem}
          </p>
        ))}
      </th>
      <td data-label="Waiting" class="number">
        {formatCount(waiting)}
      </td>
      <td data-label="Running" class="number">
        {formatCount(running)}
      </td>
      <td data-label="Failed" class={failed > 0 ? 'number failed' : 'number'}>
        {formatCount(failed)}
      </td>
      <td data-label="Oldest due" class="number">
        {oldestDueSeconds > 0 ? formatTimeSpan(oldestDueSeconds * 1_000) : '–'}
      </td>
      <td data-label="Unread changes" class="number">
        {backlog === null ? '–' : formatCount(backlog)}
      </td>
    </tr>
  );
}
