// Tests connectivity between servers before they form or join a swarm. No listener is started; the receiver's
// kernel counters show whether a packet or connection arrived.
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
  /** The address that the other servers will use. */
  readonly address: string
  readonly manager: boolean
  /** Already in a swarm or joining one. Docker uses the ports or soon will, so nothing else may listen on them. */
  readonly member: boolean
}

interface Wanted extends Way {
  readonly name: ReachPort
  readonly source: ReachMachine
  readonly target: ReachMachine
}

/** Sends fewer packets to a member's gossip port, because Docker logs every invalid one. */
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
        return failure === undefined ? [] : [`${name} could not be tested: ${failure}`]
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

/** Covers every ordered pair and port (the control plane only toward managers), ordered to keep all servers busy. */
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
  reason: `${holder} on ${target.name} is already using ${port}/${proto}, which Swarm needs. Stop it or move it to another port.`,
})

function found(
  { source, target }: Wanted,
  tried: Tried | undefined,
  cause: Cause | undefined,
): Partial<ReachProbe> {
  const { state = 'unable', sent = 0, arrived = 0, latencyMs = null } = tried ?? {}
  if (state === 'open' || state === 'closed')
    return { state: 'open', sent, arrived: Math.max(1, arrived), latencyMs }
  if (state === 'unable') return { reason: `${source.name} needs bash or Python 3 to send test packets.` }
  if (state === 'unclear')
    return {
      sent,
      reason: `${target.name} receives too much other traffic to tell whether the test packets arrived.`,
    }
  return {
    state: 'blocked',
    sent,
    reason: cause?.reason ?? '',
    rule: cause?.rule ?? '',
    remedies: [...(cause?.remedies ?? [])],
  }
}
