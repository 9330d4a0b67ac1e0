// Recognizes the helper containers that show the files of a volume, so that they never hold up other work.
import { z } from 'zod'
import { listContainers } from '../docker/api/containers.ts'
import type { Engine } from '../docker/engine.ts'
import { labelMap, numberOrZero, text } from '../docker/fieldSchemas.ts'
import { pollAttempts } from '../jobs/waitUntil.ts'
import { AppError } from '#shared/errors.ts'
import { removeContainer } from './scratchContainers.ts'

/** On a container, the value is `read` or `write`. */
export const FILE_HELPER_LABEL = 'swarmdeck.files'
const REMOVAL_WAIT_MS = 10_000

const passiveHelper = z
  .object({ Id: z.string(), Created: numberOrZero, State: text, Labels: labelMap })
  .refine(
    ({ State, Labels: { [FILE_HELPER_LABEL]: mode } }) =>
      mode === 'read' || (mode === 'write' && State === 'created'),
  )

/**
 * Whether the container is a helper that is not changing files.
 * @param raw an item from GET /containers/json
 */
export const isPassiveFileHelper = (raw: unknown): boolean => passiveHelper.safeParse(raw).success

/** Also removes the helpers of other Swarmdeck processes, which start a new one when they need it. */
export async function removePassiveFileHelpers(
  engine: Engine,
  filters: Readonly<Record<string, readonly string[]>>,
  signal: AbortSignal,
  createdBeforeMs = Infinity,
): Promise<void> {
  const options = { all: true, filters: { ...filters, label: [FILE_HELPER_LABEL] } }
  for (const raw of await listContainers(engine, signal, options)) {
    const helper = passiveHelper.safeParse(raw).data
    if (helper !== undefined && helper.Created * 1000 < createdBeforeMs)
      await removeFileHelper(engine, helper.Id, signal)
  }
}

/** Waits if Docker is already removing the container. */
export async function removeFileHelper(engine: Engine, id: string, signal: AbortSignal): Promise<void> {
  for await (const attempt of pollAttempts({ intervalMs: 100, signal })) {
    try {
      return await removeContainer(engine, id, signal)
    } catch (error) {
      const isRemoving = error instanceof AppError && error.code === 'engine.conflict'
      if (!isRemoving || attempt.elapsedMs() > REMOVAL_WAIT_MS) throw error
    }
  }
}
