// Runs the checks that involve several servers: cloned servers, clock skew, swarm membership and
// connectivity.
import { AppError } from '#shared/errors.ts'
import type { MachineFinding, MachineCheck, ReachProbe } from '#shared/model/setup/setup.ts'
import type { Log } from '#core/deps.ts'
import { toAppError } from '#core/docker/toAppError.ts'
import type { Host } from '#core/hosts/host.ts'
import type { Probes } from '../probe/probes.ts'
import type { ProbeServer } from '../../nodes/index.ts'
import type { RunSpec } from '../setupDocument.ts'
import { memberId, type ExistingSwarm, type Member } from './existingSwarm.ts'
import { pause } from '#shared/util/pause.ts'

export interface CheckContext {
  readonly machineIds: readonly string[]
  /** The address that each server will advertise, by server ID. Servers with no known address are omitted. */
  readonly addresses: ReadonlyMap<string, string>
  readonly managers: ReadonlySet<string>
  readonly options: RunSpec['options']
  /** Set if an earlier attempt at this setup has already added some servers to a swarm. */
  readonly partialSwarm: { readonly swarmId: string; readonly nodeIds: readonly string[] } | null
}

export interface CrossCheckerDeps {
  readonly probes: Probes
  readonly log: Log
  readonly host: (machineId: string) => Host
  /** Returns the servers, roles and addresses that the user has currently chosen. */
  readonly context: () => CheckContext
  /** Resolves to null if the setup creates a new swarm. */
  readonly readExistingSwarm: (signal: AbortSignal) => Promise<ExistingSwarm | null>
  readonly onChange: () => void
}

/** Avoids retesting connectivity on every click while the user changes roles. */
const DEBOUNCE_MS = 400

export class MultiServerChecker {
  readonly #deps: CrossCheckerDeps
  #findings: ReadonlyMap<string, readonly MachineFinding[]> = new Map()
  #probes: ReadonlyMap<string, ReachProbe> = new Map()
  #names: ReadonlyMap<string, string> = new Map()
  #existingSwarm: ExistingSwarm | null = null
  /**
   * The addresses, roles and port used in the latest connectivity test, as JSON. Empty if there is no test.
   */
  #probeKey = ''
  #controller: AbortController | null = null
  #isAlone = false

  constructor(deps: CrossCheckerDeps) {
    this.#deps = deps
  }

  get busy(): boolean {
    return this.#controller !== null
  }

  get reach(): readonly ReachProbe[] {
    return [...this.#probes.values()]
  }

  /** True if there is only one server and no reachable swarm node to test it against. */
  get isAlone(): boolean {
    return this.#isAlone
  }

  get members(): readonly Member[] {
    return this.#existingSwarm?.members ?? []
  }

  /** The advertised addresses of the existing nodes, as last read. */
  get nodeAddresses(): readonly string[] {
    return this.#existingSwarm?.addresses ?? []
  }

  /**
   * Returns the findings from comparing this server with the others. They override single-server findings on
   * the same topic.
   */
  findings(machineId: string): readonly MachineFinding[] {
    return this.#findings.get(machineId) ?? []
  }

  /** Returns the name that the latest connectivity test used for a server. */
  nameOf(machineId: string): string {
    return this.#names.get(machineId) ?? machineId
  }

  /**
   * Cancels any check in progress and starts a new check. Failures become warnings, so this never rejects.
   */
  async start(checks: readonly MachineCheck[], delayMs = 0): Promise<void> {
    this.#controller?.abort(stoppedError())
    const controller = new AbortController()
    this.#controller = controller
    try {
      await pause(delayMs, controller.signal)
      if (controller.signal.aborted) return
      this.#existingSwarm = await this.#deps.readExistingSwarm(controller.signal)
      if (!controller.signal.aborted) await this.#probe(checks, controller.signal)
    } catch (error) {
      if (!controller.signal.aborted) this.#reportFailure(error)
    } finally {
      if (this.#controller === controller) {
        this.#controller = null
        this.#deps.onChange()
      }
    }
  }

  /**
   * Tests connectivity again if the roles, addresses or data path port changed. For other changes, such as
   * new address pools, this only compares the servers again.
   */
  refresh(checks: readonly MachineCheck[]): void {
    if (this.#probeKey === '') return
    if (this.#probeKey !== toProbeKey(this.#deps.context())) void this.start(checks, DEBOUNCE_MS)
    else if (this.#controller === null) this.#compare(checks)
  }

  /** @param isStale selects the servers whose results are discarded */
  stop(isStale?: (machineId: string) => boolean): void {
    this.#controller?.abort(stoppedError())
    this.#controller = null
    if (isStale === undefined) return
    this.#probes = new Map([...this.#probes].filter(([, { from, to }]) => !isStale(from) && !isStale(to)))
    this.#findings = new Map([...this.#findings].filter(([id]) => !isStale(id)))
    if (this.#probes.size === 0) this.#probeKey = ''
  }

  async #probe(checks: readonly MachineCheck[], signal: AbortSignal): Promise<void> {
    const { probes, context: getContext, onChange } = this.#deps
    const current = getContext()
    this.#probeKey = toProbeKey(current)
    this.#probes = new Map()
    const machines = withDistinctNames(this.#machines(current, checks))
    this.#names = new Map(machines.map(({ id, name }) => [id, name]))
    this.#isAlone = machines.length === 1
    this.#compare(checks)
    const findings = [...(this.#existingSwarm?.findings?.values() ?? [])].flat()
    // Every port of a manager that cannot be reached would be reported as blocked.
    const isPointless = findings.some(
      ({ about, severity }) => about === 'managerAddress' && severity === 'blocking',
    )
    if (machines.length < 2 || isPointless) return
    const onProbe = (probe: ReachProbe): void => {
      if (signal.aborted) return
      this.#probes = new Map([...this.#probes, [`${probe.from} ${probe.to} ${probe.port}`, probe]])
      onChange()
    }
    const dataPathPort = this.#existingSwarm?.dataPathPort ?? current.options.dataPathPort
    await probes.testPorts(machines, { dataPathPort }, onProbe, signal)
    // Compare the servers again, because the user may have changed the address pools during the test.
    if (!signal.aborted) this.#compare(checks)
  }

  #compare(checks: readonly MachineCheck[]): void {
    const current = this.#deps.context()
    const compared = this.#deps.probes.compare(checks, {
      targetSwarmId: this.#existingSwarm?.swarmId ?? current.partialSwarm?.swarmId ?? null,
      members: new Set([...(this.#existingSwarm?.nodeIds ?? []), ...(current.partialSwarm?.nodeIds ?? [])]),
      addressPools: current.options.addressPools,
      subnetSize: current.options.subnetSize,
      ...this.#existingSwarm?.pools,
      addresses: current.addresses,
      encryptingVersions: this.#existingSwarm?.encryptingVersions,
    })
    this.#findings = new Map(
      checks.map(({ machineId: id }) => {
        const findings = compared.get(id) ?? []
        const overrides = this.#existingSwarm?.findings?.get(id) ?? []
        return [
          id,
          [...findings.filter(({ about }) => !overrides.some((each) => each.about === about)), ...overrides],
        ]
      }),
    )
    if (this.#isAlone && this.#existingSwarm !== null) this.#addToAll(untestedFinding)
  }

  #machines({ addresses, managers }: CheckContext, checks: readonly MachineCheck[]): ProbeServer[] {
    const newServers = checks.flatMap(({ machineId: id, facts }): ProbeServer[] => {
      const address = addresses.get(id)
      if (facts === null || address === undefined) return []
      // A server that is still joining has bound its swarm ports, or is about to. Treat it as a member, so
      // that the test does not expect those ports to be free.
      const member = facts.swarm.state === 'active' || facts.swarm.state === 'pending'
      const host = this.#deps.host(id)
      return [{ id, name: facts.hostname, host, facts, address, manager: managers.has(id), member }]
    })
    // A server that rejoins is not its own peer, and a clone's node entry may lead to either server.
    const ownIds = new Set(newServers.map(({ facts }) => memberId(facts.swarm.nodeId ?? '')))
    const peers = this.members.filter(({ id }) => !ownIds.has(id))
    return newServers.length === 0 ? [] : [...newServers, ...peers.map((each) => ({ ...each, member: true }))]
  }

  #reportFailure(error: unknown): void {
    const appError = toAppError(error, 'The connectivity test')
    this.#deps.log('warn', 'The connectivity test could not run', {
      code: appError.code,
      error: appError.message,
    })
    this.#addToAll({
      about: 'reachability',
      severity: 'warning',
      text: appError.message.replace(/\.$/, ''),
      reason: appError.hint,
      remedies: [],
      error: appError.toData(),
    })
  }

  #addToAll(finding: MachineFinding): void {
    this.#findings = new Map(
      this.#deps.context().machineIds.map((id) => [id, [...this.findings(id), finding]]),
    )
  }
}

/** Clones share a hostname until the setup renames them. */
const withDistinctNames = (servers: readonly ProbeServer[]): ProbeServer[] =>
  servers.map((server) =>
    servers.some((other) => other !== server && other.name === server.name)
      ? { ...server, name: `${server.name} (${server.address})` }
      : server,
  )

const untestedFinding: MachineFinding = {
  about: 'reachability',
  severity: 'warning',
  text: 'Connectivity with the existing nodes was not tested',
  reason:
    'Swarmdeck cannot connect to any of the existing nodes. Test the connections on the Nodes page to find out why. The overlay network will still be tested during the setup.',
  remedies: [],
  error: null,
}

const toProbeKey = ({ addresses, managers, options }: CheckContext): string =>
  JSON.stringify([[...addresses], [...managers], options.dataPathPort])

const stoppedError = (): AppError => new AppError('cancelled', 'The check was stopped.')
