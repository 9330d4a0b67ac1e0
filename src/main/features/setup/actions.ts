// Adding and removing servers are actions, so they get a preview, an audit entry and progress tracking.
import { describeSetupUndo } from '../../../shared/model/setup/describeSetupUndo.ts'
import { consequence, formatList } from '../../core/actions/previewText.ts'
import { defineAction, type ActionContext } from '../../core/actions/defineAction.ts'
import { assertSwarmUnused } from './run/assertSwarmUnused.ts'
import { listNodesWithRetry } from './run/nodeOperations.ts'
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
      destructive: false,
      typedName: null,
      note: 'You can stop, resume or undo the setup.',
    }
  },
  run: async ({ setup, without }, { tools }) => tools.setup(setup).add(without, tools.connection.id),
})

const removeMachines = defineAction<'swarm.removeMachines', SetupTools>({
  needsEngine: false,
  preview: async ({ setup }, context) => {
    const plan = context.tools.setup(setup).planRemoval()
    const { spec, servers } = plan
    const body = describeSetupUndo(spec.kind, spec.name, servers)
    if (await checkRemoval(plan, context)) return body
    const warning = consequence('warn', 'No manager responded, so the swarm may still be in use.')
    return { ...body, consequences: [...body.consequences, warning] }
  },
  run: async ({ setup }, context) => {
    const runner = context.tools.setup(setup)
    await checkRemoval(runner.planRemoval(), context)
    return runner.remove()
  },
})

/**
 * Refuses to delete a swarm that is in use, or to remove a node that has a service's data.
 * @returns false if the swarm could not be read
 */
async function checkRemoval(
  { spec, servers, getManager }: RemovalPlan,
  { tools, signal }: ActionContext,
): Promise<boolean> {
  if (servers.length === 0) return true
  if (spec.kind === 'new') return assertSwarmUnused(spec, getManager, signal)
  const engine = await getManager(signal)
  const alsoDrained = Object.values(spec.nodeIds)
  for (const node of (await listNodesWithRetry(engine, signal)).filter(({ id }) =>
    alsoDrained.includes(id),
  )) {
    const after = { ...node, availability: 'drain' } as const
    await tools.preflight({ node: { after, isRemoved: true, alsoDrained } }, { engine, signal })
  }
  return true
}

export const setupActions = {
  'swarm.addMachines': addMachines,
  'swarm.removeMachines': removeMachines,
}
