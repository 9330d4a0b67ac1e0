// Adds the port relay. A service cannot join both the host network and an overlay network, so the relay is two nginx
// services with Unix sockets between them.
import { Document, Scalar } from 'yaml'
import { pinnedImage } from '#shared/imageTags.ts'
import {
  formatListener,
  formatRelayedPorts,
  RELAY_LABEL,
  RELAY_PORTS_LABEL,
  type RelayedPort,
} from '#shared/network/portRelay.ts'
import { STACK_LABEL } from '#shared/util/dockerLabels.ts'
import { ensureMap, hasKey, mapIn, plainScalar, setKey } from '#shared/yaml/yamlNodes.ts'
import { escapeDollars } from '#shared/compose/parseEnvStatement.ts'
import { uniqueName } from '../generatedNames.ts'
import type { AdaptContext } from '../ruleContext.ts'
import { networksOf } from '../service/networking.ts'

const START = 'printf %s "$RELAY_CONFIG" >/tmp/relay.conf && exec nginx -c /tmp/relay.conf'

const socketOf = ({ service, target }: RelayedPort): string => `unix:/relay/${service}-${target}.sock`

/**
 * `tasks.` bypasses the virtual IP, which drops idle connections. The name needs the stack's prefix: while a service is
 * down, Docker would look up a name such as `tasks.app` on the internet.
 */
const upstreamOf = ({ service, target }: RelayedPort): string =>
  `tasks.{{index .Service.Labels "${STACK_LABEL}"}}_${service}:${target}`

/** nginx cannot disable its idle timeout. On a 32-bit system, the maximum is 24 days. */
const formatConfig = (lines: readonly string[]): string => `daemon off;
pid /tmp/relay.pid;
error_log stderr;
worker_rlimit_nofile 32768;
events { worker_connections 16384; }
stream {
  proxy_timeout 24d;
  proxy_half_close on;
  proxy_socket_keepalive on;
  ${[...new Set(lines)].join('\n  ')}
}
`

export function addPortRelay(stack: AdaptContext): void {
  const { root, conversion, deployed } = stack
  // An adopted conversion's relay stays on its node, which may be the only one with the address.
  const constraint =
    conversion?.constraint ?? (deployed?.isConverted ? deployed.pinOf('port-relay') : undefined)
  const ports = [...new Map(stack.relayedPorts.map((port) => [formatListener(port), port])).values()]
  if (ports.length === 0) return
  const add = (kind: Parameters<typeof uniqueName>[1], preferred: string, value: object): string => {
    const name = uniqueName(root, kind, preferred)
    setKey(ensureMap(root, kind), name, new Document().createNode(value))
    return name
  }
  // A volume in memory does not count as data.
  const volume = add('volumes', 'port-relay', {
    driver_opts: { type: 'tmpfs', device: 'tmpfs', o: 'size=1m,mode=755' },
  })
  const toService = (script: string, lines: string[], networks: string[], labels: object) => ({
    image: pinnedImage('nginx'),
    entrypoint: ['sh', '-c', escapeDollars(script)],
    environment: {
      RELAY_CONFIG: Object.assign(new Scalar(escapeDollars(formatConfig(lines))), {
        type: Scalar.BLOCK_LITERAL,
      }),
    },
    // With the image's own signal, nginx would wait for idle connections.
    stop_signal: 'SIGTERM',
    volumes: [`${volume}:/relay`],
    networks,
    deploy: {
      // Keeps the two services together, with or without a constraint.
      mode: 'global',
      endpoint_mode: 'dnsrr',
      labels,
      update_config: { order: 'stop-first' },
      ...(constraint && { placement: { constraints: [constraint] } }),
    },
  })
  const inner = toService(
    `rm -f /relay/*.sock; ${START}`,
    [
      'resolver 127.0.0.11 valid=1s ipv6=off;',
      // Without a variable, nginx would resolve the name only when it starts.
      ...ports.map(
        (port) => `server { listen ${socketOf(port)}; set $to ${upstreamOf(port)}; proxy_pass $to; }`,
      ),
    ],
    [...new Set(ports.map(({ service }) => chooseNetwork(stack, service)))],
    { [RELAY_LABEL]: 'inner' },
  )
  const outer = toService(
    START,
    ports.map(
      (port) => `server { listen ${formatListener(port)} so_keepalive=on; proxy_pass ${socketOf(port)}; }`,
    ),
    [add('networks', 'port-relay-host', { external: plainScalar('true'), name: 'host' })],
    { [RELAY_LABEL]: 'outer', [RELAY_PORTS_LABEL]: formatRelayedPorts(ports) },
  )
  add('services', 'port-relay', inner)
  add('services', 'port-relay-host', outer)
}

/** Prefers a network that other stacks do not use. */
function chooseNetwork({ services, root }: AdaptContext, service: string): string {
  const names = networksOf(services.get(service)?.node ?? null)
  return names.find((name) => !hasKey(mapIn(root, 'networks', name), 'external')) ?? names[0] ?? 'default'
}
