// Who reaches whom among machines that are to become a swarm, or to join one. Nothing listens there for it: that a packet or a
// connection arrived is told by the counters of the machine that got it.
import type { ReachPort, ReachProbe } from '../../../../shared/model/machineCheck.ts'
import type { MachineFacts } from '../../../../shared/model/setup.ts'
import type { Host } from '../../../core/hosts/host.ts'
import type { Cause } from './explainLoss.ts'
import { explainWays } from './explainWays.ts'
import { openStations } from './openStations.ts'
import { portHolders } from './portHolders.ts'
import { swarmPorts } from './testNetwork.ts'
import type { Tried, Way } from './tryWays.ts'

export interface ReachMachine {
  readonly id: string
  readonly name: string
  readonly host: Host
  readonly facts: MachineFacts
  /** Where the others will reach it. */
  readonly address: string
  readonly manager: boolean
  /** In a swarm already, or on its way into one: its engine holds the ports, or will, so nothing else may listen there. */
  readonly member: boolean
}

interface Wanted extends Way {
  readonly name: ReachPort
  readonly source: ReachMachine
  readonly target: ReachMachine
}

/** The engine of a member writes a line into its log about each that is no gossip. */
const packets = (way: Wanted): number => (way.target.member && way.name === 'gossipUdp' ? 6 : 20)

/** Errors: only the signal's reason. */
export async function reachAll(
  machines: readonly ReachMachine[],
  options: { readonly dataPathPort: number },
  onProbe: (probe: ReachProbe) => void,
  signal: AbortSignal,
): Promise<void> {
  const wanted = wantedWays(machines, options.dataPathPort)
  for (const way of wanted) onProbe({ ...probeOf(way), state: 'probing' })
  const ending = new AbortController()
  const until = AbortSignal.any([signal, ending.signal])
  try {
    const byId = new Map(machines.map((machine) => [machine.id, machine]))
    const opened = await openStations(
      [...byId.keys()],
      async (id) => {
        const machine = byId.get(id)
        if (machine === undefined) throw new Error(`there is no machine ${id}`)
        return machine.host
      },
      until,
    )
    const holders = new Map(
      await Promise.all(
        machines
          .filter(({ id, member }) => !member && opened.stations.has(id))
          .map(
            async ({ id, host, facts }) =>
              [id, await portHolders(host, facts.root !== 'none', until)] as const,
          ),
      ),
    )
    const holderOf = ({ to, port, proto }: Wanted): string => holders.get(to)?.get(`${port}/${proto}`) ?? ''
    const ways = wanted.filter((way) => {
      const reason = [way.source, way.target].flatMap(({ id, name }) => {
        const failure = opened.failed.get(id)
        return failure === undefined ? [] : [`${name} could not take part: ${failure}`]
      })[0]
      const holder = holderOf(way)
      if (reason !== undefined) onProbe({ ...probeOf(way), reason })
      else if (holder !== '') onProbe({ ...probeOf(way), ...heldBy(way, holder) })
      return reason === undefined && holder === ''
    })
    const { tried, causes } = await explainWays(
      opened,
      ways,
      { ends: machines, times: packets, isBroken: ({ state }) => state === 'lost' || state === 'refused' },
      until,
    )
    for (const way of ways) onProbe({ ...probeOf(way), ...found(way, tried.get(way), causes.get(way)) })
  } finally {
    ending.abort(new Error('The test has ended.'))
  }
}

/** Every ordered pair on every port, the control plane only towards managers; in an order that keeps all machines busy. */
function wantedWays(machines: readonly ReachMachine[], dataPathPort: number): Wanted[] {
  return machines.slice(1).flatMap((_, index) =>
    machines.flatMap((source, at) => {
      const target = machines[(at + index + 1) % machines.length]
      if (target === undefined) return []
      return swarmPorts(dataPathPort)
        .filter(({ name }) => name !== 'manage' || target.manager)
        .map((port): Wanted => ({
          ...port,
          source,
          target,
          from: source.id,
          to: target.id,
          address: target.address,
        }))
    }),
  )
}

/** What could not be tried. */
const probeOf = ({ from, to, name, port, proto }: Wanted): ReachProbe => ({
  from,
  to,
  port: name,
  label: `${port}/${proto}`,
  state: 'unknown',
  sent: 0,
  arrived: 0,
  latencyMs: null,
  reason: '',
  rule: '',
  holder: '',
  remedies: [],
})

const heldBy = ({ target, port, proto }: Wanted, holder: string): Partial<ReachProbe> => ({
  state: 'blocked',
  holder,
  reason: `${holder} on ${target.name} holds ${port}/${proto} already, and Swarm needs it: stop it there, or let it use another port.`,
})

function found(
  { source, target }: Wanted,
  tried: Tried | undefined,
  cause: Cause | undefined,
): Partial<ReachProbe> {
  const { state = 'unable', sent = 0, arrived = 0, latencyMs = null } = tried ?? {}
  if (state === 'open' || state === 'closed')
    return { state: 'open', sent, arrived: Math.max(1, arrived), latencyMs }
  if (state === 'unable') return { reason: `${source.name} has neither bash nor Python 3 to send with.` }
  if (state === 'unclear')
    return { sent, reason: `Too many other packets arrive at ${target.name} to tell whether these do.` }
  return {
    state: 'blocked',
    sent,
    reason: cause?.reason ?? '',
    rule: cause?.rule ?? '',
    remedies: [...(cause?.remedies ?? [])],
  }
}
