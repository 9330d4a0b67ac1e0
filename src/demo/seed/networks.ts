// The demo swarm's networks: Docker's built-in networks and the overlay networks of each stack.
import { DAY_MS } from '#shared/util/unitSizes.ts'
import { STACK_LABEL } from '#shared/util/dockerLabels.ts'
import type { DemoNetwork } from '../swarmObjectSchemas.ts'
import type { Cluster } from '../swarm/cluster.ts'

export function addEngineNetworks(cluster: Cluster): void {
  const Created = cluster.clock.stamp(cluster.clock.now() - 40 * DAY_MS)
  const add = (network: Parameters<typeof addNetwork>[1]) => addNetwork(cluster, { Created, ...network })
  add({ Name: 'ingress', Ingress: true, Subnet: '10.0.0.0/24' })
  add({ Name: 'bridge', Scope: 'local', Driver: 'bridge', Subnet: '172.17.0.0/16' })
  add({ Name: 'docker_gwbridge', Scope: 'local', Driver: 'bridge', Subnet: '172.18.0.0/16' })
  add({ Name: 'host', Scope: 'local', Driver: 'host' })
  add({ Name: 'none', Scope: 'local', Driver: 'null' })
}

/** Prefixes the network's name with the stack's name, as `docker stack deploy` does. */
export function addStackNetwork(cluster: Cluster, stack: string, name: string, index: number): DemoNetwork {
  return addNetwork(cluster, {
    Created: cluster.clock.stamp(cluster.clock.now() - 30 * DAY_MS),
    Name: `${stack}_${name}`,
    Subnet: `10.${Math.floor(index / 250) % 200}.${(index % 250) + 1}.0/24`,
    Attachable: name === 'public',
    Internal: name === 'data',
    Labels: { [STACK_LABEL]: stack },
  })
}

export function addNetwork(
  cluster: Cluster,
  overrides: Partial<DemoNetwork> & { Name: string },
): DemoNetwork {
  const scope = overrides.Scope ?? 'swarm'
  const network: DemoNetwork = {
    Id: scope === 'swarm' ? cluster.random.id() : cluster.random.hex(64),
    Created: cluster.clock.stamp(),
    Scope: scope,
    Driver: 'overlay',
    Internal: false,
    Attachable: false,
    Ingress: false,
    Subnet: null,
    Options:
      scope === 'swarm'
        ? { 'com.docker.network.driver.overlay.vxlanid_list': String(4096 + cluster.networks.size) }
        : {},
    Labels: {},
    ...overrides,
  }
  cluster.networks.set(network.Id, network)
  return network
}
