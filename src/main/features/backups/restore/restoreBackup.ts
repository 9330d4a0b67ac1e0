// The `backup.restore` action. It combines the volume restore with the steps that stop, move and check services.
import type { AcceptedAction } from '#core/actions/acceptedAction.ts'
import { formatList } from '#core/actions/previewText.ts'
import type { ActionContext } from '#core/actions/defineAction.ts'
import { runSteps, type Step } from '#core/actions/steps.ts'
import { movedSpec, moveServiceStep, stopServiceStep, type PrepareFileSave } from '../../storage/index.ts'
import { isStoppable } from '../create/backUpVolume.ts'
import {
  toVolumeMove,
  proposeRestore,
  planRestore,
  type RestoreAction,
  type RestorePlan,
} from './restorePlan.ts'
import { withCurrentPasswords } from './currentPasswords.ts'
import { createLoginSteps } from './verifyLogins.ts'
import { verifyServicesStep } from './verifyRestore.ts'
import type { BackupTools } from '../backupTools.ts'
import { describeLostSettings } from '../databases/postgresSettings.ts'
import { VolumeRestore } from './volumeRestore.ts'

/**
 * Changes nothing until the operation's first step runs. Throws AppError `data.atRisk` and any error from
 * `planRestore`.
 */
export async function restoreBackup(
  action: RestoreAction,
  context: ActionContext<BackupTools>,
): Promise<AcceptedAction> {
  const { tools } = context
  const plan = await planRestore(action, context)
  const { volume, isInPlace, users } = plan
  await tools.preflight(await proposeRestore(plan, context), context)
  const stoppedServices = users
    .filter(isStoppable)
    .flatMap(({ id, name, mode }) =>
      mode.kind === 'replicated' ? [{ id, name, replicas: mode.replicas }] : [],
    )
  const restore = new VolumeRestore(await withCurrentPasswords(plan, context), stoppedServices, tools)
  const steps = [
    restore.loadStep(),
    ...(isInPlace
      ? [
          ...stoppedServices.map((service) => stopServiceStep(service, tools.replicaJournal)),
          restore.replaceStep(),
          ...(stoppedServices.length === 0 ? [] : [restore.startServicesStep()]),
          restore.cleanUpStep(),
        ]
      : [restore.cleanUpStep(), ...(await createMoveSteps(plan, action, context))]),
    ...(users.length === 0 ? [] : [verifyServicesStep(plan, tools)]),
    ...(await createLoginSteps(plan, context)),
  ]
  const usageSuffix =
    isInPlace || users.length === 0
      ? ''
      : `; ${formatList(users.map(({ name }) => name))} ${users.length === 1 ? 'uses' : 'use'} the new volume`
  const summaries = {
    done: () => restore.state.describe() + usageSuffix,
    describeState: () => restore.state.describe(),
  }
  return {
    target: { kind: 'volume', id: volume, name: volume },
    follow: { kind: 'steps', run: (each, stop) => runSteps(steps, summaries, each, stop) },
    warnings: describeLostSettings(plan.backup.name, plan.server?.settings).map(({ text }) => text),
    undo: null,
    action,
    verify: async (_, signal) => {
      tools.recordRestore(plan)
      // A script's restore into a new volume leaves the earlier volume's name in the stack file.
      for (const stack of new Set(users.flatMap((user) => user.stack ?? [])))
        for (const name of new Set([volume, plan.from ?? volume]))
          await tools.recordRestoredFiles?.(stack, name, plan.backup.createdAt, signal)
    },
    isUnchanged: () =>
      restore.state.phase === 'unchanged' &&
      !restore.state.mayBeMixed &&
      restore.state.leftovers().length === 0,
    leftovers: () => restore.state.leftovers(),
  }
}

async function createMoveSteps(
  plan: RestorePlan,
  { stackFile }: RestoreAction,
  context: ActionContext,
): Promise<Step[]> {
  const { tools } = context
  const state = await tools.clusterState(context.signal)
  return plan.users.map((service) => {
    const move = toVolumeMove(plan, service, state)
    const options = { service: service.id, stackFile }
    const prepareFileSave: PrepareFileSave = (engine, signal) =>
      tools.stackFile.prepareWrite({ ...context, engine, signal }, options, (spec) => movedSpec(spec, move))
    return moveServiceStep(service, move, () => {}, prepareFileSave, tools)
  })
}
