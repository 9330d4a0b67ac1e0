// Handlers that inspect repositories and list a cluster's apps, commits and builds.
import { lookup } from 'node:dns/promises'
import type { Handlers } from '../../../shared/contract/index.ts'
import { appsOf } from '../../../shared/apps/appRecord.ts'
import { AppError } from '../../../shared/errors.ts'
import type { App } from '../../../shared/model/app.ts'
import { checkSite } from './checkSite.ts'
import { lookAtSource, planOf } from './lookAtSource.ts'
import { errorLines } from './errorLines.ts'
import type { CommitWatch } from './watchCommits.ts'
import type { NodeLinks } from '../../core/nodeLinks/nodeLinks.ts'
import type { BuildContext, Held } from '../images/index.ts'
import type { Clusters } from '../../core/state/clusters.ts'
import { refsOf, type GitDeps } from '../../core/git/cloneGit.ts'
import { gitServerOf } from '../../core/git/gitAddress.ts'
import type { AppBook } from '../../core/store/appBook.ts'
import { owners, type Secrets } from '../../core/store/secrets.ts'

export interface AppsParts {
  readonly clusters: Clusters
  readonly nodeLinks: Pick<NodeLinks, 'hostUnlessRefused'>
  readonly contexts: Held<BuildContext>
  readonly git: GitDeps
  readonly book: AppBook
  readonly watch: CommitWatch
  readonly secrets: Pick<Secrets, 'family' | 'forgetAll' | 'keep' | 'one' | 'persistent'>
}

export function appsHandlers({
  clusters,
  nodeLinks,
  contexts,
  git,
  book,
  watch,
  secrets,
}: AppsParts): Handlers['apps'] {
  const list = async (connectionId: string, signal: AbortSignal): Promise<App[]> => {
    const { services, nodes } = await clusters.get(connectionId).feed.synced(signal)
    return appsOf(services.values(), nodes.values())
  }
  const one = async (connectionId: string, name: string, signal: AbortSignal): Promise<App> => {
    const found = (await list(connectionId, signal)).find((each) => each.name === name)
    if (found === undefined) throw new AppError('engine.notFound', `There is no app ${name}.`)
    return found
  }
  return {
    list: ({ connectionId }, { signal }) => list(connectionId, signal),
    commits: async ({ connectionId }) => book.commits(connectionId),
    lookUp: async ({ connectionId, app }, { signal }) =>
      watch.look(connectionId, await one(connectionId, app, signal), signal),
    offers: async ({ connectionId, app: name }, { signal }) => {
      const app = await one(connectionId, name, signal)
      const [commits, refs] = await Promise.all([
        watch.list(connectionId, app, signal),
        refsOf(app.source.url, git, signal),
      ])
      return { commits, refs }
    },
    builds: async ({ connectionId, app }) => book.builds(connectionId, app),
    buildLog: async ({ connectionId, build }) => {
      const log = book.log(connectionId, build)
      if (log === null) throw new AppError('engine.notFound', 'This build’s log is no longer available.')
      return log
    },
    errors: async ({ connectionId, app: name }, { signal }) => {
      const { serviceId, next } = await one(connectionId, name, signal)
      const engine = (until: AbortSignal) => clusters.engine(connectionId, until)
      const [present, coming] = await Promise.all([
        errorLines(engine, serviceId, signal),
        next === null ? null : errorLines(engine, next.serviceId, signal),
      ])
      return { present, next: coming }
    },
    ask: async ({ connectionId, app: name, domain }, { signal }) => {
      const app = await one(connectionId, name, signal)
      const state = await clusters.get(connectionId).feed.synced(signal)
      const tools = {
        engine: (until: AbortSignal) => clusters.engine(connectionId, until),
        host: (nodeId: string, until: AbortSignal) =>
          nodeLinks.hostUnlessRefused(connectionId, nodeId, until),
      }
      return checkSite(app, domain, state, tools, signal)
    },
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
      await secrets.keep(owners.gitServer(server), 0, `${username}:${token}`)
      return { server, persistent: secrets.persistent }
    },
    logins: async () =>
      secrets.family(owners.gitServer('')).map((owner) => ({
        server: owner.slice(owners.gitServer('').length),
        username: secrets.one(owner)?.split(':')[0] ?? '',
      })),
    forgetLogin: async ({ server }) => secrets.forgetAll(owners.gitServer(server)),
    refs: ({ url }, { signal }) => refsOf(url, git, signal),
    look: async ({ url, ref, path, ...wishes }, { signal }) => {
      const { context, ...found } = await lookAtSource({ url, ref, path }, wishes, git, signal)
      const { files, bytes } = context
      return { ...found, context: contexts.keep(context), files, bytes }
    },
    plan: ({ context, ...wishes }) => planOf(contexts.get(context), wishes),
  }
}
