/* The configuration of HAProxy on hosts with systemd. */
import { hasLoopbackGateway, type Hosts, loopbackAddress } from './hosts.js';
import { type GeneratedFile, readShippedFile } from './project-files.js';

export const httpPort = 8080;

const toleranceOfUnknownNames = `  # HAProxy also starts while the name of a gateway does not resolve.
  default-server init-addr libc,none
`;

const gracefulReload = `  # A reload closes a connection after its next response. Closing an idle connection would fail a request that is just being sent.
  option idle-close-on-response
`;

const checkOfOnlyGateway = `  # The only gateway stays in use while its node is down: it queues the requests, or explains their failure.
  http-check expect ! string stopping
`;

/** Adapts the configuration for Compose, so that all platforms have the same timeouts and health checks. */
export async function buildProxyConfig(hosts: Hosts, gatewayPort: number): Promise<GeneratedFile> {
  const { text: composeText } = await readShippedFile('deploy/compose/haproxy.cfg');
  const bind =
    hosts.certificate === null ? `:${httpPort}` : `:443 ssl crt ${hosts.certificate} alpn h2,http/1.1`;
  const servers = hosts.gateways.map((host) => `  server ${host} ${host}:${gatewayPort}\n`);
  const header = '# The proxy in front of the gateways. Written by `employee-gateway setup`.\n';

  const config = composeText
    .replace(/^(?:#.*\n)+global\n/, `${header}global\n  user haproxy\n  group haproxy\n`)
    // HAProxy's own resolver does not read /etc/hosts. Without that resolver, the system resolves the names at each start and reload.
    .replace(/^(?:#.*\n)*resolvers dns\n(?:.+\n)+\n/m, '')
    .replace(/^(?: +#.*\n)* +default-server resolvers .*\n/m, toleranceOfUnknownNames)
    .replace(/^frontend .*\n/m, `$&${gracefulReload}`)
    .replace(/^ +bind .*$/m, () => `  bind ${bind}`)
    .replace(/(?:^ +server .*\n)+/m, () => servers.join(''));
  const text = hasLoopbackGateway(hosts) ? holdRequestsDuringRestart(config, gatewayPort) : config;
  return { path: 'deploy/systemd/haproxy.cfg', text };
}

function holdRequestsDuringRestart(config: string, gatewayPort: number): string {
  const servers = `  # Requests wait up to 30 s for a gateway that restarts. Without any server, HAProxy would refuse them at once. So they try a
  # closed port every 250 ms, until the gateway is back. A request that was sent is never repeated.
  timeout connect 250ms
  retries 120
  server gateway ${loopbackAddress}:${gatewayPort} downinter 100ms
  server closed-port ${loopbackAddress}:1 backup no-check
`;
  return config
    .replace(/^ +http-check expect .*\n/m, checkOfOnlyGateway)
    .replace(toleranceOfUnknownNames, '')
    .replace(/^ +server .*\n/m, servers);
}
