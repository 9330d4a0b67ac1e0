// The types that all routes of a transfer share.
import type { SwarmNode } from '#shared/model/swarm/node.ts'
import type { Host } from '../hosts/host.ts'

export type TransferNode = Pick<SwarmNode, 'id' | 'hostname' | 'address'>

export interface TransferEnds {
  readonly source: TransferNode
  /** May be the same node as `source`. */
  readonly target: TransferNode
  readonly nodeHost: (nodeId: string, signal: AbortSignal) => Promise<Host>
}

export type TransferRoute =
  | { readonly kind: 'direct' | 'sameNode' }
  /** `reason` is a clause such as `node2 has no SSH client`. */
  | { readonly kind: 'relay'; readonly reason: string }

/** A `docker exec` in a running container. */
export interface PipeCommand {
  readonly container: string
  /** Visible in the node's process list, unlike `env` and `input`. */
  readonly command: readonly string[]
  readonly user?: string
  /** `NAME=value` entries. */
  readonly env?: readonly string[]
  /** The start of stdin. On the target, the source's output follows it. */
  readonly input?: Uint8Array
}

export interface PipeOptions {
  readonly signal: AbortSignal
  /** Receives the number of uncompressed bytes since the previous call. */
  readonly onBytes?: ((bytes: number) => void) | undefined
  /** Receives the stdout of the target's command. */
  readonly onOutput?: ((text: string) => void) | undefined
}

export interface CommandExit {
  readonly code: number | null
  /** Limited to the first few thousand characters. */
  readonly stderr: string
}

/**
 * The data is complete only if both codes are 0. If the target stops reading early, the source's code is null.
 * The target cannot tell a failed source from the end of the data, so the caller must discard its result.
 */
export interface PipeResult {
  readonly source: CommandExit
  readonly target: CommandExit
  /** The uncompressed size of the source's output. */
  readonly bytes: number
}
