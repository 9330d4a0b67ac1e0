// Determines whether a service is a database, whether it is backed up with a dump, and which mount has its data.
import { z } from 'zod'
import { BASE_IMAGE_LABEL } from './baseImage.ts'
import { optionValue, runsOnlyClients, serverArgs, variableValue } from './databaseCommand.ts'
import { DATA_STORES, findDataStore, type DataStore } from './dataStores.ts'
import { versionOf } from './databaseEngines.ts'
import type { DatabaseKind, DatabaseStorage } from '../model/data/databaseStorage.ts'
import { RUN_ONCE_LABEL, BEFORE_LABEL } from '../model/swarm/service.ts'
import { cleanPath, cleanSource, isInFolder } from '../storage/hostPaths.ts'

/**
 * A label that controls how a volume or service is backed up:
 * - `false` excludes it when a backup selects all data.
 * - `volume` copies its files.
 * - A database kind, such as `postgres`, forces a database dump.
 */
export const backupLabel = 'swarmdeck.backup'

/**
 * Docker Hub accounts that publish official database images or variants of them. This list does not apply to
 * other registries, which may mirror the official images under any account name.
 */
const HUB_ACCOUNT = /^(?:library|amd64|arm64v8|arm32v\d|postgis|pgvector|ankane|tensorchord|redis|valkey)$/
/**
 * Vendors whose images have the same names as the official images, but different entrypoints and data
 * folders.
 */
const OTHER_VENDOR = /(?:^|\/)(?:bitnami\w*|linuxserver|supabase|chainguard|dhi\.io)\//

const nameOf = (image: string): string => /([^/:]*)(?::[^/]*)?$/.exec(image.split('@')[0] ?? '')?.[1] ?? ''

/** Returns the database image that `image` was built from, or else `image`. The label can outlast an image change. */
export function baseImageOf(
  image: string,
  labels: Readonly<Record<string, string>> | null | undefined,
): string {
  const base = labels?.[BASE_IMAGE_LABEL]
  return base && databaseKindOf(image, {}) === null ? base : image
}

/** Recognizes a service by its image, the image that it was built from, or a label that names its kind. */
export function dataStoreOf(image: string, labels: Readonly<Record<string, string>>): DataStore | undefined {
  const store = findDataStore(baseImageOf(image, labels))
  const label = labels[backupLabel]
  return label === undefined || label === store?.kind
    ? store
    : (DATA_STORES.find(({ kind }) => kind === label) ?? store)
}

/** Also returns the kind of a database that is not backed up with a dump. */
export const databaseKindOf = (
  image: string,
  labels: Readonly<Record<string, string>>,
): DatabaseKind | null => dataStoreOf(image, labels)?.kind ?? null

function isKnownImage(kind: DatabaseKind, image: string): boolean {
  const store = findDataStore(image)
  if (store?.kind !== kind || !store.isDumped || OTHER_VENDOR.test(image)) return false
  const [first = '', second] = image.replace(/^(?:index\.)?docker\.io\//, '').split('/')
  return second === undefined || /[.:]|^localhost$/.test(first) || HUB_ACCOUNT.test(first)
}

/** Whether the data folder of a database image is known without inspecting the image. */
export function hasKnownLayout(image: string): boolean {
  const kind = databaseKindOf(image, {})
  return kind !== null && (isKnownImage(kind, image) || /(?:^|\/)(?:bitnami\w*|timescale)\//.test(image))
}

export interface ServerSettings {
  readonly image: string
  /** The image's environment variables, if known, followed by the service's. */
  readonly env: readonly string[]
  /** Entrypoint and arguments. */
  readonly command: readonly string[]
  /** Mount targets, used to infer the data folder if the image name is not enough. */
  readonly targets: readonly string[]
}

export interface DataLayout {
  readonly folder: string
  /**
   * The image's `VOLUME` paths. Mounting a named volume at a parent folder does not capture their data,
   * because Docker still creates an anonymous volume at each path.
   */
  readonly volumes: readonly string[]
  /** A file or folder that exists in `folder` whenever the server has data. */
  readonly marker: string
}

export function dataLayout(kind: DatabaseKind, settings: ServerSettings): DataLayout {
  const { image, env, command, targets } = settings
  const words = serverArgs(command, env)
  const marker = {
    postgres: 'PG_VERSION',
    mysql: 'mysql',
    mongodb: 'WiredTiger',
    redis: optionValue(words, '--dbfilename') ?? 'dump.rdb',
  }[kind]
  if (isBitnami(settings)) {
    const product = /valkey|mariadb|mysql/.exec([...targets, nameOf(image)].join())?.[0]
    const root = `/bitnami/${product ?? (kind === 'postgres' ? 'postgresql' : kind)}`
    return { folder: `${root}/${kind === 'mongodb' ? 'data/db' : 'data'}`, volumes: [], marker }
  }
  const layout = (configured: string | null, standard: string, volumes = [standard]): DataLayout => ({
    folder: cleanPath(
      configured === null ? standard : configured.startsWith('/') ? configured : `${standard}/${configured}`,
    ),
    volumes,
    marker,
  })
  if (kind === 'mysql') return layout(optionValue(words, '--datadir'), '/var/lib/mysql')
  if (kind === 'mongodb')
    return layout(optionValue(words, '--dbpath'), '/data/db', ['/data/db', '/data/configdb'])
  if (kind === 'redis')
    return layout(optionValue(words, '--dir') ?? variableValue(env, 'REDIS_DATA_DIR'), '/data')
  const configured = optionValue(words, '-D', '--data-directory') ?? variableValue(env, 'PGDATA')
  if (nameOf(image) === 'timescaledb-ha' || targets.some((target) => isInFolder(target, '/home/postgres')))
    return layout(configured, '/home/postgres/pgdata/data', [])
  const major = postgresMajor(settings)
  return major < 18
    ? layout(configured, '/var/lib/postgresql/data')
    : layout(configured, `/var/lib/postgresql/${major}/docker`, ['/var/lib/postgresql'])
}

const isBitnami = ({ image, targets }: ServerSettings): boolean =>
  /(?:^|\/)bitnami\w*\//.test(image) || targets.some((target) => isInFolder(target, '/bitnami'))

/**
 * Returns the major version of PostgreSQL. If the version is unknown, it is inferred from the mounts. A mount
 * at /var/lib/postgresql/data implies a version before 18, because PostgreSQL 18 refuses to start with that
 * mount.
 */
function postgresMajor({ image, env, targets }: ServerSettings): number {
  const { isPostgres, isExtension } = findDataStore(image)?.versioning ?? {}
  const isVersioned = isPostgres && (!isExtension || /pg\d/.test(image))
  const version = variableValue(env, 'PG_MAJOR') ?? (isVersioned ? versionOf('postgres', image) : null)
  const major = parseInt(version ?? '', 10)
  if (major >= 9) return major
  return targets.includes('/var/lib/postgresql/data') ? 17 : 18
}

/**
 * Returns the deepest mount that contains the folder. If several mounts have the same path, the first one
 * wins.
 */
export const findContainingMount = <T extends { readonly target: string }>(
  folder: string,
  mounts: readonly T[],
): T | undefined =>
  mounts
    .filter(({ target }) => isInFolder(folder, target))
    .toSorted((a, b) => b.target.length - a.target.length)[0]

/** Matches a mount target or an argument. */
const CUSTOM_CONFIG =
  /^\/etc\/my|\.co?nf$|config[-_]file=|^(?:-f$|--config|--defaults-|--innodb[\w-]+dir(?:ectory)?\b)/

const stringList = z.array(z.string()).nullish()
const mountRecord = z.object({
  Type: z.string().nullish(),
  Source: z.string().nullish(),
  Target: z.string().nullish(),
  ReadOnly: z.boolean().nullish(),
})
const fileReferences = z.array(z.object({ File: z.object({ Name: z.string() }).nullish() })).nullish()
const specRecord = z.object({
  Name: z.string().nullish(),
  Labels: z.record(z.string(), z.string()).nullish(),
  TaskTemplate: z.object({
    ContainerSpec: z.object({
      Image: z.string(),
      Env: stringList,
      Command: stringList,
      Args: stringList,
      Mounts: z.array(mountRecord).nullish(),
      Configs: fileReferences,
      Secrets: fileReferences,
    }),
  }),
  Mode: z
    .object({
      Replicated: z.object({ Replicas: z.number().nullish() }).nullish(),
      Global: z.object({}).nullish(),
    })
    .nullish(),
})

/**
 * Describes where a database service stores its data. Returns null if the service is not a database server.
 * @param spec a service spec from the Docker API
 * @param imageConfig the result of inspecting the image. If omitted, the image is assumed to use the same
 * paths as the official image with that tag.
 */
export function databaseStorage(
  spec: unknown,
  imageConfig?: { readonly env: readonly string[]; readonly volumes: readonly string[] },
): DatabaseStorage | null {
  const { data } = specRecord.safeParse(spec)
  if (data === undefined) return null
  const { Image, Env, Command, Args, Mounts, Configs, Secrets } = data.TaskTemplate.ContainerSpec
  const image = baseImageOf(Image, data.Labels)
  const kind = databaseKindOf(image, data.Labels ?? {})
  if (kind === null || BEFORE_LABEL in (data.Labels ?? {})) return null
  const mounts = (Mounts ?? []).map(({ Type, Source, Target }) => ({
    type: Type ?? 'bind',
    source: cleanSource(Source ?? ''),
    target: cleanPath(Target ?? ''),
  }))
  const settings = {
    image,
    env: [...(imageConfig?.env ?? []), ...(Env ?? [])],
    command: [...(Command ?? []), ...(Args ?? [])],
    targets: mounts.map(({ target }) => target),
  }
  const { folder, volumes, marker } = dataLayout(kind, settings)
  const anonymousVolumes = (imageConfig?.volumes ?? volumes).map((path) => ({
    type: 'volume',
    source: '',
    target: cleanPath(path),
  }))
  const containingMount = findContainingMount(folder, [...mounts, ...anonymousVolumes])
  const mount = containingMount === undefined || containingMount.source === '' ? null : containingMount
  const mountAt = containingMount?.target ?? folder
  const shadowedMount =
    mount === null
      ? findContainingMount(
          folder,
          mounts.filter(({ source }) => source !== ''),
        )
      : undefined
  const signs = {
    mountsData: (mount ?? shadowedMount) !== undefined,
    hasRemoteHost: hasRemoteHost(data.Name ?? '', settings.env),
  }
  // A Dockerfile can replace the command or the data folder, which the spec does not show.
  const hasOtherPurpose =
    image !== Image &&
    !signs.mountsData &&
    (signs.hasRemoteHost ||
      data.Labels?.[RUN_ONCE_LABEL] === 'true' ||
      Mounts?.some(({ Source, ReadOnly }) => Source && !ReadOnly))
  if (data.Labels?.[backupLabel] !== kind && (hasOtherPurpose || runsOnlyClients(settings.command, signs)))
    return null
  const whyNotDumped = explainNotDumped(kind, data.Labels?.[backupLabel], settings)
  const isSingle = !data.Mode?.Global && (data.Mode?.Replicated?.Replicas ?? 1) <= 1
  const files = [...(Configs ?? []), ...(Secrets ?? [])].map(({ File }) => File?.Name ?? '')
  const hasCustomConfig =
    kind !== 'redis' &&
    [...settings.targets, ...files, ...serverArgs(settings.command, [])].some((each) =>
      CUSTOM_CONFIG.test(each),
    )
  return {
    kind,
    ...(hasCustomConfig && { hasCustomConfig }),
    dumped: whyNotDumped === null,
    whyNotDumped,
    dumpedVolume:
      whyNotDumped === null && isSingle && (mount?.type === 'volume' || mount?.type === 'bind')
        ? mount.source
        : null,
    folder,
    mount,
    mountAt,
    hiddenMount: shadowedMount ?? null,
    whyNoMount:
      mount !== null
        ? null
        : shadowedMount === undefined
          ? `The data folder ${folder} is not on a named volume. Mount a named volume at ${mountAt}.`
          : `The data is in an anonymous volume and will be lost when the task is replaced. Mount ${shadowedMount.source} at ${mountAt} instead of ${shadowedMount.target}.`,
    marker: `${folder}/${marker}`.slice(mountAt.length + 1),
  }
}

/** A server often shares an env file with its clients, so its own name does not count. */
const hasRemoteHost = (service: string, env: readonly string[]): boolean =>
  env.some((each) => {
    const host = /^(?:PG|(?:POSTGRES|MYSQL|MARIADB|MONGO(?:DB)?|REDIS|DB)_)HOST=(?:tasks\.)?(\w.*)/.exec(
      each,
    )?.[1]
    return (
      host !== undefined && !/^(?:localhost$|127\.|0\.)/.test(host) && !`_${service}`.endsWith(`_${host}`)
    )
  })

function explainNotDumped(
  kind: DatabaseKind,
  label: string | undefined,
  settings: ServerSettings,
): string | null {
  if (label === kind) return null
  if (label === 'volume') return `The service has the label ${backupLabel}=volume.`
  if (!isKnownImage(kind, settings.image) || isBitnami(settings))
    return 'Restoring a dump has not been tested with this image.'
  return kind === 'redis' && hasRedisConfigFile(settings)
    ? 'The Redis configuration file may change the name or location of the data files.'
    : null
}

/** Redis takes its config file as the first argument. Redis Stack reads it from a fixed path. */
export function hasRedisConfigFile({
  command,
  targets,
}: Pick<ServerSettings, 'command' | 'targets'>): boolean {
  const words = serverArgs(command, [])
  const server = words.findLastIndex((word) => /(?:^|\/)(?:redis|valkey)(?:-stack)?-server$/.test(word))
  const first = words[server + 1] ?? '--'
  return (
    (server === -1 ? first.endsWith('.conf') : !first.startsWith('--')) ||
    optionValue(words, '--include') !== null ||
    targets.includes('/redis-stack.conf')
  )
}
