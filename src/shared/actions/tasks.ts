import { z } from 'zod'
import { toStackResources } from '../access/stackScope.ts'
import { acceptDataLoss, acceptOutage, describeAction, labelsFor } from './describeAction.ts'
import { reference } from '../model/reference.ts'

export const replaceTask = describeAction(
  z.object({
    kind: z.literal('task.replace'),
    service: reference,
    /** A task ID, or a name such as `shop_api.3` for the task running in that slot. */
    task: reference,
    acceptDataLoss,
    acceptOutage,
  }),
  {
    resources: ({ service }) => toStackResources('service', service),
    verb: () => 'Replace a task of',
    labels: ({ service, task }) => labelsFor('service')(service, `Replacing ${task}`, `replace task ${task}`),
    // A placeholder. The backend builds the real command after it gets the container ID from the manager.
    commands: ({ task }) => [`# docker stop: the container of ${task}, on its node`],
  },
)

export const taskDescriptions = [replaceTask] as const
