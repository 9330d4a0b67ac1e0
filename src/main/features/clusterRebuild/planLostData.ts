// Plans the restore of a lost node's data on the replacement node, and finds the services that cannot start there.
import type { DataRisk } from '#shared/model/data/dataRisk.ts'
import type { SwarmNode } from '#shared/model/swarm/node.ts'
import { localData, type Service } from '#shared/model/swarm/service.ts'
import { classifyMount } from '#shared/storage/classifyMount.ts'
import { isInFolder } from '#shared/storage/hostPaths.ts'
import { meetsConstraints } from '#shared/swarm/constraintMatch.ts'
import { STACK_LABEL } from '#shared/util/dockerLabels.ts'
import { formatList } from '#core/actions/previewText.ts'
import { inspectHostPaths } from '#core/hosts/inspectHostPaths.ts'
import type { LostData, LostNodeImpact } from './findLostData.ts'
import { readHostPathState } from './hostPathState.ts'
import type { VolumeReplacement } from './moveServices.ts'
import type { RebuildContext } from './rebuildTools.ts'
import { readVolumeState, type VolumeRestore } from './restoreVolumes.ts'
import { findMissingMount } from '#core/state/health/missingMounts.ts'

/** @param moving the services that will move to `node` */
export async function planLostData(
  { lost, data }: LostNodeImpact,
  moving: readonly Service[],
  node: SwarmNode,
  context: RebuildContext,
) {
  const { tools, signal } = context
  const items = data.filter(({ users }) => users.some((user) => moving.includes(user)))
  const paths = items.flatMap(({ path }) => (path === null || path.includes('{{') ? [] : path))
  const found =
    paths.length === 0 ? null : await inspectHostPaths(await tools.nodeHost(node.id, signal), paths, signal)
  const restores: VolumeReplacement[] = []
  const risks: DataRisk[] = []
  const unsaved: LostData[] = []
  /** Why a service cannot move to the node, by name. */
  const obstacles = new Map<string, string>()
  for (const item of items) {
    const { source, path, choice, users } = item
    const services = users.map(({ name }) => name)
    const block = (reason: string): void => services.forEach((name) => obstacles.set(name, reason))
    const info = found?.get(path ?? '')
    const missing = findMissingMount({ path: path ?? '', hostname: node.hostname, info })
    if (missing !== null) {
      block(`${missing.message} Mount it, or choose another node.`)
      continue
    }
    const isLocal =
      path === null || classifyMount({ type: 'bind', source: path, target: '/' }, {}, info) === 'local'
    const isReadOnly = users.every((user) => !localData(user.data).some((each) => isInFolder(each, source)))
    if (choice === null || !isLocal) {
      const isCreated = restores.some(({ hostPath }) => hostPath && isInFolder(path ?? '', hostPath.path))
      if (info?.kind === 'missing' && !isCreated)
        block(
          `${path} has no backup and is missing on ${node.hostname}. Create it there, then restore again.`,
        )
      else if (!isReadOnly && (isLocal || choice !== null)) unsaved.push(item)
      continue
    }
    const { backup, risk } = choice
    if (risk !== null) risks.push({ service: services[0] ?? source, volumes: [source], ...risk })
    const stack = users[0]?.stack
    const labels = backup.volume?.labels ?? (stack ? { [STACK_LABEL]: stack } : {})
    const restore = { from: source, volume: source, backup, node, labels, services }
    if (path === null) {
      restores.push({ ...restore, volume: await findFreeName(restore, users, context) })
      continue
    }
    const inPath = {
      ...restore,
      fromNode: lost,
      hostPath: { path, isShared: false },
      ignoredUsers: moving.map(({ name }) => name),
    }
    const { state, users: others } = await readHostPathState(inPath, context)
    if (state === 'foreign')
      block(`${node.hostname} has another volume named ${source}. Remove it, or choose another node.`)
    else if (state === 'inUse' && !isReadOnly)
      block(`${path} on ${node.hostname} is in use by ${others}. Choose another node.`)
    else
      restores.push({
        ...inPath,
        onlyIfEmpty: isReadOnly && (state === 'inUse' || state === 'occupied'),
        isOccupied: state === 'occupied',
      })
  }
  for (const service of moving) {
    const volumes = unsaved.filter(({ users }) => users.includes(service)).map(({ source }) => source)
    if (volumes.length > 0)
      risks.push({
        service: service.name,
        volumes,
        text: `${service.name} will start on ${node.hostname} without the data in ${formatList(volumes)}.`,
        detail: 'This swarm has no backup of that data that can be restored there.',
      })
  }
  return { restores, risks, obstacles }
}

/**
 * Returns a new volume name if a service can already run on the node. With the original name, that service could
 * start and mount the half-restored volume.
 */
async function findFreeName(
  { node, volume: name, backup }: VolumeRestore,
  users: readonly Service[],
  context: RebuildContext,
): Promise<string> {
  const readState = (volume: string) => readVolumeState({ node, volume, backup }, context)
  const isNameFree = !users.some(({ constraints }) => meetsConstraints(node, constraints))
  const wasRenamed = (await readState(`${name}-restored`)) === 'restored'
  for (let attempt = isNameFree && !wasRenamed ? 0 : 1; ; attempt += 1) {
    const volume = [name, `${name}-restored`][attempt] ?? `${name}-restored-${attempt}`
    if (['absent', 'restored'].includes(await readState(volume))) return volume
  }
}
