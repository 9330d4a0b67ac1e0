// The rules of a draft beyond what its schema says: every machine once, plans only for machines that are there, a name
// that can be saved. Pure.
import { AppError } from '../../../shared/errors.ts'
import { connectionName, type Endpoint } from '../../../shared/model/connection.ts'
import { machineEndpoint, type SetupChoices } from '../../../shared/model/setup.ts'
import { imageReference } from '../../../shared/model/serviceSpec.ts'
import { hopsOf } from '../../core/store/endpointSecrets.ts'

export type ChoicesPatch = Partial<SetupChoices>

/** What else the program knows that a draft must not collide with. */
export interface Surroundings {
  readonly kind: 'new' | 'join'
  /** Names of saved connections, without the one that this set-up made or joins. */
  readonly takenNames: readonly string[]
  /** Machines that cannot be taken out now, with their names: the run has taken them into the swarm. */
  readonly inside: ReadonlyMap<string, string>
}

/**
 * The choices with what is given replaced. Plans and acceptances of machines that were taken out go with them.
 * Errors: `input.invalid` at its field, as in `choices.machines.2.way.host`.
 */
export function changedChoices(
  before: SetupChoices,
  patch: ChoicesPatch,
  around: Surroundings,
): SetupChoices {
  const given = Object.fromEntries(Object.entries(patch).filter(([, value]) => value !== undefined))
  const merged: SetupChoices = { ...before, ...given }
  const name = around.kind === 'join' ? before.name : merged.name
  if (patch.name !== undefined && around.kind === 'new') checkName(name, around.takenNames)
  checkMachines(merged)
  checkImage(merged)
  refuseLost(before, merged, around.inside)
  const ids = new Set(merged.machines.map(({ id }) => id))
  const strangePlan = Object.keys(patch.plans ?? {}).find((id) => !ids.has(id))
  if (strangePlan !== undefined) {
    throw invalid(`There is no machine ${strangePlan} in this set-up.`, `choices.plans.${strangePlan}`)
  }
  const strangeAccepted = (patch.accepted ?? []).findIndex((each) => !ids.has(machineOf(each)))
  if (strangeAccepted >= 0) {
    throw invalid('That machine is not in this set-up.', `choices.accepted.${strangeAccepted}`)
  }
  return {
    ...merged,
    name,
    plans: Object.fromEntries(Object.entries(merged.plans).filter(([id]) => ids.has(id))),
    accepted: [...new Set(merged.accepted)].filter((each) => ids.has(machineOf(each))),
  }
}

/** `machineId/about` → machineId; an id may hold a slash itself. */
const machineOf = (accepted: string): string => accepted.slice(0, accepted.lastIndexOf('/'))

function checkName(name: string, taken: readonly string[]): void {
  const parsed = connectionName.safeParse(name)
  if (!parsed.success) {
    throw invalid(parsed.error.issues[0]?.message ?? 'That is no name for a connection.', 'choices.name')
  }
  if (taken.some((each) => each.toLowerCase() === name.toLowerCase())) {
    throw invalid(`Another connection is named ${name}.`, 'choices.name')
  }
}

function checkMachines({ machines, shared }: SetupChoices): void {
  const ids = new Set<string>()
  const places = new Map<string, number>()
  for (const [index, machine] of machines.entries()) {
    const field = `choices.machines.${index}`
    if (ids.has(machine.id)) throw invalid('Another machine has that id.', `${field}.id`)
    if (machine.id.startsWith('node:')) throw invalid('An id cannot begin with node: here.', `${field}.id`)
    ids.add(machine.id)
    const endpoint = machineEndpoint(machine, shared)
    const place = machinePlace(endpoint)
    const twin = places.get(place)
    if (twin !== undefined) {
      const { kind } = machine.way
      const at = kind === 'local' ? 'way.socket' : kind === 'own' ? 'way.endpoint.host' : 'way.host'
      throw invalid(`${nameOf(endpoint)} is in the list already, as machine ${twin + 1}.`, `${field}.${at}`)
    }
    places.set(place, index)
  }
}

function checkImage({ verifyImage }: SetupChoices): void {
  if (verifyImage === null) return
  const [issue] = imageReference.safeParse(verifyImage).error?.issues ?? []
  if (issue !== undefined) throw invalid(issue.message, 'choices.verifyImage')
}

/** Equal for two endpoints that end on the same machine; as which login makes no difference here. */
export function machinePlace(endpoint: Endpoint): string {
  if (endpoint.kind === 'local') return `local ${endpoint.socket}`
  const [target, ...jump] = hopsOf(endpoint)
  return [...jump, ...(target === undefined ? [] : [target])]
    .map(({ host, port }) => `${host.toLowerCase()}:${port}`)
    .join(' ')
}

const nameOf = (endpoint: Endpoint): string => (endpoint.kind === 'ssh' ? endpoint.host : 'This machine')

function refuseLost(before: SetupChoices, after: SetupChoices, inside: ReadonlyMap<string, string>): void {
  for (const { id } of before.machines) {
    const name = inside.get(id)
    if (name === undefined || after.machines.some((machine) => machine.id === id)) continue
    throw new AppError(
      'input.invalid',
      `${name} is in the swarm, or counts among its managers: it cannot be taken out now.`,
      {
        field: 'choices.machines',
        hint: 'If it is gone for good, go on without it. Or undo the run.',
      },
    )
  }
}

const invalid = (message: string, field: string): AppError =>
  new AppError('input.invalid', message, { field })
