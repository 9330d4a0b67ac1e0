// Recognizes database and cache services. The ports of such a service should stay private, and its replicas
// do not share data.
import type { Service } from '../model/swarm/service.ts'
import { baseImageOf, databaseKindOf } from './databaseStorage.ts'

type ImageAndLabels = Pick<Service, 'image' | 'labels'>

/**
 * Data stores that `databaseKindOf` does not recognize. That function covers only the databases that have
 * special backup support.
 */
const OTHER_IMAGES =
  /(?:^|\/)(?:memcached|keydb|dragonfly|elasticsearch|opensearch|cassandra|scylla|clickhouse(?:-server)?|couchdb|influxdb|neo4j|arangodb|cockroach|etcd|mssql\/server)(?:[:@][^/]*)?$/
export const BROKER_IMAGES =
  /(?:^|[/-])(?:rabbitmq|kafka|redpanda|zookeeper|nats|mosquitto|emqx|activemq[\w-]*|pulsar)(?:[:@][^/]*)?$/
/** SQL Server, MySQL, PostgreSQL, Redis, Memcached and MongoDB. */
export const STANDARD_PORTS = new Set([1433, 3306, 5432, 6379, 11_211, 27_017])

export const isDatabaseImage = ({ image, labels }: ImageAndLabels): boolean =>
  databaseKindOf(image, labels) !== null || OTHER_IMAGES.test(baseImageOf(image, labels))

/** False for a client that runs a database's image. */
export const isDatabase = ({
  image,
  labels,
  database,
}: ImageAndLabels & Pick<Service, 'database'>): boolean =>
  database !== undefined || OTHER_IMAGES.test(baseImageOf(image, labels))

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
