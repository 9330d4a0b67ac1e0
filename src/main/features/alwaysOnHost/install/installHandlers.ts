// The handlers that install, update and uninstall the always-on host from this computer.
import type { Handlers } from '#shared/contract/index.ts'
import { NODE_VERSION } from '#core/platform/nodeVersions.ts'
import { AppError } from '#shared/errors.ts'
import type { Endpoint } from '#shared/model/connection.ts'
import type { InstallTarget } from '#shared/state/alwaysOn.ts'
import { firstOf } from '#shared/util/streams.ts'
import type { Core } from '#core/core.ts'
import { INSTALL_DIR, STATE_DIR } from '#core/platform/servicePaths.ts'
import { splitEndpoint, type EndpointSecrets } from '#core/store/endpointSecrets.ts'
import { sessionSecrets } from '#core/store/keychain.ts'
import { owners } from '#core/store/secrets.ts'
import type { HostConnection } from '../hostConnection.ts'
import type { HostMarkers } from '../hostMarkers.ts'
import type { MoveDeps } from '../moveCluster.ts'
import { planMoves } from '../movePlan.ts'
import type { HostTasks } from './hostTasks.ts'
import { describeLowMemory } from './inspectServer.ts'
import { checkServer, createInstallTask } from './installHost.ts'
import { rankNodes } from './rankNodes.ts'
import { askService } from './runningService.ts'
import { asRemoteHost, scratchApps, type CreateApp } from './scratchApp.ts'
import { createUninstallTask } from './uninstallHost.ts'

interface InstallDeps {
  readonly hostConnection: HostConnection
  readonly markers: HostMarkers
  readonly tasks: HostTasks
  readonly getMoveDeps: () => MoveDeps
  readonly createApp: CreateApp
  /** Throws if a move or another task is running. */
  readonly assertIdle: () => void
}

type InstallHandlers = Pick<
  Handlers['alwaysOn'],
  'servers' | 'planInstall' | 'install' | 'update' | 'uninstall' | 'progress' | 'stop'
>

export function installHandlers(
  { deps, store, clusters, nodeConnections, openHost }: Core,
  { hostConnection, markers, tasks, getMoveDeps, createApp, assertIdle }: InstallDeps,
): InstallHandlers {
  const openScratchApp = scratchApps(deps, createApp)
  const listNodes = () =>
    clusters
      .all()
      .filter(({ demo }) => !demo)
      .flatMap((cluster) => nodeConnections.known(cluster.id).map((node) => ({ cluster, node })))

  async function resolveTarget(
    target: InstallTarget,
    signal: AbortSignal,
  ): Promise<{ endpoint: Endpoint; secrets: EndpointSecrets }> {
    let route: { endpoint: Endpoint; secrets: EndpointSecrets }
    if (target.kind === 'node') {
      const { name, readOnly } = clusters.connection(target.connectionId)
      if (readOnly)
        throw new AppError('connection.readOnly', `${name} is read-only, so its nodes cannot be changed.`)
      const { endpoint, secrets } = await nodeConnections.route(target.connectionId, target.nodeId, signal)
      route = { endpoint, secrets: { ...secrets, sudo: target.sudoPassword || (secrets.sudo ?? null) } }
    } else {
      const { endpoint, ...secrets } = splitEndpoint(target.endpoint)
      route = { endpoint, secrets }
    }
    if (route.endpoint.kind === 'ssh') return route
    throw new AppError('host.noShell', 'The always-on host must be a server that Swarmdeck reaches over SSH.')
  }

  function openConfigured() {
    const { name, endpoint } = hostConnection.require()
    return { name, host: openHost(endpoint, store.secrets.forEndpoint(owners.alwaysOn, endpoint)) }
  }

  async function planForNewHost(name: string) {
    const empty = await openScratchApp(sessionSecrets(''))
    try {
      const remote = asRemoteHost(empty.source.localClient, name, empty.source)
      return await planMoves({ ...remote, key: 'created during the install' }, getMoveDeps())
    } finally {
      await empty.close()
    }
  }

  return {
    servers: async (_, { signal }) => {
      const writable = clusters.all().filter(({ endpoint, readOnly }) => endpoint.kind === 'ssh' && !readOnly)
      const ranked = writable.map(async ({ id, name }) =>
        rankNodes(await firstOf(nodeConnections.watch(id, signal)), clusters.snapshot(id)).map(
          ({ nodeId, hostname }) => ({ connectionId: id, cluster: name, nodeId, hostname }),
        ),
      )
      return (await Promise.all(ranked)).flat()
    },
    planInstall: async ({ target }, { signal }) => {
      const { endpoint, secrets } = await resolveTarget(target, signal)
      const host = openHost(endpoint, secrets)
      try {
        const { server, installation } = await checkServer(host, deps, hostConnection.chosen()?.name, signal)
        const { name, lines } = server
        const moves = await askService(server, signal, async (remote) =>
          (await remote.client.app.info()).build === deps.build?.id ? planMoves(remote, getMoveDeps()) : null,
        )
        const nodeId = target.kind === 'node' ? target.nodeId : lines.first('nodeId')
        return {
          name,
          nodeOf: listNodes().find(({ node }) => node.nodeId === nodeId)?.cluster.name ?? null,
          hasData: lines.has('dataKiB'),
          memoryWarning: describeLowMemory(server),
          nodeVersion: NODE_VERSION,
          installDir: INSTALL_DIR,
          stateDir: STATE_DIR,
          user: installation.user,
          port: installation.port,
          moves: moves ?? (await planForNewHost(name)),
        }
      } finally {
        await host.close()
      }
    },
    install: async ({ target }, { signal, caller }) => {
      const { endpoint, secrets } = await resolveTarget(target, signal)
      assertIdle()
      const host = openHost(endpoint, secrets)
      const attach = () => hostConnection.attach(endpoint, secrets)
      return tasks.run(
        'install',
        host.address,
        caller,
        createInstallTask(host, deps, hostConnection.chosen()?.name, attach),
      )
    },
    update: async (_, { caller }) => {
      assertIdle()
      const { name, host } = openConfigured()
      return tasks.run(
        'update',
        name,
        caller,
        createInstallTask(host, deps, name, () => hostConnection.close()),
      )
    },
    uninstall: async (_, { caller }) => {
      assertIdle()
      const { name, host } = openConfigured()
      const detach = () => hostConnection.detach()
      return tasks.run(
        'uninstall',
        name,
        caller,
        createUninstallTask(host, name, { ...getMoveDeps(), openScratchApp, markers, detach }),
      )
    },
    progress: (_, { signal }) => tasks.watch(signal),
    stop: async () => tasks.stop(),
  }
}
