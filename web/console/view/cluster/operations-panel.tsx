import { useEffect, useState } from 'preact/hooks';
import { fetchExpensiveOperations, type OperationCost } from '../../api/expensive-operations.js';
import { formatCount, formatLag } from '../../state/format.js';

/** Loads only on request, so that rows stay in place while they are read. */
export function OperationsPanel() {
  const [operations, setOperations] = useState<readonly OperationCost[] | null>();
  const load = () => void fetchExpensiveOperations().then(setOperations);
  useEffect(load, []);
  return (
    <section class="panel operations" aria-labelledby="operations-title">
      <div class="operations-head">
        <h2 id="operations-title">Most expensive operations</h2>
        <span class="muted">This gateway, last 15 minutes</span>
        <button type="button" onClick={load}>
          Refresh
        </button>
      </div>
      {operations === null && <p class="muted">The list could not be loaded.</p>}
      {operations?.length === 0 && <p class="muted">No operations yet.</p>}
      {operations?.[0] !== undefined && (
        <div class="scroll" tabIndex={0} role="group" aria-labelledby="operations-title">
          <table>
            <thead>
              <tr>
                <th scope="col">Operation</th>
                {['Runs', 'Total time', 'Average', 'Slowest', 'Rows examined'].map((title) => (
                  <th key={title} scope="col" class="number">
                    {title}
                  </th>
                ))}
              </tr>
            </thead>
            <tbody>
              {operations.map((cost) => (
                <OperationRow key={cost.signature} {...cost} />
              ))}
            </tbody>
          </table>
        </div>
      )}
    </section>
  );
}

function OperationRow({ signature, count, totalMs, maxMs, rowsExamined, largestRead }: OperationCost) {
  const time = (ms: number) => <td class="number">{count === 0 ? '–' : formatLag(ms / 1_000)}</td>;
  return (
    <tr>
      <th scope="row">
        <code>{signature}</code>
        {largestRead !== null && <LargestRead {...largestRead} />}
      </th>
      <td class="number">{count === 0 ? '–' : formatCount(count)}</td>
      {time(totalMs)}
      {time(totalMs / count)}
      {time(maxMs)}
      <td class="number">{formatCount(rowsExamined)}</td>
    </tr>
  );
}

function LargestRead({
  space,
  filter,
  order,
  rowsExamined,
  missingIndex,
}: NonNullable<OperationCost['largestRead']>) {
  return (
    <>
      <p class="muted">
        Largest read: {space}; rows examined: {formatCount(rowsExamined)}
        {filter.length > 0 && `; filter: ${filter.join(', ')}`}
        {order.length > 0 && `; order: ${order.join(', ')}`}
      </p>
      {missingIndex !== null && (
        <p>
          <strong>Missing index</strong> in {missingIndex.space}: <code>{missingIndex.declare}</code>
        </p>
      )}
    </>
  );
}
