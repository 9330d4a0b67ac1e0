import type { Remedy } from '../../../shared/model/machineCheck.ts'
import type { OverlayTest } from '../../../shared/model/networkTest.ts'
import type { ActionTools } from '../../core/actions/tools.ts'

export interface NodeTools extends ActionTools {
  /** Network tests between nodes. */
  readonly network: {
    /** The fix that the latest test suggests for a blocked port. */
    remedy(nodeId: string, port: string): Remedy | null
    test(): Promise<unknown>
    addOverlay(test: OverlayTest): void
  }
}
