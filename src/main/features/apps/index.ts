// Apps built from Git, with their previews and automatic deploys.
import { buildDemoVersion, demoApps, keepRepository } from '../../../demo/apps.ts'
import { isAutomatic, previewSettingsIn } from '../../../shared/apps/appPreviews.ts'
import { appsOf, isApp, nextIn, recordIn } from '../../../shared/apps/appRecord.ts'
import type { Handlers } from '../../../shared/contract/index.ts'
import type { Service } from '../../../shared/model/service.ts'
import { isInSwarmRegistry } from '../../../shared/apps/swarmRegistry.ts'
import type { RunAction } from '../../core/actions/accepted.ts'
import type { ActionTools, GetTools } from '../../core/actions/tools.ts'
import type { BuildContext, Held } from '../images/index.ts'
import type { Core } from '../../core/core.ts'
import { newestCommit, newestCommits, type GitDeps } from '../../core/git/cloneGit.ts'
import { appBook } from '../../core/store/appBook.ts'
import type { Lease } from '../../core/store/lease.ts'
import { bindTools } from '../../core/actions/define.ts'
import { lateBinding } from '../../core/lateBinding.ts'
import type { StackActionTools } from '../stacks/index.ts'
import { buildVersion } from './buildVersion.ts'
import { keptBuildSecrets } from './buildSecrets.ts'
import { checkSite } from './checkSite.ts'
import { deployNewest } from './deployNewest.ts'
import { errorLines } from './errorLines.ts'
import { appsHandlers } from './handlers.ts'
import { openPreviews } from './previews/index.ts'
import { registryLogin } from './registry/useRegistry.ts'
import { saveDockerfile } from './saveDockerfile.ts'
import { CertificateWatch } from './tendCertificates.ts'
import { tendImages } from './tendImages.ts'
import { inTurns, tendVersions } from './tendVersions.ts'
import { CommitWatch, type CommitWatchParts, type WatchedApp } from './watchCommits.ts'
import { openWebhooks } from './webhooks/index.ts'
import type { AppTools } from './tools.ts'
import { appActions } from './actions.ts'

export { attached, attachmentsOf, detached } from './appNetworks.ts'
export {
  labelsOf,
  replacing,
  secretsOf,
  variablesOf,
  withContainer,
  withEnv,
  withSecrets,
} from './appSpec.ts'
export { besideIn, findService, twoRun } from './beside.ts'
export { healthCheckOf, paceOf } from './healthCheck.ts'
export { imageMeans } from './imageMeans.ts'
export { lastWords } from './linesOf.ts'
export { recordCutOff } from './recordBuild.ts'
export { specAfter, type AppAction } from './specAfter.ts'
export type { FollowedBranch } from './watchCommits.ts'
export type { ReceiveWebhook } from './webhooks/index.ts'

interface AppsFeatureDeps {
  readonly git: GitDeps
  /** Credentials for external registries. */
  readonly logins: ActionTools['logins']
  readonly stacks: StackActionTools['stacks']
  readonly contexts: Held<BuildContext>
  readonly run: RunAction
  readonly followed: CommitWatchParts['followed']
  /** Whether an operation on the named service is in progress. */
  readonly isChanging: (connectionId: string, name: string) => boolean
  readonly previewTools: GetTools
}

const patienceMs = 60_000

/** Snapshots are immutable, so their labels are parsed once. */
const unattendedCounts = new WeakMap<ReadonlyMap<string, Service>, number>()

const isUnattended = ({ labels }: Service): boolean =>
  isApp(labels)
    ? recordIn(labels)?.autoDeploy === true || isAutomatic(previewSettingsIn(labels))
    : nextIn(labels) !== null

export function createAppsFeature(
  core: Core,
  { git, logins, stacks, contexts, run: runAction, followed, isChanging, previewTools }: AppsFeatureDeps,
) {
  const { deps, store, clusters, nodeLinks, self } = core
  const { log } = deps
  const book = appBook(store.database)
  const run = (...of: [connectionId: string, wish: Parameters<RunAction>[1]]) => runAction(...of, self)
  const connected = (): WatchedApp[] =>
    clusters.all().flatMap(({ id, readOnly }) => {
      const state = clusters.picture(id)
      if (!state?.synced || state.link.state !== 'connected') return []
      return appsOf(state.services.values(), state.nodes.values()).flatMap((app) => {
        const service = state.services.get(app.serviceId)
        if (service === undefined) return []
        const beside = state.services.get(app.next?.serviceId ?? '')
        if (beside !== undefined && clusters.completePicture(id) === null) return []
        const tasksOf = (id: string) => [...state.tasks.values()].filter(({ serviceId }) => serviceId === id)
        const next = beside === undefined ? undefined : { health: beside.health, tasks: tasksOf(beside.id) }
        return [{ connectionId: id, app, service, next, readOnly, isChanging: isChanging(id, app.name) }]
      })
    })
  const previews = openPreviews(core, { git, contexts, book, run, isChanging })
  const lateWatch = lateBinding<CommitWatch>('commitWatch')
  const webhooks = openWebhooks(core, {
    followed: () => lateWatch.get().repositories(),
    onPush: () => lateWatch.get().hurry(),
  })
  const watch = new CommitWatch({
    book,
    // The demo's repositories do not exist, so they cannot be polled.
    apps: () => connected().filter(({ connectionId }) => !clusters.connection(connectionId).demo),
    newest: ({ source }, signal) => newestCommit(source, git, signal),
    recent: ({ source }, signal) => newestCommits(source, git, signal),
    deploy: (connectionId, app, signal) =>
      deployNewest(app, { git, contexts, run: (wish) => run(connectionId, wish) }, signal),
    followed: () => [...previews.followed(), ...followed()],
    pushedAt: webhooks.pushedAt,
    log,
  })
  lateWatch.set(watch)
  const real = appsHandlers({ clusters, nodeLinks, contexts, git, book, watch, secrets: store.secrets })
  const demo = demoApps(real.list, (id) =>
    [...(clusters.picture(id)?.nodes.values() ?? [])].map(({ address }) => address),
  )
  const of = ({ connectionId }: { readonly connectionId: string }) =>
    clusters.connection(connectionId).demo ? demo : real
  return {
    book,
    receiveWebhook: webhooks.receive,
    /** Apps that deploy new commits or previews automatically, and canaries that are being watched. */
    countUnattended: (connectionId: string): number => {
      const services = clusters.picture(connectionId)?.services
      if (services === undefined || clusters.connection(connectionId).readOnly) return 0
      const count = unattendedCounts.get(services) ?? [...services.values()].filter(isUnattended).length
      unattendedCounts.set(services, count)
      return count
    },
    actions: bindTools(appActions, (tools): AppTools => {
      const { id } = tools.connection
      const isDemo = clusters.connection(id).demo
      return {
        ...tools,
        ...previews.tools(id),
        stacks,
        context: (contextId) => contexts.get(contextId),
        appBook: book,
        buildVersion: isDemo ? buildDemoVersion : buildVersion,
        buildSecrets: keptBuildSecrets(store.secrets, id),
        saveDockerfile: isDemo ? keepRepository : (file, signal) => saveDockerfile(file, git, signal),
      }
    }),
    tools: ({ id, name }: ActionTools['connection']) => ({
      logins: (image: string) =>
        isInSwarmRegistry(image)
          ? registryLogin(previewTools({ id, name }), AbortSignal.timeout(2 * patienceMs))
          : logins(image),
    }),
    handlers: {
      previews: previews.handlers,
      webhooks: webhooks.handlers,
      apps: {
        ...real,
        commits: (ask, context) => of(ask).commits(ask, context),
        lookUp: (ask, context) => of(ask).lookUp(ask, context),
        offers: (ask, context) => of(ask).offers(ask, context),
        builds: (ask, context) => of(ask).builds(ask, context),
        buildLog: (ask, context) => of(ask).buildLog(ask, context),
        ask: (ask, context) => of(ask).ask(ask, context),
        dns: (ask, context) => of(ask).dns(ask, context),
      } satisfies Handlers['apps'],
    },
    background: (lease: Lease) => {
      const isOurs = (): boolean => lease.held
      const certificates = new CertificateWatch({
        visit: async (id, app, domain) => {
          const engine = (signal: AbortSignal) => clusters.engine(id, signal)
          const host = (node: string, signal: AbortSignal) => nodeLinks.hostUnlessRefused(id, node, signal)
          const limit = AbortSignal.timeout(patienceMs)
          return checkSite(app, domain, await clusters.get(id).feed.synced(limit), { engine, host }, limit)
        },
        run,
      })
      const withApps = () => {
        const ids = new Set(connected().map(({ connectionId }) => connectionId))
        return [...ids].map((id) => clusters.connection(id)).filter(({ demo }) => !demo)
      }
      const stops = [
        watch.start(isOurs),
        inTurns({ isOurs, log, every: 60_000, all: connected }, (app) => certificates.tend(app)),
        inTurns({ isOurs, log, every: 3 * 60_000, all: withApps }, (connection, signal) => {
          const engine = (until: AbortSignal) => clusters.engine(connection.id, until)
          const { readOnly } = connection
          return tendImages({ readOnly, tools: previewTools(connection), engine }, log, signal)
        }),
        tendVersions(
          {
            apps: connected,
            errors: (id, service) =>
              errorLines((signal) => clusters.engine(id, signal), service, AbortSignal.timeout(patienceMs)),
            run,
            log,
          },
          isOurs,
        ),
      ]
      return () => stops.forEach((stop) => stop())
    },
  }
}
