import { useEffect, useState } from 'preact/hooks';
import { fetchExpensiveOperations, type OperationCost } from '../../api/expensive-operations.js';
import { formatCount, formatLag } from '../../state/format.js';

/**
 * Lists the most expensive GraphQL operations of this gateway.
 * The list refreshes only on request, so that its rows stay in place while the user reads them.
 */
export function OperationsPanel() {
  // Undefined until the first response; null if the request has failed.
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
      {operations !== undefined && <OperationTable operations={operations} />}
    </section>
  );
}

function OperationTable({ operations }: { operations: readonly OperationCost[] | null }) {
  if (operations === null) return <p class="muted">The list could not be loaded.</p>;
  if (operations.length === 0) return <p class="muted">No operations yet.</p>;

  return (
    <div class="scroll" tabIndex={0} role="group" aria-labelledby="operations-title">
      <table class="card-table">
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
  );
}

/** Shows the cost of one operation, which its `signature` identifies. */
function OperationRow(cost: OperationCost) {
  const { signature, rowsExamined, largestRead, live, contention } = cost;
  const count = live?.runs ?? cost.count;
  const { totalMs, maxMs } = live ?? cost;
  // A subscription, or a query that is still running, has examined rows but has no count and no duration.
  const hasFinishedRuns = count > 0;
  const formatMs = (ms: number) => (hasFinishedRuns ? formatLag(ms / 1_000) : '–');

  return (
    <tr>
      <th scope="row">
        <details aria-label={signature}>
          <summary>
            <code>{signature}</code>
          </summary>
        </details>
        {live && <LiveRuns {...live} />}
        {contention && <Contention {...contention} />}
        {largestRead !== null && <LargestRead {...largestRead} />}
      </th>
      <td data-label="Runs" class="number">
        {hasFinishedRuns ? formatCount(count) : '–'}
      </td>
      <td data-label="Total time" class="number">
        {formatMs(totalMs)}
      </td>
      <td data-label="Average" class="number">
        {formatMs(totalMs / count)}
      </td>
      <td data-label="Slowest" class="number">
        {formatMs(maxMs)}
      </td>
      <td data-label="Rows examined" class="number">
        {formatCount(rowsExamined)}
      </td>
    </tr>
  );
}

/** Tells how many runs of a live query were needless, and which spaces have caused the most runs. */
function LiveRuns({ needlessRuns, runsBySpace, needlessRunsBySpace }: NonNullable<OperationCost['live']>) {
  const needlessBySpace = new Map(Object.entries(needlessRunsBySpace));
  const causes = Object.entries(runsBySpace).toSorted(([, a], [, b]) => b - a);
  const causeTexts = causes.map(
    ([space, runs]) =>
      `${space} (${formatCount(runs)}, needless: ${formatCount(needlessBySpace.get(space) ?? 0)})`,
  );
  return (
    <p class="muted">
      Live query; needless runs, which sent nothing: {formatCount(needlessRuns)}
      {causes.length > 0 && `; run by changes of: ${causeTexts.join(', ')}`}
    </p>
  );
}

/** Tells how long an operation has waited for busy rows, and which spaces have made it run again. */
function Contention({ turnWaitMs, conflictsBySpace }: NonNullable<OperationCost['contention']>) {
  const conflicts = Object.entries(conflictsBySpace).toSorted(([, a], [, b]) => b - a);
  const conflictTexts = conflicts.map(([space, count]) => `${space} (${formatCount(count)})`);
  return (
    <p class="muted">
      All calls together waited for busy rows: {formatLag(turnWaitMs / 1_000)}
      {conflicts.length > 0 && `; extra runs after changes of: ${conflictTexts.join(', ')}`}
    </p>
  );
}

/** Describes the largest read of an operation, by rows examined, and the index that would speed up that read, if any. */
function LargestRead({
  space,
  filter,
  order,
  rowsExamined,
  plan,
  missingIndex,
}: NonNullable<OperationCost['largestRead']>) {
  return (
    <>
      <p class="muted">
        Largest read: {space}; rows examined: {formatCount(rowsExamined)}
        {filter.length > 0 && `; filter: ${filter.join(', ')}`}
        {order.length > 0 && `; order: ${order.join(', ')}`}
      </p>
      {plan && (
        <p class="muted">
          Plan: <code>{plan}</code>
        </p>
      )}
      {missingIndex !== null && (
        <p>
          <strong>Missing index</strong> in {missingIndex.space}: <code>{missingIndex.declare}</code>
          {missingIndex.declare.startsWith('index: ') && (
            <span class="muted">
              {' '}
              (add <code>index: true</code> to each of these fields)
            </span>
          )}
        </p>
      )}
    </>
  );
}
