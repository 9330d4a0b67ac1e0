// Task data comes from a manager, and container data from the task's node.
import { z } from 'zod'
import type { Handlers } from '#shared/contract/index.ts'
import { list, parseRecord, text } from '#core/docker/fieldSchemas.ts'
import { inspectContainer } from '#core/docker/api/containers.ts'
import { maskSharePasswords } from '#core/state/maskSharePasswords.ts'
import { listProcesses } from './processes.ts'
import {
  explainMissingContainer,
  readRawTask,
  findTaskContainer,
  type TaskContainer,
  type TaskContainerDeps,
} from './taskContainer.ts'

interface TaskRef {
  readonly connectionId: string
  readonly task: string
}

const networkAttachmentsSchema = z.object({
  NetworksAttachments: list(
    z.object({
      Network: z.object({ Spec: z.object({ Name: text }).nullish() }).nullish(),
      Addresses: list(z.string()),
    }),
  ),
})

/** Returns the task's IP address on each network. `raw` is the response of GET /tasks/{id}. */
const taskAddresses = (raw: unknown): { network: string; address: string }[] =>
  parseRecord(networkAttachmentsSchema, raw, 'this task').NetworksAttachments.flatMap(
    ({ Network, Addresses }) =>
      Addresses.map((address) => ({
        network: Network?.Spec?.Name ?? '',
        address: address.split('/')[0] ?? '',
      })),
  )

export function tasksHandlers(deps: TaskContainerDeps): Handlers['tasks'] {
  const { clusters } = deps
  const withContainer = async <T>(
    { connectionId, task }: TaskRef,
    signal: AbortSignal,
    run: (container: TaskContainer) => Promise<T>,
  ): Promise<T> => {
    const container = await findTaskContainer(deps, connectionId, task, signal)
    try {
      return await run(container)
    } catch (error) {
      throw await explainMissingContainer(error, container, signal)
    }
  }
  const readTask = async ({ connectionId, task }: TaskRef, signal: AbortSignal): Promise<unknown> =>
    readRawTask(await clusters.engine(connectionId, signal), task, signal)
  return {
    inspect: async ({ of, ...taskRef }, { signal }) =>
      maskSharePasswords(
        of === 'task'
          ? await readTask(taskRef, signal)
          : await withContainer(taskRef, signal, ({ engine, id, name }) =>
              inspectContainer(engine, id, signal, { about: `container of ${name}` }),
            ),
      ),
    addresses: async (taskRef, { signal }) => taskAddresses(await readTask(taskRef, signal)),
    processes: (taskRef, { signal }) =>
      withContainer(taskRef, signal, (container) => listProcesses(container, signal)),
  }
}
