// Plans a copy of a stack that gets the data of the original's latest backups.
import { randomBytes } from 'node:crypto'
import type { ActionOf } from '#shared/actions/index.ts'
import { AppError } from '#shared/errors.ts'
import type { Service } from '#shared/model/swarm/service.ts'
import { isUsable } from '#shared/storage/backup.ts'
import { cleanSource } from '#shared/storage/hostPaths.ts'
import type { LiveMount, LiveService, LiveStack } from '#core/compose/export/deployedObjectSchemas.ts'
import { readLiveStack } from '#core/compose/export/readLiveStack.ts'
import { stripStackPrefix } from '#core/compose/export/stackFileKeys.ts'
import { findRunningNodes } from '#core/state/findRunningNodes.ts'
import { pinConstraints, type StoredBackup } from '../backups/index.ts'
import { duplicateStack } from '../stacks/index.ts'
import type { RebuildContext } from './rebuildTools.ts'

export interface CopiedVolume {
  readonly name: string
  /** Undefined if the volume starts empty. */
  readonly backup: StoredBackup | undefined
  /** The original's service. */
  readonly service: Service
}

export interface CopiedSecret {
  readonly name: string
  readonly original: { readonly id: string; readonly name: string }
  /** The random value. */
  readonly value: string
  /** True if a database reads it. */
  readonly isForDatabase: boolean
}

const containerOf = (service: LiveService | undefined) => service?.Spec.TaskTemplate.ContainerSpec

function holdsMount(backup: StoredBackup, { name, database }: Service, mount: LiveMount): boolean {
  if (mount.VolumeOptions?.Subpath || backup.hostPath?.isFile === true) return false
  if (backup.kind === 'volume')
    return [backup.volume?.name, backup.hostPath?.path].includes(cleanSource(mount.Source))
  return backup.service === name && backup.kind === database?.kind && database.mountAt === mount.Target
}

export async function planFilledCopy({ stack, name }: ActionOf<'stack.duplicate'>, context: RebuildContext) {
  const { engine, tools, signal } = context
  const state = await tools.clusterState(signal)
  const services = [...state.services.values()]
  if (services.some((each) => each.stack?.toLowerCase() === name.toLowerCase()))
    throw new AppError('input.invalid', `The stack ${name} already exists.`, {
      field: 'name',
      hint: 'Choose another name.',
    })
  const live = await readLiveStack(engine, { stack }, signal)
  const backups = tools
    .cachedBackups()
    .filter((each) => tools.storedBackups.isOwn(each) && isUsable(each) && !each.withoutData)
  const listNodes = ({ id }: Service) =>
    [...findRunningNodes(state.tasks, id)].flatMap((each) => state.nodes.get(each) ?? [])
  const volumes = new Map<string, CopiedVolume>()
  const secrets = new Map<string, CopiedSecret>()
  const databases = new Set<string>()
  let node = state.nodes.get(state.info?.nodeId ?? '')

  function fill(copy: LiveStack): void {
    const users = copy.services.flatMap((copied) => {
      const original = live.services.find(({ ID }) => ID === copied.ID)
      const service = state.services.get(copied.ID)
      if (service === undefined) return []
      for (const [index, { SecretID: id, SecretName }] of (containerOf(original)?.Secrets ?? []).entries()) {
        const copiedName = containerOf(copied)?.Secrets[index]?.SecretName ?? ''
        const isForDatabase =
          service.database !== undefined || secrets.get(copiedName)?.isForDatabase === true
        const value = randomBytes(24).toString('hex')
        secrets.set(copiedName, {
          name: copiedName,
          original: { id, name: SecretName },
          value,
          isForDatabase,
        })
      }
      const names = (containerOf(copied)?.Mounts ?? []).flatMap(({ Type, Source, VolumeOptions }, index) => {
        const mount = containerOf(original)?.Mounts[index]
        if (
          !mount ||
          Type !== 'volume' ||
          stripStackPrefix(name, Source) === null ||
          VolumeOptions?.DriverConfig
        )
          return []
        // A volume of the same name on another node has other data.
        const matching = backups.filter((each) => holdsMount(each, service, mount))
        const hostnames = listNodes(service).map(({ hostname }) => hostname)
        const backup = matching.find((each) => hostnames.includes(each.node)) ?? matching[0]
        if (volumes.get(Source)?.backup === undefined) volumes.set(Source, { name: Source, backup, service })
        return Source
      })
      // Without a volume, a database's image may be a client, such as a script that uploads dumps.
      if (service.database && names.length > 0) databases.add(copied.Spec.Name)
      return { copied, service, names }
    })
    const withData = users.filter(({ names }) => names.some((each) => volumes.get(each)?.backup))
    // Services may share a volume, so all data goes to one node.
    node = withData.flatMap(({ service }) => listNodes(service))[0] ?? node
    for (const { copied, service } of withData) {
      const task = copied.Spec.TaskTemplate
      const Constraints = node ? pinConstraints(node, service.constraints, state) : []
      task.Placement = { Preferences: [], Platforms: [], MaxReplicas: 0, ...task.Placement, Constraints }
    }
  }

  const { source, notes } = duplicateStack(live, { name, isOtherCluster: false, fill })
  if (node === undefined || !volumes.values().some(({ backup }) => backup))
    throw new AppError('backup.notFound', `The data of ${stack} has no backup.`, {
      hint: 'Back it up first, or make an empty copy.',
    })
  return { source, notes, node, volumes: [...volumes.values()], secrets: [...secrets.values()], databases }
}

export type FilledCopyPlan = Awaited<ReturnType<typeof planFilledCopy>>
