// Checks the nodes' hosts: clocks and certificates once an hour, and SSH and Docker if a node is not ready.
import type { NodeMachine } from '../../../shared/model/nodeLink.ts'
import type { SwarmNode } from '../../../shared/model/node.ts'
import type { Host } from '../../core/hosts/host.ts'
import { Slots } from '../../core/jobs/slots.ts'
import { readMachine } from '../../core/nodeLinks/readMachine.ts'
import { toAppError } from '../../core/docker/toAppError.ts'
import type { Strain } from '../../core/state/health/strain.ts'

interface Known {
  readonly askedAt: number
  readonly ready: boolean
  readonly clockOffsetMs: number | null
  readonly certificate: NodeMachine['certificate']
  readonly ipvs: boolean | null
  readonly lost: Pick<Strain, 'answers' | 'hasLeft'> | null
}

const hourMs = 3_600_000
const dayMs = 24 * hourMs
/** A lost node is checked more often, because its host may come back at any time. */
const awayMs = 60_000
const patienceMs = 30_000
/** Each check runs several commands on the host. */
const together = 4
/** Smaller offsets cannot be distinguished from network latency. */
const apartMs = 5_000
/** Nodes renew their certificate at 50% to 80% of its lifetime. */
const renewedBy = 0.85

export class MachineWatch {
  readonly #host: (nodeId: string, signal: AbortSignal) => Promise<Host>
  readonly #known = new Map<string, Known>()
  readonly #slots = new Slots(together)

  constructor(host: (nodeId: string, signal: AbortSignal) => Promise<Host>) {
    this.#host = host
  }

  /** Returns the cached findings, and starts the due checks in the background. */
  look(nodes: readonly Pick<SwarmNode, 'id' | 'hostname' | 'state'>[], now: number): Strain[] {
    const present = new Set(nodes.map(({ id }) => id))
    for (const id of this.#known.keys()) if (!present.has(id)) this.#known.delete(id)
    for (const { id, hostname, state } of nodes) {
      const ready = state === 'ready'
      const known = this.#known.get(id)
      const isDue = known === undefined || now - known.askedAt >= (ready ? hourMs : awayMs)
      if (isDue || known.ready !== ready) void this.#ask(id, hostname, ready, now)
    }
    const common = middle([...this.#known.values()].flatMap(({ clockOffsetMs }) => clockOffsetMs ?? []))
    return [...this.#known].flatMap(([id, known]) => {
      if (!known.ready)
        return known.lost === null ? [] : [{ kind: 'lost', id, amount: 0, left: 0, ...known.lost }]
      const mesh = known.ipvs === false ? [{ kind: 'noMesh', id, amount: 0, left: 0 } as const] : []
      return [...clockOf(id, known, common), ...certificateOf(id, known, now), ...mesh]
    })
  }

  async #ask(id: string, hostname: string, ready: boolean, askedAt: number): Promise<void> {
    const nothing = { askedAt, ready, clockOffsetMs: null, certificate: null, ipvs: null, lost: null }
    const before = this.#known.get(id)
    this.#known.set(id, before?.ready === ready ? { ...before, askedAt } : nothing)
    const signal = AbortSignal.timeout(patienceMs)
    const release = await this.#slots.take(signal).catch(() => null)
    if (release === null) return
    try {
      const host = await this.#host(id, signal)
      // Demo nodes have fictitious addresses.
      if (host.simulated !== undefined) return
      const found = ready ? await readMachine(host, signal) : { lost: await lookAtLost(host, signal) }
      if (this.#known.has(id)) this.#known.set(id, { ...nothing, ...found })
    } catch (error) {
      if (!ready && this.#known.has(id)) this.#known.set(id, { ...nothing, lost: silenceOf(error, hostname) })
    } finally {
      release()
    }
  }
}

function clockOf(id: string, { clockOffsetMs }: Known, common: number): Strain[] {
  const off = (clockOffsetMs ?? common) - common
  return Math.abs(off) < apartMs ? [] : [{ kind: 'clockApart', id, amount: Math.round(off / 1000), left: 0 }]
}

function certificateOf(id: string, { certificate }: Known, now: number): Strain[] {
  if (certificate === null) return []
  const [from, until] = [Date.parse(certificate.from), Date.parse(certificate.until)]
  if (now < from + (until - from) * renewedBy) return []
  return [{ kind: 'certificateEnds', id, amount: Math.floor((until - now) / dayMs), left: 0 }]
}

/** Nodes are compared with the median, because this computer's clock may be the wrong one. */
function middle(values: readonly number[]): number {
  return values.toSorted((one, other) => one - other)[Math.floor((values.length - 1) / 2)] ?? 0
}

async function lookAtLost(host: Host, signal: AbortSignal): Promise<Known['lost']> {
  try {
    await host.engine(signal)
    return { answers: 'SSH and Docker are responding, but the node has dropped out of the swarm' }
  } catch (error) {
    return silenceOf(error)
  }
}

function silenceOf(thrown: unknown, hostname = ''): Known['lost'] {
  const { code, details } = toAppError(thrown, 'Reaching the node')
  if (code === 'nodeLink.otherMachine') {
    const isFree = details?.['nodeId'] === ''
    return {
      answers: isFree
        ? 'its host is running, but has left the swarm'
        : 'its address now belongs to a different node',
      hasLeft: isFree && details['name'] === hostname,
    }
  }
  if (code.startsWith('docker.')) return { answers: 'SSH is responding, but Docker is not running' }
  if (['ssh.unreachable', 'ssh.jumpFailed', 'timeout', 'link.lost'].includes(code))
    return { answers: 'SSH is not responding either' }
  return { answers: 'Swarmdeck cannot log in to check whether its host is running' }
}
