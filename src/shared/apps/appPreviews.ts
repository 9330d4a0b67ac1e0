// Previews of apps as labels of services: the mark on a preview, the settings on its app, and the names that it gets. Pure.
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
/** `BRANCH COMMIT` of previews that somebody removed: they come back by themselves only with another commit. */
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

/** Whether two are of the same code. Forks may name their branches alike. */
export const isSameOrigin = (one: PreviewMark, other: PreviewMark): boolean =>
  one.isFork || other.isFork
    ? one.pullRequest?.number === other.pullRequest?.number
    : one.branch === other.branch

/** As in `feature/search` or `#12`. */
export const originOf = ({ branch, pullRequest }: Pick<PreviewMark, 'branch' | 'pullRequest'>): string =>
  pullRequest === null ? branch : `#${pullRequest.number}`

/** Whether a volume was made for this preview, as `volumesFor` names them: it goes with it. */
export const isOwnVolume = (preview: string, volume: string): boolean =>
  volume.startsWith(`${preview}-data`) && /^\d*$/.test(volume.slice(`${preview}-data`.length))

/** The job that runs before a version adds 15 characters, and a service's name has at most 63. */
const longestName = 48

export interface PreviewNames {
  readonly name: string
  /** Empty where the app has none. */
  readonly domain: string
}

/**
 * The name and domain of a new preview, as in `shop-preview-search` at `search.shop.example`. What is too long, or taken by
 * another service, gets a mark of the branch: a branch named `api` must not take the requests of `api.shop.example`.
 * @param domain of the app; empty: none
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
  // These endings name the second version and the second router of another preview.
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
    // A file in the container is the preview's own.
    (dataName.test(name) || dataAddress.test(value)) &&
    !/^(?:sqlite3?:|file:|\.?\/(?!run\/secrets\/))/i.test(value)
      ? [name]
      : [],
  )

/** Variables that point to one of the app's databases, or look like it by name or value. Sharing them gets a warning. */
export function dataVariables(
  app: string,
  env: Readonly<Record<string, string>>,
  services: Iterable<Service>,
): string[] {
  const found = new Set([...fromDatabases(app, services).variables, ...guessedData(env)])
  return Object.keys(env).filter((name) => found.has(name))
}
