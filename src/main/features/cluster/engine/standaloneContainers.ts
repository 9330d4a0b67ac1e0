// Previews the effect of a Docker restart on standalone containers, which Swarm does not restart.
import { z } from 'zod'
import type { Consequence } from '#shared/state/operation.ts'
import { TASK_ID_LABEL } from '#shared/util/dockerLabels.ts'
import { withTimeout } from '#shared/util/withTimeout.ts'
import type { Engine } from '#core/docker/engine.ts'
import { flag, labelMap, list, parseRecord, text } from '#core/docker/fieldSchemas.ts'
import { listContainers, inspectContainer } from '#core/docker/api/containers.ts'
import { consequence, pluralize, formatList } from '#core/actions/previewText.ts'
import { FILE_HELPER_LABEL } from '#core/containers/fileHelpers.ts'

const containerListSchema = list(z.object({ Id: text, Names: list(z.string()), Labels: labelMap }))
const containerDetailsSchema = z.object({
  HostConfig: z.object({ AutoRemove: flag, RestartPolicy: z.object({ Name: text }).nullish() }).nullish(),
})
/** Keeps an unresponsive node from blocking the preview. */
const REQUEST_TIMEOUT_MS = 8000

export interface StandaloneContainer {
  readonly name: string
  /** Started with --rm, so it is deleted when it stops. */
  readonly autoRemove: boolean
  /** False for the policy `on-failure`, which does not restart a container that shuts down cleanly. */
  readonly startsWithDocker: boolean
}

/**
 * Warns about the standalone containers that will stop. If the node is unreachable, the warning does not name
 * the containers. Throws only if the signal aborts.
 */
export async function previewStandaloneContainers(
  engine: (signal: AbortSignal) => Promise<Engine>,
  name: string,
  signal: AbortSignal,
): Promise<Consequence[]> {
  try {
    const deadline = withTimeout(signal, REQUEST_TIMEOUT_MS)
    return toConsequences(await listStandaloneContainers(await engine(deadline), deadline), name)
  } catch {
    signal.throwIfAborted()
    return [
      consequence(
        'warn',
        `Any standalone containers on ${name} will also stop.`,
        'Swarmdeck could not list the containers. Containers started with --rm will be deleted, and the rest will be restarted afterward.',
      ),
    ]
  }
}

export async function listStandaloneContainers(
  engine: Engine,
  signal: AbortSignal,
): Promise<StandaloneContainer[]> {
  const about = 'its containers'
  const all = parseRecord(containerListSchema, await listContainers(engine, signal, { about }), about)
  const standalone = all.filter(
    ({ Labels }) => Labels[TASK_ID_LABEL] === undefined && Labels[FILE_HELPER_LABEL] !== 'read',
  )
  return Promise.all(
    standalone.map(async ({ Id, Names }) => {
      const raw = await inspectContainer(engine, Id, signal, { about })
      const { HostConfig } = parseRecord(containerDetailsSchema, raw, about)
      return {
        name: (Names[0] ?? Id).replace(/^\//, ''),
        autoRemove: HostConfig?.AutoRemove ?? false,
        startsWithDocker: ['always', 'unless-stopped'].includes(HostConfig?.RestartPolicy?.Name ?? ''),
      }
    }),
  )
}

function toConsequences(standalone: readonly StandaloneContainer[], node: string): Consequence[] {
  const names = (autoRemove: boolean): string[] =>
    standalone.filter((each) => each.autoRemove === autoRemove).map(({ name }) => name)
  const [restarted, autoRemove] = [names(false), names(true)]
  return [
    ...(restarted.length === 0
      ? []
      : [
          consequence(
            'warn',
            `${pluralize(restarted.length, 'standalone container')} will stop on ${node}: ${formatList(restarted)}.`,
            'Standalone containers will be restarted once Docker is running again.',
          ),
        ]),
    ...(autoRemove.length === 0
      ? []
      : [
          consequence(
            'bad',
            `${formatList(autoRemove)} will be stopped and deleted.`,
            'Containers started with --rm are deleted when they stop.',
          ),
        ]),
  ]
}
