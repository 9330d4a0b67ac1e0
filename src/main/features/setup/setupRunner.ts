// Runs a setup, or undoes it, as an operation.
import type { Action } from '../../../shared/actions/index.ts'
import type { Caller } from '../../../shared/contract/index.ts'
import { AppError } from '../../../shared/errors.ts'
import type { Operation, OperationState } from '../../../shared/model/operation.ts'
import type { Repair, SetupStep } from '../../../shared/model/setup.ts'
import type { Accepted } from '../../core/actions/accepted.ts'
import { takeSteps, type Step } from '../../core/actions/steps.ts'
import { owners } from '../../core/store/secrets.ts'
import { machinePlace } from './choices.ts'
import { borrowLogins, forgetLogins } from './doneLogins.ts'
import { planOf } from './plan.ts'
import { addSteps, removeSteps } from './run/steps.ts'
import type { Running, RunTools } from './run/work.ts'
import { sceneOf } from './scene.ts'
import type { RunScene, SceneMachine, SetupDocument } from './setupDocument.ts'
import type { SetupParts } from './setupParts.ts'
import type { SetupChecks } from './setupChecks.ts'
import { releaseConnection, saveConnection } from './setupConnection.ts'
import { type SetupState, withoutMachines } from './setupState.ts'

/** The interface that the add and remove actions use. */
export interface MachineSetup {
  /** Throws `setup.notReady`. @param without IDs of servers to skip */
  planned(without: readonly string[]): {
    readonly name: string
    readonly isNew: boolean
    readonly machines: readonly string[]
    readonly steps: readonly SetupStep[]
  }
  /** The names of the servers that an undo would remove. */
  removing(): readonly string[]
  /** Throws `setup.notReady` or `setup.running`. `connectionId` is the existing swarm or the first server. */
  add(without: readonly string[], connectionId: string): Accepted
  remove(): Accepted
}

const LINK_TEST_TIMEOUT_MS = 30_000

export class SetupRunner implements MachineSetup {
  readonly #parts: SetupParts
  readonly #state: SetupState
  readonly #checks: SetupChecks
  /** The next run waits until an undo has released the connection. */
  #disconnecting: Promise<void> = Promise.resolve()

  constructor(parts: SetupParts, state: SetupState, checks: SetupChecks) {
    this.#parts = parts
    this.#state = state
    this.#checks = checks
  }

  get placesInUse(): readonly string[] {
    if (!this.#state.isRunning) return []
    return this.#state.document.choices.machines.map(({ id }) =>
      machinePlace(this.#state.routeTo(id).endpoint),
    )
  }

  /** For a new swarm, first saves the connection that the action runs on. Throws `setup.notReady` or `setup.running`. */
  async run(gone: readonly string[], caller: Caller): Promise<Operation> {
    this.#state.refuseRunning()
    const connectionId = await this.#saved(sceneOf(this.#checks.known(gone)))
    const wish: Action = {
      kind: 'swarm.addMachines',
      setup: this.#state.id,
      machines: [],
      without: [...gone],
    }
    return this.#parts.run(connectionId, wish, caller)
  }

  async undo(caller: Caller): Promise<Operation> {
    this.#state.refuseRunning()
    const { scene, ended } = this.#state.document
    if (scene === null || ended === 'undone') throw nothingDone()
    const connectionId = await this.#saved(scene)
    const wish: Action = { kind: 'swarm.removeMachines', setup: this.#state.id, machines: [] }
    return this.#parts.run(connectionId, wish, caller)
  }

  planned(gone: readonly string[]): ReturnType<MachineSetup['planned']> {
    const { scene, repairs } = this.#wanted(gone)
    return {
      name: scene.name,
      isNew: scene.kind === 'new',
      machines: scene.machines.filter(({ id }) => !gone.includes(id)).map(({ name }) => name),
      steps: planOf(scene, repairs, new Set(gone)),
    }
  }

  removing(): readonly string[] {
    return this.#begunMachines().map(({ name }) => name)
  }

  add(gone: readonly string[], connectionId: string): Accepted {
    const { scene: planned, repairs } = this.#wanted(gone)
    const scene = { ...planned, connection: planned.connection ?? { id: connectionId, added: false } }
    this.#refuseShared(scene)
    // The servers are not in use until the setup has finished.
    const mayStopTasks = this.#state.document.ended !== 'done'
    this.#begin({ scene, connectionId, isUndoing: false })
    const roots = new Map(
      this.#checks.checking.own.map(({ machineId, facts }) => [machineId, facts?.root ?? 'sudo']),
    )
    const steps = addSteps(this.#running(scene, { gone, mayStopTasks }), repairs, roots)
    const machines = scene.machines.map(({ name, address, role }) => ({ name, address, role }))
    const undo = { kind: 'swarm.removeMachines', setup: this.#state.id, machines } as const
    return {
      ...this.#accepted(steps, 'done', scene),
      action: { kind: 'swarm.addMachines', setup: this.#state.id, machines, without: [...gone] },
      commands: planOf(scene, repairs, new Set(gone)).flatMap(({ commands }) => commands),
      undo,
    }
  }

  remove(): Accepted {
    const { scene } = this.#state.document
    if (scene === null) throw nothingDone()
    borrowLogins(this.#parts, this.#state.document)
    this.#refuseShared(scene)
    const machines = this.#begunMachines().map(({ name, address, role }) => ({ name, address, role }))
    this.#begin({ isUndoing: true })
    return {
      ...this.#accepted(
        removeSteps(this.#running(scene, { gone: [], mayStopTasks: false })),
        'undone',
        scene,
      ),
      action: { kind: 'swarm.removeMachines', setup: this.#state.id, machines },
      undo: null,
    }
  }

  #wanted(gone: readonly string[]): { readonly scene: RunScene; readonly repairs: readonly Repair[] } {
    this.#state.refuseRunning()
    const known = this.#checks.known(gone)
    const isLeft = ({ id, machineId, chosen }: Repair): boolean =>
      chosen && !this.#checks.repaired.has(id) && !gone.includes(machineId)
    return { scene: sceneOf(known), repairs: known.repairs.filter(isLeft) }
  }

  #begunMachines(): readonly SceneMachine[] {
    const { scene, begun } = this.#state.document
    return (scene?.machines ?? []).filter(({ id }) => begun.includes(id))
  }

  #accepted(
    steps: readonly Step[],
    goal: 'done' | 'undone',
    { name, swarmId }: RunScene,
  ): Pick<Accepted, 'target' | 'follow' | 'warnings' | 'begun' | 'ended'> {
    const words = {
      done: () => (goal === 'done' ? 'All servers have joined the swarm' : 'The setup was undone'),
      standing: () => 'Completed steps are kept; resume the setup or undo it',
    }
    return {
      target: { kind: 'cluster', id: swarmId, name },
      follow: { kind: 'steps', run: (tools, stop) => takeSteps(steps, words, tools, stop) },
      warnings: [],
      begun: (operationId) => {
        this.#state.write({ operation: this.#operation(operationId) })
        this.#state.notify()
      },
      ended: (state) => this.#end(state, goal),
    }
  }

  #begin(patch: Partial<SetupDocument>): void {
    this.#checks.checking.stop()
    this.#state.isRunning = true
    // Write `stopped` first, so that the state is correct if the process is killed.
    this.#state.write({ ...patch, ended: 'stopped', operation: this.#operation('') })
    this.#state.notify()
  }

  #operation(id: string): SetupDocument['operation'] {
    return { id, program: this.#parts.program, at: new Date().toISOString() }
  }

  #end(state: OperationState, goal: 'done' | 'undone'): void {
    if (this.#state.isClosed) return
    this.#state.isRunning = false
    if (state === 'converged') {
      const { scene, connectionId, kind } = this.#state.document
      const isUndone = goal === 'undone'
      this.#state.write({
        ended: goal,
        isUndoing: false,
        ...(isUndone ? { scene: null, begun: [], connectionId: kind === 'new' ? null : connectionId } : {}),
      })
      if (isUndone) this.#parts.secrets.forgetAll(owners.setupSwarm(this.#state.id))
      if (isUndone && kind === 'new' && scene !== null)
        this.#disconnecting = releaseConnection(this.#parts, scene)
      void this.#checks.hosts.close()
      forgetLogins(this.#parts, this.#state.document)
    }
    this.#state.notify()
  }

  /** Returns the ID of the connection that the action runs on. Throws `setup.running`. */
  async #saved(scene: RunScene): Promise<string> {
    this.#refuseShared(scene)
    await this.#disconnecting
    const { kind, connection: known } = scene
    // The user may have removed the connection since the last run.
    const isThere = kind === 'join' || this.#parts.clusters.all().some(({ id }) => id === known?.id)
    const connection =
      known !== null && isThere ? known : await saveConnection(this.#parts, this.#state, scene)
    this.#state.write({ scene: { ...scene, connection }, connectionId: connection.id })
    return connection.id
  }

  #running(
    before: RunScene,
    { gone, mayStopTasks }: { readonly gone: readonly string[]; readonly mayStopTasks: boolean },
  ): Running {
    let scene = before
    const learn = (facts: Partial<RunScene>): void => {
      scene = { ...scene, ...facts }
      this.#state.write({ scene })
    }
    return {
      tools: this.#runTools(),
      get scene() {
        return scene
      },
      wasBegun: (machineId) => this.#state.document.begun.includes(machineId),
      begin: (machineId) =>
        this.#state.write({ begun: [...new Set([...this.#state.document.begun, machineId])] }),
      without: new Set(gone),
      drop: (machineId) => {
        const { choices, begun } = this.#state.document
        const rest = withoutMachines((id) => id === machineId, { scene, begun })
        scene = rest.scene ?? scene
        const machines = choices.machines.filter(({ id }) => id !== machineId)
        this.#state.write({ ...rest, choices: { ...choices, machines } })
      },
      mayStopTasks,
      learn,
    }
  }

  #runTools(): RunTools {
    const { clusters, nodeLinks, secrets, electionMs = 45_000, gossipMs = 75_000 } = this.#parts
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
      repaired: ({ id, machineId }) => {
        this.#checks.repaired.add(id)
        this.#checks.hosts.drop((each) => each === machineId)
      },
      connectedEngine: (signal) => clusters.engine(connectionId(), signal),
      memberHost: (nodeId, signal) => nodeLinks.host(connectionId(), nodeId, signal),
      remember: async ({ id, name, address, role }, nodeId) => {
        const connection = connectionId()
        const node = { nodeId, hostname: name, address, manager: role === 'manager' }
        await nodeLinks.remember(connection, node, this.#state.routeTo(id))
        if (this.#state.document.scene?.first === id) clusters.connect(connection)
        // Test in the background, so that the connection status is known when the user opens the cluster.
        void nodeLinks.test(connection, nodeId, AbortSignal.timeout(LINK_TEST_TIMEOUT_MS)).catch(() => {})
      },
      forget: async (nodeId) => void (await nodeLinks.clear(connectionId(), nodeId)),
      unlockKeys: {
        hold: (key) => secrets.keep(owner, 0, key),
        forget: () => secrets.forgetAll(owner),
      },
    }
  }

  /** Throws `setup.running` if another setup is running on one of the servers. */
  #refuseShared({ machines }: RunScene): void {
    const busy = this.#parts.busyPlaces(this.#state.id)
    for (const { id, name } of machines) {
      const other = busy.get(machinePlace(this.#state.routeTo(id).endpoint))
      if (other === undefined) continue
      throw new AppError('setup.running', `${name} is currently being set up as part of ${other}.`, {
        hint: 'Wait for that setup to finish, or remove the server from one of the two setups.',
      })
    }
  }
}

const nothingDone = (): AppError =>
  new AppError('setup.notReady', 'This setup has not been run yet.', { field: 'operationId' })
