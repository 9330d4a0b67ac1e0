// One setup as the wizard reads and edits it.
import { AppError } from '../../../shared/errors.ts'
import {
  machineEndpoint,
  type Setup,
  type SetupMachine,
  type SetupSummary,
} from '../../../shared/model/setup.ts'
import { hopsOf } from '../../core/store/endpointSecrets.ts'
import { owners } from '../../core/store/secrets.ts'
import { changedChoices, type ChoicesPatch } from './choices.ts'
import { keepSecret, keepSecrets, splitChoices } from './choiceSecrets.ts'
import { planOf } from './plan.ts'
import { addressesOf, recommendationOf, sceneOf, type SceneKnown } from './scene.ts'
import type { SceneMachine, SetupDocument } from './setupDocument.ts'
import type { SetupParts } from './setupParts.ts'
import { SetupChecks } from './setupChecks.ts'
import { SetupRunner } from './setupRunner.ts'
import { SetupState, withoutMachines } from './setupState.ts'

export class SetupSession {
  readonly state: SetupState
  readonly runner: SetupRunner
  readonly #parts: SetupParts
  readonly #checks: SetupChecks

  constructor(parts: SetupParts, id: string) {
    this.#parts = parts
    this.state = new SetupState(parts, id)
    this.#checks = new SetupChecks(parts, this.state)
    this.runner = new SetupRunner(parts, this.state, this.#checks)
  }

  /** Contains no secrets, so it is safe to send to the renderer. */
  get setup(): Setup {
    const document = this.state.document
    const { id, kind, connectionId, createdAt, updatedAt, choices, operation, begun, scene } = document
    const known = this.#checks.known()
    const { steps, notReady } = this.#planned(known)
    return {
      id,
      kind,
      connectionId,
      createdAt,
      updatedAt,
      state: this.state.stateOf(document),
      operationId: operation?.id ?? null,
      choices,
      secretsMissing: [...known.secretsMissing],
      checks: [...known.checks],
      reach: [...known.reach],
      recommendation: recommendationOf(known),
      places: placesOf(known),
      repairs: known.repairs.filter(({ id: repair }) => !this.#checks.repaired.has(repair)),
      steps,
      notReady,
      inside: begun.filter((each) => scene?.nodeIds[each] !== undefined),
    }
  }

  get summary(): SetupSummary {
    const document = this.state.document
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
      state: this.state.stateOf(document),
      holdsKey,
    }
  }

  /** Throws `input.invalid` with the field, or `setup.running`. */
  async change(patch: ChoicesPatch): Promise<void> {
    this.state.refuseRunning()
    const { kind, choices: before, ended, scene, begun } = this.state.document
    if (ended === 'done') {
      throw new AppError('engine.conflict', 'This setup has finished and can no longer be changed.', {
        hint: 'Use the Cluster page to add servers or change nodes.',
      })
    }
    const given = Object.fromEntries(Object.entries(patch).filter(([, value]) => value !== undefined))
    const split = splitChoices({ ...before, ...given })
    const wanted = Object.fromEntries(
      Object.entries(split.choices).filter(([key]) => Object.hasOwn(given, key)),
    )
    const choices = changedChoices(before, wanted, {
      kind,
      takenNames: this.state.takenNames(),
      inside: this.#inside(),
    })
    await keepSecrets(this.#parts.secrets, this.state.id, before, { ...split, choices })
    const kept = new Set(choices.machines.map(({ id }) => id))
    this.state.write({ choices, ...withoutMachines((id) => !kept.has(id), { scene, begun }) })
    const anew = new Set(split.secrets.map(({ machineId }) => machineId))
    const placeIn = ({ machines, shared }: SetupDocument['choices'], id: string): string => {
      const machine = machines.find((each) => each.id === id)
      return machine === undefined ? '' : JSON.stringify(machineEndpoint(machine, shared))
    }
    const isStale = (id: string): boolean =>
      anew.has(id) || anew.has(null) || placeIn(before, id) !== placeIn(choices, id)
    this.#checks.hosts.drop(isStale)
    this.#checks.checking.forget(isStale)
    this.#checks.checking.reconsider()
    this.state.notify()
  }

  check(machineIds: readonly string[] | undefined): void {
    this.state.refuseRunning()
    this.#checks.checking.check(machineIds)
    for (const id of this.#checks.repaired)
      if (machineIds?.some((machineId) => id.startsWith(`${machineId}/`)) !== false)
        this.#checks.repaired.delete(id)
  }

  stopChecking(): void {
    this.#checks.checking.stop()
  }

  /** Throws `input.invalid` for an unknown server or hop. */
  async provideSecret(machineId: string | null, hop: number, secret: string): Promise<void> {
    this.state.refuseRunning()
    const { choices } = this.state.document
    const machine: SetupMachine =
      machineId === null ? { id: '', way: { kind: 'shared', host: 'shared' } } : this.state.machine(machineId)
    if (hop >= hopsOf(machineEndpoint(machine, choices.shared)).length) {
      throw new AppError('input.invalid', 'There is no such jump host.', { field: 'hop' })
    }
    if (machineId !== null && this.#checks.asksQuestion(machineId)) {
      this.#checks.hosts.answer(machineId, secret)
      return
    }
    await keepSecret(this.#parts.secrets, this.state.id, choices, { machineId, hop, secret })
    const isConcerned = (each: string): boolean => machineId === null || each === machineId
    this.#checks.hosts.drop(isConcerned)
    this.#checks.checking.forget((each) => isConcerned(each) && this.#checks.lacksSecret(each))
    this.state.notify()
  }

  /** Stops the checks and closes the connections without changing the servers. */
  async close(): Promise<void> {
    this.state.isClosed = true
    this.#checks.checking.stop()
    await this.#checks.hosts.close()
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

  /** Servers that cannot be removed from the draft. Empty during an undo, so that a dead server can be dropped. */
  #inside(): ReadonlyMap<string, string> {
    const { scene, begun, isUndoing } = this.state.document
    if (isUndoing) return new Map()
    // A manager whose join was interrupted may already count toward quorum.
    const isInside = ({ id, role }: SceneMachine): boolean =>
      begun.includes(id) &&
      (scene?.nodeIds[id] !== undefined || (role === 'manager' && scene?.swarmId !== null))
    return new Map(scene?.machines.filter(isInside).map(({ id, name }) => [id, name]))
  }
}

/** Falls back to the previous run's spec, because check results are lost on restart. */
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
