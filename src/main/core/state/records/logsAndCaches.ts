// Recognizes named volumes and host folders that a service can leave behind. They are still backed up and moved.
import { isDatabaseImage } from '#shared/databases/databasePorts.ts'
import { imageOf, type ServiceSpec } from '#shared/services/dockerSpec.ts'
import type { MountFacts } from '#shared/storage/classifyMount.ts'
import { cleanPath } from '#shared/storage/hostPaths.ts'

const LOG_OR_CACHE = /^\/var\/log(?:\/|$)|[/._-]caches?(?:\/|$)/i

/** Databases and brokers call their data a log. BIND keeps its zones and keys in /var/cache/bind. */
const DURABLE =
  /kafka|zookeeper|redpanda|pulsar|bookkeeper|rabbitmq|activemq|artemis|jetstream|mosquitto|emqx|postgres|mysql|mariadb|mongo|(?:bin|commit|data|op|redo|relay|trans|txn?)[-_]?log|(?<![a-z])(?:wal|xlog|raft|nats|zk|redis|valkey|etcd|bind|db|database|transactions?)(?![a-z])/i

/** Returns the sources that the service mounts only for logs or caches. */
export function findLogsAndCaches(mounts: readonly MountFacts[], spec: ServiceSpec): string[] {
  const isCandidate = ({ source, target }: MountFacts): boolean =>
    LOG_OR_CACHE.test(cleanPath(target)) && !DURABLE.test(`${source} ${target}`)
  if (!mounts.some(isCandidate)) return []
  const image = imageOf(spec)
  if (isDatabaseImage({ image, labels: spec.Labels ?? {} }) || DURABLE.test(image.replace(/[:@][^/]*$/, '')))
    return []
  return [...Map.groupBy(mounts, ({ source }) => source)].flatMap(([source, uses]) =>
    uses.every(isCandidate) ? source : [],
  )
}
