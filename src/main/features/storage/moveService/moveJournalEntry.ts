// The journal entry for moving services to another node. It omits service specs, because they can contain
// secrets.
import { hash } from 'node:crypto'
import { z } from 'zod'
import { keptPath } from '#shared/storage/backup.ts'
import { isHostPath } from '#shared/storage/hostPaths.ts'
import { readAppRecord, toAppRecordLabel } from '#shared/apps/appStateLabels.ts'
import type { SwarmNode } from '#shared/model/swarm/node.ts'
import { mountsOf } from '#shared/services/dockerSpec.ts'
import type { ActionTools } from '#core/actions/actionTools.ts'
import type { Engine } from '#core/docker/engine.ts'
import { labelMap } from '#core/docker/fieldSchemas.ts'
import type { RawSpec } from '#core/state/read/rawService.ts'
import type { Transfer } from '#core/transfer/transfer.ts'
import { MOVE_HELPER_PREFIX } from '#core/containers/scratchContainers.ts'
import { withMounts } from '../mounts/mountVolume.ts'
import { hostTarget } from '../replaceData/replaceHostPath.ts'
import { withConstraints } from '../temporaryConstraints.ts'

export type Side = 'source' | 'target'
const bySide = <T extends z.ZodType>(value: T) => z.object({ source: value, target: value })

/**
 * `write`: The path is copied.
 * `read`: The path is copied if the target node lacks it.
 * `disposable`: An empty folder is created if the target node lacks it.
 * `shared`, `system`: The path is left alone.
 */
const pathUse = z.enum(['write', 'read', 'disposable', 'shared', 'system'])
export type PathUse = z.infer<typeof pathUse>

const stagedCopy = z.object({
  /** A volume name or a host path. */
  target: z.string(),
  staging: z.string(),
  /** The volume or folder that receives the existing data. Null if there is no such data. */
  before: z.string().nullable(),
  /** Absent for a volume. */
  host: hostTarget.optional(),
  keep: z.array(keptPath).optional(),
  /** The image that runs the scripts on the target node. */
  image: z.string(),
  /** True if no service writes to the data. */
  isReadOnly: z.boolean(),
  state: z.enum(['staged', 'swapping', 'swapped']),
})
export type StagedCopy = z.infer<typeof stagedCopy>

export const moveRecord = z.object({
  kind: z.literal('service.move'),
  /** Identifies the helper containers and new volumes of this move. */
  id: z.string(),
  /**
   * `copying`: The services are still assigned to the source node.
   * `switching`: The services are stopped. Each may be assigned to either node.
   * `committed`: The target node may have newer data than the source node.
   * `settled`: Only the cleanup remains.
   */
  phase: z.enum(['copying', 'switching', 'committed', 'settled']),
  /** True if a service may have written to the new volumes, so a revert must not delete them. */
  keepsCopies: z.boolean(),
  /** True if the move was reverted and its copied volumes may still be on the target node. */
  hasAbandonedCopy: z.boolean().optional(),
  stackFile: z.boolean(),
  /** `reference` identifies the node in backup rules: its hostname, or its ID if the hostname is not unique. */
  nodes: bySide(z.object({ id: z.string(), hostname: z.string(), reference: z.string() })),
  /** The plain local volumes. The two names differ only in entries that earlier releases wrote. */
  volumes: z.array(bySide(z.string())),
  /** `isLeft` is true if no service uses the path on the source node after the move. */
  paths: z.array(z.object({ path: z.string(), use: pathUse, isLeft: z.boolean() })).optional(),
  /** The volumes that bind one of `paths`. */
  boundVolumes: z.array(z.object({ name: z.string(), path: z.string() })).optional(),
  /** The volumes with earlier versions of the services' mounted folders, if the target node lacked them. */
  snapshots: z.array(z.string()).optional(),
  /** The paths that turned out to be the same storage on both nodes. */
  sameStorage: z.array(z.string()).optional(),
  staged: z.array(stagedCopy).optional(),
  services: z.array(
    z.object({
      id: z.string(),
      name: z.string(),
      replicas: z.number(),
      constraints: bySide(z.array(z.string())),
    }),
  ),
})
export type MoveRecord = z.infer<typeof moveRecord>
export type MovedService = MoveRecord['services'][number]

/**
 * Whether the journal entry is a move that still needs the service's temporary placement constraint. Without
 * the constraint, the service could start on an incomplete copy of its data.
 */
export function moveNeedsPin(entry: unknown, serviceId: string): boolean {
  const record = moveRecord.safeParse(entry).data
  if (record === undefined || !record.services.some(({ id }) => id === serviceId)) return false
  return record.phase !== 'settled' || record.hasAbandonedCopy === true
}

/**
 * If an app's image is not in a registry, copies the image to other nodes. Labels each node that receives the
 * image.
 */
export type CopyAppImage = (
  options: {
    image: string
    from: readonly SwarmNode[]
    nodes: readonly SwarmNode[]
    label: string
    log: (line: string) => void
  },
  tools: ActionTools,
  manager: (signal: AbortSignal) => Promise<Engine>,
  signal: AbortSignal,
) => Promise<{ readonly missing: readonly string[] }>

/** A volume's name and node, before and after a move. */
export type VolumeRelocation = { readonly services: string[] } & Readonly<
  Record<Side, { volume: string; hostname: string; reference: string; share?: string }>
>

export interface MoveTools extends ActionTools {
  readonly moves: {
    /** This cluster's unfinished moves. */
    list(): readonly MoveRecord[]
    /** Saves the move in the journal. Passing null deletes the journal entry. */
    save(operationId: string, record: MoveRecord | null): void
    /**
     * Call this when the operation ends. If the move is still in the journal, it is finished in the background,
     * and the stopped services are restarted.
     */
    release(operationId: string, stoppedServiceIds: readonly string[]): void
    moveBackupHistory(relocation: VolumeRelocation): void
    readonly copyAppImage: CopyAppImage
  }
}

/** A move in progress. */
export class Move {
  record: MoveRecord
  operationId = ''
  isJournaled = false
  /** True if someone else changed a service while the move was still waiting for the service to start. */
  isSuperseded = false
  /** The services that this process has stopped. */
  readonly stopped = new Set<MovedService>()
  readonly warnings = new Set<string>()
  /** The node that the services ended up on, or null if the outcome is not known yet. */
  result: Side | null = null
  /** Null until the move has data to copy. */
  transfer: Promise<Transfer> | null = null
  readonly tools: MoveTools

  constructor(record: MoveRecord, tools: MoveTools) {
    this.record = record
    this.tools = tools
  }

  save(
    change: Partial<
      Pick<MoveRecord, 'phase' | 'keepsCopies' | 'hasAbandonedCopy' | 'sameStorage' | 'staged' | 'snapshots'>
    >,
  ): void {
    const record = { ...this.record, ...change }
    this.tools.moves.save(this.operationId, record)
    this.record = record
    this.isJournaled = true
  }

  async connect(side: Side, signal: AbortSignal): Promise<Engine> {
    return (await this.tools.nodeHost(this.record.nodes[side].id, signal)).engine(signal)
  }
}

/** Marks the volumes that a move creates. The label's value is the ID of the move. */
export const MOVE_LABEL = 'swarmdeck.move'
/** @param data a volume name, a host path, or an empty string for the container that tests the image */
export const helperName = (moveId: string, data: string): string =>
  `${MOVE_HELPER_PREFIX}${moveId}-${isHostPath(data) ? hash('sha256', data).slice(0, 16) : data}`
export const isHelperOf = (moveId: string, container: string): boolean =>
  container.startsWith(helperName(moveId, ''))

/** Returns the spec with the placement constraints and volume names for the source node or the target node. */
export function specForSide(
  spec: RawSpec,
  service: MovedService,
  { volumes, nodes }: MoveRecord,
  side: Side,
): RawSpec {
  const names = new Map(volumes.map((each) => [side === 'target' ? each.source : each.target, each[side]]))
  const mounts = mountsOf(spec).map((mount) => {
    const Source = mount.Type === 'volume' ? names.get(mount.Source ?? '') : undefined
    return Source === undefined ? mount : { ...mount, Source }
  })
  const placed = withConstraints(withMounts(spec, mounts), service.constraints[side])
  const labels = labelMap.parse(spec['Labels'])
  const app = readAppRecord(labels)
  if (app === null || app.pinnedTo === '') return placed
  return { ...placed, Labels: { ...labels, ...toAppRecordLabel({ ...app, pinnedTo: nodes[side].hostname }) } }
}
