import type Dockerode from 'dockerode'

export interface Engine {
  readonly docker: Dockerode
  /** The highest API version that both Docker and Swarmdeck support, such as `1.45`. At least 1.41. */
  readonly apiVersion: string
  readonly engineVersion: string
  /** The maximum number of concurrent requests and streams. Unlimited if omitted. */
  readonly maxSockets?: number
  /**
   * Returns true if opening another terminal would still leave enough sockets for API requests. If this
   * function is omitted, there is no limit.
   */
  readonly hasCapacity?: () => boolean
}
