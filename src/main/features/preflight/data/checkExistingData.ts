// Checks that a service that gets a local volume can start on a node that already has the volume.
import { listFolderVersions } from '#shared/compose/folderVolumes.ts'
import { classifyMount, hostPathOf } from '#shared/storage/classifyMount.ts'
import { meetsConstraints } from '#shared/swarm/constraintMatch.ts'
import { formatList } from '#core/actions/previewText.ts'
import { toMountFacts } from '#core/state/records/mountsRecord.ts'
import { findEligibleNodes, readCleanMounts, replicaCount } from '../../services/index.ts'
import { asDataLoss, warning, type Check, type PreflightProblem } from '../check.ts'

export const checkExistingData: Check = async (
  services,
  { nodes, state, removedIds, managesData, readVolumes, isRevert },
) => {
  const added = (managesData ? [] : services).flatMap((service) => {
    const { before, after, replacedVolumes = [] } = service
    const known = [...readCleanMounts(before ?? {}).map(({ Source }) => Source), ...replacedVolumes]
    return readCleanMounts(after).flatMap((each) => {
      const mount = toMountFacts(each)
      const isLocal = hostPathOf(mount) === null && classifyMount(mount, after.Labels ?? {}) === 'local'
      return isLocal && !known.includes(each.Source) ? { ...service, mount, isWritten: !each.ReadOnly } : []
    })
  })
  if (added.length === 0) return []
  const found = await readVolumes(
    added.map(({ mount }) => mount.source),
    undefined,
  )
  return added.flatMap(({ name, after, mount, isWritten, isRollback }): PreflightProblem | [] => {
    const volume = mount.source
    const holders = [...nodes.values()].filter(({ id }) =>
      found
        .get(id)
        ?.some(
          ({ name: other, options }) =>
            other === volume &&
            classifyMount({ ...mount, driver: options['driver'], options }, {}) === 'local',
        ),
    )
    const isMissing = ![...found.values()].flat().some((each) => each.name === volume)
    // A deploy fills the volume of a project's folder.
    const isFilled = listFolderVersions(after).some((each) => each.volume === volume)
    if ((isRevert || isRollback) && found.size > 0 && isMissing && !isFilled && replicaCount(after) !== 0) {
      const isKnown = [...nodes.keys()].every((id) => found.has(id))
      const message = `No ${isKnown ? '' : 'reachable '}node has the volume ${volume}, so ${name} ${isKnown ? 'will' : 'may'} start with an empty one.`
      return warning(
        'plan.volumeMissing',
        name,
        message,
        'If you need its data, restore a backup of the volume.',
      )
    }
    const eligible = findEligibleNodes(name, after, [...nodes.values()])
    // Members of a cluster, such as MinIO's, each have their own volume of the same name.
    const users = [...state.services.values()].filter(
      ({ id, data }) => !removedIds.has(id) && data.localVolumes.includes(volume),
    )
    const from = holders.filter(
      (node) => !users.some(({ constraints }) => meetsConstraints(node, constraints)),
    )
    if (from[0] === undefined || eligible.length === 0 || eligible.some((node) => holders.includes(node)))
      return []
    const [to, others] = [eligible, from].map((list) => formatList(list.map(({ hostname }) => hostname)))
    const problem = warning(
      'plan.storageNode',
      name,
      `${name} will start on ${to} without the existing data in ${volume} on ${others}.`,
      `To use that data, run the service on ${from[0].hostname}. If you no longer need it, remove the volume there.`,
    )
    const isCertain = isWritten && replicaCount(after) !== null && eligible.every(({ id }) => found.has(id))
    return isCertain ? asDataLoss(problem, { volumes: [volume] }) : problem
  })
}
