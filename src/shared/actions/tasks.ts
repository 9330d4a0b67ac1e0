// What changes single tasks.
import { z } from 'zod'
import { parts } from '../access/stackParts.ts'
import { acceptDataLoss, describeAction, on, reference } from './describe.ts'

export const replaceTask = describeAction(
  z.object({
    kind: z.literal('task.replace'),
    service: reference,
    /** By id, or by name as in `shop_api.3`: the one that runs there. */
    task: reference,
    acceptDataLoss,
  }),
  {
    parts: ({ service }) => parts('service', service),
    verb: () => 'Replace a task of',
    words: ({ service, task }) => on('service')(service, `Replacing ${task}`, `replace task ${task}`),
    // Which container that is, only the manager tells: main names it.
    commands: ({ task }) => [`# docker stop: the container of ${task}, on its node`],
  },
)
