// Names app previews and stores their state in service labels: a marker on each preview and settings on its app.
import { z } from 'zod'
import { fromDatabases } from '../databases/databaseRecord.ts'
import { jsonLabel } from '../swarm/jsonLabel.ts'
import { previewMark, previewSettings, type PreviewMark, type PreviewSettings } from '../model/appPreview.ts'
import type { Service } from '../model/service.ts'

type Labels = Readonly<Record<string, string>>

const markKey = 'swarmdeck.app.preview'
export const markIn = (labels: Labels): PreviewMark | null => jsonLabel(previewMark, labels[markKey])
export const markLabel = (mark: PreviewMark): Record<string, string> => ({ [markKey]: JSON.stringify(mark) })

const settingsKey = 'swarmdeck.app.previews'
export const previewSettingsIn = (labels: Labels): PreviewSettings =>
  jsonLabel(previewSettings, labels[settingsKey]) ?? previewSettings.parse({})
export const previewSettingsLabel = (settings: PreviewSettings): Record<string, string> => ({
  [settingsKey]: JSON.stringify(settings),
})

const dismissedKey = 'swarmdeck.app.dismissed'
const mostDismissed = 50
/** `BRANCH COMMIT` of manually removed previews. Only a new commit recreates them automatically. */
const dismissedIn = (labels: Labels): string[] => jsonLabel(z.array(z.string()), labels[dismissedKey]) ?? []
export const isDismissed = (labels: Labels, branch: string, commit: string): boolean =>
  dismissedIn(labels).includes(`${branch} ${commit.slice(0, 12)}`)
export const dismissedLabel = (labels: Labels, branch: string, commit: string): Record<string, string> => ({
  [dismissedKey]: JSON.stringify(
    [
      `${branch} ${commit.slice(0, 12)}`,
      ...dismissedIn(labels).filter((each) => !each.startsWith(`${branch} `)),
    ].slice(0, mostDismissed),
  ),
})

export const isAutomatic = ({ branches, pullRequests }: PreviewSettings): boolean =>
  branches.length > 0 || pullRequests

export const sharedVariables = ({ shared, sharedData, withheld }: PreviewSettings): string[] =>
  [...new Set([...shared, ...sharedData])].filter((name) => !withheld.includes(name))

export const fitsAny = (patterns: readonly string[], branch: string): boolean =>
  patterns.some((pattern) => fits(pattern, branch))

function fits(pattern: string, branch: string): boolean {
  const [first = '', ...rest] = pattern.split('*')
  const last = rest.pop()
  if (last === undefined) return branch === first
  if (!branch.startsWith(first)) return false
  let at = first.length
  for (const part of rest) {
    at = branch.indexOf(part, at)
    if (at === -1) return false
    at += part.length
  }
  return branch.slice(at).endsWith(last)
}

export const previewsOf = <T extends Pick<Service, 'labels'>>(app: string, services: Iterable<T>): T[] =>
  [...services].filter(({ labels }) => markIn(labels)?.of === app)

/** Forks are compared by pull request number, because their branch names can collide. */
export const isSameOrigin = (one: PreviewMark, other: PreviewMark): boolean =>
  one.isFork || other.isFork
    ? one.pullRequest?.number === other.pullRequest?.number
    : one.branch === other.branch

/** For example, `feature/search` or `#12`. */
export const originOf = ({ branch, pullRequest }: Pick<PreviewMark, 'branch' | 'pullRequest'>): string =>
  pullRequest === null ? branch : `#${pullRequest.number}`

/** Matches the names from `volumesFor`. These volumes are removed along with the preview. */
export const isOwnVolume = (preview: string, volume: string): boolean =>
  volume.startsWith(`${preview}-data`) && /^\d*$/.test(volume.slice(`${preview}-data`.length))

/** Service names are limited to 63 characters, and the pre-deploy job adds 15. */
const longestName = 48

export interface PreviewNames {
  readonly name: string
  /** Empty if the app has no domain. */
  readonly domain: string
}

/**
 * The name and domain of a new preview, such as `shop-preview-search` at `search.shop.example`. If they are too
 * long or already taken, a hash is appended: a branch named `api` must not capture `api.shop.example`.
 * @param domain the app's domain, or empty if it has none
 */
export function previewNames(
  mark: PreviewMark,
  domain: string,
  services: ReadonlyArray<Pick<Service, 'name' | 'labels'>>,
): PreviewNames {
  const { of, branch, pullRequest } = mark
  const begin = `${trimmed(of, 24)}-${pullRequest === null ? 'preview-' : ''}`
  const named = (label: string): PreviewNames => ({
    name: `${begin}${label}`,
    domain: domain === '' ? '' : `${label}.${domain}`,
  })
  const words =
    pullRequest === null ? branch.toLowerCase().replaceAll(/[^a-z0-9]+/g, '-') : `pr-${pullRequest.number}`
  const plain = named(trimmed(words, words.length))
  const isTaken = services.some(
    ({ name, labels }) =>
      name === plain.name ||
      (domain !== '' &&
        Object.entries(labels).some(
          ([key, rule]) => key.endsWith('.rule') && rule.includes(`\`${plain.domain}\``),
        )),
  )
  // These suffixes are reserved for another preview's canary and HTTP router.
  const isFit = plain.name.length <= longestName && !/-(?:next|http|)$/.test(plain.name)
  if (isFit && !isTaken) return plain
  const short = trimmed(words, longestName - begin.length - 7)
  return named([short, digestOf(`${of} ${originOf(mark)}`)].filter((part) => part !== '').join('-'))
}

const trimmed = (text: string, most: number): string => text.slice(0, most).replaceAll(/^[-_]+|[-_]+$/g, '')

/** Six hexadecimal digits. */
function digestOf(text: string): string {
  let hash = 0
  for (let at = 0; at < text.length; at++) hash = (hash * 131 + text.charCodeAt(at)) % 16_777_213
  return hash.toString(16).padStart(6, '0')
}

const dataName =
  /(?:^|_)(?:DATABASE|DB|DSN|DATASOURCE|POSTGRES(?:QL)?|MYSQL|MARIADB|MONGO(?:DB)?|REDIS|VALKEY|AMQP|RABBITMQ|S3|CONNECTIONSTRINGS?)(?:_|$)|^PG(?:HOST|PORT|USER|PASSWORD|DATABASE)/i
const dataAddress =
  /^(?:jdbc|postgres(?:ql)?|mysql2?|mariadb|mongodb|rediss?|valkey|amqps?|mssql|sqlserver|s3)(?:\+\w+)?:/i

const guessedData = (env: Readonly<Record<string, string>>): string[] =>
  Object.entries(env).flatMap(([name, value]) =>
    // A file inside the container is not shared with the app.
    (dataName.test(name) || dataAddress.test(value)) &&
    !/^(?:sqlite3?:|file:|\.?\/(?!run\/secrets\/))/i.test(value)
      ? [name]
      : [],
  )

/** Variables that point to one of the app's databases, or appear to. Sharing them triggers a warning. */
export function dataVariables(
  app: string,
  env: Readonly<Record<string, string>>,
  services: Iterable<Service>,
): string[] {
  const found = new Set([...fromDatabases(app, services).variables, ...guessedData(env)])
  return Object.keys(env).filter((name) => found.has(name))
}
