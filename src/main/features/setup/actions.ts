// Adding and removing servers are actions, so they get a preview, an audit entry and progress tracking.
import { describeSetupUndo } from '#shared/state/describeSetupUndo.ts'
import { consequence, formatList } from '#core/actions/previewText.ts'
import { defineAction } from '#core/actions/defineAction.ts'
import { assertNodesUnused } from './run/assertNodesUnused.ts'
import { assertSwarmUnused } from './run/assertSwarmUnused.ts'
import type { RemovalPlan } from './setupRunner.ts'
import type { SetupTools } from './setupTools.ts'

const addMachines = defineAction<'swarm.addMachines', SetupTools>({
  // The connected server may not have Docker yet, because this action installs it.
  needsEngine: false,
  preview: async ({ setup, without }, { tools }) => {
    const { name, isNew, machines, steps } = tools.setup(setup).preview(without)
    return {
      title: isNew ? `Create ${name}?` : `Add ${formatList(machines)} to ${name}?`,
      intro: 'Completed steps will be skipped.',
      consequences: steps.map(({ title }) => consequence('ok', `${title}.`)),
      commands: steps.flatMap(({ commands }) => commands),
      confirm: machines.length === 1 ? 'Set up 1 server' : `Set up ${machines.length} servers`,
      note: 'You can stop, resume or undo the setup.',
    }
  },
  run: async ({ setup, without }, { tools }) => tools.setup(setup).add(without, tools.connection.id),
})

const removeMachines = defineAction<'swarm.removeMachines', SetupTools>({
  needsEngine: false,
  preview: async ({ setup }, { tools, signal }) => {
    const plan = tools.setup(setup).planRemoval()
    const { spec, servers } = plan
    const body = describeSetupUndo(spec.kind, spec.name, servers)
    if (await checkRemoval(plan, signal)) return body
    const warning = consequence('warn', 'No manager responded, so the swarm may still be in use.')
    return { ...body, consequences: [...body.consequences, warning] }
  },
  run: async ({ setup }, { tools, signal }) => {
    const runner = tools.setup(setup)
    await checkRemoval(runner.planRemoval(), signal)
    return runner.remove()
  },
})

/** Throws if the swarm or its new nodes are in use. Returns false if a new swarm could not be read. */
async function checkRemoval(
  { spec, servers, getManager }: RemovalPlan,
  signal: AbortSignal,
): Promise<boolean> {
  if (servers.length === 0) return true
  if (spec.kind === 'new') return assertSwarmUnused(spec, getManager, signal)
  await assertNodesUnused(spec, await getManager(signal), signal)
  return true
}

export const setupActions = {
  'swarm.addMachines': addMachines,
  'swarm.removeMachines': removeMachines,
}
