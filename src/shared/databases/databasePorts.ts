// Recognizes database and cache services. The ports of such a service should stay private, and its replicas
// do not share data.
import type { Service } from '../model/swarm/service.ts'
import { dataStoreOf } from './databaseStorage.ts'

type ImageAndLabels = Pick<Service, 'image' | 'labels'>

/** SQL Server, MySQL, PostgreSQL, Redis, Memcached and MongoDB. */
export const STANDARD_PORTS = new Set([1433, 3306, 5432, 6379, 11_211, 27_017])

/** A database, cache or broker. */
export const isDataStoreImage = ({ image, labels }: ImageAndLabels): boolean =>
  dataStoreOf(image, labels) !== undefined

export function isDatabaseImage({ image, labels }: ImageAndLabels): boolean {
  const store = dataStoreOf(image, labels)
  return store !== undefined && !store.isBroker
}

/** False for a client that runs a database's image. */
export const isDatabase = (service: ImageAndLabels & Pick<Service, 'database'>): boolean =>
  service.database !== undefined ||
  (isDatabaseImage(service) && dataStoreOf(service.image, service.labels)?.kind === undefined)

/** Whether a new image may have upgraded the service's files, so that the previous image cannot read them. */
export const upgradesItsData = (service: Service): boolean =>
  service.database === undefined
    ? isDataStoreImage(service) &&
      dataStoreOf(service.image, service.labels)?.kind === undefined &&
      service.data.written.length > 0
    : service.database.mount !== null

/**
 * Standard ports such as 5432 count for any image, because custom builds and connection poolers use them too.
 */
export const isDatabasePort = (service: ImageAndLabels, target: number): boolean =>
  STANDARD_PORTS.has(target) || isDatabaseImage(service)

export const publishesDatabasePort = (service: ImageAndLabels & Pick<Service, 'ports'>): boolean =>
  service.ports.some(({ target }) => isDatabasePort(service, target))

/** Returns the published ports except database ports, so that hints never suggest exposing a database. */
export const nonDatabasePorts = (service: ImageAndLabels & Pick<Service, 'ports'>): Service['ports'] =>
  service.ports.filter(({ target }) => !isDatabasePort(service, target))

export const DATABASE_PORT_RISK =
  'Anyone who can reach a node can connect to the database. Ports that Docker publishes bypass ufw.'
export const DATABASE_PORT_FIX =
  'Do not publish the port. Services on the same network can still connect by name.'
