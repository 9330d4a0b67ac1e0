// The port relay's image is the only one that a project's node may lack. The project must not stop without it.
import { isRelay } from '#shared/network/portRelay.ts'
import { imageOf } from '#shared/services/dockerSpec.ts'
import type { Engine } from '#core/docker/engine.ts'
import type { RegistryAuthProvider } from '#core/images/credentials.ts'
import { pullImage } from '#core/images/pullImage.ts'
import type { DesiredService } from '../../stacks/index.ts'
import { finding } from './finding.ts'
import { readImage } from './inspectProject.ts'

type Services = ReadonlyArray<Pick<DesiredService, 'spec' | 'lookup'>>

async function findRelayWithoutImage(services: Services, engine: Engine, signal: AbortSignal) {
  const relay = services.find(({ spec }) => isRelay(spec))
  return relay && (await readImage(engine, imageOf(relay.spec), signal)) === null ? relay : null
}

export async function checkRelayImage(services: Services, engine: Engine, signal: AbortSignal) {
  const relay = await findRelayWithoutImage(services, engine, signal)
  if (relay?.lookup?.failure === undefined) return []
  const message = `The port relay needs ${imageOf(relay.spec)}, which is not on the node and cannot be pulled.`
  return [
    finding('error', 'plan.relayImage', message, 'Pull or load the image on the node, then plan again.'),
  ]
}

/** A pull can fail even if the plan's lookup succeeded, for example at Docker Hub's rate limit. */
export async function pullRelayImage(
  services: Services,
  engine: Engine,
  logins: RegistryAuthProvider,
  signal: AbortSignal,
) {
  const relay = await findRelayWithoutImage(services, engine, signal)
  if (relay) await pullImage(engine, imageOf(relay.spec), logins, signal)
}
