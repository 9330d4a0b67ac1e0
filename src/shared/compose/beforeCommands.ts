// The commands that run before each release of a project's service. Each is a choice of the project's record.
import type { AdaptChoices } from '../model/swarm/stack.ts'

/** A service label of the generated migration. Its value is the key of the service that it precedes. */
export const BEFORE_LABEL = 'swarmdeck.before'

export const beforeChoiceId = (service: string): string => `services.${service}.before`

/** A removed command stays recorded, so that a rollback cannot bring it back. */
export const toBeforeChoice = (service: string, command: string | null): AdaptChoices => ({
  [beforeChoiceId(service)]: command === null ? { way: 'none' } : { way: 'run', text: command },
})

/** The command is null if it was removed. */
export const listBeforeCommands = (choices: AdaptChoices = {}) =>
  Object.entries(choices).flatMap(([id, { way, text = '' }]) => {
    // The ID of a mount's choice has its target path.
    const [, service] = /^services\.([\w.-]+)\.before$/.exec(id) ?? []
    return service === undefined ? [] : { id, service, command: way === 'none' ? null : text }
  })
