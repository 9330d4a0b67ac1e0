// One set-up as the program works on it: what the user chose, what was found on the machines, and the run that follows from both.
import type { Action } from '../../../shared/actions/index.ts'
import type { Caller } from '../../../shared/contract/index.ts'
import { AppError } from '../../../shared/errors.ts'
import type { Operation, OperationState } from '../../../shared/model/operation.ts'
import {
  machineEndpoint,
  type Repair,
  type Setup,
  type SetupMachine,
  type SetupStep,
  type SetupSummary,
} from '../../../shared/model/setup.ts'
import type { Accepted } from '../../core/actions/accepted.ts'
import { takeSteps, type Step } from '../../core/actions/steps.ts'
import type { Host } from '../../core/hosts/host.ts'
import { hopsOf } from '../../core/store/endpointSecrets.ts'
import { isGone } from '../../core/store/program.ts'
import { owners } from '../../core/store/secrets.ts'
import { Checking } from './check/checking.ts'
import { readJoinedSwarm, type JoinedSwarm } from './check/members.ts'
import type { CheckScene } from './check/sideBySide.ts'
import { changedChoices, machinePlace, type ChoicesPatch } from './choices.ts'
import {
  endpointWithSecrets,
  keepSecret,
  keepSecrets,
  machinesWithoutSecret,
  secretsOf,
  splitChoices,
} from './choiceSecrets.ts'
import { borrowLogins, forgetLogins } from './doneLogins.ts'
import { MachineHosts, type Way } from './machineHosts.ts'
import { planOf } from './plan.ts'
import type { Known } from './readiness.ts'
import { repairsOf } from './repairs.ts'
import { addSteps, removeSteps } from './run/steps.ts'
import type { Running, RunTools } from './run/work.ts'
import { addressesOf, plansOf, recommendationOf, sceneOf, type SceneKnown } from './scene.ts'
import type { RunScene, SceneMachine, SetupDocument } from './setupDocument.ts'
import { freeName, type SetupParts } from './setupParts.ts'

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

const linkTestMs = 30_000

export class SetupSession implements MachineSetup {
  readonly #id: string
  readonly #parts: SetupParts
  readonly #hosts: MachineHosts
  readonly #checking: Checking
  readonly #listeners = new Set<() => void>()
  /** Ids of repairs that were done since their machine was checked: they are not done again. */
  readonly #repaired = new Set<string>()
  /** A run of this program is under way. */
  #isRunning = false
  #isClosed = false
  /** After an undo; never rejects. */
  #disconnecting: Promise<void> = Promise.resolve()

  constructor(parts: SetupParts, id: string) {
    this.#id = id
    this.#parts = parts
    this.#hosts = new MachineHosts(
      parts.openHost,
      (machineId) => this.#wayTo(machineId),
      () => this.#isRunning || this.#checking.busy,
    )
    this.#checking = new Checking({
      probes: parts.probes,
      log: parts.log,
      host: (machineId) => this.#hosts.host(machineId),
      loginAnew: (machineId) => {
        if (!this.#isRunning) this.#hosts.drop((each) => each === machineId)
      },
      scene: () => this.#checkScene(),
      joined: (signal) => this.#joined(signal),
      onChange: () => this.#tell(),
    })
  }

  get #document(): SetupDocument {
    return this.#parts.table.read(this.#id)
  }

  /** The whole set-up as it may leave main: without any secret. */
  get setup(): Setup {
    const document = this.#document
    const { id, kind, connectionId, createdAt, updatedAt, choices, operation, begun, scene } = document
    const known = this.#known()
    const { steps, notReady } = this.#planned(known)
    return {
      id,
      kind,
      connectionId,
      createdAt,
      updatedAt,
      state: this.#stateOf(document),
      operationId: operation?.id ?? null,
      choices,
      secretsMissing: [...known.secretsMissing],
      checks: [...known.checks],
      reach: [...known.reach],
      recommendation: recommendationOf(known),
      places: placesOf(known),
      repairs: known.repairs.filter(({ id: repair }) => !this.#repaired.has(repair)),
      steps,
      notReady,
      inside: begun.filter((each) => scene?.nodeIds[each] !== undefined),
    }
  }

  get summary(): SetupSummary {
    const document = this.#document
    const { id, kind, choices, connectionId, updatedAt } = document
    const holdsKey = this.#parts.secrets.one(owners.setupSwarm(id)) !== null
    const { name, machines } = choices
    return {
      id,
      kind,
      name,
      machines: machines.length,
      connectionId,
      updatedAt,
      state: this.#stateOf(document),
      holdsKey,
    }
  }

  onChange(listener: () => void): () => void {
    this.#listeners.add(listener)
    return () => this.#listeners.delete(listener)
  }

  /** Machines that a run of this set-up works on at this moment. */
  get placesInUse(): readonly string[] {
    if (!this.#isRunning) return []
    return this.#document.choices.machines.map(({ id }) => machinePlace(this.#wayTo(id).endpoint))
  }

  /** Errors: `input.invalid` at its field, `setup.running`. */
  async change(patch: ChoicesPatch): Promise<void> {
    this.refuseRunning()
    const { kind, choices: before, ended, scene, begun } = this.#document
    if (ended === 'done') {
      throw new AppError('engine.conflict', 'This set-up is done; its choices stay as they were.', {
        hint: 'Add machines on the Cluster page, or change the nodes there.',
      })
    }
    const given = Object.fromEntries(Object.entries(patch).filter(([, value]) => value !== undefined))
    const split = splitChoices({ ...before, ...given })
    const wanted = Object.fromEntries(
      Object.entries(split.choices).filter(([key]) => Object.hasOwn(given, key)),
    )
    const choices = changedChoices(before, wanted, {
      kind,
      takenNames: this.#takenNames(),
      inside: this.#inside(),
    })
    await keepSecrets(this.#parts.secrets, this.#id, before, { ...split, choices })
    const kept = new Set(choices.machines.map(({ id }) => id))
    this.#write({ choices, ...without((id) => !kept.has(id), { scene, begun }) })
    const anew = new Set(split.secrets.map(({ machineId }) => machineId))
    const placeIn = ({ machines, shared }: SetupDocument['choices'], id: string): string => {
      const machine = machines.find((each) => each.id === id)
      return machine === undefined ? '' : JSON.stringify(machineEndpoint(machine, shared))
    }
    const isStale = (id: string): boolean =>
      anew.has(id) || anew.has(null) || placeIn(before, id) !== placeIn(choices, id)
    this.#hosts.drop(isStale)
    this.#checking.forget(isStale)
    this.#checking.reconsider()
    this.#tell()
  }

  check(machineIds: readonly string[] | undefined): void {
    this.refuseRunning()
    this.#checking.check(machineIds)
    for (const id of this.#repaired)
      if (machineIds?.some((machineId) => id.startsWith(`${machineId}/`)) !== false) this.#repaired.delete(id)
  }

  stopChecking(): void {
    this.#checking.stop()
  }

  /** Errors: `input.invalid` for a machine or a hop that is not there. */
  async provideSecret(machineId: string | null, hop: number, secret: string): Promise<void> {
    this.refuseRunning()
    const { choices } = this.#document
    const machine: SetupMachine =
      machineId === null ? { id: '', way: { kind: 'shared', host: 'shared' } } : this.#machine(machineId)
    if (hop >= hopsOf(machineEndpoint(machine, choices.shared)).length) {
      throw new AppError('input.invalid', 'There is no such jump host.', { field: 'hop' })
    }
    if (machineId !== null && this.#asksQuestion(machineId)) {
      this.#hosts.answer(machineId, secret)
      return
    }
    await keepSecret(this.#parts.secrets, this.#id, choices, { machineId, hop, secret })
    const isConcerned = (each: string): boolean => machineId === null || each === machineId
    this.#hosts.drop(isConcerned)
    this.#checking.forget((each) => isConcerned(each) && this.#lacksSecret(each))
    this.#tell()
  }

  /** Saves the first machine of a new swarm as a connection, then runs the action there. Errors: `setup.notReady`, `setup.running`. */
  async run(gone: readonly string[], caller: Caller): Promise<Operation> {
    this.refuseRunning()
    const connectionId = await this.#saved(sceneOf(this.#known(gone)))
    const wish: Action = { kind: 'swarm.addMachines', setup: this.#id, machines: [], without: [...gone] }
    return this.#parts.run(connectionId, wish, caller)
  }

  async undo(caller: Caller): Promise<Operation> {
    this.refuseRunning()
    const { scene, ended } = this.#document
    if (scene === null || ended === 'undone') throw nothingDone()
    const connectionId = await this.#saved(scene)
    const wish: Action = { kind: 'swarm.removeMachines', setup: this.#id, machines: [] }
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
    const mayStopTasks = this.#document.ended !== 'done'
    this.#begin({ scene, connectionId, isUndoing: false })
    const roots = new Map(
      this.#checking.own.map(({ machineId, facts }) => [machineId, facts?.root ?? 'sudo']),
    )
    const steps = addSteps(this.#running(scene, { gone, mayStopTasks }), repairs, roots)
    const machines = scene.machines.map(({ name, address, role }) => ({ name, address, role }))
    const undo = { kind: 'swarm.removeMachines', setup: this.#id, machines } as const
    return {
      ...this.#accepted(steps, 'done', scene),
      action: { kind: 'swarm.addMachines', setup: this.#id, machines, without: [...gone] },
      commands: planOf(scene, repairs, new Set(gone)).flatMap(({ commands }) => commands),
      undo,
    }
  }

  /** Takes its machines out again. */
  remove(): Accepted {
    const { scene } = this.#document
    if (scene === null) throw nothingDone()
    borrowLogins(this.#parts, this.#document)
    this.#refuseShared(scene)
    const machines = this.#begunMachines().map(({ name, address, role }) => ({ name, address, role }))
    this.#begin({ isUndoing: true })
    return {
      ...this.#accepted(
        removeSteps(this.#running(scene, { gone: [], mayStopTasks: false })),
        'undone',
        scene,
      ),
      action: { kind: 'swarm.removeMachines', setup: this.#id, machines },
      undo: null,
    }
  }

  /** Errors: `setup.running`. */
  refuseRunning(): void {
    if (this.#stateOf(this.#document) !== 'running') return
    const { name } = this.#document.choices
    throw new AppError(
      'setup.running',
      `${name} is being set up${this.#isRunning ? '' : ' by another Swarmdeck on this machine'}.`,
    )
  }

  /** Ends everything; the machines are left as they are. */
  async close(): Promise<void> {
    this.#isClosed = true
    this.#checking.stop()
    await this.#hosts.close()
  }

  #wanted(gone: readonly string[]): { readonly scene: RunScene; readonly repairs: readonly Repair[] } {
    this.refuseRunning()
    const known = this.#known(gone)
    const isLeft = ({ id, machineId, chosen }: Repair): boolean =>
      chosen && !this.#repaired.has(id) && !gone.includes(machineId)
    return { scene: sceneOf(known), repairs: known.repairs.filter(isLeft) }
  }

  #begunMachines(): readonly SceneMachine[] {
    const { scene, begun } = this.#document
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
        this.#write({ operation: this.#operation(operationId) })
        this.#tell()
      },
      ended: (state) => this.#end(state, goal),
    }
  }

  #begin(patch: Partial<SetupDocument>): void {
    this.#checking.stop()
    this.#isRunning = true
    // Before anything is done: a program that is killed leaves it so.
    this.#write({ ...patch, ended: 'stopped', operation: this.#operation('') })
    this.#tell()
  }

  #operation(id: string): SetupDocument['operation'] {
    return { id, program: this.#parts.program, at: new Date().toISOString() }
  }

  #end(state: OperationState, goal: 'done' | 'undone'): void {
    if (this.#isClosed) return
    this.#isRunning = false
    if (state === 'converged') {
      const { scene, connectionId, kind } = this.#document
      const isUndone = goal === 'undone'
      this.#write({
        ended: goal,
        isUndoing: false,
        ...(isUndone ? { scene: null, begun: [], connectionId: kind === 'new' ? null : connectionId } : {}),
      })
      if (isUndone) this.#parts.secrets.forgetAll(owners.setupSwarm(this.#id))
      if (isUndone && kind === 'new' && scene !== null) this.#disconnecting = this.#disconnect(scene)
      void this.#hosts.close()
      forgetLogins(this.#parts, this.#document)
    }
    this.#tell()
  }

  /** The connection goes with its swarm, or is called again as it was before. */
  async #disconnect({ connection, name }: RunScene): Promise<void> {
    if (connection === null) return
    const { id, added, nameBefore } = connection
    const { clusters, nodeLinks, log } = this.#parts
    try {
      await nodeLinks.forget(id)
      if (added) await clusters.remove(id)
      else if (nameBefore !== undefined && clusters.connection(id).name === name)
        await clusters.update(id, { name: nameBefore })
    } catch (error) {
      log('warn', 'The connection of a swarm that was undone stays', { error: String(error) })
    }
  }

  /** Writes down what a run rests on. Errors: `setup.running`. @returns the connection that its action runs on */
  async #saved(scene: RunScene): Promise<string> {
    this.#refuseShared(scene)
    await this.#disconnecting
    const { kind, connection: known } = scene
    // The user may have removed it since.
    const isThere = kind === 'join' || this.#parts.clusters.all().some(({ id }) => id === known?.id)
    const connection = known !== null && isThere ? known : await this.#connect(scene)
    this.#write({ scene: { ...scene, connection }, connectionId: connection.id })
    return connection.id
  }

  /** The connection that leads to the first machine; it connects once the swarm is made there. */
  async #connect({ name, first }: RunScene): Promise<NonNullable<RunScene['connection']>> {
    const { clusters } = this.#parts
    const { endpoint, secrets } = this.#wayTo(first ?? '')
    const saved = clusters.savedAs(endpoint)
    if (saved !== null) {
      const others = clusters.all().filter(({ id }) => id !== saved)
      const nameBefore = clusters.connection(saved).name
      await clusters.update(saved, { name: freeName(others, name) })
      return { id: saved, added: false, nameBefore }
    }
    const draft = {
      name: freeName(clusters.all(), name),
      readOnly: false,
      endpoint: endpointWithSecrets(endpoint, secrets),
    }
    const { id } = await clusters.add(draft)
    await clusters.disconnect(id)
    return { id, added: true }
  }

  #running(
    before: RunScene,
    { gone, mayStopTasks }: { readonly gone: readonly string[]; readonly mayStopTasks: boolean },
  ): Running {
    let scene = before
    const learn = (facts: Partial<RunScene>): void => {
      scene = { ...scene, ...facts }
      this.#write({ scene })
    }
    return {
      tools: this.#runTools(),
      get scene() {
        return scene
      },
      wasBegun: (machineId) => this.#document.begun.includes(machineId),
      begin: (machineId) => this.#write({ begun: [...new Set([...this.#document.begun, machineId])] }),
      without: new Set(gone),
      drop: (machineId) => {
        const { choices, begun } = this.#document
        const rest = without((id) => id === machineId, { scene, begun })
        scene = rest.scene ?? scene
        const machines = choices.machines.filter(({ id }) => id !== machineId)
        this.#write({ ...rest, choices: { ...choices, machines } })
      },
      mayStopTasks,
      learn,
    }
  }

  #runTools(): RunTools {
    const { clusters, nodeLinks, secrets, electionMs = 45_000, gossipMs = 75_000 } = this.#parts
    const connectionId = (): string => {
      const id = this.#document.connectionId
      if (id === null) throw new AppError('connection.notFound', 'The swarm is not saved as a connection.')
      return id
    }
    const owner = owners.setupSwarm(this.#id)
    return {
      electionMs,
      gossipMs,
      host: (machineId) => this.#hosts.host(machineId),
      repaired: ({ id, machineId }) => {
        this.#repaired.add(id)
        this.#hosts.drop((each) => each === machineId)
      },
      connectedEngine: (signal) => clusters.engine(connectionId(), signal),
      memberHost: (nodeId, signal) => nodeLinks.host(connectionId(), nodeId, signal),
      remember: async ({ id, name, address, role }, nodeId) => {
        const connection = connectionId()
        const node = { nodeId, hostname: name, address, manager: role === 'manager' }
        await nodeLinks.remember(connection, node, this.#wayTo(id))
        if (this.#document.scene?.first === id) clusters.connect(connection)
        // Beside the run, so that the links are seen to be ready when the user opens the swarm. A failure shows there.
        void nodeLinks.test(connection, nodeId, AbortSignal.timeout(linkTestMs)).catch(() => {})
      },
      forget: async (nodeId) => void (await nodeLinks.clear(connectionId(), nodeId)),
      unlockKeys: {
        hold: (key) => secrets.keep(owner, 0, key),
        forget: () => secrets.forgetAll(owner),
      },
    }
  }

  /** All that a plan is made of. @param gone machines that the run gives up */
  #known(gone: readonly string[] = []): SceneKnown {
    const { id, kind, connectionId, choices, scene, begun } = this.#document
    const machineIds = choices.machines.map((machine) => machine.id)
    const checks = this.#checking.checks(machineIds).map((check) => this.#withSwarmNamed(check))
    return {
      setupId: id,
      kind,
      connectionId,
      choices,
      checks,
      own: this.#checking.own,
      checking: this.#checking.busy,
      reach: this.#checking.reach,
      isAlone: this.#checking.isAlone,
      existing: this.#existing(),
      nodeAddresses: this.#checking.nodeAddresses,
      secretsMissing: this.#secretsMissing().filter((each) => !gone.includes(each)),
      takenNames: this.#takenNames(),
      previous: scene,
      begun: new Set([...begun, ...gone]),
      repairs: repairsOf(checks, choices),
    }
  }

  /** A swarm that is among the user's clusters is called by its name there, and nobody is offered to leave it. */
  #withSwarmNamed(check: Setup['checks'][number]): Setup['checks'][number] {
    const swarmId = check.facts?.swarm.clusterId ?? null
    const found = check.findings.find(({ about, severity }) => about === 'swarm' && severity === 'blocking')
    if (swarmId === null || found === undefined) return check
    const [cluster] = this.#parts.clusters.elsewhere(this.#document.connectionId ?? '', swarmId)
    if (cluster === undefined) return check
    const role = check.facts?.swarm.manager === true ? 'manager' : 'worker'
    const named = {
      ...found,
      text: `Already a ${role} of ${cluster.name}, one of your clusters`,
      reason: `Open ${cluster.name} to see what runs there, or to add machines to it. To use this machine here, remove it there first.`,
      remedies: [],
    }
    return { ...check, findings: check.findings.map((each) => (each === found ? named : each)) }
  }

  #planned(known: SceneKnown): Pick<Setup, 'steps' | 'notReady'> {
    try {
      const steps = planOf(sceneOf(known)).map(({ machineId, title, commands }) => ({
        machineId,
        title,
        commands,
      }))
      return { steps, notReady: null }
    } catch (error) {
      if (error instanceof AppError) return { steps: [], notReady: error.toData() }
      throw error
    }
  }

  #stateOf({ ended, operation }: SetupDocument): Setup['state'] {
    if (this.#isRunning) return 'running'
    const { program } = this.#parts
    const isElsewhere = operation !== null && operation.program !== program && !isGone(operation, program)
    return ended === 'stopped' && isElsewhere ? 'running' : (ended ?? 'draft')
  }

  #wayTo(machineId: string): Way {
    const machine = this.#machine(machineId)
    const endpoint = machineEndpoint(machine, this.#document.choices.shared)
    return { endpoint, secrets: secretsOf(this.#parts.secrets, this.#id, machine, endpoint) }
  }

  #machine(machineId: string): SetupMachine {
    const machine = this.#document.choices.machines.find(({ id }) => id === machineId)
    if (machine !== undefined) return machine
    throw new AppError('input.invalid', 'That machine is not in this set-up.', { field: 'machineId' })
  }

  /** Machines that cannot be taken out now, with their names. Once all are being taken out, a dead one may be left behind. */
  #inside(): ReadonlyMap<string, string> {
    const { scene, begun, isUndoing } = this.#document
    if (isUndoing) return new Map()
    // A manager whose join was cut off may count already.
    const isInside = ({ id, role }: SceneMachine): boolean =>
      begun.includes(id) &&
      (scene?.nodeIds[id] !== undefined || (role === 'manager' && scene?.swarmId !== null))
    return new Map(scene?.machines.filter(isInside).map(({ id, name }) => [id, name]))
  }

  #takenNames(): string[] {
    const { connectionId, scene, choices } = this.#document
    const first = choices.machines.find(({ id }) => id === scene?.first) ?? choices.machines[0]
    const own =
      connectionId ??
      (first === undefined ? null : this.#parts.clusters.savedAs(this.#wayTo(first.id).endpoint))
    return this.#parts.clusters.all().flatMap(({ id, name }) => (id === own ? [] : [name]))
  }

  /** Passwords that were never given, and what a login turned out to ask for. */
  #secretsMissing(): string[] {
    const asked = this.#checking.own.filter(({ machineId }) => this.#lacksSecret(machineId))
    const never = machinesWithoutSecret(this.#parts.secrets, this.#id, this.#document.choices)
    return [...new Set([...never, ...asked.map(({ machineId }) => machineId)])]
  }

  /** Of its own, as for a one-time code: what is answered holds for one login. */
  #asksQuestion(machineId: string): boolean {
    const check = this.#checking.own.find((each) => each.machineId === machineId)
    return check?.findings.some(({ error }) => error?.details?.['isQuestion'] === true) ?? false
  }

  #lacksSecret(machineId: string): boolean {
    const check = this.#checking.own.find((each) => each.machineId === machineId)
    const codes = check?.findings.map(({ error }) => error?.code) ?? []
    return codes.includes('ssh.secretNeeded') || codes.includes('ssh.passphraseNeeded')
  }

  #existing(): Known['existing'] {
    const { kind, connectionId, scene } = this.#document
    if (kind === 'new' || connectionId === null) return { managers: 0, workers: 0 }
    const nodes = this.#parts.clusters.picture(connectionId)?.nodes.values() ?? []
    const mine = new Set(Object.values(scene?.nodeIds ?? {}))
    const others = [...nodes].filter((node) => !mine.has(node.id))
    const managers = others.filter(({ role }) => role === 'manager').length
    // While nothing is known of it yet: the one that is connected.
    return { managers: Math.max(1, managers), workers: others.length - managers }
  }

  #checkScene(): CheckScene {
    const { choices, scene } = this.#document
    const { own, nodeAddresses } = this.#checking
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
    const { kind, connectionId, scene } = this.#document
    if (kind === 'new' || connectionId === null) return null
    const { clusters, nodeLinks, probes } = this.#parts
    const mine = new Set(Object.values(scene?.nodeIds ?? {}))
    const memberHost = (nodeId: string, each: AbortSignal): Promise<Host> =>
      nodeLinks.host(connectionId, nodeId, each)
    return readJoinedSwarm(await clusters.engine(connectionId, signal), mine, { memberHost, probes }, signal)
  }

  /** Errors: `setup.running` where another set-up works on the same machine. */
  #refuseShared({ machines }: RunScene): void {
    const busy = this.#parts.busyPlaces(this.#id)
    for (const { id, name } of machines) {
      const other = busy.get(machinePlace(this.#wayTo(id).endpoint))
      if (other === undefined) continue
      throw new AppError('setup.running', `${name} is being set up as a part of ${other} at this moment.`, {
        hint: 'Wait until that run has ended, or take the machine out of one of the two.',
      })
    }
  }

  #write(patch: Partial<SetupDocument>): void {
    if (!this.#isClosed) this.#parts.table.change(this.#id, patch)
  }

  #tell(): void {
    for (const listener of this.#listeners) listener()
  }
}

const nothingDone = (): AppError =>
  new AppError('setup.notReady', 'Nothing was run yet.', { field: 'operationId' })

/** What was found is forgotten with the program; what the last run rests on is not. */
function placesOf(known: SceneKnown): Setup['places'] {
  const addresses = addressesOf(known)
  return Object.fromEntries(
    known.choices.machines.map(({ id }) => {
      const found = known.own.find(({ machineId }) => machineId === id)?.facts?.hostname
      const before = known.previous?.machines.find((machine) => machine.id === id)
      const name = found === undefined || found === '' ? (before?.name ?? null) : found
      return [id, { name, address: addresses.get(id) ?? before?.address ?? null }]
    }),
  )
}

/** What a run rests on, without these machines. Where the swarm was made on one of them, the next manager makes another one. */
function without(
  isGone: (machineId: string) => boolean,
  { scene, begun }: Pick<SetupDocument, 'scene' | 'begun'>,
): Pick<SetupDocument, 'scene' | 'begun'> {
  if (scene === null) return { scene, begun }
  const nodeIds = Object.fromEntries(Object.entries(scene.nodeIds).filter(([id]) => !isGone(id)))
  const isAbandoned = scene.first !== null && isGone(scene.first)
  const rest = { ...scene, machines: scene.machines.filter(({ id }) => !isGone(id)), nodeIds }
  return {
    scene: isAbandoned ? { ...rest, first: null, swarmId: null, managers: [] } : rest,
    begun: begun.filter((id) => !isGone(id)),
  }
}
