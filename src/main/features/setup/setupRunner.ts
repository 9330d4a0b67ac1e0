// Runs or undoes a swarm setup. Each run is tracked in the list of operations.
import type { Action } from '#shared/actions/index.ts'
import type { Caller } from '#shared/contract/index.ts'
import { AppError } from '#shared/errors.ts'
import type { Operation, OperationState } from '#shared/state/operation.ts'
import type { Repair, SetupStep } from '#shared/model/setup/setup.ts'
import { abortAfter } from '#shared/util/withTimeout.ts'
import type { AcceptedAction } from '#core/actions/acceptedAction.ts'
import type { HostAccess } from '#core/actions/hostAccess.ts'
import { runSteps, type Step } from '#core/actions/steps.ts'
import { owners } from '#core/store/secrets.ts'
import { endpointKey } from './validateChoices.ts'
import { restoreCredentials, deleteFinishedCredentials } from './credentialCleanup.ts'
import { planSteps } from './plan.ts'
import { formatRestartWarnings } from './restartWarnings.ts'
import { buildAddSteps, buildRemoveSteps } from './run/steps.ts'
import type { RunState, RunTools } from './run/stepHandler.ts'
import { buildRunSpec } from './buildSwarmConfig.ts'
import type { RunSpec, MachineSpec, SetupDocument } from './setupDocument.ts'
import type { SetupDeps } from './setupDeps.ts'
import type { SetupChecks } from './setupChecks.ts'
import { ensureConnection, releaseConnection } from './setupConnection.ts'
import { type SetupState, withoutMachines } from './setupState.ts'

/** The methods that the `swarm.addMachines` and `swarm.removeMachines` actions call. */
export interface MachineSetup {
  /**
   * Throws AppError `setup.notReady` if the setup cannot start yet.
   * @param without IDs of servers to skip
   */
  preview(without: readonly string[]): {
    readonly name: string
    readonly isNew: boolean
    readonly machines: readonly string[]
    readonly steps: readonly SetupStep[]
  }
  /** Throws AppError `setup.notReady` if there is nothing to undo. */
  planRemoval(): RemovalPlan
  /**
   * Throws AppError `setup.notReady` or `setup.running`.
   * @param connectionId the connection to the existing swarm, or to the first server of a new swarm
   */
  add(without: readonly string[], connectionId: string): AcceptedAction
  remove(): AcceptedAction
}

export interface RemovalPlan {
  readonly spec: RunSpec
  /** The names of the servers that are in the swarm. */
  readonly servers: readonly string[]
  readonly getManager: RunTools['connectedEngine']
}

const NODE_CONNECTION_TEST_TIMEOUT_MS = 30_000

export class SetupRunner implements MachineSetup {
  readonly #deps: SetupDeps
  readonly #state: SetupState
  readonly #checks: SetupChecks
  /** Resolves when an undo has finished cleaning up the saved connection. The next run waits for this. */
  #disconnecting: Promise<void> = Promise.resolve()

  constructor(deps: SetupDeps, state: SetupState, checks: SetupChecks) {
    this.#deps = deps
    this.#state = state
    this.#checks = checks
  }

  get endpointsInUse(): readonly string[] {
    if (!this.#state.isRunning) return []
    return this.#state.document.choices.machines.map(({ id }) =>
      endpointKey(this.#state.routeTo(id).endpoint),
    )
  }

  /**
   * Runs the setup. For a new swarm, it first saves a connection to the first server, because every action
   * must belong to a saved connection. Throws AppError `setup.notReady` or `setup.running`.
   */
  async run(skippedIds: readonly string[], caller: Caller): Promise<Operation> {
    this.#state.assertNotRunning()
    const connectionId = await this.#saveSpec(buildRunSpec(this.#checks.getSpecInput(skippedIds)))
    const action: Action = {
      kind: 'swarm.addMachines',
      setup: this.#state.id,
      machines: [],
      without: [...skippedIds],
    }
    return this.#deps.run(connectionId, action, caller)
  }

  async undo(caller: Caller): Promise<Operation> {
    this.#state.assertNotRunning()
    const { spec, ended } = this.#state.document
    if (spec === null || ended === 'undone') throw nothingToUndoError()
    const connectionId = await this.#saveSpec(spec)
    const action: Action = { kind: 'swarm.removeMachines', setup: this.#state.id, machines: [] }
    return this.#deps.run(connectionId, action, caller)
  }

  preview(skippedIds: readonly string[]): ReturnType<MachineSetup['preview']> {
    const { spec, repairs } = this.#plan(skippedIds)
    return {
      name: spec.name,
      isNew: spec.kind === 'new',
      machines: spec.machines.filter(({ id }) => !skippedIds.includes(id)).map(({ name }) => name),
      steps: [...planSteps(spec, repairs, new Set(skippedIds)), ...this.planHostAccess()],
    }
  }

  planHostAccess(): SetupStep[] {
    const access = this.#findHostAccess()
    return access === null ? [] : [{ machineId: null, title: access.grantTitle, commands: [] }]
  }

  #findHostAccess(): HostAccess | null {
    const { kind, connectionId } = this.#state.document
    return kind === 'join' && connectionId !== null ? (this.#deps.hostAccess?.(connectionId) ?? null) : null
  }

  planRemoval(): RemovalPlan {
    const { spec } = this.#state.document
    if (spec === null) throw nothingToUndoError()
    const servers = this.#startedMachines().flatMap(({ id, name }) => (id in spec.nodeIds ? name : []))
    return { spec, servers, getManager: (signal) => this.#runTools().connectedEngine(signal) }
  }

  add(skippedIds: readonly string[], connectionId: string): AcceptedAction {
    const { spec: planned, repairs } = this.#plan(skippedIds)
    const previous = this.#state.document.spec
    // Only `run` can move the connection, because an action already belongs to one.
    if (previous !== null && previous.first !== planned.first)
      throw new AppError('setup.notReady', 'The first manager has changed since the last run.', {
        hint: 'Open the setup, and run it again from there.',
      })
    const spec = { ...planned, connection: planned.connection ?? { id: connectionId, added: false } }
    this.#assertMachinesAvailable(spec)
    // Until the setup has finished, the servers are not in use, so it is safe to stop their tasks.
    const mayStopTasks = this.#state.document.ended !== 'done'
    this.#start({ spec, connectionId, isUndoing: false })
    const rootAccess = new Map(
      this.#checks.checker.localChecks.map(({ machineId, facts }) => [machineId, facts?.root ?? 'sudo']),
    )
    const warnings: string[] = []
    const run = this.#createRunState(spec, warnings, { skippedIds, mayStopTasks })
    const steps = buildAddSteps(run, repairs, rootAccess)
    const grantStep = this.#findHostAccess()?.grantStep(
      () => run.spec.machines.flatMap(({ id }) => run.spec.nodeIds[id] ?? []),
      run.warn,
    )
    if (grantStep) steps.push({ ...grantStep, needs: steps.flatMap(({ id }) => id ?? []) })
    const machines = spec.machines.map(({ name, address, role }) => ({ name, address, role }))
    const undo = { kind: 'swarm.removeMachines', setup: this.#state.id, machines } as const
    return {
      ...this.#toAcceptedAction(steps, 'done', spec, warnings),
      action: { kind: 'swarm.addMachines', setup: this.#state.id, machines, without: [...skippedIds] },
      commands: planSteps(spec, repairs, new Set(skippedIds)).flatMap(({ commands }) => commands),
      undo,
    }
  }

  remove(): AcceptedAction {
    this.#state.assertNotRunning()
    const { spec } = this.planRemoval()
    restoreCredentials(this.#deps, this.#state.document)
    this.#assertMachinesAvailable(spec)
    const machines = this.#startedMachines().map(({ name, address, role }) => ({ name, address, role }))
    this.#start({ isUndoing: true })
    const warnings: string[] = []
    const run = this.#createRunState(spec, warnings, { skippedIds: [], mayStopTasks: false })
    const revokeSteps = this.#startedMachines().flatMap(({ id, name, address }) => {
      const server = { nodeId: spec.nodeIds[id], name, address, open: async () => run.tools.host(id) }
      const step = this.#findHostAccess()?.revokeStep(server, run.warn)
      return step ? { ...step, needs: [`out:${id}`], facts: { machineId: id } } : []
    })
    return {
      ...this.#toAcceptedAction([...buildRemoveSteps(run), ...revokeSteps], 'undone', spec, warnings),
      action: { kind: 'swarm.removeMachines', setup: this.#state.id, machines },
      undo: null,
    }
  }

  #plan(skippedIds: readonly string[]): { readonly spec: RunSpec; readonly repairs: readonly Repair[] } {
    this.#state.assertNotRunning()
    const current = this.#checks.getSpecInput(skippedIds)
    const isPending = ({ id, machineId, chosen }: Repair): boolean =>
      chosen && !this.#checks.repaired.has(id) && !skippedIds.includes(machineId)
    return { spec: buildRunSpec(current), repairs: current.repairs.filter(isPending) }
  }

  #startedMachines(): readonly MachineSpec[] {
    const { spec, attemptedIds } = this.#state.document
    return (spec?.machines ?? []).filter(({ id }) => attemptedIds.includes(id))
  }

  #toAcceptedAction(
    steps: readonly Step[],
    goal: 'done' | 'undone',
    { name, swarmId }: RunSpec,
    warnings: readonly string[],
  ): Pick<AcceptedAction, 'target' | 'follow' | 'warnings' | 'onStart' | 'onEnd'> {
    const messages = {
      done: () =>
        [
          ...(goal === 'done'
            ? ['All servers have joined the swarm', ...formatRestartWarnings(this.#state.document.spec)]
            : ['The setup was undone']),
          ...warnings,
        ].join('. '),
      describeState: () => 'Completed steps are kept; resume the setup or undo it',
    }
    return {
      target: { kind: 'cluster', id: swarmId, name },
      follow: { kind: 'steps', run: (tools, stop) => runSteps(steps, messages, tools, stop) },
      warnings: [],
      onStart: (operationId) => {
        this.#state.write({ operation: this.#operation(operationId) })
        this.#state.notify()
      },
      onEnd: (state) => this.#finish(state, goal),
    }
  }

  #start(patch: Partial<SetupDocument>): void {
    this.#checks.checker.stop()
    this.#state.isRunning = true
    // Record the run as `stopped` before it begins, so that the stored state is correct if the process is
    // killed during the run.
    this.#state.write({ ...patch, ended: 'stopped', operation: this.#operation('') })
    this.#state.notify()
  }

  #operation(id: string): SetupDocument['operation'] {
    return { id, program: this.#deps.processId, at: new Date().toISOString() }
  }

  #finish(state: OperationState, goal: 'done' | 'undone'): void {
    if (this.#state.isClosed) return
    this.#state.isRunning = false
    if (state === 'converged') {
      const { spec, connectionId, kind } = this.#state.document
      const isUndone = goal === 'undone'
      this.#state.write({
        ended: goal,
        isUndoing: false,
        ...(isUndone
          ? { spec: null, attemptedIds: [], connectionId: kind === 'new' ? null : connectionId }
          : {}),
      })
      if (isUndone) this.#checks.forgetFirewallFixes()
      if (isUndone) this.#deps.secrets.forgetAll(owners.setupSwarm(this.#state.id))
      if (isUndone && kind === 'new' && spec !== null)
        this.#disconnecting = releaseConnection(this.#deps, spec)
      void this.#checks.hosts.close()
      deleteFinishedCredentials(this.#deps, this.#state.document)
    }
    this.#state.notify()
  }

  /**
   * Stores the spec, saves the connection to the swarm, and returns the connection's ID.
   * Throws AppError `setup.running` if another setup is using one of the servers.
   */
  async #saveSpec(spec: RunSpec): Promise<string> {
    this.#assertMachinesAvailable(spec)
    await this.#disconnecting
    const connection = await ensureConnection(this.#deps, this.#state, spec)
    this.#state.write({ spec: { ...spec, connection }, connectionId: connection.id })
    return connection.id
  }

  #createRunState(
    initialSpec: RunSpec,
    warnings: string[],
    { skippedIds, mayStopTasks }: { readonly skippedIds: readonly string[]; readonly mayStopTasks: boolean },
  ): RunState {
    let spec = initialSpec
    const updateSpec = (facts: Partial<RunSpec>): void => {
      spec = { ...spec, ...facts }
      this.#state.write({ spec })
    }
    return {
      tools: this.#runTools(),
      get spec() {
        return spec
      },
      wasStarted: (machineId) => this.#state.document.attemptedIds.includes(machineId),
      markStarted: (machineId) =>
        this.#state.write({ attemptedIds: [...new Set([...this.#state.document.attemptedIds, machineId])] }),
      skippedIds: new Set(skippedIds),
      drop: (machineId) => {
        const { choices, attemptedIds } = this.#state.document
        const rest = withoutMachines((id) => id === machineId, { spec, attemptedIds })
        spec = rest.spec ?? spec
        const machines = choices.machines.filter(({ id }) => id !== machineId)
        this.#state.write({ ...rest, choices: { ...choices, machines } })
      },
      mayStopTasks,
      updateSpec,
      warn: (text) => void warnings.push(text),
    }
  }

  #runTools(): RunTools {
    const { clusters, nodeConnections, secrets, electionMs = 45_000, gossipMs = 75_000 } = this.#deps
    const connectionId = (): string => {
      const id = this.#state.document.connectionId
      if (id === null) throw new AppError('connection.notFound', 'The swarm is not saved as a connection.')
      return id
    }
    const owner = owners.setupSwarm(this.#state.id)
    return {
      electionMs,
      gossipMs,
      host: (machineId) => this.#checks.hosts.host(machineId),
      markRepaired: ({ id, machineId, commands }) => {
        this.#checks.repaired.add(id)
        // Avoid needless logins, because a firewall may limit the rate of SSH connections.
        if (commands.some((command) => /\b(usermod|addgroup) /.test(command)))
          this.#checks.hosts.drop((each) => each === machineId)
      },
      connectedEngine: (signal) => clusters.engine(connectionId(), signal),
      memberHost: (nodeId, signal) => nodeConnections.host(connectionId(), nodeId, signal),
      saveNodeConnection: async ({ id, name, address, role }, nodeId) => {
        const connection = connectionId()
        const node = { nodeId, hostname: name, address, manager: role === 'manager' }
        await nodeConnections.remember(connection, node, this.#state.routeTo(id))
        if (this.#state.document.spec?.first === id) clusters.connect(connection)
        // Test the connection to the node in the background, so that its status is already known when the user
        // opens the cluster.
        void nodeConnections
          .test(connection, nodeId, abortAfter(NODE_CONNECTION_TEST_TIMEOUT_MS))
          .catch(() => {})
      },
      saveOverlayTest: (test) => this.#deps.saveOverlayTest?.(connectionId(), test),
      forget: async (nodeId) => void (await nodeConnections.clear(connectionId(), nodeId)),
      unlockKeys: {
        save: (key) => secrets.save(owner, 0, key),
        forget: () => secrets.forgetAll(owner),
      },
    }
  }

  /** Throws AppError `setup.running` if another setup is running on one of the servers. */
  #assertMachinesAvailable({ machines }: RunSpec): void {
    const busy = this.#deps.busyEndpoints(this.#state.id)
    for (const { id, name } of machines) {
      const other = busy.get(endpointKey(this.#state.routeTo(id).endpoint))
      if (other === undefined) continue
      throw new AppError('setup.running', `${name} is in use by another running setup, “${other}”.`, {
        hint: 'Wait for that setup to finish, or remove the server from one of the two setups.',
      })
    }
  }
}

const nothingToUndoError = (): AppError =>
  new AppError('setup.notReady', 'This setup has not been run yet.', { field: 'operationId' })
