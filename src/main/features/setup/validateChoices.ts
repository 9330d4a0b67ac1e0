// Checks the rules for a setup draft that the schema cannot express: servers must be unique, references to
// servers must be valid, and the name must be unused.
import { AppError } from '#shared/errors.ts'
import { connectionName, type Endpoint } from '#shared/model/connection.ts'
import { machineEndpoint, type SetupChoices } from '#shared/model/setup/setup.ts'
import { imageReference } from '#shared/services/serviceSpec.ts'
import { hopsOf } from '#core/store/endpointSecrets.ts'

export type ChoicesPatch = Partial<SetupChoices>

export interface ValidationContext {
  readonly kind: 'new' | 'join'
  /** The names of all saved connections, except the connection to this setup's swarm. */
  readonly takenNames: readonly string[]
  /** Server names by ID. These servers are already in the swarm and cannot be removed from the draft. */
  readonly joinedMachines: ReadonlyMap<string, string>
}

/**
 * Applies the patch and validates the result. If the patch removes a server, the server's entries in `plans`
 * and `accepted` are removed too.
 * Throws AppError `input.invalid` and a field path such as `choices.machines.2.way.host`.
 */
export function applyChoicesPatch(
  before: SetupChoices,
  patch: ChoicesPatch,
  context: ValidationContext,
): SetupChoices {
  const definedFields = Object.fromEntries(Object.entries(patch).filter(([, value]) => value !== undefined))
  const merged: SetupChoices = { ...before, ...definedFields }
  const name = context.kind === 'join' ? before.name : merged.name
  if (patch.name !== undefined && context.kind === 'new') checkName(name, context.takenNames)
  checkMachines(merged)
  checkImage(merged)
  assertJoinedNotRemoved(before, merged, context.joinedMachines)
  const ids = new Set(merged.machines.map(({ id }) => id))
  const unknownPlanId = Object.keys(patch.plans ?? {}).find((id) => !ids.has(id))
  if (unknownPlanId !== undefined) {
    throw invalidInputError(
      `Server ${unknownPlanId} is not part of this setup.`,
      `choices.plans.${unknownPlanId}`,
    )
  }
  const unknownAcceptedIndex = (patch.accepted ?? []).findIndex((each) => !ids.has(parseMachineId(each)))
  if (unknownAcceptedIndex >= 0) {
    throw invalidInputError(
      'That server is not part of this setup.',
      `choices.accepted.${unknownAcceptedIndex}`,
    )
  }
  return {
    ...merged,
    name,
    plans: Object.fromEntries(Object.entries(merged.plans).filter(([id]) => ids.has(id))),
    accepted: [...new Set(merged.accepted)].filter((each) => ids.has(parseMachineId(each))),
  }
}

/** Extracts the server ID from a key of the form `<server ID>/<check name>`. The ID may contain slashes. */
const parseMachineId = (accepted: string): string => accepted.slice(0, accepted.lastIndexOf('/'))

function checkName(name: string, takenNames: readonly string[]): void {
  const parsed = connectionName.safeParse(name)
  if (!parsed.success) {
    throw invalidInputError(
      parsed.error.issues[0]?.message ?? 'Enter a valid connection name.',
      'choices.name',
    )
  }
  if (takenNames.some((each) => each.toLowerCase() === name.toLowerCase())) {
    throw invalidInputError(`A connection named ${name} already exists.`, 'choices.name')
  }
}

function checkMachines({ machines, shared }: SetupChoices): void {
  const ids = new Set<string>()
  const indexByKey = new Map<string, number>()
  for (const [index, machine] of machines.entries()) {
    const field = `choices.machines.${index}`
    if (ids.has(machine.id)) throw invalidInputError('Another server has that ID.', `${field}.id`)
    if (machine.id.startsWith('node:'))
      throw invalidInputError('A server ID cannot start with “node:”.', `${field}.id`)
    ids.add(machine.id)
    const endpoint = machineEndpoint(machine, shared)
    const key = endpointKey(endpoint)
    const duplicateIndex = indexByKey.get(key)
    if (duplicateIndex !== undefined) {
      const { kind } = machine.way
      const fieldPath = kind === 'local' ? 'way.socket' : kind === 'own' ? 'way.endpoint.host' : 'way.host'
      throw invalidInputError(
        `${nameOf(endpoint)} is already in the list as server ${duplicateIndex + 1}.`,
        `${field}.${fieldPath}`,
      )
    }
    indexByKey.set(key, index)
  }
}

function checkImage({ verifyImage }: SetupChoices): void {
  if (verifyImage === null) return
  const [issue] = imageReference.safeParse(verifyImage).error?.issues ?? []
  if (issue !== undefined) throw invalidInputError(issue.message, 'choices.verifyImage')
}

/** Endpoints that lead to the same server have the same key, regardless of the user name. */
export function endpointKey(endpoint: Endpoint): string {
  if (endpoint.kind === 'local') return `local ${endpoint.socket}`
  const [target, ...jump] = hopsOf(endpoint)
  return [...jump, ...(target === undefined ? [] : [target])]
    .map(({ host, port }) => `${host.toLowerCase()}:${port}`)
    .join(' ')
}

const nameOf = (endpoint: Endpoint): string => (endpoint.kind === 'ssh' ? endpoint.host : 'This computer')

function assertJoinedNotRemoved(
  before: SetupChoices,
  after: SetupChoices,
  joinedMachines: ReadonlyMap<string, string>,
): void {
  for (const { id } of before.machines) {
    const name = joinedMachines.get(id)
    if (name === undefined || after.machines.some((machine) => machine.id === id)) continue
    throw new AppError(
      'input.invalid',
      `${name} cannot be removed because it has already joined the swarm or is registered as a manager.`,
      {
        field: 'choices.machines',
        hint: 'If the server is permanently unavailable, continue without it. Otherwise, undo the setup.',
      },
    )
  }
}

const invalidInputError = (message: string, field: string): AppError =>
  new AppError('input.invalid', message, { field })
