// Decides which registry credentials an update sends. Swarm never renews the password that a service has stored.
import { recordOf } from '#shared/util/json.ts'
import { imageOf } from '#shared/services/dockerSpec.ts'
import type { ActionTools } from '#core/actions/actionTools.ts'
import type { ProposedService } from '#core/actions/proposal.ts'
import type { EngineRequest } from '#core/docker/engine.ts'
import { rawSpec } from '#core/state/read/rawService.ts'
import { hasOutdatedPlacement, toSpecChange } from '../services/index.ts'

export type CredentialTools = Pick<ActionTools, 'logins' | 'clusterState'>

export class UpdateCredentials {
  readonly #tools: CredentialTools
  /** The images whose registry has accepted the saved credentials during this operation. */
  readonly #acceptedImages = new Set<string>()

  constructor(tools: CredentialTools) {
    this.#tools = tools
  }

  recordLookups(services: readonly ProposedService[]): void {
    for (const { after, lookup } of services)
      if (lookup?.warning === null) this.#acceptedImages.add(imageOf(after))
  }

  async apply(request: EngineRequest, signal: AbortSignal): Promise<EngineRequest> {
    // A rollback restores the previous credentials.
    if (request.replacedSpec === undefined || request.query?.['rollback'] !== undefined) return request
    const after = recordOf(request.body)
    const image = imageOf(after)
    if (image !== imageOf(request.replacedSpec)) {
      const registryAuth = this.#acceptedImages.has(image) ? await this.#tools.logins(image) : null
      return registryAuth === null ? request : { ...request, registryAuth }
    }
    if (request.registryAuth === undefined) return request
    const before = rawSpec.parse(request.replacedSpec)
    if (toSpecChange({ ID: '', Spec: before }, after).restarts) return request
    // The preflight expects no restart, so nothing would keep a replaced task with its data.
    const { services, tasks } = await this.#tools.clusterState(signal)
    const service = [...services.values()].find(({ name }) => name === before.Name)
    return hasOutdatedPlacement(service, tasks.values()) ? { ...request, registryAuth: undefined } : request
  }
}
