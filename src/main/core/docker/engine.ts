import type Dockerode from 'dockerode'
import type { ServiceSpec } from '#shared/services/dockerSpec.ts'

export interface Engine {
  readonly docker: Dockerode
  /** The highest API version that both Docker and Swarmdeck support, such as `1.45`. At least 1.41. */
  readonly apiVersion: string
  readonly engineVersion: string
  /** The maximum number of concurrent requests and streams. Unlimited if omitted. */
  readonly maxSockets?: number
  /** Whether this many more terminals would leave enough SSH sessions for other work. Unlimited if omitted. */
  readonly hasCapacity?: (count: number) => boolean
  /** Called before each request that changes something. It may replace the request, or throw to refuse it. */
  readonly intercept?: (request: EngineRequest, signal: AbortSignal) => Promise<EngineRequest>
  /** The last spec that the current operation sent for each service, by service name. */
  readonly requestedSpecs?: Map<string, RequestedSpec>
}

export interface RequestedSpec {
  /** The service version that the request replaced. Polls that return it, or an older one, are stale. */
  readonly replacedVersion: number
  isReplaced(service: {
    readonly Spec: ServiceSpec
    readonly PreviousSpec?: ServiceSpec | null | undefined
  }): boolean
}

export interface EngineRequest {
  readonly method: 'GET' | 'POST' | 'DELETE'
  /** URL-encoded and without the version prefix, for example `/services/web/update`. */
  readonly path: string
  /** Objects are sent as JSON. */
  readonly query?: Readonly<Record<string, QueryValue>>
  readonly body?: unknown
  /** For a service update, the spec at `query.version`. It is not sent, and saves `intercept` a request. */
  readonly replacedSpec?: ServiceSpec
  /** The value of X-Registry-Auth. Never logged. */
  readonly registryAuth?: string | undefined
  /** Names the object in error messages, for example `service web`. */
  readonly about: string
}

export type QueryValue =
  | string
  | number
  | boolean
  | readonly string[]
  | Readonly<Record<string, readonly string[]>>
