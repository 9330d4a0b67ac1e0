// An app trusts its reverse proxy by address. On an overlay network, the proxy's address is in the swarm's pool.
import { isInSubnet, overlap } from '#shared/network/addresses.ts'
import { readRelayedPorts } from '#shared/network/portRelay.ts'
import { readPorts } from '#shared/services/serviceSettings.ts'
import { formatList } from '#core/actions/previewText.ts'
import type { DesiredService } from '../../stacks/index.ts'
import { finding } from './finding.ts'
import type { InspectedContainer } from './inspectProject.ts'

/** A proxy on the host reaches a host port through docker_gwbridge, whose subnet is normally in this range. */
const BRIDGE_RANGE = '172.16.0.0/12'

export interface OverlaySubnets {
  /** The range from which Swarm assigns subnets. */
  readonly pool: string
  /** The subnets that the stack's files keep. */
  readonly fixedSubnets: readonly string[]
}
type Service = Pick<DesiredService, 'key' | 'name' | 'spec'>

/** Names the variables that cover one of the container's bridge networks, but not `nextRange`. */
export function findTrustVariables(
  { env, networks }: Pick<InspectedContainer, 'env' | 'networks'>,
  { pool, fixedSubnets }: OverlaySubnets,
  nextRange = pool,
): string[] {
  const subnets = Object.values(networks)
    .map(({ IPAddress, IPPrefixLen }) => `${IPAddress}/${IPPrefixLen}`)
    .filter((subnet) => ![pool, ...fixedSubnets].some((kept) => overlap(subnet, kept)))
  return env.flatMap((variable) => {
    const ranges = [...variable.matchAll(/(\d+(?:\.\d+){3})(\/\d+)?/g)].map(
      ([, ip, bits = '/32']) => ip + bits,
    )
    const isAffected =
      ranges.some((range) => subnets.some((subnet) => overlap(range, subnet))) &&
      !ranges.some((range) => isInSubnet(nextRange, range))
    return isAffected ? (variable.split('=', 1)[0] ?? []) : []
  })
}

export function checkTrustedProxies(
  container: InspectedContainer,
  { key, name, spec }: Service,
  services: readonly Service[],
  subnets: OverlaySubnets,
) {
  const isRelayed = services.some((each) =>
    readRelayedPorts(each.spec.Labels).some(({ service }) => service === key),
  )
  const usesHostPort = !isRelayed && readPorts(spec).some(({ mode }) => mode === 'host')
  const nextRange = usesHostPort ? BRIDGE_RANGE : subnets.pool
  const names = formatList(findTrustVariables(container, subnets, nextRange))
  if (names === '') return []
  const message = `${name} has addresses of its Compose network in ${names}, but its proxy will connect from ${nextRange}.`
  const hint = `Right after the conversion, add ${nextRange} to the trusted addresses. Otherwise, the app may reject its proxy, or see all visitors as one.`
  return [finding('warning', 'plan.projectProxy', message, hint)]
}
