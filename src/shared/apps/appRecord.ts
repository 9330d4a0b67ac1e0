// Everything that is known of an app stands in the labels of its service. Pure.
import { z } from 'zod'
import { addressIn } from './appAddress.ts'
import { markIn } from './appPreviews.ts'
import { jsonLabel } from '../swarm/jsonLabel.ts'
import {
  appSource,
  appType,
  appVersion,
  type App,
  type AppCommits,
  type AppVersion,
  type RepositoryCommit,
} from '../model/app.ts'
import type { SwarmNode } from '../model/node.ts'
import type { Service } from '../model/service.ts'
import { portAddress } from '../network/portAddress.ts'

const key = 'swarmdeck.app'
const parts = z.object({
  source: appSource,
  type: appType,
  port: z.number().int(),
  versions: z.array(appVersion),
  /** Where it was edited; else each version has its own. */
  dockerfile: z.string().optional(),
  /** New commits are deployed by whichever Swarmdeck runs. */
  autoDeploy: z.boolean().default(false),
  /** The newest commit when somebody chose another one: it is not deployed by itself. */
  skipped: z.string().optional(),
  /** Run once with each new version's image before it takes over, as a migration; empty: none. */
  before: z.string().default(''),
  /** A new version starts beside the present one and gets requests when somebody says so, as far as Traefik routes them. */
  blueGreen: z.boolean().default(false),
  /** Ids of the node that was chosen to build, and of the one that built last, which has the cache; empty: none. */
  buildOn: z.string().default(''),
  builtOn: z.string().default(''),
  /** Where its images are pushed; empty: they reach the nodes over their links. */
  registry: z.string().default(''),
  /** A path, a command or `port`; empty: none. Left out: what the image allows. */
  healthCheck: z.string().optional(),
  /** Names of what its build reads as secrets. Who deploys has to know them. */
  buildSecrets: z.array(z.string()).default([]),
  /** The stage of the Dockerfile that is built; left out: the last one. */
  target: z.string().optional(),
  /** Names of variables that its build reads, and those of them that were changed since. */
  buildVariables: z.array(z.string()).optional(),
  unbuilt: z.array(z.string()).optional(),
  /** Host name of the only node that it runs on because its volumes are there; empty: it runs anywhere. */
  pinnedTo: z.string().default(''),
})
export type AppRecord = z.infer<typeof parts>

/** The labels of nodes that have an image of an app begin so. */
export const imageLabels = 'swarmdeck.app.'

export const isApp = (labels: Readonly<Record<string, string>>): boolean => labels[key] !== undefined

export const recordIn = (labels: Readonly<Record<string, string>>): AppRecord | null =>
  jsonLabel(parts, labels[key])

export const recordLabel = (app: z.input<typeof parts>): Record<string, string> => ({
  [key]: JSON.stringify(app),
})

/** So many versions can be switched to; the images of older ones may go. */
const keptVersions = 5
export const withVersion = (versions: readonly AppVersion[], newest: AppVersion): AppVersion[] =>
  [newest, ...versions.filter(({ image }) => image !== newest.image)].slice(0, keptVersions)

const claimKey = 'swarmdeck.app.claim'
const claim = z.object({ commit: z.string(), by: z.string(), at: z.iso.datetime() })
/**
 * Who last began to deploy, and which commit. It stays when that fails or is cut off: a commit is deployed by itself only once,
 * whoever watches the repository.
 */
export type DeployClaim = z.infer<typeof claim>
export const claimIn = (labels: Readonly<Record<string, string>>): DeployClaim | null =>
  jsonLabel(claim, labels[claimKey])
export const claimLabel = (by: DeployClaim): Record<string, string> => ({ [claimKey]: JSON.stringify(by) })

const nextKey = 'swarmdeck.app.next'
const next = z.object({
  app: z.string(),
  version: appVersion,
  /** Since when it has its share of requests. */
  since: z.iso.datetime(),
  /** It gets more by itself, step by step. */
  grows: z.boolean().default(false),
  /** Error lines a minute of the present version before the new one got requests; null where they are not known. */
  errorsBefore: z.number().nullable().default(null),
  /** Why it lost its requests by itself; empty: it did not. */
  wentBack: z.string().default(''),
})
/** Of the service that runs an app's next version beside the present one. */
export type NextRecord = z.infer<typeof next>
export const nextIn = (labels: Readonly<Record<string, string>>): NextRecord | null =>
  jsonLabel(next, labels[nextKey])
export const nextLabel = (record: NextRecord): Record<string, string> => ({
  [nextKey]: JSON.stringify(record),
})

/** Percent of all requests; where the share grows by itself, each for so long (milliseconds). */
export const shareSteps: readonly number[] = [10, 25, 50, 100]
export const shareStepMs = 10 * 60_000
export const nextShare = (percent: number): number => shareSteps.find((step) => step > percent) ?? 100

/** Traefik takes tasks of both services for servers of one, each by its own weight. */
export const weightKey = (app: string): string => `traefik.http.services.${app}.loadbalancer.server.weight`
const weightOf = (app: string, { labels, desired }: Pick<Service, 'labels' | 'desired'>): number =>
  Number(labels[weightKey(app)] ?? 1) * Math.max(1, desired)

/** The weights of one task each, so that the next version gets `percent` of all requests. */
export function weightsFor(
  percent: number,
  { present, next: coming }: { readonly present: number; readonly next: number },
): { readonly present: number; readonly next: number } {
  const weights = [(100 - percent) * Math.max(1, coming), percent * Math.max(1, present)] as const
  const common = divisor(...weights)
  return { present: weights[0] / common, next: weights[1] / common }
}
const divisor = (a: number, b: number): number => (b === 0 ? a : divisor(b, a % b))

/**
 * The newest commit of the repository, or null if the app runs it or built it last. Older versions do not count: after a forced
 * push, the branch can be back at one of them.
 */
export function newCommitOf(
  { versions, current }: Pick<App, 'versions' | 'current'>,
  { newest }: Pick<AppCommits, 'newest'>,
): string | null {
  const latest = versions.filter(({ image }, at) => at === 0 || image === current)
  return newest === null || latest.some(({ commit }) => newest.startsWith(commit)) ? null : newest
}

/** The commits that are not deployed yet, newest first; empty if they are not known. */
export function waitingCommits(
  app: Pick<App, 'versions' | 'current'>,
  { recent }: Pick<AppCommits, 'recent'>,
): RepositoryCommit[] {
  if (newCommitOf(app, { newest: recent[0]?.commit ?? null }) === null) return []
  const deployed = recent.findIndex(({ commit }) =>
    app.versions.some((each) => commit.startsWith(each.commit)),
  )
  return deployed === -1 ? recent : recent.slice(0, Math.max(deployed, 1))
}

export function appsOf(given: Iterable<Service>, nodes: Iterable<SwarmNode>): App[] {
  const services = [...given]
  const coming = new Map(
    services.flatMap((service): [string, { service: Service; record: NextRecord }][] => {
      const record = nextIn(service.labels)
      return record === null ? [] : [[record.app, { service, record }]]
    }),
  )
  const nextOf = (present: Service): App['next'] => {
    const beside = coming.get(present.name)
    if (beside === undefined) return null
    const { service, record } = beside
    const [old, fresh] = [weightOf(present.name, present), weightOf(present.name, service)]
    return {
      serviceId: service.id,
      version: record.version,
      since: record.since,
      grows: record.grows,
      errorsBefore: record.errorsBefore,
      wentBack: record.wentBack,
      percent: old + fresh === 0 ? 0 : Math.round((100 * fresh) / (old + fresh)),
      running: service.running,
      desired: service.desired,
    }
  }
  const all = [...nodes]
  return services
    .flatMap((service): App[] => {
      const found = recordIn(service.labels)
      if (found === null) return []
      const { id, name, image, labels, ports, running, desired } = service
      const route = addressIn(name, labels)
      const isSecure = labels[`traefik.http.routers.${name}.tls`] === 'true'
      const [port] = ports
      const url =
        route !== null
          ? `${isSecure ? 'https' : 'http'}://${route.domains[0]}${route.path}`
          : port === undefined
            ? null
            : (portAddress(port, all)?.url ?? null)
      const preview = markIn(labels)
      const live = { serviceId: id, current: image, url, running, desired, next: nextOf(service) }
      return [{ ...found, ...live, name, ...(preview && { preview }) }]
    })
    .sort((a, b) => a.name.localeCompare(b.name))
}
