// Extra steps for removing a preview: delete its volumes, and do not recreate it until the next commit.
import {
  dismissedLabel,
  fitsAny,
  isOwnVolume,
  markIn,
  previewSettingsIn,
} from '../../../../shared/apps/appPreviews.ts'
import { claimIn, recordIn } from '../../../../shared/apps/appRecord.ts'
import type { Service } from '../../../../shared/model/service.ts'
import type { Step } from '../../../core/actions/steps.ts'
import type { ClusterState } from '../../../core/state/clusterState.ts'
import type { RawService, RawSpec } from '../../../core/state/read/rawService.ts'
import { changeService } from '../../services/index.ts'
import { labelsOf } from '../appSpec.ts'

/** The volumes created for a preview, on every node where it ran. Empty for a regular app. */
export function ownVolumes(
  { id, name: preview, labels, data }: Service,
  { nodes, tasks }: Pick<ClusterState, 'nodes' | 'tasks'>,
): Array<{ readonly node: string; readonly name: string }> {
  if (markIn(labels) === null) return []
  const pinnedTo = recordIn(labels)?.pinnedTo
  const ranOn = new Set(
    [...tasks.values()].flatMap(({ serviceId, nodeId }) => (serviceId === id ? [nodeId] : [])),
  )
  const places = [...nodes.values()].filter((node) => node.hostname === pinnedTo || ranOn.has(node.id))
  return data.localVolumes
    .filter((name) => isOwnVolume(preview, name))
    .flatMap((name) => places.map((node) => ({ node: node.id, name })))
}

/** Records the removal on the parent app. Returns null if the preview would not be recreated automatically. */
export function dismissing({ labels }: Service, { services }: Pick<ClusterState, 'services'>): Step | null {
  const mark = markIn(labels)
  const app = [...services.values()].find(({ name }) => name === mark?.of)
  const commit = claimIn(labels)?.commit ?? recordIn(labels)?.versions[0]?.commit
  if (mark === null || mark.isFork || app === undefined || commit === undefined) return null
  const { branches, pullRequests } = previewSettingsIn(app.labels)
  if (!pullRequests && !fitsAny(branches, mark.branch)) return null
  const apply = ({ Spec: spec }: RawService): RawSpec => ({
    ...spec,
    Labels: { ...labelsOf(spec), ...dismissedLabel(labelsOf(spec), mark.branch, commit) },
  })
  return {
    title: `Skip commit ${commit.slice(0, 7)} of ${mark.branch}`,
    async *take(around, ending) {
      yield { detail: '' }
      await changeService(await around.engine(ending), app.id, { apply }, ending)
      return { state: 'done', detail: 'The next commit recreates the preview' }
    },
  }
}
