// An app's entire state is stored in the labels of its service.
import { z } from 'zod'
import { readAppAddress } from './appAddress.ts'
import { readPreviewMark } from './appPreviews.ts'
import { parseJsonLabel } from '../swarm/jsonLabel.ts'
import {
  appSource,
  appType,
  appVersion,
  type App,
  type AppCommits,
  type AppVersion,
  type RepositoryCommit,
} from '../model/apps/app.ts'
import type { SwarmNode } from '../model/swarm/node.ts'
import type { Service } from '../model/swarm/service.ts'
import type { Task } from '../model/swarm/task.ts'
import { publishedPortUrl } from '../network/publishedPortUrl.ts'
import { listRunningImages } from '../swarm/runningImages.ts'
import { isDatabasePort } from '../databases/databasePorts.ts'

export const APP_LABEL = 'swarmdeck.app'
const appRecordSchema = z.object({
  source: appSource,
  type: appType,
  port: z.number().int(),
  versions: z.array(appVersion),
  /**
   * Set only if the user edited the Dockerfile. Otherwise, Swarmdeck detects or generates a Dockerfile for
   * each version.
   */
  dockerfile: z.string().optional(),
  /** If true, any running Swarmdeck instance may deploy new commits automatically. */
  autoDeploy: z.boolean().default(false),
  /** A commit that auto-deploy skips, because the user deliberately deployed an older or different commit. */
  skipped: z.string().optional(),
  /**
   * A command, such as a database migration, that runs once with each new image before the rollout. Empty for
   * none.
   */
  before: z.string().default(''),
  /**
   * If true, each new version starts as a canary. Traefik sends the canary no traffic until the user switches
   * to it.
   */
  blueGreen: z.boolean().default(false),
  /**
   * `buildOn` is the ID of the node that the user selected for builds. `builtOn` is the ID of the node that ran
   * the last build and has the build cache. Either may be empty.
   */
  buildOn: z.string().default(''),
  builtOn: z.string().default(''),
  /** The registry for the app's images. If empty, the images are copied directly to the nodes. */
  registry: z.string().default(''),
  /**
   * An HTTP path, a command, or the word `port` to check that the app's port is open. An empty string
   * disables the health check. If omitted, Swarmdeck chooses a check that suits the image.
   */
  healthCheck: z.string().optional(),
  /**
   * The names of the build secrets. The values are not in the label, so each Swarmdeck instance that deploys
   * the app must store them itself.
   */
  buildSecrets: z.array(z.string()).default([]),
  /** The Dockerfile stage to build. Default: the last stage. */
  target: z.string().optional(),
  /** The variables that the build reads. `unbuilt` lists any that have changed since the last build. */
  buildVariables: z.array(z.string()).optional(),
  unbuilt: z.array(z.string()).optional(),
  /** Host name of the node that has the app's volumes. Empty if the app can run on any node. */
  pinnedTo: z.string().default(''),
})
export type AppRecord = z.infer<typeof appRecordSchema>

export const isApp = (labels: Readonly<Record<string, string>>): boolean => labels[APP_LABEL] !== undefined

export const readAppRecord = (labels: Readonly<Record<string, string>>): AppRecord | null =>
  parseJsonLabel(appRecordSchema, labels[APP_LABEL])

export const toAppRecordLabel = (app: z.input<typeof appRecordSchema>): Record<string, string> => ({
  [APP_LABEL]: JSON.stringify(app),
})

/** The number of versions available for rollback. Older images may be pruned. */
const MAX_VERSIONS = 5
export const withVersion = (versions: readonly AppVersion[], newest: AppVersion): AppVersion[] =>
  [newest, ...versions.filter(({ image }) => image !== newest.image)].slice(0, MAX_VERSIONS)

const claimKey = 'swarmdeck.app.claim'
const claimSchema = z.object({ commit: z.string(), by: z.string(), at: z.iso.datetime() })
/**
 * Records the commit of the last deploy and who started it. Auto-deploy skips the recorded commit, so several
 * Swarmdeck instances that watch the same repository do not deploy it twice. The record remains even if the
 * deploy fails or is interrupted.
 */
export type DeployClaim = z.infer<typeof claimSchema>
export const readDeployClaim = (labels: Readonly<Record<string, string>>): DeployClaim | null =>
  parseJsonLabel(claimSchema, labels[claimKey])
export const claimLabel = (by: DeployClaim): Record<string, string> => ({ [claimKey]: JSON.stringify(by) })

const canaryKey = 'swarmdeck.app.next'
const canarySchema = z.object({
  app: z.string(),
  version: appVersion,
  /** When the current traffic share was set. */
  since: z.iso.datetime(),
  /** Whether the canary's share of traffic increases automatically. */
  grows: z.boolean().default(false),
  /**
   * The current version's baseline: error lines logged per minute before the canary received traffic. Null if
   * unknown.
   */
  errorsBefore: z.number().nullable().default(null),
  /** Why traffic was automatically moved back to the current version. Empty if that has not happened. */
  wentBack: z.string().default(''),
})
/** The state of a canary release, stored in a label on the canary service. */
export type CanaryRecord = z.infer<typeof canarySchema>
export const readCanaryRecord = (labels: Readonly<Record<string, string>>): CanaryRecord | null =>
  parseJsonLabel(canarySchema, labels[canaryKey])
export const toCanaryLabel = (record: CanaryRecord): Record<string, string> => ({
  [canaryKey]: JSON.stringify(record),
})

/** The canary's share of traffic at each step, in percent. In an automatic rollout, a step lasts `SHARE_STEP_MS`. */
export const shareSteps: readonly number[] = [10, 25, 50, 100]
export const SHARE_STEP_MS = 10 * 60_000
export const nextShare = (percent: number): number => shareSteps.find((step) => step > percent) ?? 100

/**
 * The label that sets a task's weight. Traefik uses the weights to split requests between the tasks of the
 * app and the tasks of its canary.
 */
export const weightKey = (app: string): string => `traefik.http.services.${app}.loadbalancer.server.weight`
const weightOf = (app: string, { labels, desired }: Pick<Service, 'labels' | 'desired'>): number =>
  Number(labels[weightKey(app)] ?? 1) * Math.max(1, desired)

/** Returns the per-task Traefik weights that send `percent` of all requests to the canary. */
export function weightsFor(
  percent: number,
  { present: current, next: canaryTasks }: { readonly present: number; readonly next: number },
): { readonly present: number; readonly next: number } {
  const weights = [(100 - percent) * Math.max(1, canaryTasks), percent * Math.max(1, current)] as const
  const common = gcd(...weights)
  return { present: weights[0] / common, next: weights[1] / common }
}
const gcd = (a: number, b: number): number => (b === 0 ? a : gcd(b, a % b))

/**
 * Returns the repository's latest commit, or null if it matches the running version or the latest build. If a
 * force push resets the branch to an older commit, that commit counts as new, even if it was built before.
 */
export function newCommitOf(
  { versions, current }: Pick<App, 'versions' | 'current'>,
  { newest }: Pick<AppCommits, 'newest'>,
): string | null {
  const latest = versions.filter(({ image }, index) => index === 0 || image === current)
  return newest === null || latest.some(({ commit }) => newest.startsWith(commit)) ? null : newest
}

/** The commits that are not deployed yet, newest first; empty if they are not known. */
export function pendingCommits(
  app: Pick<App, 'versions' | 'current'>,
  { recent }: Pick<AppCommits, 'recent'>,
): RepositoryCommit[] {
  if (newCommitOf(app, { newest: recent[0]?.commit ?? null }) === null) return []
  const deployed = recent.findIndex(({ commit }) =>
    app.versions.some((each) => commit.startsWith(each.commit)),
  )
  return deployed === -1 ? recent : recent.slice(0, Math.max(deployed, 1))
}

/** @param getTasks needed for the running images during an update, and for the URL of a port in host mode */
export function appsOf(
  serviceList: Iterable<Service>,
  nodes: Iterable<SwarmNode>,
  getTasks?: (serviceId: string) => readonly Task[] | undefined,
): App[] {
  const services = [...serviceList]
  const canaries = new Map(
    services.flatMap((service): [string, { service: Service; record: CanaryRecord }][] => {
      const record = readCanaryRecord(service.labels)
      return record === null ? [] : [[record.app, { service, record }]]
    }),
  )
  const canaryOf = (current: Service): App['next'] => {
    const canary = canaries.get(current.name)
    if (canary === undefined) return null
    const { service, record } = canary
    const [currentWeight, canaryWeight] = [weightOf(current.name, current), weightOf(current.name, service)]
    return {
      serviceId: service.id,
      version: record.version,
      since: record.since,
      grows: record.grows,
      errorsBefore: record.errorsBefore,
      wentBack: record.wentBack,
      percent:
        currentWeight + canaryWeight === 0
          ? 0
          : Math.round((100 * canaryWeight) / (currentWeight + canaryWeight)),
      running: service.running,
      desired: service.desired,
    }
  }
  const allNodes = [...nodes]
  return services
    .flatMap((service): App[] => {
      const appRecord = readAppRecord(service.labels)
      if (appRecord === null) return []
      const { id, name, image, labels, ports, running, desired } = service
      const route = readAppAddress(name, labels)
      const isSecure = labels[`traefik.http.routers.${name}.tls`] === 'true'
      const port = ports.find(({ target }) => !isDatabasePort({ image: '', labels }, target))
      const tasks = getTasks?.(id)
      const runsOn =
        tasks && port?.mode === 'host'
          ? new Set(tasks.flatMap(({ phase, nodeId }) => (phase === 'running' && nodeId) || []))
          : undefined
      const url =
        route !== null
          ? `${isSecure ? 'https' : 'http'}://${route.domains[0]}${route.path}`
          : port === undefined
            ? null
            : (publishedPortUrl(port, allNodes, runsOn)?.url ?? null)
      const preview = readPreviewMark(labels)
      const live = { serviceId: id, current: image, url, running, desired, next: canaryOf(service) }
      const runningImages = listRunningImages(service, tasks)
      return [{ ...appRecord, ...live, runningImages, name, ...(preview && { preview }) }]
    })
    .sort((a, b) => a.name.localeCompare(b.name))
}
