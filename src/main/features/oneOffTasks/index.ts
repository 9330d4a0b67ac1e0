// Provides the temporary task of `swarmdeck run`. Swarm starts a task before anyone can attach to it, so the
// task only sleeps, and the caller runs its command in it.
import { AppError } from '#shared/errors.ts'
import type { Task } from '#shared/model/swarm/task.ts'
import type { ActionTools } from '#core/actions/actionTools.ts'
import { readOneOffs } from '#core/containers/readOneOffs.ts'
import { runTemporaryService, type TemporaryService } from '#core/containers/temporaryService.ts'
import type { Core } from '#core/core.ts'
import { removeService } from '#core/docker/api/services.ts'
import { orNull } from '#core/docker/notFound.ts'
import { readService } from '#core/state/read/rawService.ts'
import { createPreflightContext, findBusyMounts } from '../preflight/index.ts'
import { createPinStore } from '../storage/index.ts'
import { chooseNode } from './chooseNode.ts'
import { createOneOffSpec, placeOneOff, readDefaults } from './oneOffSpec.ts'
import { assertStillRunning, waitForStart } from './watchTask.ts'

const KILLED_EXIT_CODE = 137

export interface OneOffRequest {
  readonly connectionId: string
  readonly serviceId: string
  readonly onNote: (text: string) => void
  readonly onStatus: (text: string) => void
  /** Returns the exit code. */
  readonly run: (task: Task, defaults: Awaited<ReturnType<typeof readDefaults>>) => Promise<number>
}

/** `signal` limits only the start. */
export async function withOneOffTask(
  { clusters, store }: Core,
  tools: ActionTools,
  request: OneOffRequest,
  signal: AbortSignal,
): Promise<number> {
  const { connectionId, onNote } = request
  const { name, readOnly } = clusters.connection(connectionId)
  if (readOnly) throw new AppError('connection.readOnly', `${name} is read-only.`)
  const engine = await clusters.engine(connectionId, signal)
  const context = await createPreflightContext({ engine, tools, signal }, (id) =>
    createPinStore(store.database).location(connectionId, id),
  )
  for (const { ID, isActive } of await readOneOffs(engine, signal))
    if (!isActive) await orNull(removeService(engine, ID, signal))
  const service = await readService(engine, request.serviceId, signal)
  const draft = createOneOffSpec(service.Spec)
  const { node, nodeEngine } = await chooseNode(service, draft, context)
  const spec = placeOneOff(draft, node.id, await findBusyMounts(draft, node.id, context), onNote)
  const work = async (job: TemporaryService) => {
    const task = { ...(await waitForStart(job, node.hostname, request.onStatus, signal)), name: spec.Name }
    // A deploy or another command may have taken the files before it could see this task.
    const [taken] = await findBusyMounts(spec, node.id, context)
    if (taken !== undefined)
      throw new AppError(
        'engine.conflict',
        `${taken.user} has started to use the database in ${taken.target}.`,
        {
          hint: 'The command was not started. Run it again.',
        },
      )
    const running = readDefaults(service.Spec, task, nodeEngine, signal).then((each) =>
      request.run(task, each),
    )
    const code = await running.catch(() => KILLED_EXIT_CODE)
    if (code === KILLED_EXIT_CODE) await assertStillRunning(job, node.hostname)
    return running
  }
  const onRemoveError = () =>
    onNote(
      `The temporary task could not be removed. It ends within an hour, or with “docker service rm ${spec.Name}”.`,
    )
  const getEngine = (each: AbortSignal) => clusters.engine(connectionId, each)
  return runTemporaryService({ engine: getEngine, spec, about: spec.Name, onRemoveError }, work, signal)
}
