// Adding machines to a swarm, and taking them out again, as actions: previewed, audited and followed like any other.
import { consequence, listed } from '../../core/actions/consequence.ts'
import { defineAction } from '../../core/actions/define.ts'
import type { SetupTools } from './tools.ts'

const addMachines = defineAction<'swarm.addMachines', SetupTools>({
  // Docker may be missing on the machine that the connection leads to: the run installs it.
  needsEngine: false,
  preview: async ({ setup, without }, { tools }) => {
    const { name, isNew, machines, steps } = tools.setup(setup).planned(without)
    return {
      title: isNew ? `Create ${name}?` : `Add ${listed(machines)} to ${name}?`,
      intro: 'Steps that are done already are skipped.',
      consequences: steps.map(({ title }) => consequence('ok', `${title}.`)),
      commands: steps.flatMap(({ commands }) => commands),
      confirm: machines.length === 1 ? 'Set up 1 machine' : `Set up ${machines.length} machines`,
      destructive: false,
      typedName: null,
      note: 'It can be stopped, resumed and undone.',
    }
  },
  run: async ({ setup, without }, { tools }) => tools.setup(setup).add(without, tools.connection.id),
})

const removeMachines = defineAction<'swarm.removeMachines', SetupTools>({
  needsEngine: false,
  preview: async ({ setup }, { tools }) => {
    const names = tools.setup(setup).removing()
    return {
      title: `Remove ${listed(names)} from the swarm again?`,
      intro: '',
      consequences: names.map((name) =>
        consequence('bad', `${name} leaves the swarm.`, 'Its tasks end there.'),
      ),
      confirm: names.length === 1 ? `Remove ${names[0] ?? ''}` : `Remove ${names.length} machines`,
      destructive: true,
      typedName: null,
      note: 'What was installed on the machines stays.',
    }
  },
  run: async ({ setup }, { tools }) => tools.setup(setup).remove(),
})

export const setupActions = {
  'swarm.addMachines': addMachines,
  'swarm.removeMachines': removeMachines,
}
