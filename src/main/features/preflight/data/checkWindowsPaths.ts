// A relative bind mount in a stack file becomes a path of the computer that deploys it, such as C:\shop\html.
import { hostPathOf } from '#shared/storage/classifyMount.ts'
import { isDesktopNode } from '#shared/swarm/capabilities.ts'
import { toMountFacts } from '#core/state/records/mountsRecord.ts'
import { findEligibleNodes, readCleanMounts, replicaCount } from '../../services/index.ts'
import { forEachService, warning } from '../check.ts'

export const checkWindowsPaths = forEachService(({ name, after }, { nodes }) => {
  const path = readCleanMounts(after)
    .map((mount) => hostPathOf(toMountFacts(mount)) ?? '')
    .find((each) => /^(?:[a-z]:|\\\\)/i.test(each))
  if (path === undefined || replicaCount(after) === 0) return null
  const eligible = findEligibleNodes(name, after, [...nodes.values()])
  // Docker Desktop translates the paths of its computer.
  if (eligible.length === 0 || eligible.some((node) => node.os !== 'linux' || isDesktopNode(node)))
    return null
  const message = `${name} mounts the Windows path ${path}, so it cannot start on Linux nodes.`
  const hint =
    'Use a volume, a config or an absolute path on the node. In the stack editor, “Translate” makes this change.'
  return {
    ...warning('plan.windowsPath', name, message, hint),
    harm: { kind: 'outage', code: 'engine.conflict' },
  }
})
