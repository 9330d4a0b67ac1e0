// The containers of a machine that belong to no service: they stop with its engine, and no swarm starts them again.
import { z } from 'zod'
import type { Consequence } from '../../../shared/model/operation.ts'
import type { Engine } from '../../core/docker/engine.ts'
import { askJson } from '../../core/docker/ask.ts'
import { flag, labelMap, list, parseRecord, text } from '../../core/docker/fields.ts'
import { consequence, counted, listed } from '../../core/actions/consequence.ts'

const running = list(z.object({ Id: text, Names: list(z.string()), Labels: labelMap }))
const details = z.object({ HostConfig: z.object({ AutoRemove: flag }).nullish() })
/** A preview does not wait for a node that stays silent. */
const limitMs = 8000

interface Plain {
  readonly name: string
  /** Run with --rm: deleted as soon as it stops. */
  readonly passing: boolean
}

/** What becomes of them while the engine is down. Never throws but when cancelled: a node may not be reached from here. */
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
        `Other containers on ${name} stop too.`,
        'Which ones could not be asked. They are started again; what was run with --rm is deleted.',
      ),
    ]
  }
}

/** GET /containers/json, and each of those of no service. */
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
            `${counted(staying.length, 'container')} of no service ${staying.length === 1 ? 'stops' : 'stop'} on ${node}: ${listed(staying)}.`,
            'The machine starts what ran there again, once its engine is back.',
          ),
        ]),
    ...(passing.length === 0
      ? []
      : [
          consequence(
            'bad',
            `${listed(passing)} ${passing.length === 1 ? 'ends and is' : 'end and are'} deleted.`,
            'Run with --rm, a container goes as soon as it stops.',
          ),
        ]),
  ]
}
