// Resolves the resources that an app action refers to: Traefik, secrets, volumes and networks.
import { resolveAmbiguousPin } from '#shared/swarm/dataPin.ts'
import type { ActionOf } from '#shared/actions/index.ts'
import { getProxyNetwork } from '#shared/apps/appAddress.ts'
import { AppError } from '#shared/errors.ts'
import { isTraefik } from '#shared/network/proxyService.ts'
import type { ActionTools } from '#core/actions/actionTools.ts'
import type { Engine } from '#core/docker/engine.ts'
import type { ClusterState } from '#core/state/clusterState.ts'
import { listObjects } from '#core/state/read/secretsAndConfigs.ts'
import type { AppResources, DeployApp } from '../appSpec.ts'
import { findNetworks } from '../appNetworks.ts'
import { findVolumes } from '../appVolumes.ts'
import { findProxy } from '#core/proxy/findProxy.ts'
import { getHealthTiming } from '../../images/index.ts'
import { getPlannedProxy } from '../../stacks/index.ts'

export type ResourceRequest = Pick<
  ActionOf<'app.settings'>,
  'app' | 'address' | 'secrets' | 'volumes' | 'networks'
> &
  Pick<DeployApp, 'domain' | 'proxy'> & {
    /** If true, the app's Traefik labels are regenerated to match the current Traefik configuration. */
    readonly renewsRoute?: boolean
  }

/**
 * @param fallbackHostname the node on which to create new volumes if the app is not running yet
 * @throws AppError `input.invalid` if Traefik cannot route the domain, or if a secret or network does not
 * exist
 */
export async function resolveAppResources(
  engine: Engine,
  state: ClusterState,
  {
    app,
    address,
    domain: singleDomain,
    proxy: proxySettings,
    secrets: names,
    volumes,
    networks,
    renewsRoute,
  }: ResourceRequest,
  tools: ActionTools,
  fallbackHostname: string,
  signal: AbortSignal,
): Promise<AppResources> {
  const domain = address === undefined ? singleDomain : address.domains[0]
  const service = [...state.services.values()].find(({ name }) => name === app)
  const previousNetworkName = service === undefined ? null : getProxyNetwork(service.labels)
  const found = domain
    ? await findProxy(engine, state, tools, signal, previousNetworkName)
    : renewsRoute === true && singleDomain === undefined && address === undefined
      ? await findProxy(engine, state, tools, signal, previousNetworkName).catch(() => null)
      : null
  const needsSetup = domain !== undefined && domain !== '' && found === null && proxySettings !== undefined
  const proxy = needsSetup ? getPlannedProxy(proxySettings) : found
  if (domain && proxy === null) {
    const traefikService = [...state.services.values()].find(({ image }) => isTraefik(image))
    throw new AppError(
      'input.invalid',
      traefikService === undefined
        ? `Cannot route ${domain}: this swarm has no Traefik.`
        : `Cannot route ${domain}: ${traefikService.name} is not configured to discover swarm services.`,
      {
        field: 'domain',
        hint:
          traefikService === undefined
            ? 'Set up Traefik on the Apps page first, or leave the domain empty.'
            : 'Enable Traefik’s Swarm provider, or leave the domain empty.',
      },
    )
  }
  const networkId = [...state.networks.values()].find(({ name }) => name === proxy?.network)?.id
  // A network that has not been created yet has no ID, but Docker also accepts its name.
  const network = networkId ?? (needsSetup ? (proxy?.network ?? null) : null)
  const allSecrets =
    names === undefined || names.length === 0 ? [] : await listObjects(engine, 'secret', signal)
  const secrets = names?.map((secretName) => {
    const found = allSecrets.find(({ name }) => name === secretName)
    if (found === undefined)
      throw new AppError('input.invalid', `There is no secret named ${secretName} in this swarm.`, {
        field: 'secrets',
      })
    return { id: found.id, name: found.name }
  })
  return {
    proxy,
    needsProxySetup: needsSetup,
    dataNodeId: service && resolveAmbiguousPin(service, state)?.id,
    hasCustomLogDriver: state.info?.hasCustomLogDriver,
    network,
    previousNetwork:
      [...state.networks.values()].find(({ name }) => name === previousNetworkName)?.id ?? null,
    secrets: secrets ?? null,
    volumes:
      volumes === undefined
        ? null
        : await findVolumes(engine, state, { app, volumes }, tools, fallbackHostname, signal),
    networks: networks === undefined ? null : await findNetworks(engine, networks, signal),
    healthTiming: getHealthTiming(state.nodes.values()),
  }
}

/** Returns an empty string if no password was entered. */
export const toHtpasswdEntry = async (
  address: ActionOf<'app.settings'>['address'],
  hashPassword: (password: string) => Promise<string>,
): Promise<string> =>
  address?.user && address.password ? `${address.user}:${await hashPassword(address.password)}` : ''
