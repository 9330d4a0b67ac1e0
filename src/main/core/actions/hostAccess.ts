import type { Host } from '../hosts/host.ts'
import type { Step } from './steps.ts'

export interface LeavingServer {
  readonly nodeId: string | undefined
  readonly name: string
  readonly address: string
  /** True if the server is down and unreachable. */
  readonly isLost?: boolean
  open(signal: AbortSignal): Promise<Host>
}

/**
 * Steps that keep the always-on host's access in line with a cluster's nodes. They never fail the operation.
 * Instead, they call `warn` with a text for its result.
 */
export interface HostAccess {
  readonly grantTitle: string
  grantStep(nodeIds: () => readonly string[], warn: (text: string) => void): Step
  revokeStep(server: LeavingServer, warn: (text: string) => void): Step
}
