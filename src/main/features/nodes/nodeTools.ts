import type { Remedy } from '#shared/model/setup/machineCheck.ts'
import type { NetworkState, OverlayTest } from '#shared/model/setup/networkTest.ts'
import type { Action } from '#shared/actions/index.ts'
import type { ActionPreview, Operation } from '#shared/state/operation.ts'
import type { RunAction } from '#core/actions/acceptedAction.ts'
import type { ActionContext } from '#core/actions/defineAction.ts'
import type { ActionTools } from '#core/actions/actionTools.ts'

export interface NodeTools extends ActionTools {
  readonly previewAction: (action: Action, context: ActionContext) => Promise<ActionPreview>
  readonly operations: {
    readonly run: RunAction
    find(id: string): Operation | undefined
    detach(id: string): Operation
    subscribe(listener: () => void): () => void
  }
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
