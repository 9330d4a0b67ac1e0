// Derives the spec of a one-off task, which sleeps and gets no traffic, from a service's spec.
import { randomBytes } from 'node:crypto'
import { z } from 'zod'
import { BASE_IMAGE_LABEL } from '#shared/databases/baseImage.ts'
import { backupLabel } from '#shared/databases/databaseStorage.ts'
import { ONE_OFF_LABEL } from '#shared/model/swarm/service.ts'
import type { Task } from '#shared/model/swarm/task.ts'
import { STACK_LABEL } from '#shared/util/dockerLabels.ts'
import { getPath, textOf } from '#shared/util/json.ts'
import { ONE_OFF_LIMIT_MS } from '#core/containers/readOneOffs.ts'
import { createJobSpec } from '#core/containers/temporaryService.ts'
import { inspectContainer } from '#core/docker/api/containers.ts'
import { inspectImage } from '#core/docker/api/images.ts'
import type { Engine } from '#core/docker/engine.ts'
import { list, parseRecord, text } from '#core/docker/fieldSchemas.ts'
import { rawSpec, type RawSpec } from '#core/state/read/rawService.ts'
import type { findBusyMounts } from '../preflight/index.ts'
import { splitUpdatePin } from '../services/index.ts'

const imageRecord = z.object({ Config: z.object({ Entrypoint: list(text), Cmd: list(text) }) })
/** nginx-proxy and its ACME companion read these from the container. */
const isProxyVariable = (entry: string): boolean => /^(VIRTUAL|LETSENCRYPT|ACME)_HOST/.test(entry)

export function createOneOffSpec({ Name, Labels, TaskTemplate: task, Networks }: RawSpec): RawSpec {
  // By default, Traefik routes to every service and container.
  const labels = { [ONE_OFF_LABEL]: Labels?.[STACK_LABEL] ?? '', 'traefik.enable': 'false' }
  const databaseLabels = Object.entries(Labels ?? {}).filter(
    ([key]) => key === BASE_IMAGE_LABEL || key === backupLabel,
  )
  const Env = task.ContainerSpec?.Env?.filter((entry) => !isProxyVariable(entry))
  const template = {
    ...task,
    // Docker's DNS also resolves a container's hostname.
    ContainerSpec: { ...task.ContainerSpec, Env, Labels: labels, Hostname: '', StopSignal: 'SIGKILL' },
    Networks: task.Networks ?? Networks,
    Placement: { ...task.Placement, Constraints: splitUpdatePin(task.Placement?.Constraints ?? [])[0] },
    // The data's node may be fully reserved. A reserved device is still needed.
    Resources: {
      ...task.Resources,
      Reservations: { ...task.Resources?.Reservations, NanoCPUs: 0, MemoryBytes: 0 },
    },
  }
  const name = `${Name.slice(0, 50)}-run-${randomBytes(4).toString('hex')}`
  // With `exit`, the shell stays process 1 and reaps orphans.
  const job = createJobSpec({ name, command: `sleep ${ONE_OFF_LIMIT_MS / 1000}; exit`, template })
  return rawSpec.parse({ ...job, Labels: { ...Object.fromEntries(databaseLabels), ...labels } })
}

/** Keeps the task on its node, and away from data that it must not open or would create empty. */
export function placeOneOff(
  spec: RawSpec,
  nodeId: string,
  busy: Awaited<ReturnType<typeof findBusyMounts>>,
  onNote: (text: string) => void,
): RawSpec {
  const { ContainerSpec: container, Placement: placement } = spec.TaskTemplate
  const Mounts = (container?.Mounts ?? []).flatMap((mount) => {
    const { user, isOmitted = true } = busy.find(({ target }) => target === mount.Target) ?? {}
    if (user === undefined && !/\{\{.*\.(Service|Task)\b/.test(JSON.stringify(mount))) return mount
    const reason = user === undefined ? 'each task has its own' : `${user} uses the database in it`
    onNote(
      `${mount.Source} is ${isOmitted ? 'not mounted' : 'read-only'} at ${mount.Target}, because ${reason}.`,
    )
    return isOmitted ? [] : { ...mount, ReadOnly: true }
  })
  const Placement = { ...placement, Constraints: [...(placement?.Constraints ?? []), `node.id==${nodeId}`] }
  return {
    ...spec,
    TaskTemplate: { ...spec.TaskTemplate, ContainerSpec: { ...container, Mounts }, Placement },
  }
}

/** Returns the service's entrypoint and command, and the variables that the task lacks. */
export async function readDefaults(
  { TaskTemplate }: RawSpec,
  { containerId }: Task,
  engine: Engine,
  signal: AbortSignal,
) {
  const { Command, Args, Env } = TaskTemplate.ContainerSpec ?? {}
  const env = Env?.filter(isProxyVariable) ?? []
  // An entrypoint discards the image's command, even if it is empty.
  if (Command?.length) return { entrypoint: Command.join() === '' ? [] : Command, command: Args ?? [], env }
  const image = textOf(getPath(await inspectContainer(engine, containerId ?? '', signal), 'Image'))
  const { Config } = parseRecord(imageRecord, await inspectImage(engine, image, signal), 'the image')
  return { entrypoint: Config.Entrypoint, command: Args?.length ? Args : Config.Cmd, env }
}
