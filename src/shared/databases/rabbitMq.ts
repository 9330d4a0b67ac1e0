// RabbitMQ stores its queues and users by host name, and Swarm gives each new task another name.
import type { ServiceSpec } from '../services/dockerSpec.ts'
import { withPath } from '../util/json.ts'

export const QUEUE_FOLDER = /^\/var\/lib\/rabbitmq(\/mnesia)?\/?$/

/** Docker's default host name is the start of the container's ID. */
export const toDefaultHostname = (containerId: string): string => containerId.slice(0, 12)

/** Whether the service is a single broker that keeps RabbitMQ's data folder across restarts. */
export const hasQueueVolume = ({ Mode, TaskTemplate }: ServiceSpec): boolean =>
  (Mode?.Replicated ? (Mode.Replicated.Replicas ?? 1) : Infinity) <= 1 &&
  (TaskTemplate?.ContainerSpec?.Mounts ?? []).some(
    ({ Source, Target }) => Source && QUEUE_FOLDER.test(Target ?? ''),
  )

export const hostnameOf = (spec: ServiceSpec | null | undefined): string | undefined =>
  spec?.TaskTemplate?.ContainerSpec?.Hostname || undefined

/** Leaves other services, and a broker that has a host name, unchanged. */
export const withBrokerHostname = <T extends ServiceSpec>(spec: T, hostname: string | undefined) =>
  hostname && hasQueueVolume(spec) && !hostnameOf(spec)
    ? withPath(spec, ['TaskTemplate', 'ContainerSpec', 'Hostname'], hostname)
    : spec
