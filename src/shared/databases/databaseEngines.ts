// Images, versions and connection details of the databases that can be added to an app.
import { z } from 'zod'
import { byName } from '../text/naturalSort.ts'
import { databaseTags } from '../imageTags.ts'

export const databaseEngine = z.enum(['postgres', 'mariadb', 'redis', 'mongodb'])
export type DatabaseEngine = z.infer<typeof databaseEngine>

interface DatabaseEngineInfo {
  readonly title: string
  readonly repository: string
  /** Supported tags, newest first. */
  readonly tags: readonly [string, ...string[]]
  /**
   * How many parts of the version number make up the major version, which determines the on-disk format. For
   * example, `17` has one part and `11.8` has two.
   */
  readonly majorParts: 1 | 2
  readonly port: number
  readonly scheme: string
  /** The default prefix of the connection variables that the app receives, such as `DATABASE`. */
  readonly prefix: string
}

export const engines: Readonly<Record<DatabaseEngine, DatabaseEngineInfo>> = {
  postgres: {
    title: 'PostgreSQL',
    repository: 'postgres',
    tags: databaseTags.postgres,
    majorParts: 1,
    port: 5432,
    scheme: 'postgresql',
    prefix: 'DATABASE',
  },
  mariadb: {
    title: 'MariaDB',
    repository: 'mariadb',
    tags: databaseTags.mariadb,
    majorParts: 2,
    port: 3306,
    scheme: 'mysql',
    prefix: 'DATABASE',
  },
  redis: {
    title: 'Redis',
    repository: 'redis',
    tags: databaseTags.redis,
    majorParts: 1,
    port: 6379,
    scheme: 'redis',
    prefix: 'REDIS',
  },
  mongodb: {
    title: 'MongoDB',
    repository: 'mongo',
    tags: databaseTags.mongo,
    majorParts: 2,
    port: 27_017,
    scheme: 'mongodb',
    prefix: 'MONGODB',
  },
}

/** Used as both the user name and the database name. Redis has neither. */
export const databaseUser = 'app'

export const offeredImages = (engine: DatabaseEngine): string[] =>
  engines[engine].tags.map((tag) => `${engines[engine].repository}:${tag}`)

export const defaultImage = (engine: DatabaseEngine): string =>
  `${engines[engine].repository}:${engines[engine].tags[0]}`

const tagOf = (image: string): string => /:([^:/@]+)(?:@|$)/.exec(image.replace(/@.*/, ''))?.[1] ?? ''

/**
 * Returns the version in the image tag, such as `17.11`, or null if there is none. For a PostgreSQL extension
 * image with a tag such as `0.8.1-pg17`, returns the PostgreSQL version, `17`.
 */
export function versionOf(engine: DatabaseEngine, image: string): string | null {
  const tag = tagOf(image)
  const postgresVersion = engine === 'postgres' ? /(?:^|-)pg(\d+(?:\.\d+)?)/.exec(tag)?.[1] : undefined
  return postgresVersion ?? /^v?(\d+(?:\.\d+){0,2})(?:-|$)/.exec(tag)?.[1] ?? null
}

/**
 * Returns the major version, such as `17` or `11.8`, or null if the tag has none. A database's data files
 * work only with the major version that wrote them.
 */
export function majorOf(engine: DatabaseEngine, image: string): string | null {
  const numbers = versionOf(engine, image)?.split('.') ?? []
  const { majorParts } = engines[engine]
  return numbers.length < majorParts ? null : numbers.slice(0, majorParts).join('.')
}

/** For example, `PostgreSQL 17`. */
export const formatMajorVersion = (engine: DatabaseEngine, image: string): string =>
  `${engines[engine].title} ${majorOf(engine, image) ?? ''}`.trim()

export const missingVersionMessage = (engine: DatabaseEngine): string =>
  `Use a tag that includes the version, such as ${defaultImage(engine)}.`

/**
 * Explains why the image `to` cannot load a dump made by the image `from`. Returns null if the upgrade is
 * possible.
 */
export function findUpgradeProblem(engine: DatabaseEngine, from: string, to: string): string | null {
  const [fromMajor, toMajor] = [majorOf(engine, from), majorOf(engine, to)]
  if (toMajor === null) return missingVersionMessage(engine)
  if (fromMajor === null) return null
  const { title } = engines[engine]
  if (byName(toMajor, fromMajor) < 0)
    return `${title} ${toMajor} is older than ${fromMajor}, and may not be able to load a dump from the newer version.`
  const next = `${parseInt(fromMajor, 10) + 1}.0`
  return engine === 'mongodb' && byName(toMajor, next) > 0
    ? `${title} must be upgraded one major version at a time. Upgrade to ${next} first.`
    : null
}

/**
 * Returns the images that a database can be upgraded to, newest first. They have the same repository and
 * variant (such as `-alpine`) as the current image.
 */
export function upgradeImages(engine: DatabaseEngine, image: string): string[] {
  const [taggedImage = ''] = image.split('@')
  const repository = taggedImage.replace(/:[^:/]+$/, '')
  if (repository.split('/').at(-1) !== engines[engine].repository) return []
  const variant = tagOf(image).includes('-alpine') ? '-alpine' : ''
  return engines[engine].tags
    .map((tag) => `${repository}:${tag}${variant}`)
    .filter((each) => majorOf(engine, each) !== majorOf(engine, image))
    .filter((each) => findUpgradeProblem(engine, image, each) === null)
}
