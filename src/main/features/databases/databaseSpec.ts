// Builds the service spec of a new database, or changes an existing spec to use another volume and image.
import { meetsConstraints } from '#shared/swarm/constraintMatch.ts'
import { engines, majorOf, type DatabaseEngine } from '#shared/databases/databaseEngines.ts'
import {
  databaseLabel,
  passwordFile,
  passwordSecretName,
  type DatabaseRecord,
  type StoredData,
} from '#shared/databases/databaseStateLabels.ts'
import type { SwarmNode } from '#shared/model/swarm/node.ts'
import { serviceDraft, type ServiceDraft } from '#shared/services/serviceSpec.ts'
import { SECOND_NS } from '#shared/util/unitSizes.ts'
import { labelsOf, variablesOf, withContainer, withEnv } from '../apps/index.ts'
import { buildHealthCheck, getHealthTiming } from '../images/index.ts'
import { backupLabel, databaseStorage } from '../backups/index.ts'
import type { RawSpec } from '#core/state/read/rawService.ts'
import { serverConfigs } from './serverConfigs.ts'
import { constraintFor } from '#shared/swarm/nodeIdentity.ts'
import { mountsOf } from '#shared/services/dockerSpec.ts'

/**
 * PostgreSQL's parallel queries need more than the default 64 MiB of /dev/shm. Swarm services do not support
 * `shm_size`, so a larger tmpfs is mounted there instead.
 */
const SHARED_MEMORY = { type: 'tmpfs', target: '/dev/shm', sizeBytes: 256 * 2 ** 20 }

export const layoutOf = (engine: DatabaseEngine, image: string) =>
  serverConfigs[engine].layout(majorOf(engine, image) ?? '')

/**
 * Pins the database to the node that stores its volume. Even a single-node swarm needs this, because more
 * nodes may join later.
 */
const nodeConstraint = (node: SwarmNode, nodes: readonly SwarmNode[]): string =>
  constraintFor(node, new Map(nodes.map((each) => [each.id, each])))

export interface NewDatabase extends Pick<StoredData, 'image' | 'volume'> {
  readonly name: string
  readonly record: DatabaseRecord
  readonly node: SwarmNode
}

export function databaseDraft(
  { name, record, image, volume, node, secret }: NewDatabase & { readonly secret: string },
  nodes: readonly SwarmNode[],
): ServiceDraft {
  const server = serverConfigs[record.engine]
  const file = passwordFile(name)
  const layout = layoutOf(record.engine, image)
  const healthTiming = getHealthTiming([node])
  const check = buildHealthCheck(server.check(file), engines[record.engine].port, healthTiming)
  return serviceDraft.parse({
    name,
    image,
    mode: { kind: 'replicated', replicas: 1 },
    // Two database servers that share a volume would corrupt its data.
    maxPerNode: 1,
    args: server.args?.(file) ?? [],
    env: Object.entries({ ...server.env(file), ...layout.env }).map(([key, value]) => ({ name: key, value })),
    labels: { ...databaseLabel(record), [backupLabel]: server.kind },
    mounts: [
      { type: 'volume', source: volume, target: layout.folder },
      ...(record.engine === 'postgres' ? [SHARED_MEMORY] : []),
    ],
    networks: [name],
    constraints: [nodeConstraint(node, nodes)],
    update: {
      parallelism: 1,
      delayNs: 0,
      order: 'stop-first',
      onFailure: 'rollback',
      monitorNs: 5 * SECOND_NS,
      maxFailureRatio: 0,
    },
    // Swarm kills unhealthy tasks, so the check must tolerate crash recovery and a minute of heavy load.
    healthcheck: {
      kind: 'command',
      command: check?.Test[1],
      intervalNs: 5 * SECOND_NS,
      timeoutNs: 10 * SECOND_NS,
      startPeriodNs: 1800 * SECOND_NS,
      retries: 12,
    },
    settings: [
      { field: 'secrets', to: [{ name: secret, target: passwordSecretName(name) }] },
      // Use DNS round-robin. A virtual IP drops connections after 15 idle minutes, which breaks connection pools.
      { field: 'endpointMode', to: 'dnsrr' },
      { field: 'stopGraceNs', to: 60 * SECOND_NS },
    ],
  })
}

/** Returns the name of the data volume in the spec, or null if the data is not in a volume. */
export function volumeOf(spec: RawSpec, engine: DatabaseEngine): string | null {
  const mount = databaseStorage({ ...spec, Labels: { [backupLabel]: serverConfigs[engine].kind } })?.mount
  return mount?.type === 'volume' ? mount.source : null
}

export const withDatabase = (spec: RawSpec, record: DatabaseRecord): RawSpec => ({
  ...spec,
  Labels: { ...labelsOf(spec), ...databaseLabel(record) },
})

/**
 * Mounts the volume at the image's data path and constrains the service to the volume's node. This function
 * uses `image` only to find that path. The caller must set the image in the spec.
 */
export function withData(
  spec: RawSpec,
  { record, image, volume, node, noCopy }: Omit<NewDatabase, 'name'> & { readonly noCopy?: true },
  nodes: readonly SwarmNode[],
): RawSpec {
  const { folder, env } = layoutOf(record.engine, image)
  const currentVolume = volumeOf(spec, record.engine)
  const Mounts = [
    { Type: 'volume', Source: volume, Target: folder, ...(noCopy && { VolumeOptions: { NoCopy: true } }) },
    ...mountsOf(spec).filter(({ Source }) => Source !== currentVolume),
  ]
  const next = withEnv(withContainer(withDatabase(spec, record), { Mounts }), {
    ...variablesOf(spec),
    ...env,
  })
  const { Placement } = next.TaskTemplate
  const satisfiedConstraints = (Placement?.Constraints ?? []).filter((each) => meetsConstraints(node, [each]))
  const Constraints = [...new Set([...satisfiedConstraints, nodeConstraint(node, nodes)])]
  return { ...next, TaskTemplate: { ...next.TaskTemplate, Placement: { ...Placement, Constraints } } }
}
