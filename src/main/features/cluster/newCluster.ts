// Beginning a new cluster from the state of one manager: asking its engine, and what is left to be done with the others.
import { AppError } from '../../../shared/errors.ts'
import type { SwarmNode } from '../../../shared/model/node.ts'
import { joinCommand, maskedToken } from '../../../shared/actions/cluster.ts'
import type { Engine } from '../../core/docker/engine.ts'
import { patiently } from './raftState/patience.ts'
import { hostOf } from '../../core/state/savedAddresses.ts'
import { initSwarm, readStanding } from '../../core/docker/membership.ts'
import { listNodes } from '../../core/state/read/nodes.ts'
import { askJson } from '../../core/docker/ask.ts'
import { lacksOverlays, overlaysHint } from '../../core/state/overlayPart.ts'
import { listOf } from '../../core/docker/fields.ts'
import type { Glimpse } from '../../core/actions/steps.ts'
import { leadsOrFollows, untilStanding } from './engineBack.ts'

export interface NewCluster {
  /** The machine's name, for messages. */
  readonly name: string
  readonly engine: (signal: AbortSignal) => Promise<Engine>
  readonly advertise: string
  /** As the engine was told at first; 0.0.0.0:2377 where nothing is said. */
  readonly listen?: string
  readonly dataPath?: string
  readonly autolock: boolean
  /** Its engine was started in no swarm for this, with the state of the old one still there. */
  readonly outside?: boolean
}

/** The engine stops its part in the old cluster and elects itself; milliseconds. */
const initMs = 120_000
const leadMs = 90_000

/**
 * POST /swarm/init with ForceNewCluster; an answer that was lost is told by what the engine is then.
 * @throws AppError the engine's refusal, `timeout`; nothing has begun then as far as the engine says
 */
export async function* beginNewCluster(
  { name, engine, advertise, listen, dataPath, autolock, outside = false }: NewCluster,
  signal: AbortSignal,
): AsyncGenerator<Glimpse> {
  const options = {
    advertiseAddr: advertise,
    listenAddr: listen,
    dataPathAddr: dataPath,
    autolock,
    forceNewCluster: true,
  }
  const ask = async (): Promise<void> => {
    // A stop does not cut it off: the engine would go on all the same, and nobody would know.
    const limit = AbortSignal.timeout(initMs)
    try {
      const asked = await engine(limit)
      const { manager, state } = await readStanding(asked, limit)
      // An engine of 20.10 that is no manager answers nothing at all any more once it is asked this.
      const isReady = manager ? state !== 'locked' : outside && state === 'inactive'
      if (!isReady) {
        throw new AppError('swarm.notManager', `${name} is no manager at this moment: it is ${state}.`, {
          hint: 'Look at its engine’s log.',
        })
      }
      await initSwarm(asked, options, limit)
    } catch (error) {
      if (!limit.aborted) throw error
      throw new AppError('timeout', `${name} did not become the only manager within ${initMs / 1000} s.`, {
        hint: 'Look at its engine’s log.',
        cause: error,
      })
    }
  }
  yield { detail: `Asking ${name} to go on alone` }
  try {
    await ask()
  } catch (error) {
    if (!(error instanceof AppError) || (error.code !== 'link.lost' && error.code !== 'timeout')) throw error
    const why = error.code === 'timeout' ? 'The engine takes long' : 'The link broke'
    yield {
      detail: `${why}; looking what became of it`,
      log: [`${why}: it has not answered`],
    }
    // Whoever is on its way is not disturbed: what was there before would be put back under it.
    const alone = yield* patiently(async (each) => isAlone(name, await engine(each), each), {
      signal,
      limitMs: initMs,
    })
    if (alone) return
    if (error.code === 'timeout') throw error
    await ask()
  }
}

/** Whether it leads a cluster of its own already. @throws AppError `timeout` while it is on its way from the old one */
async function isAlone(name: string, engine: Engine, signal: AbortSignal): Promise<boolean> {
  const standing = await readStanding(engine, signal)
  const { state, manager } = standing
  // It was a manager when it was asked, and is none while it stops and starts its part in the swarm.
  if (!manager && (state === 'pending' || state === 'active'))
    throw new AppError('timeout', `${name} is still beginning its new cluster.`)
  if (!leadsOrFollows(standing)) return false
  return (await listNodes(engine, signal)).filter(({ manager }) => manager !== null).length === 1
}

/** What a machine lists that leads its new cluster. */
export interface Listed {
  readonly others: readonly SwarmNode[]
  readonly services: number
  /** The address under which it is known to other managers, as in `10.0.0.11:2377`; empty where it does not say. */
  readonly known: string
}

/** Until it leads, and its nodes and services are listed. */
export async function* untilLeading(
  { name, engine }: Pick<NewCluster, 'name' | 'engine'>,
  signal: AbortSignal,
): AsyncGenerator<Glimpse, Listed> {
  const standing = yield* untilStanding(leadsOrFollows, { engine, name, key: '', signal, limitMs: leadMs })
  const lacking = yield* patiently(async (each) => lacksOverlays(await engine(each), each), {
    signal,
    limitMs: leadMs,
  })
  if (lacking) {
    const detail = `${name} leads, but its engine makes no overlay networks`
    yield { detail, log: [`${detail}. ${overlaysHint}`] }
  }
  return yield* patiently(
    async (each) => {
      const asked = await engine(each)
      const [nodes, services] = await Promise.all([
        listNodes(asked, each),
        askJson(asked, { path: '/services', about: 'the services' }, each),
      ])
      const others = nodes.filter(({ id }) => id !== standing.nodeId)
      const known = nodes.find(({ id }) => id === standing.nodeId)?.manager?.address ?? ''
      return { others, services: listOf(services, 'the services').length, known }
    },
    { signal, limitMs: leadMs },
  )
}

/**
 * What is to be done with the other nodes. Those that reach this machine at an address they know come back by themselves while
 * their own certificates last; managers are managers again after a minute or two.
 * @param known whether it has the address that they know @param expired whether its certificate had expired
 * @param join `host:2377` of this machine
 */
export function othersInWords(
  others: readonly SwarmNode[],
  { known, expired, join }: { readonly known: boolean; readonly expired: boolean; readonly join: string },
): string[] {
  if (others.length === 0) return []
  if (known && !expired) {
    return [
      'The other nodes come back by themselves once they reach this machine. Those that were managers are managers again within two minutes.',
    ]
  }
  const why = known
    ? 'The certificates of the other nodes expire as well while nobody leads: each that does not come back by itself has to leave and join again:'
    : 'The other nodes know another address: each has to leave and join again:'
  return [
    why,
    ...others.map(({ hostname, address }) => {
      const where = address === '' || address === '0.0.0.0' ? hostname : `${hostname} (${address})`
      return `${where}: docker swarm leave --force, then ${joinCommand(maskedToken, join)}`
    }),
    'Their old entries go with docker node rm --force here, once they have joined again under a new id.',
  ]
}

/** Where a swarm was restored beside itself: its nodes must not leave it for the copy. @param seenBy who sees its leader */
export const rehearsalInWords = (name: string, seenBy: string): string[] => [
  `The swarm of this backup still works: ${seenBy} sees its leader. Its nodes stay there: nothing is to be done on them.`,
  `${name} leads a copy for a rehearsal. It ends there with: docker swarm leave --force`,
]

/**
 * Docker keeps a manager's address in the Raft state and a restore elsewhere does not change it: a manager that joins is
 * sent to the old one, and with it the majority is lost. Only a manager that is promoted anew gets its present address.
 * @param known as other managers are told @param advertise as they reach it @returns nothing where the two agree
 */
export function oldAddressInWords(name: string, known: string, advertise: string): string[] {
  const old = hostOf(known)
  const now = hostOf(advertise)
  if (old === '' || old === now) return []
  const device = `"$(ip -o addr | awk '/ ${now.replaceAll('.', '\\.')}\\//{print $2; exit}')"`
  return [
    `Docker goes on telling other managers the old address of ${name}, ${old}.`,
    `Let another machine join as a worker; then the Cluster page offers to renew the address of ${name}.`,
    'By hand, before a manager joins:',
    `on ${name}: sudo ip addr add ${old}/32 dev ${device}`,
    `then let another machine join as a manager, at ${now}`,
    `there: docker node demote ${name}, and once it is a worker: docker node promote ${name}`,
    `on ${name}: sudo ip addr del ${old}/32 dev ${device}`,
  ]
}
