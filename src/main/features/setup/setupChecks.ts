// Checks the servers of one setup, and collects the results that its plan needs.
import type { Setup } from '../../../shared/model/setup.ts'
import type { Host } from '../../core/hosts/host.ts'
import { Checking } from './check/checking.ts'
import { readJoinedSwarm, type JoinedSwarm } from './check/members.ts'
import type { CheckScene } from './check/sideBySide.ts'
import { machinesWithoutSecret } from './choiceSecrets.ts'
import { MachineHosts } from './machineHosts.ts'
import type { Known } from './readiness.ts'
import { repairsOf } from './repairs.ts'
import { addressesOf, plansOf, type SceneKnown } from './scene.ts'
import type { SetupParts } from './setupParts.ts'
import type { SetupState } from './setupState.ts'

export class SetupChecks {
  readonly hosts: MachineHosts
  readonly checking: Checking
  /** IDs of the repairs made since their server was last checked. They are not repeated. */
  readonly repaired = new Set<string>()
  readonly #parts: SetupParts
  readonly #state: SetupState

  constructor(parts: SetupParts, state: SetupState) {
    this.#parts = parts
    this.#state = state
    this.hosts = new MachineHosts(
      parts.openHost,
      (machineId) => this.#state.routeTo(machineId),
      () => this.#state.isRunning || this.checking.busy,
    )
    this.checking = new Checking({
      probes: parts.probes,
      log: parts.log,
      host: (machineId) => this.hosts.host(machineId),
      loginAnew: (machineId) => {
        if (!this.#state.isRunning) this.hosts.drop((each) => each === machineId)
      },
      scene: () => this.#checkScene(),
      joined: (signal) => this.#joined(signal),
      onChange: () => this.#state.notify(),
    })
  }

  known(gone: readonly string[] = []): SceneKnown {
    const { id, kind, connectionId, choices, scene, begun } = this.#state.document
    const machineIds = choices.machines.map((machine) => machine.id)
    const checks = this.checking.checks(machineIds).map((check) => this.#withSwarmNamed(check))
    return {
      setupId: id,
      kind,
      connectionId,
      choices,
      checks,
      own: this.checking.own,
      checking: this.checking.busy,
      reach: this.checking.reach,
      isAlone: this.checking.isAlone,
      existing: this.#existing(),
      nodeAddresses: this.checking.nodeAddresses,
      secretsMissing: this.#secretsMissing().filter((each) => !gone.includes(each)),
      takenNames: this.#state.takenNames(),
      previous: scene,
      begun: new Set([...begun, ...gone]),
      repairs: repairsOf(checks, choices),
    }
  }

  /** True if the server prompts for an answer that is valid for one login, such as a one-time code. */
  asksQuestion(machineId: string): boolean {
    const check = this.checking.own.find((each) => each.machineId === machineId)
    return check?.findings.some(({ error }) => error?.details?.['isQuestion'] === true) ?? false
  }

  lacksSecret(machineId: string): boolean {
    const check = this.checking.own.find((each) => each.machineId === machineId)
    const codes = check?.findings.map(({ error }) => error?.code) ?? []
    return codes.includes('ssh.secretNeeded') || codes.includes('ssh.passphraseNeeded')
  }

  /** If the server belongs to a saved cluster, names that cluster and removes the offer to leave it. */
  #withSwarmNamed(check: Setup['checks'][number]): Setup['checks'][number] {
    const swarmId = check.facts?.swarm.clusterId ?? null
    const found = check.findings.find(({ about, severity }) => about === 'swarm' && severity === 'blocking')
    if (swarmId === null || found === undefined) return check
    const [cluster] = this.#parts.clusters.elsewhere(this.#state.document.connectionId ?? '', swarmId)
    if (cluster === undefined) return check
    const role = check.facts?.swarm.manager === true ? 'manager' : 'worker'
    const named = {
      ...found,
      text: `Already a ${role} of ${cluster.name}, one of your clusters`,
      reason: `Open ${cluster.name} to see its services or add servers to it. To use this server here, first remove it from that cluster.`,
      remedies: [],
    }
    return { ...check, findings: check.findings.map((each) => (each === found ? named : each)) }
  }

  /** Lists servers whose password was never entered or whose login prompted for a secret. */
  #secretsMissing(): string[] {
    const asked = this.checking.own.filter(({ machineId }) => this.lacksSecret(machineId))
    const never = machinesWithoutSecret(this.#parts.secrets, this.#state.id, this.#state.document.choices)
    return [...new Set([...never, ...asked.map(({ machineId }) => machineId)])]
  }

  #existing(): Known['existing'] {
    const { kind, connectionId, scene } = this.#state.document
    if (kind === 'new' || connectionId === null) return { managers: 0, workers: 0 }
    const nodes = this.#parts.clusters.picture(connectionId)?.nodes.values() ?? []
    const mine = new Set(Object.values(scene?.nodeIds ?? {}))
    const others = [...nodes].filter((node) => !mine.has(node.id))
    const managers = others.filter(({ role }) => role === 'manager').length
    // Before the cluster state has loaded, count at least the connected manager.
    return { managers: Math.max(1, managers), workers: others.length - managers }
  }

  #checkScene(): CheckScene {
    const { choices, scene } = this.#state.document
    const { own, nodeAddresses } = this.checking
    const roles = { choices, own, existing: this.#existing() }
    const managers = [...plansOf(roles)].flatMap(([id, { role }]) => (role === 'manager' ? [id] : []))
    return {
      machineIds: choices.machines.map(({ id }) => id),
      addresses: addressesOf({ choices, own, previous: scene, nodeAddresses }),
      managers: new Set(managers),
      options: choices.options,
      begun:
        scene === null || scene.swarmId === null
          ? null
          : { swarmId: scene.swarmId, nodeIds: Object.values(scene.nodeIds) },
    }
  }

  async #joined(signal: AbortSignal): Promise<JoinedSwarm | null> {
    const { kind, connectionId, scene } = this.#state.document
    if (kind === 'new' || connectionId === null) return null
    const { clusters, nodeLinks, probes } = this.#parts
    const mine = new Set(Object.values(scene?.nodeIds ?? {}))
    const memberHost = (nodeId: string, each: AbortSignal): Promise<Host> =>
      nodeLinks.host(connectionId, nodeId, each)
    return readJoinedSwarm(await clusters.engine(connectionId, signal), mine, { memberHost, probes }, signal)
  }
}
