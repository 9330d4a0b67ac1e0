// Reads /version and /info from a server's Docker daemon and adds the results to the server's details.
import { z } from 'zod'
import type { AppError } from '#shared/errors.ts'
import type { MachineFacts } from '#shared/model/setup/setup.ts'
import { toAppError } from '#core/docker/toAppError.ts'
import { readInfo, readVersion } from '#core/docker/api/system.ts'
import { driverStatus, usesContainerdStore } from '#core/hosts/dockerDisks.ts'
import type { Host } from '#core/hosts/host.ts'
import type { MachineReading } from './inspectionResult.ts'

export type EngineStatus =
  | { readonly kind: 'answers'; readonly info: EngineInfo; readonly version: EngineVersion }
  | { readonly kind: 'fails'; readonly error: AppError }

const text = z.string().catch('')
const engineInfo = z.object({
  ID: text,
  Driver: text,
  DriverStatus: driverStatus,
  OperatingSystem: text,
  LiveRestoreEnabled: z.boolean().nullable().catch(null),
  FirewallBackend: z.object({ Driver: text }).nullish().catch(null),
  SecurityOptions: z.array(z.string()).nullable().catch(null),
  Swarm: z
    .object({
      NodeID: text,
      LocalNodeState: z.enum(['inactive', 'pending', 'active', 'error', 'locked']).catch('inactive'),
      ControlAvailable: z.boolean().catch(false),
      Error: text,
      Cluster: z.object({ ID: text }).nullish().catch(null),
    })
    .nullish()
    .catch(null),
})
type EngineInfo = z.infer<typeof engineInfo>
const engineVersion = z.object({
  Version: text,
  ApiVersion: text,
  Components: z
    .array(z.object({ Name: text }))
    .nullish()
    .catch(null),
})
type EngineVersion = z.infer<typeof engineVersion>

/** Returns a failure as a status instead of throwing it. Throws only if the signal aborts. */
export async function queryEngine(host: Host, signal: AbortSignal): Promise<EngineStatus> {
  try {
    const engine = await host.engine(signal)
    const [info, version] = await Promise.all([
      readInfo(engine, signal, { about: 'Docker' }),
      readVersion(engine, signal, { about: 'Docker' }),
    ])
    return { kind: 'answers', info: engineInfo.parse(info), version: engineVersion.parse(version) }
  } catch (error) {
    signal.throwIfAborted()
    return { kind: 'fails', error: toAppError(error, `Docker on ${host.address}`) }
  }
}

/** Merges the Docker API's values into the inspection script's results. The API's values take precedence. */
export function withEngine(reading: MachineReading, status: EngineStatus): MachineReading {
  const { facts } = reading
  if (status.kind === 'fails') {
    const { docker } = facts
    const permitted = docker.permitted && status.error.code !== 'docker.permission'
    return { ...reading, facts: { ...facts, docker: { ...docker, permitted } } }
  }
  const { info, version } = status
  return {
    ...reading,
    imageDisk: usesContainerdStore(info) ? reading.imageDisk : null,
    podman: version.Components?.some((each) => /podman/i.test(each.Name)) ?? false,
    facts: {
      ...facts,
      docker: {
        installed: true,
        running: true,
        permitted: true,
        version: plainVersion(version.Version) ?? facts.docker.version,
        apiVersion: orNull(version.ApiVersion),
        engineId: orNull(info.ID),
        liveRestore: info.LiveRestoreEnabled,
        storageDriver: orNull(info.Driver),
      },
      swarm: swarmOf(info, facts.swarm),
    },
  }
}

/** Rootless Docker and Docker Desktop use an isolated network that other servers cannot reach. */
export function detectIsolatedEngine(status: EngineStatus): 'rootless' | 'desktop' | null {
  if (status.kind === 'fails') return null
  if (status.info.SecurityOptions?.includes('name=rootless') === true) return 'rootless'
  return status.info.OperatingSystem === 'Docker Desktop' ? 'desktop' : null
}

/** Empty if Docker reports no error. */
export const getSwarmError = (status: EngineStatus): string =>
  status.kind === 'answers' ? (status.info.Swarm?.Error.trim() ?? '') : ''

/**
 * Docker reports the swarm ID only on managers. For a worker, the ID comes from `fromDisk`, which was read
 * from the node certificate.
 */
function swarmOf(info: EngineInfo, fromDisk: MachineFacts['swarm']): MachineFacts['swarm'] {
  const { Swarm: swarm } = info
  const state = swarm?.LocalNodeState ?? 'inactive'
  if (state === 'inactive') return { state, nodeId: null, clusterId: null, manager: false }
  return {
    state,
    nodeId: orNull(swarm?.NodeID ?? '') ?? fromDisk.nodeId,
    clusterId: orNull(swarm?.Cluster?.ID ?? '') ?? fromDisk.clusterId,
    manager: swarm?.ControlAvailable === true || (state !== 'active' && fromDisk.manager),
  }
}

const orNull = (value: string): string | null => (value === '' ? null : value)
/** `20.10.24+dfsg1` → `20.10.24` */
const plainVersion = (value: string): string | null => /^v?(\d+(?:\.\d+)*)/.exec(value)?.[1] ?? null
