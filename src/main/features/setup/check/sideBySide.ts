// Checks that compare servers: clones, clock skew, swarm membership and connectivity.
import { AppError } from '../../../../shared/errors.ts'
import type { Finding, MachineCheck, ReachProbe } from '../../../../shared/model/setup.ts'
import type { Log } from '../../../core/deps.ts'
import { toAppError } from '../../../core/docker/toAppError.ts'
import type { Host } from '../../../core/hosts/host.ts'
import { mtuAt } from '../probe/findings/network.ts'
import type { Probes } from '../probe/probes.ts'
import type { ReachMachine } from '../../nodes/index.ts'
import type { RunScene } from '../setupDocument.ts'
import type { JoinedSwarm, Member } from './members.ts'
import { pause } from '../../../../shared/util/pause.ts'

export interface CheckScene {
  readonly machineIds: readonly string[]
  /** Chosen or recommended address by server ID. Servers without a known address are omitted. */
  readonly addresses: ReadonlyMap<string, string>
  readonly managers: ReadonlySet<string>
  readonly options: RunScene['options']
  /** Set if an earlier run has already added servers to a swarm. */
  readonly begun: { readonly swarmId: string; readonly nodeIds: readonly string[] } | null
}

export interface SideBySideParts {
  readonly probes: Probes
  readonly log: Log
  readonly host: (machineId: string) => Host
  /** Reflects the current choices. */
  readonly scene: () => CheckScene
  /** Resolves to null if the setup creates a new swarm. */
  readonly joined: (signal: AbortSignal) => Promise<JoinedSwarm | null>
  readonly onChange: () => void
}

/** Avoids retesting connectivity on every click while the user changes roles. */
const restMs = 400

export class SideBySide {
  readonly #parts: SideBySideParts
  #across: ReadonlyMap<string, readonly Finding[]> = new Map()
  #probes: ReadonlyMap<string, ReachProbe> = new Map()
  #joined: JoinedSwarm | null = null
  /** The serialized inputs of the current probes. Empty if there are no probes. */
  #tried = ''
  #underway: AbortController | null = null
  #isAlone = false

  constructor(parts: SideBySideParts) {
    this.#parts = parts
  }

  get busy(): boolean {
    return this.#underway !== null
  }

  get reach(): readonly ReachProbe[] {
    return [...this.#probes.values()]
  }

  /** True if there is only one server and no reachable swarm node to test it against. */
  get isAlone(): boolean {
    return this.#isAlone
  }

  get members(): readonly Member[] {
    return this.#joined?.members ?? []
  }

  /** The advertised addresses of the existing nodes, as last read. */
  get nodeAddresses(): readonly string[] {
    return this.#joined?.addresses ?? []
  }

  /** These replace the server's own findings on the same topic. */
  findings(machineId: string): readonly Finding[] {
    return this.#across.get(machineId) ?? []
  }

  /** Never rejects. */
  async begin(done: readonly MachineCheck[], afterMs = 0): Promise<void> {
    this.#underway?.abort(ended())
    const underway = new AbortController()
    this.#underway = underway
    try {
      await pause(afterMs, underway.signal)
      if (underway.signal.aborted) return
      this.#joined = await this.#parts.joined(underway.signal)
      if (!underway.signal.aborted) await this.#try(done, underway.signal)
    } catch (error) {
      if (!underway.signal.aborted) this.#failed(error)
    } finally {
      if (this.#underway === underway) {
        this.#underway = null
        this.#parts.onChange()
      }
    }
  }

  /** Probes again if roles or addresses changed. A change of address pools only reevaluates the known facts. */
  reconsider(done: readonly MachineCheck[]): void {
    if (this.#tried === '') return
    if (this.#tried !== wanted(this.#parts.scene())) void this.begin(done, restMs)
    else if (this.#underway === null) this.#compare(done)
  }

  /** @param isStale selects the servers whose results are discarded */
  end(forget?: (machineId: string) => boolean): void {
    this.#underway?.abort(ended())
    this.#underway = null
    if (forget === undefined) return
    this.#probes = new Map([...this.#probes].filter(([, { from, to }]) => !forget(from) && !forget(to)))
    this.#across = new Map([...this.#across].filter(([id]) => !forget(id)))
    if (this.#probes.size === 0) this.#tried = ''
  }

  async #try(done: readonly MachineCheck[], signal: AbortSignal): Promise<void> {
    const { probes, scene, onChange } = this.#parts
    const now = scene()
    this.#tried = wanted(now)
    this.#probes = new Map()
    const machines = this.#machines(now, done)
    this.#isAlone = machines.length === 1
    this.#compare(done)
    if (machines.length < 2) return
    const onProbe = (probe: ReachProbe): void => {
      if (signal.aborted) return
      this.#probes = new Map([...this.#probes, [`${probe.from} ${probe.to} ${probe.port}`, probe]])
      onChange()
    }
    const dataPathPort = this.#joined?.dataPathPort ?? now.options.dataPathPort
    await probes.reach(machines, { dataPathPort }, onProbe, signal)
  }

  #compare(done: readonly MachineCheck[]): void {
    const now = this.#parts.scene()
    this.#across = this.#parts.probes.across(done, {
      joins: this.#joined?.swarmId ?? now.begun?.swarmId ?? null,
      members: new Set([...(this.#joined?.nodeIds ?? []), ...(now.begun?.nodeIds ?? [])]),
      addressPools: now.options.addressPools,
      subnetSize: now.options.subnetSize,
      addresses: now.addresses,
      memberMtus: this.members.flatMap(({ facts, address }) => mtuAt(facts, address) ?? []),
    })
    if (this.#isAlone && this.#joined !== null) this.#add(untried)
  }

  #machines({ addresses, managers }: CheckScene, done: readonly MachineCheck[]): ReachMachine[] {
    const own = done.flatMap(({ machineId: id, facts }): ReachMachine[] => {
      const address = addresses.get(id)
      if (facts === null || address === undefined) return []
      // A partially joined server has already bound the swarm ports, or is about to.
      const member = facts.swarm.state === 'active' || facts.swarm.state === 'pending'
      const host = this.#parts.host(id)
      return [{ id, name: facts.hostname, host, facts, address, manager: managers.has(id), member }]
    })
    return own.length === 0 ? [] : [...own, ...this.members.map((each) => ({ ...each, member: true }))]
  }

  #failed(error: unknown): void {
    const said = toAppError(error, 'The connectivity test')
    this.#parts.log('warn', 'The connectivity test could not run', { code: said.code, error: said.message })
    this.#add({
      about: 'reachability',
      severity: 'warning',
      text: said.message.replace(/\.$/, ''),
      reason: said.hint,
      remedies: [],
      error: said.toData(),
    })
  }

  #add(finding: Finding): void {
    this.#across = new Map(this.#parts.scene().machineIds.map((id) => [id, [...this.findings(id), finding]]))
  }
}

const untried: Finding = {
  about: 'reachability',
  severity: 'warning',
  text: 'Connectivity with the existing nodes was not tested',
  reason:
    'Swarmdeck cannot connect to any of them. Test the connections on the Nodes page to find out why. The setup run still tests the overlay network.',
  remedies: [],
  error: null,
}

const wanted = ({ addresses, managers, options }: CheckScene): string =>
  JSON.stringify([[...addresses], [...managers], options.dataPathPort])

const ended = (): AppError => new AppError('cancelled', 'The check was stopped.')
