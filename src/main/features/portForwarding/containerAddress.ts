// Finds the address at which a node can reach one of its containers. Overlay addresses are not reachable from
// the host, but Docker gives containers on an overlay a second address on docker_gwbridge.
import { z } from 'zod'
import { AppError } from '#shared/errors.ts'
import type { Engine } from '#core/docker/engine.ts'
import { parseRecord, text } from '#core/docker/fieldSchemas.ts'
import { inspectContainer } from '#core/docker/api/containers.ts'
import { inspectNetworkById } from '#core/docker/api/networks.ts'

const containerSchema = z.object({
  Id: text,
  Config: z.object({ ExposedPorts: z.record(z.string(), z.unknown()).nullish() }).nullish(),
  HostConfig: z.object({ NetworkMode: text }).nullish(),
  NetworkSettings: z
    .object({ Networks: z.record(z.string(), z.object({ IPAddress: text }).nullish()).nullish() })
    .nullish(),
})
const networkSchema = z.object({
  Containers: z.record(z.string(), z.object({ IPv4Address: text }).nullish()).nullish(),
})

const inspect = async (engine: Engine, id: string, signal: AbortSignal) =>
  parseRecord(
    containerSchema,
    await inspectContainer(engine, id, signal, { about: 'this container' }),
    'this container',
  )

/** TCP ports exposed by the container's image or service. */
export async function readExposedPorts(engine: Engine, id: string, signal: AbortSignal): Promise<number[]> {
  const { Config: config } = await inspect(engine, id, signal)
  return Object.keys(config?.ExposedPorts ?? {})
    .flatMap((port) => (port.endsWith('/tcp') ? [Number(port.slice(0, -4))] : []))
    .sort((one, other) => one - other)
}

/**
 * Returns an IPv4 address.
 * @throws AppError `engine.invalid` if the node cannot reach the container
 */
export async function readContainerAddress(engine: Engine, id: string, signal: AbortSignal): Promise<string> {
  const found = await inspect(engine, id, signal)
  if (found.HostConfig?.NetworkMode === 'host') return '127.0.0.1'
  const bridgeAddress = found.NetworkSettings?.Networks?.['bridge']?.IPAddress
  if (bridgeAddress) return bridgeAddress
  const about = 'the network docker_gwbridge'
  const bridge = parseRecord(
    networkSchema,
    await inspectNetworkById(engine, 'docker_gwbridge', signal, { about }),
    about,
  )
  const address = bridge.Containers?.[found.Id]?.IPv4Address.split('/')[0]
  if (address) return address
  throw new AppError(
    'engine.invalid',
    'This container is attached only to internal networks, so it cannot be reached from its node.',
  )
}
