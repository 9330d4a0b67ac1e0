// Previews the effect of a Docker restart on standalone containers, which Swarm does not restart.
import { z } from 'zod'
import type { Consequence } from '../../../shared/model/operation.ts'
import type { Engine } from '../../core/docker/engine.ts'
import { askJson } from '../../core/docker/ask.ts'
import { flag, labelMap, list, parseRecord, text } from '../../core/docker/fields.ts'
import { consequence, counted, listed } from '../../core/actions/consequence.ts'

const running = list(z.object({ Id: text, Names: list(z.string()), Labels: labelMap }))
const details = z.object({ HostConfig: z.object({ AutoRemove: flag }).nullish() })
/** Keeps an unresponsive node from blocking the preview. */
const limitMs = 8000

interface Plain {
  readonly name: string
  /** Started with --rm, so it is deleted when it stops. */
  readonly passing: boolean
}

/** Returns a generic warning if the node is unreachable. Throws only if the signal aborts. */
export async function plainStopping(
  engine: (signal: AbortSignal) => Promise<Engine>,
  name: string,
  signal: AbortSignal,
): Promise<Consequence[]> {
  try {
    const limit = AbortSignal.any([signal, AbortSignal.timeout(limitMs)])
    return inWords(await plainOn(await engine(limit), limit), name)
  } catch {
    signal.throwIfAborted()
    return [
      consequence(
        'warn',
        `Any standalone containers on ${name} also stop.`,
        'They could not be listed. They are restarted afterward, except for those started with --rm, which are deleted.',
      ),
    ]
  }
}

async function plainOn(engine: Engine, signal: AbortSignal): Promise<Plain[]> {
  const about = 'its containers'
  const all = parseRecord(running, await askJson(engine, { path: '/containers/json', about }, signal), about)
  const plain = all.filter(({ Labels }) => Labels['com.docker.swarm.task.id'] === undefined)
  return Promise.all(
    plain.map(async ({ Id, Names }) => {
      const raw = await askJson(engine, { path: `/containers/${Id}/json`, about }, signal)
      const { HostConfig } = parseRecord(details, raw, about)
      return { name: (Names[0] ?? Id).replace(/^\//, ''), passing: HostConfig?.AutoRemove ?? false }
    }),
  )
}

function inWords(plain: readonly Plain[], node: string): Consequence[] {
  const names = (passing: boolean): string[] =>
    plain.filter((each) => each.passing === passing).map(({ name }) => name)
  const [staying, passing] = [names(false), names(true)]
  return [
    ...(staying.length === 0
      ? []
      : [
          consequence(
            'warn',
            `${counted(staying.length, 'standalone container')} ${staying.length === 1 ? 'stops' : 'stop'} on ${node}: ${listed(staying)}.`,
            'Standalone containers are restarted once Docker is running again.',
          ),
        ]),
    ...(passing.length === 0
      ? []
      : [
          consequence(
            'bad',
            `${listed(passing)} ${passing.length === 1 ? 'stops and is' : 'stop and are'} deleted.`,
            'Containers started with --rm are deleted when they stop.',
          ),
        ]),
  ]
}
