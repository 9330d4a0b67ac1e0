// Updates the files of writable folders before the migrations, and reverts them if the release does not start.
import { mountsOf } from '#shared/services/dockerSpec.ts'
import { formatList } from '#core/actions/previewText.ts'
import type { Step } from '#core/actions/steps.ts'
import { bindHelper } from '../folders/folderHelper.ts'
import { trackFolderUpdate } from '../folders/revertFolder.ts'
import { runsOnce } from '../model/readStartOrder.ts'
import type { DeployRun } from './deploySteps.ts'
import type { StepsPhase } from './runPhases.ts'

export function createFolderPhase({
  pending,
  tools,
  order,
  requests,
  results,
  callbacks,
}: DeployRun): StepsPhase {
  const { migrations } = order
  const folders = (pending.folderUpdates ?? []).map((each) =>
    trackFolderUpdate(each, bindHelper(tools), migrations.length > 0 && !each.isFilled),
  )
  const listChanged = () => folders.filter(({ hasChanged }) => hasChanged())
  const reverted = new Set<string>()
  const listUpdatedUsers = (volume: string) =>
    order.changed.flatMap(({ name, spec }) =>
      !runsOnce(spec) &&
      requests.mayHaveChanged(name) &&
      mountsOf(spec).some(({ Source }) => Source === volume)
        ? name
        : [],
    )
  /** A migration that still runs needs the new files, and so does a schema that is up to date. */
  const isOldSchema = () => {
    const states = migrations.filter(requests.mayHaveChanged).map((name) => results.get(name)?.state)
    return states.length === 0 || (!states.includes(undefined) && states.includes('failed'))
  }
  const revertStep = ({ folder, volume, node, revert }: (typeof folders)[number]): Step => ({
    title: `Revert the files in ${volume} on ${node.hostname}`,
    async *run(_, stop) {
      yield { detail: 'Restoring the previous files' }
      const detail = await revert(stop)
      reverted.add(folder)
      return { state: 'done', detail }
    },
  })
  return {
    steps: folders.map(({ isFilled, folder, volume, node, apply }) =>
      requests.transfer(
        isFilled
          ? `Save the version of ${folder} on ${node.hostname}`
          : `Update the files in ${volume} on ${node.hostname}`,
        apply,
      ),
    ),
    afterFailure: () =>
      migrations.length > 0 && isOldSchema()
        ? listChanged()
            .filter(({ volume }) => listUpdatedUsers(volume).length === 0)
            .map(revertStep)
        : [],
    explainFailure: ({ detail }) => {
      const stayed = new Set(listChanged().map(({ folder }) => folder))
      const back = reverted.difference(stayed)
      const isUnused = folders.every(({ volume }) => listUpdatedUsers(volume).length === 0)
      if (folders.length > 0 && stayed.size === 0 && isUnused) callbacks.onFilesReverted?.()
      const notes = [
        back.size > 0 && `The previous files of ${formatList([...back])} are back`,
        stayed.size > 0 && `The new files of ${formatList([...stayed])} stay in place until you roll back`,
      ]
      return { detail: [detail, ...notes].filter(Boolean).join('. ') }
    },
  }
}
