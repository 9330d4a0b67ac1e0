// Starts the history of a stack that the Docker CLI deployed, with the file that reproduces its services.
import { AppError } from '#shared/errors.ts'
import { passwordVariable } from '#shared/storage/shareOptions.ts'
import { extractPasswords } from '#shared/storage/volumeOptions.ts'
import { defineAction, type ActionContext } from '#core/actions/defineAction.ts'
import { consequence, formatList } from '#core/actions/previewText.ts'
import { exportStack } from '#core/compose/export/exportStack.ts'
import { extractVariables } from '#core/compose/export/extractVariables.ts'
import { readLiveStack } from '#core/compose/export/readLiveStack.ts'
import type { LiveStack } from '#core/compose/export/deployedObjectSchemas.ts'
import { stripStackPrefix } from '#core/compose/export/stackFileKeys.ts'
import { addRevision, settleRevision, toRevisionDocument } from './deploy/recordDeploy.ts'
import { planSource } from './plan/planFromFiles.ts'
import type { StackActionTools } from './plan/stackActionTools.ts'

/** An export has variables for the passwords of shares, but not their values. */
const readSharePasswords = ({ stack, services }: LiveStack): [string, string][] =>
  services
    .flatMap(({ Spec }) => Spec.TaskTemplate.ContainerSpec?.Mounts ?? [])
    .flatMap(({ Source, VolumeOptions }) =>
      extractPasswords({ o: VolumeOptions?.DriverConfig?.Options?.['o'] ?? '' }).map(
        (option): [string, string] => [
          passwordVariable(stripStackPrefix(stack, Source) ?? Source),
          option.slice(option.indexOf('=') + 1),
        ],
      ),
    )

async function planAdoption(stack: string, { engine, tools, signal }: ActionContext<StackActionTools>) {
  const { stacks, logins, connection } = tools
  const state = await tools.clusterState(signal)
  const live = await readLiveStack(engine, { stack }, signal)
  const env = { ...extractVariables(live), ...Object.fromEntries(readSharePasswords(live)) }
  const exported = exportStack(live)
  await stacks.history.sync(connection.id, stack, signal)
  const request = { connectionId: connection.id, stack, source: { ...exported.source, env } }
  const options = { prune: false, resolveImage: 'never', keepImages: true, pinStorage: false } as const
  const pending = await planSource({ engine, state, logins, stacks }, { ...request, ...options }, signal)
  stacks.plans.drop(pending.plan.id)
  if (stacks.revisions.listAll(pending.swarmId, stack).length > 0)
    throw new AppError('engine.conflict', `${stack} already has a history in Swarmdeck.`, {
      hint: 'Edit its file on the stack’s page.',
    })
  const changed = pending.plan.items.filter(({ verb }) => verb !== 'leave')
  if (changed.length > 0)
    throw new AppError(
      'engine.conflict',
      `The generated file would not reproduce ${formatList(changed.map(({ name }) => name))} exactly.`,
      {
        hint: `${exported.notes.join(' ')} Deploy your own file, or review the generated file’s plan.`.trim(),
      },
    )
  return { pending, variables: Object.keys(env) }
}

export const adoptStack = defineAction<'stack.adopt', StackActionTools>({
  async preview({ stack }, context) {
    const { variables } = await planAdoption(stack, context)
    return {
      title: `Adopt ${stack}?`,
      intro: `A file that is generated from its services will become revision 1, and later changes will be saved there. No service changes.${variables.length > 0 ? ` The file has variables for ${formatList(variables)}.` : ''}`,
      consequences: [
        consequence(
          'warn',
          'Deploying another file would still undo those changes.',
          'If a pipeline deploys this stack, edit its file instead.',
        ),
      ],
      confirm: `Adopt ${stack}`,
    }
  },
  async run(action, context) {
    const { stack } = action
    const { stacks, caller, connection } = context.tools
    const { pending } = await planAdoption(stack, context)
    const document = toRevisionDocument(pending)
    const revision = await addRevision(
      stacks,
      pending.swarmId,
      { stack, document },
      caller,
      pending.source.env,
    )
    settleRevision(stacks, connection.id, revision, 'converged', 'Adopted from the running services')
    return {
      target: { kind: 'stack', id: null, name: stack },
      follow: { kind: 'nothing', detail: 'Saved as revision 1' },
      warnings: await stacks.history.publish(connection.id, stack),
      undo: null,
      action,
    }
  },
})
