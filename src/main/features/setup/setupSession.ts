// The methods that the setup wizard calls to read and edit one setup.
import { AppError } from '#shared/errors.ts'
import {
  machineEndpoint,
  type Setup,
  type SetupMachine,
  type SetupSummary,
} from '#shared/model/setup/setup.ts'
import { hopsOf } from '#core/store/endpointSecrets.ts'
import { owners } from '#core/store/secrets.ts'
import { applyChoicesPatch, type ChoicesPatch } from './validateChoices.ts'
import { listSavedSecrets, saveSecret, saveSecrets, splitChoices } from './draftSecrets.ts'
import { planSteps } from './plan.ts'
import {
  addressesOf,
  optionsOf,
  recommendationOf,
  rolesOf,
  buildRunSpec,
  type RunSpecInput,
} from './buildSwarmConfig.ts'
import type { MachineSpec, SetupDocument } from './setupDocument.ts'
import type { SetupDeps } from './setupDeps.ts'
import { withoutFixedFindings } from './automaticFixes.ts'
import { formatRestartWarnings } from './restartWarnings.ts'
import { SetupChecks } from './setupChecks.ts'
import { SetupRunner } from './setupRunner.ts'
import { SetupState, withoutMachines } from './setupState.ts'

export class SetupSession {
  readonly state: SetupState
  readonly runner: SetupRunner
  readonly #deps: SetupDeps
  readonly #checks: SetupChecks

  constructor(deps: SetupDeps, id: string) {
    this.#deps = deps
    this.state = new SetupState(deps, id)
    this.#checks = new SetupChecks(deps, this.state)
    this.runner = new SetupRunner(deps, this.state, this.#checks)
  }

  /** Contains no secrets, so it is safe to send to the renderer. */
  get setup(): Setup {
    const document = this.state.document
    const { id, kind, connectionId, createdAt, updatedAt, choices, operation, attemptedIds, spec } = document
    const input = this.#checks.getSpecInput()
    const { steps, notReady } = this.#plan(input)
    return {
      id,
      kind,
      connectionId,
      createdAt,
      updatedAt,
      state: this.state.stateOf(document),
      operationId: operation?.id ?? null,
      choices,
      secretsMissing: [...input.secretsMissing],
      savedSecrets: listSavedSecrets(this.#deps.secrets, id, choices),
      checks: input.checks.map((check) => withoutFixedFindings(check, this.#checks.repaired)),
      reach: [...input.reach],
      recommendation: recommendationOf(input),
      roles: rolesOf(input),
      places: getNamesAndAddresses(input),
      addressPools: optionsOf(input).addressPools,
      repairs: input.repairs.filter(({ id: repair }) => !this.#checks.repaired.has(repair)),
      steps,
      notReady,
      inside: attemptedIds.filter((each) => spec?.nodeIds[each] !== undefined),
      restartWarnings: formatRestartWarnings(spec),
    }
  }

  get summary(): SetupSummary {
    const document = this.state.document
    const { id, kind, choices, connectionId, updatedAt } = document
    const holdsKey = this.#deps.secrets.get(owners.setupSwarm(id)) !== null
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

  /** Throws AppError `input.invalid` if a field is invalid, and `setup.running` if the setup is running. */
  async change(patch: ChoicesPatch): Promise<void> {
    this.state.assertNotRunning()
    const { kind, choices: before, ended, spec, attemptedIds } = this.state.document
    if (ended === 'done') {
      throw new AppError('engine.conflict', 'This setup has finished and can no longer be changed.', {
        hint: 'Use the Cluster page to add servers or change nodes.',
      })
    }
    const definedFields = Object.fromEntries(Object.entries(patch).filter(([, value]) => value !== undefined))
    const split = splitChoices({ ...before, ...definedFields })
    const sanitizedPatch = Object.fromEntries(
      Object.entries(split.choices).filter(([key]) => Object.hasOwn(definedFields, key)),
    )
    const choices = applyChoicesPatch(before, sanitizedPatch, {
      kind,
      takenNames: this.state.takenNames(),
      joinedMachines: this.#joinedMachines(),
    })
    await saveSecrets(this.#deps.secrets, this.state.id, before, { ...split, choices })
    const remainingIds = new Set(choices.machines.map(({ id }) => id))
    this.state.write({ choices, ...withoutMachines((id) => !remainingIds.has(id), { spec, attemptedIds }) })
    const withNewSecret = new Set(split.secrets.map(({ machineId }) => machineId))
    const endpointIn = ({ machines, shared }: SetupDocument['choices'], id: string): string => {
      const machine = machines.find((each) => each.id === id)
      return machine === undefined ? '' : JSON.stringify(machineEndpoint(machine, shared))
    }
    const isStale = (id: string): boolean =>
      withNewSecret.has(id) || withNewSecret.has(null) || endpointIn(before, id) !== endpointIn(choices, id)
    this.#checks.hosts.drop(isStale)
    this.#checks.checker.invalidate(isStale)
    this.#checks.checker.refresh()
    this.state.notify()
  }

  check(machineIds: readonly string[] | undefined): void {
    this.state.assertNotRunning()
    this.#checks.checker.check(machineIds)
    this.#checks.forgetFirewallFixes()
    for (const id of this.#checks.repaired)
      if (machineIds?.some((machineId) => id.startsWith(`${machineId}/`)) !== false)
        this.#checks.repaired.delete(id)
  }

  stopChecking(): void {
    this.#checks.checker.stop()
  }

  /**
   * Accepts a password, passphrase or one-time code for a server. A null `machineId` applies the secret to
   * the SSH account that the servers share. Throws AppError `input.invalid` if the server or
   * jump host does not exist.
   */
  async provideSecret(machineId: string | null, hop: number, secret: string): Promise<void> {
    this.state.assertNotRunning()
    const { choices } = this.state.document
    const machine: SetupMachine =
      machineId === null ? { id: '', way: { kind: 'shared', host: 'shared' } } : this.state.machine(machineId)
    if (hop >= hopsOf(machineEndpoint(machine, choices.shared)).length) {
      throw new AppError('input.invalid', 'There is no such jump host.', { field: 'hop' })
    }
    if (machineId !== null && this.#checks.hasLoginPrompt(machineId)) {
      this.#checks.hosts.answer(machineId, secret)
      return
    }
    await saveSecret(this.#deps.secrets, this.state.id, choices, { machineId, hop, secret })
    const isAffected = (each: string): boolean => machineId === null || each === machineId
    this.#checks.hosts.drop(isAffected)
    this.#checks.checker.invalidate((each) => isAffected(each) && this.#checks.lacksSecret(each))
    this.state.notify()
  }

  /** Stops the checks and closes the connections without changing the servers. */
  async close(): Promise<void> {
    this.state.isClosed = true
    this.#checks.checker.stop()
    await this.#checks.hosts.close()
  }

  #plan(input: RunSpecInput): Pick<Setup, 'steps' | 'notReady'> {
    try {
      const steps = planSteps(buildRunSpec(input)).map(({ machineId, title, commands }) => ({
        machineId,
        title,
        commands,
      }))
      return { steps: [...steps, ...this.runner.planHostAccess()], notReady: null }
    } catch (error) {
      if (error instanceof AppError) return { steps: [], notReady: error.toData() }
      throw error
    }
  }

  /**
   * Returns the servers that the user cannot remove from the draft because they have joined the swarm. Empty
   * during an undo, so that an unresponsive server can be removed.
   */
  #joinedMachines(): ReadonlyMap<string, string> {
    const { spec, attemptedIds, isUndoing } = this.state.document
    if (isUndoing) return new Map()
    // A manager counts as joined even if its join was interrupted, because it may already count toward
    // quorum.
    const hasJoined = ({ id, role }: MachineSpec): boolean =>
      attemptedIds.includes(id) &&
      (spec?.nodeIds[id] !== undefined || (role === 'manager' && spec?.swarmId !== null))
    return new Map(spec?.machines.filter(hasJoined).map(({ id, name }) => [id, name]))
  }
}

/**
 * Returns each server's hostname and advertise address from the check results. Falls back to the previous
 * run's values, because check results are lost when Swarmdeck restarts.
 */
function getNamesAndAddresses(input: RunSpecInput): Setup['places'] {
  const addresses = addressesOf(input)
  return Object.fromEntries(
    input.choices.machines.map(({ id }) => {
      const hostname = input.localChecks.find(({ machineId }) => machineId === id)?.facts?.hostname
      const before = input.previous?.machines.find((machine) => machine.id === id)
      const name = hostname === undefined || hostname === '' ? (before?.name ?? null) : hostname
      return [id, { name, address: addresses.get(id) ?? before?.address ?? null }]
    }),
  )
}
