// Swarmdeck stores its information about an app's database in the labels of the database's Docker service.
import { z } from 'zod'
import { meetsConstraints } from '../swarm/constraintMatch.ts'
import { databaseEngine, engines, databaseUser, type DatabaseEngine } from './databaseEngines.ts'
import { parseJsonLabel } from '../swarm/jsonLabel.ts'
import { byVersion, versionOf } from '../swarm/secretAndConfigVersions.ts'
import type { SwarmNode } from '../model/swarm/node.ts'
import type { Service } from '../model/swarm/service.ts'

type Labels = Readonly<Record<string, string>>

/** How the app receives the database password: in environment variables, or as a file in /run/secrets. */
export const passwordAs = z.enum(['variable', 'file'])

/** A volume that holds a database's files, and the database image that can read those files. */
const storedData = z.object({
  volume: z.string(),
  /** The hostname of the node that has the volume. */
  node: z.string(),
  image: z.string(),
  /** When the database last used this volume. */
  until: z.iso.datetime(),
})
export type StoredData = z.infer<typeof storedData>

const databaseLabelKey = 'swarmdeck.database'
const databaseRecordSchema = z.object({
  engine: databaseEngine,
  /** The app that the database was most recently added or attached to. */
  app: z.string(),
  /** The prefix of the environment variables that the app receives, such as `DATABASE` in `DATABASE_URL`. */
  prefix: z.string(),
  passwordAs,
  /**
   * The volumes that hold this database's data from other server versions, most recent first. The user can
   * switch the database to any of these volumes.
   */
  others: z.array(storedData).default([]),
})
export type DatabaseRecord = z.infer<typeof databaseRecordSchema>

export const readDatabaseRecord = (labels: Labels): DatabaseRecord | null =>
  parseJsonLabel(databaseRecordSchema, labels[databaseLabelKey])
export const databaseLabel = (database: DatabaseRecord): Record<string, string> => ({
  [databaseLabelKey]: JSON.stringify(database),
})

const retainedLabelKey = 'swarmdeck.database.kept'
const retainedDatabaseSchema = z.object({
  name: z.string(),
  engine: databaseEngine,
  data: storedData,
  others: z.array(storedData),
})
/**
 * Describes a removed database whose data was kept. This record is stored as a label on the database's
 * password secret, which is kept so that the data stays accessible.
 */
export type RetainedDatabase = z.infer<typeof retainedDatabaseSchema>

/**
 * Returns the secrets that describe a removed database, starting with the secret that it mounted last. A later
 * rotation copies the label, but cannot change the password in the data.
 */
export const listRetainedSecrets = (
  database: string,
  secrets: ReadonlyArray<{ readonly name: string; readonly labels: Labels }>,
): Array<RetainedDatabase & { readonly secret: string }> =>
  secrets
    .toSorted((a, b) => byVersion(b, a))
    .flatMap(({ name, labels }) => {
      const retained = parseJsonLabel(retainedDatabaseSchema, labels[retainedLabelKey])
      return retained?.name === database ? { ...retained, secret: name } : []
    })
    .sort((a, b) => b.data.until.localeCompare(a.data.until))

export function withRetainedLabel(labels: Labels, database: RetainedDatabase | null): Labels {
  const { [retainedLabelKey]: _, ...others } = labels
  return database === null ? others : { ...others, [retainedLabelKey]: JSON.stringify(database) }
}

/**
 * Replaces underscores with hyphens, because the database name is used as a hostname in URLs and many clients
 * reject underscores there.
 */
export const defaultDatabaseName = (app: string, engine: DatabaseEngine): string =>
  `${app.replaceAll('_', '-').slice(0, 40).replace(/-$/, '')}-${engine}`
export const passwordSecretName = (database: string): string => `${database}-password`
/** A rotation gives the secret a version. */
export const isPasswordOf = (database: string, secret: string): boolean =>
  versionOf(secret).base === passwordSecretName(database)
export const passwordFile = (database: string): string => `/run/secrets/${passwordSecretName(database)}`

export interface AppDatabase extends DatabaseRecord {
  readonly service: Service
}

/** Returns an app's databases, including detached ones, sorted by name. */
export const databasesOf = (app: string, services: Iterable<Service>): AppDatabase[] =>
  [...services]
    .flatMap((service) => {
      const record = readDatabaseRecord(service.labels)
      return record?.app === app ? [{ ...record, service }] : []
    })
    .sort((a, b) => a.service.name.localeCompare(b.service.name))

type ConnectionSettings = Pick<DatabaseRecord, 'engine' | 'prefix' | 'passwordAs'>

/**
 * Returns the environment variables that an app needs to connect to a database.
 * @param name the name of the database service
 */
export function connectionVariables(
  name: string,
  access: ConnectionSettings,
  password: string,
): Record<string, string> {
  const { engine, prefix } = access
  const { scheme, port } = engines[engine]
  const isPasswordInVariable = access.passwordAs === 'variable'
  const isRedis = engine === 'redis'
  const credentials = `${isRedis ? 'default' : databaseUser}${isPasswordInVariable ? `:${encodeURIComponent(password)}` : ''}`
  const path = isRedis ? '' : `/${databaseUser}${engine === 'mongodb' ? '?authSource=admin' : ''}`
  const url = `${scheme}://${credentials}@${name}:${port}${path}`
  const values = {
    URL: url,
    ...(engine === 'mongodb' && { URI: url }),
    HOST: name,
    PORT: String(port),
    ...(!isRedis && { NAME: databaseUser, USER: databaseUser }),
    ...(isPasswordInVariable ? { PASSWORD: password } : { PASSWORD_FILE: passwordFile(name) }),
  }
  return Object.fromEntries(Object.entries(values).map(([suffix, value]) => [`${prefix}_${suffix}`, value]))
}

export const variableNames = (access: ConnectionSettings): string[] =>
  Object.keys(connectionVariables('', access, ''))

export const sharesNetwork = (
  service: Pick<Service, 'networks'>,
  database: Pick<Service, 'networks'>,
): boolean => service.networks.some((id) => database.networks.includes(id))

/**
 * Returns the names of the variables, secrets and networks that connect an app to its databases. A clone of the
 * app must not inherit them, or it would write to the same databases.
 *
 * Each database's network has the same name as the database service.
 */
export function getDatabaseResources(
  app: string,
  services: Iterable<Service>,
): { readonly variables: string[]; readonly secrets: string[]; readonly networks: string[] } {
  const databases = databasesOf(app, services)
  return {
    variables: [...new Set(databases.flatMap(variableNames))],
    secrets: databases.map(({ service }) => passwordSecretName(service.name)),
    networks: databases.map(({ service }) => service.name),
  }
}

/** Returns the only node that meets the service's placement constraints. Null if several nodes do, or none. */
export function findPinnedNode(
  { constraints }: Pick<Service, 'constraints'>,
  nodes: Iterable<SwarmNode>,
): SwarmNode | null {
  const [only = null, ...others] = [...nodes].filter((node) => meetsConstraints(node, constraints))
  return others.length === 0 ? only : null
}

/**
 * Returns the Linux nodes that are ready and active, sorted by free disk space in descending order. Nodes
 * without metrics come last.
 * @param freeBytes the free disk space by node ID
 */
export const sortNodesByFreeSpace = (
  nodes: Iterable<SwarmNode>,
  freeBytes: ReadonlyMap<string, number>,
): SwarmNode[] =>
  [...nodes]
    .filter(
      ({ state, availability, os }) => state === 'ready' && availability === 'active' && os !== 'windows',
    )
    .sort(
      (a, b) =>
        (freeBytes.get(b.id) ?? -1) - (freeBytes.get(a.id) ?? -1) || a.hostname.localeCompare(b.hostname),
    )
