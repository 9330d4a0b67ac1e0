// Fakes the repositories, builds and websites of the demo's apps.
import { createHash } from 'node:crypto'
import type {
  App,
  AppBuild,
  AppCommits,
  BuildLine,
  RepositoryCommit,
  RepositoryRefs,
} from '#shared/model/apps/app.ts'
import type { Handlers } from '#shared/contract/index.ts'
import { AppError } from '#shared/errors.ts'
import { getDemoCertificate } from './sites.ts'
import type { Service } from '#shared/model/swarm/service.ts'
import { SIMULATED_BUILD } from '#shared/swarm/demoNode.ts'
import { pause } from '#shared/util/pause.ts'

/** Lists an app's commits, newest first. If auto-deploy is off, the list starts with two undeployed commits. */
function commitsOf({ versions, autoDeploy }: App): RepositoryCommit[] {
  const minute = Math.floor(Date.now() / 60_000) * 60_000
  const minutesAgo = (minutes: number): string => new Date(minute - minutes * 60_000).toISOString()
  const undeployed = [
    { commit: 'b09e3d4a7f15', subject: 'Show what is in stock', by: 'mia', at: minutesAgo(4) },
    { commit: '3fa7c1e0d482', subject: 'Round prices once', by: 'jon', at: minutesAgo(12) },
  ]
  return [...(autoDeploy ? [] : undeployed), ...versions].map(({ commit, subject, by, at }) => ({
    commit: commit.padEnd(40, '0'),
    subject,
    by,
    at,
  }))
}

function demoCommits(app: App): AppCommits {
  const recent = commitsOf(app)
  const readAt = new Date(Math.floor(Date.now() / 60_000) * 60_000).toISOString()
  return { app: app.name, newest: recent[0]?.commit ?? null, recent, readAt, problem: null }
}

const listDemoCommitsAndRefs = (
  app: App,
): { readonly commits: RepositoryCommit[]; readonly refs: RepositoryRefs } => ({
  commits: commitsOf(app),
  refs: { head: 'main', branches: ['main', 'next'], tags: ['v4.12.0', 'v4.11.3'] },
})

const demoBuilds = (apps: readonly App[]): AppBuild[] =>
  apps
    .flatMap(({ name, versions }) =>
      versions.map(({ commit, subject, by, at }) => ({
        app: name,
        commit,
        subject,
        by,
        at,
        state: 'deployed' as const,
        detail: `${name} is running commit ${commit}`,
        seconds: 70 + (parseInt(commit.slice(0, 2), 16) % 60),
        node: 'node1',
        listensOn: null,
      })),
    )
    .toSorted((a, b) => b.at.localeCompare(a.at))
    .map((build, at, all) => ({ ...build, id: all.length - at }))

/** Typical output of a Node.js build. */
const buildLines = [
  SIMULATED_BUILD,
  '[build 1/6] FROM node:24-slim',
  'CACHED',
  '[build 4/6] RUN npm ci',
  'added 612 packages in 17s',
  '[build 6/6] RUN npm run build',
  'vite v8.1.2 building for production...',
  '✓ 214 modules transformed.',
  '[stage-1 3/3] COPY --from=build /app/dist /app',
]

/**
 * Simulates building an image and distributing it to the nodes.
 * @returns the image reference
 */
async function* simulateBuild(
  app: string,
  commit: string,
  signal: AbortSignal,
): AsyncGenerator<{ readonly detail: string; readonly log: string[] }, string> {
  for (const text of buildLines) {
    yield { detail: text, log: [text] }
    await pause(600, signal)
    signal.throwIfAborted()
  }
  const digest = createHash('sha256').update(`${app} ${commit}`).digest('hex')
  return `registry.example.com/${app}:${commit}@sha256:${digest}`
}

function demoLog({ app, commit, seconds }: AppBuild): BuildLine[] {
  const lines = [
    ...buildLines,
    `Build ${app} on node1: Built commit ${commit}`,
    'Copy the image to 5 nodes: 5 of 5 nodes have it',
    `Update ${app}: ${app} is running commit ${commit}`,
  ]
  return lines.map((text, at) => ({ at: Math.round((seconds * 10 * at) / lines.length) / 10, text }))
}

interface DemoSite {
  readonly url: string
  readonly service: Service
  readonly proxy: Service | undefined
}

/** The demo's domains do not exist, so each response is derived from the simulated tasks. */
export function probeDemoSite({ url, service, proxy }: DemoSite, address: string) {
  if (proxy?.running === 0) return { kind: 'refused', address } as const
  return {
    kind: 'answer',
    address,
    code: service.running > 0 ? 200 : 503,
    responseMs: 20 + url.length,
    isPlain404: false,
    certificate: url.startsWith('https:') ? getDemoCertificate(new URL(url).hostname) : null,
  } as const
}

type FakedMethod = 'commits' | 'lookUp' | 'offers' | 'builds' | 'buildLog' | 'dns'

/** @param addresses returns the node addresses that the demo's domains resolve to */
export function demoApps(
  list: Handlers['apps']['list'],
  addresses: (connectionId: string) => string[],
): Pick<Handlers['apps'], FakedMethod> {
  const findApp = async (...[{ connectionId, app }, context]: Parameters<Handlers['apps']['lookUp']>) => {
    const found = (await list({ connectionId }, context)).find(({ name }) => name === app)
    if (found === undefined) throw new AppError('engine.notFound', `There is no app ${app}.`)
    return found
  }
  return {
    commits: async (request, context) => (await list(request, context)).map(demoCommits),
    lookUp: async (request, context) => demoCommits(await findApp(request, context)),
    offers: async (request, context) => listDemoCommitsAndRefs(await findApp(request, context)),
    builds: async ({ connectionId, app }, context) =>
      demoBuilds(await list({ connectionId }, context)).filter(
        (each) => app === undefined || each.app === app,
      ),
    buildLog: async ({ connectionId, build }, context) => {
      const found = demoBuilds(await list({ connectionId }, context)).find(({ id }) => id === build)
      if (found === undefined)
        throw new AppError('engine.notFound', 'The log of this build is no longer available.')
      return demoLog(found)
    },
    dns: async ({ connectionId }) => ({ addresses: addresses(connectionId) }),
  }
}

export const rejectRepositoryChange = (): Promise<never> =>
  Promise.reject(
    new AppError('input.invalid', 'Repositories cannot be changed in the demo.', { field: 'saveDockerfile' }),
  )

interface VersionToBuild {
  readonly action: { readonly app: string; readonly commit: string }
  readonly builder: { readonly node: { readonly hostname: string } }
}

/** A fake builder that returns simulated build steps and their result. */
export async function buildDemoVersion({ action: { app, commit }, builder }: VersionToBuild) {
  let image = ''
  const short = commit.slice(0, 12)
  return {
    steps: [
      {
        title: `Build ${app} on ${builder.node.hostname}`,
        async *run(_: unknown, signal: AbortSignal) {
          image = yield* simulateBuild(app, short, signal)
          return { state: 'done' as const, detail: `Built commit ${short}` }
        },
      },
    ],
    built: () => ({ image, capabilities: { hasShell: false, hasCheck: false }, shipped: null }),
  }
}
