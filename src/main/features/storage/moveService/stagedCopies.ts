// A copy is staged next to its destination if that is a host path or an existing volume. It takes its place just
// before the services switch nodes. Existing data is set aside, and stays there even if the move is reverted.
import { AppError } from '#shared/errors.ts'
import { hostStagingFolder, runHostScript } from '../replaceData/replaceHostPath.ts'
import { EXIT_SWAP_INCOMPLETE } from '../replaceData/replaceShareContents.ts'
import {
  describeFileFailure,
  EXIT_SWAP_NOT_STARTED,
  runVolumeScript,
  type ScriptJob,
  type ScriptResult,
} from '../replaceData/replaceVolumeContents.ts'
import { volumeExistsError } from '../volumes/checkVolumeName.ts'
import { createVolume, inspectVolume, removeVolume, type GetManager } from '../volumes/volumeApi.ts'
import { assertUnusedOnTarget } from './checkDataUsers.ts'
import { MOVE_LABEL, type Move, type Side, type StagedCopy } from './moveJournalEntry.ts'

export const createScriptJob = async (
  { tools, record }: Move,
  side: Side,
  { target, image }: Pick<StagedCopy, 'target' | 'image'>,
  signal: AbortSignal,
): Promise<ScriptJob> => ({
  host: await tools.nodeHost(record.nodes[side].id, signal),
  image,
  logins: tools.logins,
  volume: target,
})

export function assertSucceeded(result: ScriptResult, { record }: Move, data: string): void {
  if (result.status === 0) return
  throw new AppError(
    'host.commandFailed',
    `${data} could not be written on ${record.nodes.target.hostname}: ${describeFileFailure(result)}.`,
    { hint: 'Check it on that node, then try the move again.' },
  )
}

export const saveStagedCopy = (move: Move, copy: StagedCopy): void =>
  move.save({ staged: [...(move.record.staged ?? []).filter(({ target }) => target !== copy.target), copy] })

/** Moves the staged copies into place. Cancel this only if the node is lost, or a folder may be left half replaced. */
export async function swapStagedCopies(move: Move, manager: GetManager, signal: AbortSignal): Promise<void> {
  for (const copy of move.record.staged ?? []) {
    const { target, before, host } = copy
    const job = await createScriptJob(move, 'target', copy, signal)
    const engine = await job.host.engine(signal)
    if (!copy.isReadOnly)
      await assertUnusedOnTarget(engine, move.record, [target, host?.path ?? target], manager, signal)
    saveStagedCopy(move, { ...copy, state: 'swapping' })
    if (host === undefined && before !== null) {
      const { [MOVE_LABEL]: _, ...labels } = (await inspectVolume(engine, target, signal))?.Labels ?? {}
      if (!(await createVolume(engine, { name: before, driver: 'local', options: {}, labels }, signal)))
        throw volumeExistsError(before, [move.record.nodes.target.hostname])
    }
    const result = await (host === undefined
      ? runVolumeScript(job, 'swap', copy, signal)
      : runHostScript(job, before === null ? 'fill' : 'swap', { ...copy, host }, signal))
    if (host !== undefined && result.status === 1) saveStagedCopy(move, copy)
    assertSucceeded(result, move, target)
    saveStagedCopy(move, { ...copy, state: 'swapped' })
  }
}

/** Removes the staging folder or volume. Never touches the destination or the data that was set aside. */
export async function removeStagedCopy(move: Move, copy: StagedCopy, signal: AbortSignal): Promise<void> {
  const { target, staging, before, host, state } = copy
  const job = await createScriptJob(move, 'target', copy, signal)
  if (host !== undefined) {
    const result = await runHostScript(job, 'clean', { ...copy, host }, signal)
    const folder = `${hostStagingFolder({ host, staging })} on ${move.record.nodes.target.hostname}`
    if (result.status === EXIT_SWAP_INCOMPLETE)
      move.warnings.add(`${target} was only partly replaced. The rest of the copy is in ${folder}`)
    else if (result.status !== 0) move.warnings.add(`${folder} could not be removed`)
    return
  }
  const engine = await job.host.engine(signal)
  if ((await inspectVolume(engine, staging, signal)) === null) return
  if (state === 'swapping') {
    const result = await runVolumeScript(job, 'repair', copy, signal)
    if (result.status === EXIT_SWAP_NOT_STARTED && before !== null) {
      await removeVolume(engine, before, false, signal)
      saveStagedCopy(move, { ...copy, state: 'staged' })
    } else assertSucceeded(result, move, target)
  }
  await removeVolume(engine, staging, false, signal)
}

export const describeSetAside = ({ record }: Move): string[] =>
  (record.staged ?? []).flatMap(({ target, before, state }) =>
    before === null || state === 'staged'
      ? []
      : `The data that ${record.nodes.target.hostname} had in ${target} ${state === 'swapped' ? 'is' : 'may be'} in ${before}`,
  )
