import type { Remedy } from '../../../shared/model/setup/machineCheck.ts'
import type { NetworkState, OverlayTest } from '../../../shared/model/setup/networkTest.ts'
import type { ActionTools } from '../../core/actions/actionTools.ts'

export interface NodeTools extends ActionTools {
  readonly network: {
    /**
     * Returns the firewall fix that the latest network test suggested for this port, or null if there is
     * none.
     */
    remedy(nodeId: string, port: string): Remedy | null
    test(): Promise<NetworkState>
    addOverlay(test: OverlayTest): void
  }
}
