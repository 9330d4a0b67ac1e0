// Looks up in the swarm what a wish about an app names: the Traefik that routes its domain, its secrets, volumes and networks.
import type { ActionOf } from '../../../shared/actions/index.ts'
import { networkOfProxy } from '../../../shared/apps/appAddress.ts'
import { AppError } from '../../../shared/errors.ts'
import { isTraefik } from '../../../shared/apps/proxyService.ts'
import type { ActionTools } from '../../core/actions/tools.ts'
import type { Engine } from '../../core/docker/engine.ts'
import type { ClusterState } from '../../core/state/clusterState.ts'
import { listObjects } from '../../core/state/read/swarmObjects.ts'
import type { Around, DeployApp } from './appSpec.ts'
import { findNetworks } from './appNetworks.ts'
import { findVolumes } from './appVolumes.ts'
import { findProxy } from '../../core/proxy/findProxy.ts'
import { paceOf } from './healthCheck.ts'
import { comingProxy } from './proxyFirst.ts'

export type Named = Pick<ActionOf<'app.settings'>, 'app' | 'address' | 'secrets' | 'volumes' | 'networks'> &
  Pick<DeployApp, 'domain' | 'proxy'> & {
    /** Its route is written anew as it is, for the Traefik that there is by now. */
    readonly renewsRoute?: boolean
  }

/**
 * @param roomy host name of the node that new volumes lie on
 * Errors: `input.invalid` at `domain` where no Traefik would route it, at `secrets` and `networks` where there is no such thing.
 */
export async function lookAround(
  engine: Engine,
  state: ClusterState,
  { app, address, domain: only, proxy: wanted, secrets: names, volumes, networks, renewsRoute }: Named,
  tools: ActionTools,
  roomy: string,
  signal: AbortSignal,
): Promise<Around> {
  const domain = address === undefined ? only : address.domains[0]
  const found = domain
    ? await findProxy(engine, state, tools, signal)
    : renewsRoute === true && only === undefined && address === undefined
      ? await findProxy(engine, state, tools, signal).catch(() => null)
      : null
  const isComing = domain !== undefined && domain !== '' && found === null && wanted !== undefined
  const proxy = isComing ? comingProxy(wanted) : found
  if (domain && proxy === null) {
    const other = [...state.services.values()].find(({ image }) => isTraefik(image))
    throw new AppError(
      'input.invalid',
      other === undefined
        ? `Nothing routes ${domain}: there is no Traefik in this swarm.`
        : `Nothing routes ${domain}: ${other.name} does not look for services of this swarm.`,
      {
        field: 'domain',
        hint:
          other === undefined
            ? 'Set up Traefik on the Apps page first, or leave the domain empty.'
            : 'Turn on its provider for Swarm, or leave the domain empty.',
      },
    )
  }
  const service = [...state.services.values()].find(({ name }) => name === app)
  const former = service === undefined ? null : networkOfProxy(service.labels)
  const present = [...state.networks.values()].find(({ name }) => name === proxy?.network)?.id
  // Engines know a network by its name, too, once it is there.
  const network = present ?? (isComing ? (proxy?.network ?? null) : null)
  const known = names === undefined || names.length === 0 ? [] : await listObjects(engine, 'secret', signal)
  const secrets = names?.map((wanted) => {
    const found = known.find(({ name }) => name === wanted)
    if (found === undefined)
      throw new AppError('input.invalid', `There is no secret ${wanted} in this swarm.`, { field: 'secrets' })
    return { id: found.id, name: found.name }
  })
  return {
    proxy,
    isProxyComing: isComing,
    network,
    formerNetwork: [...state.networks.values()].find(({ name }) => name === former)?.id ?? null,
    secrets: secrets ?? null,
    volumes:
      volumes === undefined ? null : await findVolumes(engine, state, { app, volumes }, tools, roomy, signal),
    networks: networks === undefined ? null : await findNetworks(engine, networks, signal),
    pace: paceOf(state.nodes.values()),
  }
}

/** As `htpasswd` writes it; empty where no password was typed. */
export const loginOf = async (
  address: ActionOf<'app.settings'>['address'],
  hashOf: (password: string) => Promise<string>,
): Promise<string> =>
  address?.user && address.password ? `${address.user}:${await hashOf(address.password)}` : ''
