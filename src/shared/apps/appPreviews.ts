// Generates names for app previews and stores preview state in service labels. A label on each preview identifies
// it as a preview, and a label on the parent app holds the preview settings.
import { z } from 'zod'
import { getDatabaseResources } from '../databases/databaseStateLabels.ts'
import { parseJsonLabel } from '../swarm/jsonLabel.ts'
import {
  previewMark,
  previewSettings,
  type PreviewMark,
  type PreviewSettings,
} from '../model/apps/appPreview.ts'
import type { Service } from '../model/swarm/service.ts'

type Labels = Readonly<Record<string, string>>

const markKey = 'swarmdeck.app.preview'
export const readPreviewMark = (labels: Labels): PreviewMark | null =>
  parseJsonLabel(previewMark, labels[markKey])
export const toPreviewMarkLabel = (mark: PreviewMark): Record<string, string> => ({
  [markKey]: JSON.stringify(mark),
})

const settingsKey = 'swarmdeck.app.previews'
export const readPreviewSettings = (labels: Labels): PreviewSettings =>
  parseJsonLabel(previewSettings, labels[settingsKey]) ?? previewSettings.parse({})
export const previewSettingsLabel = (settings: PreviewSettings): Record<string, string> => ({
  [settingsKey]: JSON.stringify(settings),
})

const dismissedKey = 'swarmdeck.app.dismissed'
const MAX_DISMISSED_PREVIEWS = 50
/**
 * Returns a `BRANCH COMMIT` entry for each preview that the user removed. Such a preview is not recreated
 * until its branch gets a new commit.
 */
const readDismissed = (labels: Labels): string[] =>
  parseJsonLabel(z.array(z.string()), labels[dismissedKey]) ?? []
export const isDismissed = (labels: Labels, branch: string, commit: string): boolean =>
  readDismissed(labels).includes(`${branch} ${commit.slice(0, 12)}`)
export const dismissedLabel = (labels: Labels, branch: string, commit: string): Record<string, string> => ({
  [dismissedKey]: JSON.stringify(
    [
      `${branch} ${commit.slice(0, 12)}`,
      ...readDismissed(labels).filter((each) => !each.startsWith(`${branch} `)),
    ].slice(0, MAX_DISMISSED_PREVIEWS),
  ),
})

export const isAutomatic = ({ branches, pullRequests }: PreviewSettings): boolean =>
  branches.length > 0 || pullRequests

export const sharedVariables = ({ shared, sharedData, withheld }: PreviewSettings): string[] =>
  [...new Set([...shared, ...sharedData])].filter((name) => !withheld.includes(name))

export const matchesAnyPattern = (patterns: readonly string[], branch: string): boolean =>
  patterns.some((pattern) => matchesPattern(pattern, branch))

function matchesPattern(pattern: string, branch: string): boolean {
  const [first = '', ...rest] = pattern.split('*')
  const last = rest.pop()
  if (last === undefined) return branch === first
  if (!branch.startsWith(first)) return false
  let index = first.length
  for (const part of rest) {
    index = branch.indexOf(part, index)
    if (index === -1) return false
    index += part.length
  }
  return branch.slice(index).endsWith(last)
}

export const previewsOf = <T extends Pick<Service, 'labels'>>(app: string, services: Iterable<T>): T[] =>
  [...services].filter(({ labels }) => readPreviewMark(labels)?.of === app)

/**
 * Whether two previews come from the same branch or pull request. Previews of forks are compared by pull
 * request number, because different forks can use the same branch name.
 */
export const isSameOrigin = (one: PreviewMark, other: PreviewMark): boolean =>
  one.isFork || other.isFork
    ? one.pullRequest?.number === other.pullRequest?.number
    : one.branch === other.branch

/** For example, `feature/search` or `#12`. */
export const originOf = ({ branch, pullRequest }: Pick<PreviewMark, 'branch' | 'pullRequest'>): string =>
  pullRequest === null ? branch : `#${pullRequest.number}`

/** Whether the volume was created for the preview by `volumesFor`. Such volumes are removed with the preview. */
export const isPreviewVolume = (preview: string, volume: string): boolean =>
  volume.startsWith(`${preview}-data`) && /^\d*$/.test(volume.slice(`${preview}-data`.length))

/**
 * Docker limits service names to 63 characters. This limit leaves room for the app's pre-deploy job, whose
 * name is 15 characters longer than the app name.
 */
const MAX_NAME_LENGTH = 48

export interface PreviewNames {
  readonly name: string
  /** Empty if the app has no domain. */
  readonly domain: string
}

/**
 * Returns the name and domain of a new preview, such as `shop-preview-search` at `search.shop.example`. A
 * hash is appended if the name is too long, or if the name or domain is already in use. For example, a branch
 * named `api` cannot take `api.shop.example` from another service.
 * @param domain the app's domain, or empty if it has none
 */
export function previewNames(
  mark: PreviewMark,
  domain: string,
  services: ReadonlyArray<Pick<Service, 'name' | 'labels'>>,
): PreviewNames {
  const { of, branch, pullRequest } = mark
  const prefix = `${truncate(of, 24)}-${pullRequest === null ? 'preview-' : ''}`
  const toNames = (label: string): PreviewNames => ({
    name: `${prefix}${label}`,
    domain: domain === '' ? '' : `${label}.${domain}`,
  })
  const slug =
    pullRequest === null ? branch.toLowerCase().replaceAll(/[^a-z0-9]+/g, '-') : `pr-${pullRequest.number}`
  const plain = toNames(truncate(slug, slug.length))
  const isTaken = services.some(
    ({ name, labels }) =>
      name === plain.name ||
      (domain !== '' &&
        Object.entries(labels).some(
          ([key, rule]) => key.endsWith('.rule') && rule.includes(`\`${plain.domain}\``),
        )),
  )
  // Avoid names that end in `-next` or `-http`. For example, the preview `x` already uses `x-next` for its
  // canary and `x-http` for its HTTP router.
  const isValid = plain.name.length <= MAX_NAME_LENGTH && !/-(?:next|http|)$/.test(plain.name)
  if (isValid && !isTaken) return plain
  const short = truncate(slug, MAX_NAME_LENGTH - prefix.length - 7)
  return toNames([short, shortHash(`${of} ${originOf(mark)}`)].filter((part) => part !== '').join('-'))
}

const truncate = (text: string, maxLength: number): string =>
  text.slice(0, maxLength).replaceAll(/^[-_]+|[-_]+$/g, '')

/** Returns six hexadecimal digits. */
function shortHash(text: string): string {
  let hash = 0
  for (let index = 0; index < text.length; index++) hash = (hash * 131 + text.charCodeAt(index)) % 16_777_213
  return hash.toString(16).padStart(6, '0')
}

const dataNamePattern =
  /(?:^|_)(?:DATABASE|DB|DSN|DATASOURCE|POSTGRES(?:QL)?|MYSQL|MARIADB|MONGO(?:DB)?|REDIS|VALKEY|AMQP|RABBITMQ|S3|CONNECTIONSTRINGS?)(?:_|$)|^PG(?:HOST|PORT|USER|PASSWORD|DATABASE)/i
const dataUrlPattern =
  /^(?:jdbc|postgres(?:ql)?|mysql2?|mariadb|mongodb|rediss?|valkey|amqps?|mssql|sqlserver|s3)(?:\+\w+)?:/i

const guessDataVariables = (env: Readonly<Record<string, string>>): string[] =>
  Object.entries(env).flatMap(([name, value]) =>
    // Skip local file paths, such as SQLite files, because a preview cannot reach the files in the app's container.
    (dataNamePattern.test(name) || dataUrlPattern.test(value)) &&
    !/^(?:sqlite3?:|file:|\.?\/(?!run\/secrets\/))/i.test(value)
      ? [name]
      : [],
  )

/**
 * Finds variables that appear to point to the app's databases. The user is warned before these variables are
 * shared with a preview.
 */
export function dataVariables(
  app: string,
  env: Readonly<Record<string, string>>,
  services: Iterable<Service>,
): string[] {
  const found = new Set([...getDatabaseResources(app, services).variables, ...guessDataVariables(env)])
  return Object.keys(env).filter((name) => found.has(name))
}
