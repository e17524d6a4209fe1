import type { LinkState, StreamState, TopologyState } from '../../graphql/operations.js';
import { formatLag } from '../../state/format.js';
import { classifyStream } from '../../state/topology-layout.js';

/** A collapsible table of replication: for each node and each of its peers, the status of the streams in both directions. */
export function StreamTable({ topology: { nodes } }: { topology: TopologyState }) {
  const rows = nodes.flatMap(({ name, replication }) => replication.map((link) => ({ name, link })));
  return (
    <details>
      <summary>Replication details</summary>
      <div class="scroll">
        <table class="streams">
          <thead>
            <tr>
              <th scope="col">Node</th>
              <th scope="col">Peer</th>
              <th scope="col">Upstream (receives)</th>
              <th scope="col">Downstream (sends)</th>
            </tr>
          </thead>
          <tbody>
            {rows.map(({ name, link }) => (
              <tr key={`${name} ${link.peer}`}>
                <th scope="row">{name}</th>
                <td>{link.peer}</td>
                <td>
                  <StreamStatus stream={link.upstream} />
                </td>
                <td>
                  <StreamStatus stream={link.downstream} />
                  <ErrorMessage link={link} />
                </td>
              </tr>
            ))}
          </tbody>
        </table>
      </div>
    </details>
  );
}

/** Shows the status that Tarantool reports for a stream. Only a healthy stream (status `follow`) has a meaningful lag. */
function StreamStatus({ stream }: { stream: StreamState | null }) {
  if (stream === null) return <>–</>;

  const lagSeconds = stream.status === 'follow' ? stream.lagSeconds : null;
  return (
    <span class={classifyStream(stream)}>
      {stream.status}
      {lagSeconds !== null && `, lag ${formatLag(lagSeconds)}`}
    </span>
  );
}

function ErrorMessage({ link: { upstream, downstream } }: { link: LinkState }) {
  const message = upstream?.message ?? downstream?.message ?? null;
  return message === null ? null : <span class="muted"> {message}</span>;
}
