import type { SwarmNode } from '#shared/model/swarm/node.ts'
import type { ImageBuild } from './nameBuilds.ts'

export interface PlannedBuild extends ImageBuild {
  readonly node: SwarmNode
  readonly pullsBases: boolean
  readonly labels: Readonly<Record<string, string>>
}

/** A site's image, which must be on a node before the plan can choose its health check. */
export interface PlannedPull {
  readonly service: string
  readonly image: string
  readonly node: SwarmNode
}

export interface ImageWork {
  readonly pulls?: readonly PlannedPull[]
  readonly builds: readonly PlannedBuild[]
  /** True if a node lacks an image or its label. */
  readonly needsCopies: boolean
}
