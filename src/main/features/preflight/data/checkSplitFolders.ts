// Under Compose, all containers see the same mounted folder. In a swarm, each node would have its own volume.
import { folderLabel, listFolderVersions } from '#shared/compose/folderVolumes.ts'
import { classifyMount } from '#shared/storage/classifyMount.ts'
import { mountsOf } from '#shared/services/dockerSpec.ts'
import { toMountFacts } from '#core/state/records/mountsRecord.ts'
import { findEligibleNodes, readCleanMounts, replicaCount } from '../../services/index.ts'
import { asDataLoss, staysInPlace, warning, type Check } from '../check.ts'

export const checkSplitFolders: Check = (services, facts) => {
  const uses = (staysInPlace(facts) ? services : []).flatMap(({ name, after }) =>
    readCleanMounts(after).flatMap((mount) => {
      // A restored volume has no label.
      const folder =
        mountsOf(after).find(({ Source }) => Source === mount.Source)?.VolumeOptions?.Labels?.[folderLabel] ??
        listFolderVersions(after).find(({ target }) => target === mount.Target)?.folder
      const isLocal = classifyMount(toMountFacts(mount), after.Labels ?? {}) === 'local'
      return folder && isLocal && replicaCount(after) !== 0 ? { name, after, mount, folder } : []
    }),
  )
  return [...Map.groupBy(uses, ({ mount }) => mount.Source)].flatMap(([volume, users]) => {
    const writer = users.find(({ mount }) => !mount.ReadOnly)
    const nodes = new Set(
      users.flatMap(({ name, after }) => findEligibleNodes(name, after, [...facts.nodes.values()])),
    )
    const isOneTask = users.every(({ name, after }) => name === writer?.name && replicaCount(after) === 1)
    if (writer === undefined || isOneTask || nodes.size < 2) return []
    // The message names no count, so that a folder that is already split does not refuse every change.
    const problem = warning(
      'plan.folderSplit',
      writer.name,
      `The tasks that mount ${writer.folder} could run on different nodes, and each node would keep separate files in ${volume}.`,
      'Pin their services to the node that has the data, or put the folder on a network share.',
    )
    return asDataLoss(problem, { volumes: [volume] })
  })
}
