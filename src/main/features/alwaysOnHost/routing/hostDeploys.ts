// Keeps the always-on host able to deploy: it gets the credentials, stack values and build secrets that its rules
// and the apps with auto-deploy need.
import { z } from 'zod'
import { isAutomatic, readPreviewSettings } from '#shared/apps/appPreviews.ts'
import { appsOf } from '#shared/apps/appStateLabels.ts'
import { isLive } from '#shared/model/connection.ts'
import { errorMessage } from '#shared/util/errorMessage.ts'
import type { Core } from '#core/core.ts'
import { isLocalRepository } from '#core/git/gitAddress.ts'
import { storedDocument } from '#core/store/database.ts'
import { createBuildSecretStore } from '../../apps/index.ts'
import type { MoveDeps } from '../moveCluster.ts'
import { checkRepositoryAccess, moveStacks, planStacks } from '../moveStacks.ts'
import type { HostLink, HostSession } from './hostLink.ts'
import type { HostRules } from './hostRules.ts'

export type HostDeploys = ReturnType<typeof createHostDeploys>

export function createHostDeploys(
  { clusters, store, work, deps }: Core,
  link: HostLink,
  hostRules: HostRules,
  getMoveDeps: () => MoveDeps,
) {
  /** Apps whose build secrets were entered here and must replace the host's, as `CONNECTION APP`. */
  const changedSecrets = storedDocument(store.database, 'changed build secrets', z.array(z.string()))
  /** By cluster and app: why the host cannot deploy the app, or null if it can. */
  const problems = new Map<string, Map<string, string | null>>()
  const queues = new Map<string, Promise<void>>()
  const waiting = new Set<string>()
  /**
   * The stacks and apps that the user has changed here, as `CONNECTION NAME`. Only their credentials are copied,
   * because anyone with access to the swarm can name any Git server or registry in a label or a record.
   */
  const changedByUser = new Set<string>()
  let isStarted = false

  function markSecrets(key: string, isChanged: boolean): void {
    const others = (changedSecrets.read() ?? []).filter((each) => each !== key)
    changedSecrets.write(isChanged ? [...others, key] : others)
  }

  const copy = (connectionId: string): Promise<void> =>
    link.call(
      connectionId,
      async (client, remoteId, remote) => {
        const { services, nodes } = await clusters
          .get(connectionId)
          .feed.readSince(performance.now(), work.signal)
        const apps = appsOf(services.values(), nodes.values()).filter(
          ({ autoDeploy, serviceId }) =>
            autoDeploy || isAutomatic(readPreviewSettings(services.get(serviceId)?.labels ?? {})),
        )
        const { rules } = await hostRules.refresh(connectionId)
        const moveDeps = { ...getMoveDeps(), onlyForApps: apps }
        const planned = await planStacks(clusters.connection(connectionId), rules, remote, moveDeps)
        const changed = [...changedByUser].filter((key) => key.startsWith(`${connectionId} `))
        const isChanged = (name: string): boolean => changed.includes(`${connectionId} ${name}`)
        const actions = rules
          .flatMap((rule) => rule.actions)
          .filter((each) => each.kind === 'stack.deployNewest' && isChanged(each.stack))
        const { gitLogins, registryLogins } = await planStacks(
          clusters.connection(connectionId),
          [{ actions }],
          remote,
          {
            ...moveDeps,
            onlyForApps: apps.filter(({ name }) => isChanged(name)),
          },
        )
        for (const key of changed) changedByUser.delete(key)
        const allowed = { ...planned, gitLogins, registryLogins }
        for (const [stack, error] of await moveStacks(allowed, remoteId, remote, moveDeps))
          deps.log('warn', 'A stack could not be copied to the always-on host', { stack, error })
        const byUrl = new Map<string, string | null>()
        for (const {
          name,
          source: { url },
        } of apps) {
          if (isLocalRepository(url)) {
            byUrl.set(url, 'The repository is a folder on this computer.')
            continue
          }
          const key = `${connectionId} ${name}`
          const values = createBuildSecretStore(store.secrets, connectionId).get(name)
          const replace = changedSecrets.read()?.includes(key) === true
          if (Object.keys(values).length > 0)
            await client.alwaysOn.takeBuildSecrets({ connectionId: remoteId, app: name, values, replace })
          if (replace) markSecrets(key, false)
          if (!byUrl.has(url)) byUrl.set(url, await checkRepositoryAccess(url, remote))
        }
        problems.set(
          connectionId,
          new Map(apps.map(({ name, source }) => [name, byUrl.get(source.url) ?? null])),
        )
      },
      { signal: work.signal },
    )

  /** Never rejects. After a failure, this computer deploys the apps until a later attempt succeeds. */
  function supply(connectionId: string): Promise<void> {
    const previous = queues.get(connectionId) ?? Promise.resolve()
    if (waiting.has(connectionId) || link.session === null || link.remoteId(connectionId) === null)
      return previous
    if (clusters.connection(connectionId).readOnly) return previous
    waiting.add(connectionId)
    const next = previous
      .then(() => {
        waiting.delete(connectionId)
        return copy(connectionId)
      })
      .catch((error: unknown) => {
        problems.delete(connectionId)
        if (!work.signal.aborted)
          deps.log('warn', 'Credentials could not be copied to the always-on host', {
            error: errorMessage(error),
          })
      })
    queues.set(connectionId, next)
    return next
  }

  async function supplyAfterDeploys(): Promise<void> {
    for await (const { reset, operations } of getMoveDeps().localClient.actions.watch(undefined, work))
      for (const { connectionId, action, state, supersededBy } of reset ? [] : operations) {
        if (state === 'running' || supersededBy !== undefined || link.remoteId(connectionId) === null)
          continue
        if ('buildSecrets' in action && action.buildSecrets !== undefined)
          markSecrets(`${connectionId} ${action.app}`, true)
        if (action.kind === 'stack.deploy') changedByUser.add(`${connectionId} ${action.stack}`)
        if (
          action.kind === 'app.settings' ||
          action.kind === 'app.previews' ||
          (action.kind === 'app.deploy' && !action.automatic)
        )
          changedByUser.add(`${connectionId} ${action.app}`)
        if (/^(?:app|stack)\./.test(action.kind)) void supply(connectionId)
      }
  }

  return {
    supply,
    /** From now on, supplies the host when it connects and after each deploy from this computer. */
    start(): void {
      if (isStarted) return
      isStarted = true
      const supplied = new Map<string, HostSession>()
      const supplyConnected = (): void => {
        const { session } = link
        if (session === null) return problems.clear()
        for (const { localId } of link.clusters()) {
          if (supplied.get(localId) === session || !isLive(clusters.snapshot(localId))) continue
          supplied.set(localId, session)
          void supply(localId)
        }
      }
      link.onChange(supplyConnected)
      clusters.onChange(supplyConnected)
      supplyConnected()
      // The stream fails only at shutdown.
      supplyAfterDeploys().catch(() => {})
    },
    /** The apps whose auto-deploy this computer leaves to the host. */
    listApps: (connectionId: string): string[] =>
      problems.has(connectionId) && link.status(connectionId).state === 'connected'
        ? [...(problems.get(connectionId) ?? [])].flatMap(([app, problem]) => (problem === null ? app : []))
        : [],
    /** Returns why the host does not deploy the app, or null if it does. */
    async findLocalReason(connectionId: string, app: string): Promise<string | null> {
      if (problems.get(connectionId)?.get(app) !== null) await supply(connectionId)
      const problem = problems.get(connectionId)?.get(app)
      return problem === undefined ? `${link.name} has not confirmed that it can deploy this app.` : problem
    },
  }
}
