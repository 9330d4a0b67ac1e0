import type { ServiceSpec } from '../services/dockerSpec.ts'

const DATA_FOLDER = /^\/var\/lib\/rabbitmq(\/mnesia)?\/?$/

/** Whether the service keeps RabbitMQ's data folder across restarts. */
export const hasQueueVolume = (spec: ServiceSpec): boolean =>
  (spec.TaskTemplate?.ContainerSpec?.Mounts ?? []).some(
    ({ Target, Type }) => Type !== 'tmpfs' && DATA_FOLDER.test(Target ?? ''),
  )
