// Parses image tags as versions and finds newer tags of the same variant.
import type { NewerTag } from '#shared/model/containers/image.ts'
import { compareVersions } from '#shared/util/compareVersions.ts'

type UpgradeLevel = NonNullable<NewerTag['step']>

interface Version {
  readonly tag: string
  readonly numbers: readonly number[]
  /**
   * The meaning of each entry in `numbers`. With `['major', 'minor']`, version 1.2.3 has major 1 and minor 2.
   * Any further number is a patch.
   */
  readonly steps: readonly UpgradeLevel[]
  /** The tag's format: prefix, component count and variant. Only tags with the same format are compared. */
  readonly kind: string
  /** The Alpine release, as in `-alpine3.22`. */
  readonly alpine: readonly number[]
  /** Build counters, as in `-r4` and `-ls123`. They may start over with each version. */
  readonly builds: readonly number[]
}

const ALPINE = /(?<=-alpine)\d+(?:\.\d+)*/
const BUILD_COUNTER = /(?<=-(?:r|ls))\d+(?=-|$)/g
const toNumbers = (text = ''): number[] => (text === '' ? [] : text.split(/[.-]/).map(Number))

/**
 * Returns null if the tag is not a version, such as `latest`, `stable`, `20240101` or a commit hash.
 * @param path the repository, such as `library/postgres`
 */
function parseVersion(tag: string, path = ''): Version | null {
  // A PostGIS tag such as `16-3.4` is the PostgreSQL version followed by the PostGIS version.
  const postgis = /(?:^|\/)postgis$/.test(path) ? /^()(\d+-\d+(?:\.\d+)+)(-.*)?$/.exec(tag) : null
  const [, prefix = '', text = '', variant = ''] =
    postgis ?? /^(v?)(\d{1,4}(?:\.\d{1,6}){0,3})(-[\w.-]+)?$/i.exec(tag) ?? []
  const numbers = toNumbers(text)
  const [first] = numbers
  if (first === undefined) return null
  // Since PostgreSQL 10, the second number is the patch version.
  const isPostgres = /(?:^|\/)postgres(?:ql(?:-repmgr)?)?$/.test(path) && first >= 10
  const variantPattern = variant.replace(ALPINE, '#').replaceAll(BUILD_COUNTER, '#')
  return {
    tag,
    numbers,
    steps: postgis === null ? (isPostgres ? ['major'] : ['major', 'minor']) : ['major', 'major', 'minor'],
    // A first number of 1000 or more is treated as a year, so that 2024.1 is not an upgrade from 3.1.
    kind: `${prefix} ${numbers.length} ${first >= 1000} ${variantPattern}`,
    alpine: toNumbers(ALPINE.exec(variant)?.[0]),
    builds: (variant.match(BUILD_COUNTER) ?? []).map(Number),
  }
}

export const looksLikeVersion = (tag: string): boolean => parseVersion(tag) !== null

export const isNewerVersion = (tag: string, otherTag: string): boolean =>
  findNewerVersions(otherTag, [tag], '').length > 0

/**
 * Returns the tags to offer as upgrades, best first. Offers only the latest release of the current major
 * version if `tag` is behind it. Otherwise, offers the latest release of each later major version. The result
 * is empty if `tag` is not a version.
 */
export function findUpgradeTags(
  tag: string,
  tags: readonly string[],
  path = '',
): Array<{ tag: string; step: UpgradeLevel }> {
  const newer = findNewerVersions(tag, tags, path)
  const sameMajor = newer.find(({ step }) => step !== 'major')
  const found =
    sameMajor === undefined
      ? newer.filter(({ numbers }, index) => numbers[0] !== newer[index - 1]?.numbers[0])
      : [sameMajor]
  return found.map((each) => ({ tag: each.tag, step: each.step }))
}

/**
 * Returns the newest tag that is a patch upgrade of `tag`. If `step` is `minor`, minor upgrades count too.
 * Returns `tag` if there is no such upgrade.
 */
export const findNewestTagWithin = (
  tag: string,
  tags: readonly string[],
  step: 'patch' | 'minor',
  path = '',
): string =>
  findNewerVersions(tag, tags, path).find((each) => each.step === 'patch' || each.step === step)?.tag ?? tag

/** Returns the newer tags that have the same format as `tag`, newest first. */
function findNewerVersions(
  tag: string,
  tags: readonly string[],
  path: string,
): Array<Version & { readonly step: UpgradeLevel }> {
  const current = parseVersion(tag, path)
  if (current === null) return []
  return tags
    .flatMap((each) => {
      const version = parseVersion(each, path)
      if (version?.kind !== current.kind || compareTags(version, current) <= 0) return []
      if (compareVersions(version.alpine, current.alpine, version.alpine.length) < 0) return []
      const changed = version.numbers.findIndex((number, position) => number !== current.numbers[position])
      return [{ ...version, step: current.steps[changed] ?? 'patch' }]
    })
    .sort((a, b) => compareTags(b, a))
}

const compareTags = (a: Version, b: Version): number =>
  compareVersions(a.numbers, b.numbers) ||
  compareVersions(a.alpine, b.alpine, a.alpine.length) ||
  compareVersions(a.builds, b.builds)
