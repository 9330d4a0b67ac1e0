// Removing a preview takes two more steps than removing a regular app: deleting the preview's volumes, and
// preventing the preview from being recreated until the next commit.
import {
  dismissedLabel,
  matchesAnyPattern,
  isPreviewVolume,
  readPreviewMark,
  readPreviewSettings,
} from '#shared/apps/appPreviews.ts'
import { readDeployClaim, readAppRecord } from '#shared/apps/appStateLabels.ts'
import type { Service } from '#shared/model/swarm/service.ts'
import type { Step } from '#core/actions/steps.ts'
import type { ClusterState } from '#core/state/clusterState.ts'
import type { RawService, RawSpec } from '#core/state/read/rawService.ts'
import { updateServiceSpec } from '../../services/index.ts'
import { labelsOf } from '../appSpec.ts'

/** Lists a preview's volumes on every node where the preview ran. Returns an empty list for a regular app. */
export function findPreviewVolumes(
  { id, name: preview, labels, data }: Service,
  { nodes, tasks }: Pick<ClusterState, 'nodes' | 'tasks'>,
): Array<{ readonly node: string; readonly name: string }> {
  if (readPreviewMark(labels) === null) return []
  const pinnedTo = readAppRecord(labels)?.pinnedTo
  const ranOn = new Set(
    [...tasks.values()].flatMap(({ serviceId, nodeId }) => (serviceId === id ? [nodeId] : [])),
  )
  const hosts = [...nodes.values()].filter((node) => node.hostname === pinnedTo || ranOn.has(node.id))
  return data.localVolumes
    .filter((name) => isPreviewVolume(preview, name))
    .flatMap((name) => hosts.map((node) => ({ node: node.id, name })))
}

/**
 * Creates a step that prevents Swarmdeck from recreating a removed preview until its branch gets a new
 * commit. The step sets a label on the parent app. Returns null if the preview would not be recreated
 * automatically anyway.
 */
export function createDismissStep(
  { labels }: Service,
  { services }: Pick<ClusterState, 'services'>,
): Step | null {
  const mark = readPreviewMark(labels)
  const app = [...services.values()].find(({ name }) => name === mark?.of)
  const commit = readDeployClaim(labels)?.commit ?? readAppRecord(labels)?.versions[0]?.commit
  if (mark === null || mark.isFork || app === undefined || commit === undefined) return null
  const { branches, pullRequests } = readPreviewSettings(app.labels)
  if (!pullRequests && !matchesAnyPattern(branches, mark.branch)) return null
  const apply = ({ Spec: spec }: RawService): RawSpec => ({
    ...spec,
    Labels: { ...labelsOf(spec), ...dismissedLabel(labelsOf(spec), mark.branch, commit) },
  })
  return {
    title: `Skip commit ${commit.slice(0, 7)} of ${mark.branch}`,
    async *run(stepTools, stopSignal) {
      yield { detail: '' }
      await updateServiceSpec(await stepTools.engine(stopSignal), app.id, { apply }, stopSignal)
      return { state: 'done', detail: 'The next commit will recreate the preview' }
    },
  }
}
