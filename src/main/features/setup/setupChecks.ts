// Runs the pre-setup checks on a setup's servers, and collects the results for building the setup plan.
import type { MachineFinding, MachineCheck, Setup } from '#shared/model/setup/setup.ts'
import type { Host } from '#core/hosts/host.ts'
import { checkManagerAddress, checkMember } from './check/checkAddresses.ts'
import { MachineChecker } from './check/machineChecker.ts'
import { readExistingSwarm, type ExistingSwarm } from './check/existingSwarm.ts'
import type { CheckContext } from './check/multiServerChecker.ts'
import { machinesWithoutSecret } from './draftSecrets.ts'
import { getFirewallRepairId } from './firewallPlan.ts'
import { MachineHosts } from './serverConnections.ts'
import type { ReadinessInput } from './readiness.ts'
import { repairsOf } from './automaticFixes.ts'
import { addressesOf, optionsOf, rolesOf, type RunSpecInput } from './buildSwarmConfig.ts'
import type { SetupDeps } from './setupDeps.ts'
import type { SetupState } from './setupState.ts'

export class SetupChecks {
  readonly hosts: MachineHosts
  readonly checker: MachineChecker
  /**
   * The IDs of the fixes that were applied since each server was last checked. This prevents applying a fix
   * twice.
   */
  readonly repaired = new Set<string>()
  readonly #deps: SetupDeps
  readonly #state: SetupState

  constructor(deps: SetupDeps, state: SetupState) {
    this.#deps = deps
    this.#state = state
    this.hosts = new MachineHosts(
      deps.openHost,
      (machineId) => this.#state.routeTo(machineId),
      () => this.#state.isRunning || this.checker.busy,
    )
    this.checker = new MachineChecker({
      probes: deps.probes,
      log: deps.log,
      host: (machineId) => this.hosts.host(machineId),
      resetConnection: (machineId) => {
        if (!this.#state.isRunning) this.hosts.drop((each) => each === machineId)
      },
      context: () => this.#checkContext(),
      readExistingSwarm: (signal) => this.#readExistingSwarm(signal),
      onChange: () => this.#state.notify(),
    })
  }

  getSpecInput(skippedIds: readonly string[] = []): RunSpecInput {
    const { id, kind, connectionId, choices, spec, attemptedIds } = this.#state.document
    const machineIds = choices.machines.map((machine) => machine.id)
    const checks = this.checker.checks(machineIds).map((check) => this.#withClusterName(check))
    return {
      setupId: id,
      kind,
      connectionId,
      choices,
      checks,
      localChecks: this.checker.localChecks,
      checking: this.checker.busy,
      reach: this.checker.reach,
      isAlone: this.checker.isAlone,
      existing: this.#countExistingNodes(),
      nodeAddresses: this.checker.nodeAddresses,
      secretsMissing: this.#findMachinesMissingSecrets().filter((each) => !skippedIds.includes(each)),
      takenNames: this.#state.takenNames(),
      previous: spec,
      startedIds: new Set([...attemptedIds, ...skippedIds]),
      skippedIds,
      repairs: repairsOf(checks, choices, kind === 'new'),
    }
  }

  /** Allows the firewall fixes to run again, after their rules were deleted or the peers may have changed. */
  forgetFirewallFixes(): void {
    for (const id of this.repaired)
      if (id === getFirewallRepairId(id.slice(0, id.indexOf('/')))) this.repaired.delete(id)
  }

  /** True if the server asks for new input at every login, such as a one-time code. */
  hasLoginPrompt(machineId: string): boolean {
    const check = this.checker.localChecks.find((each) => each.machineId === machineId)
    return check?.findings.some(({ error }) => error?.details?.['isQuestion'] === true) ?? false
  }

  lacksSecret(machineId: string): boolean {
    const check = this.checker.localChecks.find((each) => each.machineId === machineId)
    const codes = check?.findings.map(({ error }) => error?.code) ?? []
    return codes.includes('ssh.secretNeeded') || codes.includes('ssh.passphraseNeeded')
  }

  /**
   * A server that is already in a swarm fails its check. If that swarm is one of the user's saved clusters,
   * this method names the cluster in the message and removes the suggestion to leave the swarm.
   */
  #withClusterName(check: Setup['checks'][number]): Setup['checks'][number] {
    const swarmId = check.facts?.swarm.clusterId ?? null
    const swarmFinding = check.findings.find(
      ({ about, severity }) => about === 'swarm' && severity === 'blocking',
    )
    if (swarmId === null || swarmFinding === undefined) return check
    const connectionId = this.#state.document.connectionId ?? ''
    if (this.#deps.clusters.snapshot(connectionId)?.info?.swarmId === swarmId) return check
    const [cluster] = this.#deps.clusters.findOtherConnections(connectionId, swarmId)
    if (cluster === undefined) return check
    const role = check.facts?.swarm.manager === true ? 'manager' : 'worker'
    const namedFinding = {
      ...swarmFinding,
      text: `Already a ${role} of ${cluster.name}, one of your clusters`,
      reason: `Open ${cluster.name} to see its services or add servers. To use this server in this setup, first remove it from that cluster.`,
      remedies: [],
    }
    return { ...check, findings: check.findings.map((each) => (each === swarmFinding ? namedFinding : each)) }
  }

  /** Lists servers that have no saved password, or that prompted for a password or passphrase during the check. */
  #findMachinesMissingSecrets(): string[] {
    const prompted = this.checker.localChecks.filter(({ machineId }) => this.lacksSecret(machineId))
    const notProvided = machinesWithoutSecret(
      this.#deps.secrets,
      this.#state.id,
      this.#state.document.choices,
    )
    return [...new Set([...notProvided, ...prompted.map(({ machineId }) => machineId)])]
  }

  #countExistingNodes(): ReadinessInput['existing'] {
    const { kind, connectionId, spec } = this.#state.document
    if (kind === 'new' || connectionId === null) return { managers: 0, workers: 0 }
    const nodes = this.#deps.clusters.snapshot(connectionId)?.nodes.values() ?? []
    const addedNodeIds = new Set(Object.values(spec?.nodeIds ?? {}))
    const others = [...nodes].filter((node) => !addedNodeIds.has(node.id))
    const managers = others.filter(({ role }) => role === 'manager').length
    // The connected node is a manager, so count at least one even if the cluster state has not loaded yet.
    return { managers: Math.max(1, managers), workers: others.length - managers }
  }

  #checkContext(): CheckContext {
    const { kind, choices, spec, attemptedIds } = this.#state.document
    const { localChecks, nodeAddresses } = this.checker
    const roles = rolesOf({
      kind,
      choices,
      localChecks,
      existing: this.#countExistingNodes(),
      previous: spec,
      startedIds: new Set(attemptedIds),
    })
    const managers = Object.entries(roles).flatMap(([id, { role }]) => (role === 'manager' ? [id] : []))
    return {
      machineIds: choices.machines.map(({ id }) => id),
      addresses: addressesOf({ choices, localChecks, previous: spec, nodeAddresses }),
      managers: new Set(managers),
      options: optionsOf({ kind, choices, localChecks, previous: spec }),
      partialSwarm:
        spec === null || spec.swarmId === null
          ? null
          : { swarmId: spec.swarmId, nodeIds: Object.values(spec.nodeIds) },
    }
  }

  async #readExistingSwarm(signal: AbortSignal): Promise<ExistingSwarm | null> {
    const { kind, connectionId, spec } = this.#state.document
    if (kind === 'new' || connectionId === null) return null
    const { clusters, nodeConnections, probes } = this.#deps
    const addedNodeIds = new Set(Object.values(spec?.nodeIds ?? {}))
    const memberHost = (nodeId: string, each: AbortSignal): Promise<Host> =>
      nodeConnections.host(connectionId, nodeId, each)
    const swarm = await readExistingSwarm(
      await clusters.engine(connectionId, signal),
      addedNodeIds,
      { memberHost, probes },
      signal,
    )
    const { clonedNodes = [], movedNodes = [] } = clusters.snapshot(connectionId) ?? {}
    const managerFinding = await checkManagerAddress(
      swarm,
      (id) => memberHost(id, signal),
      this.#checkContext().managers.size > 0,
      signal,
    )
    const checkServer = async ({ facts, ...check }: MachineCheck): Promise<MachineFinding[]> => {
      const node = swarm.nodes.find(({ id }) => id === facts?.swarm.nodeId)
      if (node === undefined || (facts?.swarm.state !== 'active' && facts?.swarm.state !== 'pending'))
        return []
      const host = this.hosts.host(check.machineId)
      if (node.state !== 'ready') await this.#deps.identifyNode?.(connectionId, node.id, host, signal)
      return checkMember({ ...check, facts }, host, node, { ...swarm, clonedNodes, movedNodes }, signal)
    }
    const findings = await Promise.all(
      this.checker.localChecks.map(
        async (check) =>
          [
            check.machineId,
            [...(await checkServer(check)), ...(managerFinding ? [managerFinding] : [])],
          ] as const,
      ),
    )
    return { ...swarm, findings: new Map(findings) }
  }
}
