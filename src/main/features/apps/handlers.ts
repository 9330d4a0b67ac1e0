// Handlers that inspect repositories and list a cluster's apps, commits and builds.
import { lookup } from 'node:dns/promises'
import type { Handlers } from '#shared/contract/index.ts'
import { appsOf } from '#shared/apps/appStateLabels.ts'
import { AppError } from '#shared/errors.ts'
import type { App } from '#shared/model/apps/app.ts'
import type { CheckApp } from '../siteChecks/index.ts'
import { composeNames } from './build/detectApp.ts'
import { inspectSource, detectAppInContext, folderOf } from './build/inspectSource.ts'
import { countErrorLines } from './canary/countErrorLines.ts'
import type { CommitWatch } from './autoDeploy/watchCommits.ts'
import type { BuildContext, ExpiringStore } from '../images/index.ts'
import type { Clusters } from '#core/state/clusters.ts'
import { listRefs } from '#core/git/queryGit.ts'
import type { GitDeps } from '#core/git/runGit.ts'
import { gitServerOf } from '#core/git/gitAddress.ts'
import type { AppStore } from '#core/store/appStore.ts'
import { owners, type Secrets } from '#core/store/secrets.ts'

export interface AppsDeps {
  readonly clusters: Clusters
  readonly checkApp: CheckApp
  readonly contexts: ExpiringStore<BuildContext>
  readonly git: GitDeps
  readonly gitFor: (connectionId: string) => GitDeps
  readonly store: AppStore
  readonly watch: CommitWatch
  readonly secrets: Pick<Secrets, 'listOwners' | 'forgetAll' | 'save' | 'get' | 'persistent'>
}

export function appsHandlers({
  clusters,
  checkApp,
  contexts,
  git,
  gitFor,
  store,
  watch,
  secrets,
}: AppsDeps): Handlers['apps'] {
  const list = async (connectionId: string, signal: AbortSignal): Promise<App[]> => {
    const { services, nodes, tasks } = await clusters.get(connectionId).feed.synced(signal)
    return appsOf(services.values(), nodes.values(), (id) =>
      [...tasks.values()].filter(({ serviceId }) => serviceId === id),
    )
  }
  const getApp = async (connectionId: string, name: string, signal: AbortSignal): Promise<App> => {
    const found = (await list(connectionId, signal)).find((each) => each.name === name)
    if (found === undefined) throw new AppError('engine.notFound', `There is no app named ${name}.`)
    return found
  }
  return {
    list: ({ connectionId }, { signal }) => list(connectionId, signal),
    commits: async ({ connectionId }) => store.commits(connectionId),
    lookUp: async ({ connectionId, app }, { signal }) =>
      watch.check(connectionId, await getApp(connectionId, app, signal), signal),
    offers: async ({ connectionId, app: name }, { signal }) => {
      const app = await getApp(connectionId, name, signal)
      const [commits, refs] = await Promise.all([
        watch.list(connectionId, app, signal),
        listRefs(app.source.url, gitFor(connectionId), signal),
      ])
      return { commits, refs }
    },
    builds: async ({ connectionId, app }) => store.builds(connectionId, app),
    buildLog: async ({ connectionId, build }) => {
      const log = store.log(connectionId, build)
      if (log === null) throw new AppError('engine.notFound', 'This build’s log is no longer available.')
      return log
    },
    errors: async ({ connectionId, app: name }, { signal }) => {
      const { serviceId, next } = await getApp(connectionId, name, signal)
      const engine = (requestSignal: AbortSignal) => clusters.engine(connectionId, requestSignal)
      const [present, canary] = await Promise.all([
        countErrorLines(engine, serviceId, signal),
        next === null ? null : countErrorLines(engine, next.serviceId, signal),
      ])
      return { present, next: canary }
    },
    ask: async ({ connectionId, app, domain }, { signal }) =>
      checkApp(connectionId, await getApp(connectionId, app, signal), domain, signal),
    dns: async ({ domain }) => {
      const found = await lookup(domain, { all: true }).catch(() => [])
      return { addresses: found.map(({ address }) => address) }
    },
    saveLogin: async ({ url, username, token }) => {
      const server = gitServerOf(url)
      if (server === null)
        throw new AppError('input.invalid', 'A username and token can only be used with https:// URLs.', {
          field: 'url',
        })
      await secrets.save(owners.gitServer(server), 0, `${username}:${token}`)
      return { server, persistent: secrets.persistent }
    },
    logins: async () =>
      secrets.listOwners(owners.gitServer('')).map((owner) => ({
        server: owner.slice(owners.gitServer('').length),
        username: secrets.get(owner)?.split(':')[0] ?? '',
      })),
    forgetLogin: async ({ server }) => secrets.forgetAll(owners.gitServer(server)),
    refs: ({ url }, { signal }) => listRefs(url, git, signal),
    look: async ({ url, ref, path, ...overrides }, { signal }) => {
      const { context, ...found } = await inspectSource({ url, ref, path }, overrides, git, signal)
      const { files, bytes } = context
      const compose = composeNames.find((name) => folderOf(context).paths.has(name))
      return { ...found, context: contexts.add(context), files, bytes, compose }
    },
    plan: ({ context, ...overrides }) => detectAppInContext(contexts.get(context), overrides),
  }
}
