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

/** A set-up of machines, as the actions that run and undo it use it. */
export interface MachineSetup {
  /** What a run would do; changes nothing. Errors: `setup.notReady`. @param without ids of machines that are given up */
  planned(without: readonly string[]): {
    readonly name: string
    readonly isNew: boolean
    readonly machines: readonly string[]
    readonly steps: readonly SetupStep[]
  }
  /** Names of the machines that taking it back takes out. */
  removing(): readonly string[]
  /** Errors: `setup.notReady`, `setup.running`. @param connectionId the swarm that is joined, or the saved first machine */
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

  /** Machines that a run of this set-up works on at this moment. */
  get placesInUse(): readonly string[] {
    if (!this.#state.isRunning) return []
    return this.#state.document.choices.machines.map(({ id }) =>
      machinePlace(this.#state.routeTo(id).endpoint),
    )
  }

  /** Saves the first machine of a new swarm as a connection, then runs the action there. Errors: `setup.notReady`, `setup.running`. */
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
    // Until it is done nobody uses the machines.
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

  /** Takes its machines out again. */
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
      done: () => (goal === 'done' ? 'All machines are in the swarm' : 'All is as it was before'),
      standing: () => 'What is done stays; run it again to go on, or undo it',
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
    // Before anything is done: a program that is killed leaves it so.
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

  /** Writes down what a run rests on. Errors: `setup.running`. @returns the connection that its action runs on */
  async #saved(scene: RunScene): Promise<string> {
    this.#refuseShared(scene)
    await this.#disconnecting
    const { kind, connection: known } = scene
    // The user may have removed it since.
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
        // Beside the run, so that the links are seen to be ready when the user opens the swarm. A failure shows there.
        void nodeLinks.test(connection, nodeId, AbortSignal.timeout(LINK_TEST_TIMEOUT_MS)).catch(() => {})
      },
      forget: async (nodeId) => void (await nodeLinks.clear(connectionId(), nodeId)),
      unlockKeys: {
        hold: (key) => secrets.keep(owner, 0, key),
        forget: () => secrets.forgetAll(owner),
      },
    }
  }

  /** Errors: `setup.running` where another set-up works on the same machine. */
  #refuseShared({ machines }: RunScene): void {
    const busy = this.#parts.busyPlaces(this.#state.id)
    for (const { id, name } of machines) {
      const other = busy.get(machinePlace(this.#state.routeTo(id).endpoint))
      if (other === undefined) continue
      throw new AppError('setup.running', `${name} is being set up as a part of ${other} at this moment.`, {
        hint: 'Wait until that run has ended, or take the machine out of one of the two.',
      })
    }
  }
}

const nothingDone = (): AppError =>
  new AppError('setup.notReady', 'Nothing was run yet.', { field: 'operationId' })
