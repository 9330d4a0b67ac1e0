// The commands that run before each release of a project's service. Each is a choice of the project's record.
import type { AdaptChoices } from '../model/swarm/stack.ts'

export const beforeChoiceId = (service: string): string => `services.${service}.before`

export const findBeforeService = (choiceId: string): string | undefined =>
  /^services\.([\w.-]+)\.before$/.exec(choiceId)?.[1]

/** A removed command stays recorded, so that a rollback cannot bring it back. */
export const toBeforeChoice = (service: string, command: string | null): AdaptChoices => ({
  [beforeChoiceId(service)]: command === null ? { way: 'none' } : { way: 'run', text: command },
})

/** By service, without the removed commands. */
export const readBeforeCommands = (choices: AdaptChoices = {}): Map<string, string> =>
  new Map(
    Object.entries(choices).flatMap(([id, { way, text = '' }]) => {
      const service = findBeforeService(id)
      return service === undefined || way === 'none' ? [] : [[service, text] as const]
    }),
  )
