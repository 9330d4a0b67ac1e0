// Builds the canary's service spec. Traefik balances requests across the canary and the live version only if
// their Traefik labels match. Only the weight and the port may differ. Any other difference makes Traefik
// drop the whole route.
import { toCanaryLabel, readAppRecord, weightKey, type CanaryRecord } from '#shared/apps/appStateLabels.ts'
import { AppError } from '#shared/errors.ts'
import type { RawSpec } from '#core/state/read/rawService.ts'
import { mountAt, withMounts } from '../../storage/index.ts'
import { adoptTaskTemplate, withoutAliases } from '../appNetworks.ts'
import { labelsOf, withPort, withRecord } from '../appSpec.ts'
import { portKey } from '#shared/apps/appAddress.ts'
import { constraintsOf, type MountSpec, mountsOf } from '#shared/services/dockerSpec.ts'

export const canaryName = (app: string): string => `${app}-next`

/**
 * Lists the mount paths removed in the canary, one per line. Promotion copies any mounts that the canary
 * lacks from the live service, but must skip these.
 */
const UNMOUNTED_LABEL = 'swarmdeck.app.unmounted'

const missingMounts = (live: RawSpec, next: RawSpec): MountSpec[] =>
  mountsOf(live).filter(({ Target }) => mountAt(next, Target ?? '') === undefined)

/** Returns the Traefik labels that must match in both versions: all except the weight and the port. */
const getRoutingLabels = (spec: RawSpec, app: string): [string, string][] =>
  Object.entries(labelsOf(spec)).filter(
    ([key]) => key.startsWith('traefik.') && key !== weightKey(app) && key !== portKey(app),
  )

/**
 * @param newSpec the live service's spec with the new version applied
 * @throws AppError `input.invalid` if Traefik does not route to the app
 */
export function createCanarySpec(live: RawSpec, newSpec: RawSpec, record: CanaryRecord): RawSpec {
  const { app } = record
  const route = Object.fromEntries(getRoutingLabels(live, app))
  const port = labelsOf(newSpec)[portKey(app)]
  if (labelsOf(live)['traefik.enable'] !== 'true')
    throw new AppError('input.invalid', `Traefik does not route to ${app}.`, {
      hint: 'A canary needs Traefik to split requests between two versions. To use Traefik, add a domain to the app.',
    })
  const unmounted = missingMounts(live, newSpec).map(({ Target }) => Target ?? '')
  return {
    Name: canaryName(app),
    Labels: {
      ...route,
      ...(port === undefined ? {} : { [portKey(app)]: port }),
      [weightKey(app)]: '0',
      ...toCanaryLabel(record),
      ...(unmounted.length > 0 && { [UNMOUNTED_LABEL]: unmounted.join('\n') }),
    },
    TaskTemplate: withoutAliases(newSpec.TaskTemplate),
    Mode: newSpec.Mode,
    UpdateConfig: newSpec.UpdateConfig,
    EndpointSpec: { Mode: 'vip' },
  }
}

export const withWeight = (spec: RawSpec, app: string, weight: number): RawSpec => ({
  ...spec,
  Labels: { ...labelsOf(spec), [weightKey(app)]: String(weight) },
})

export const withoutWeight = (spec: RawSpec, app: string): RawSpec => ({
  ...spec,
  Labels: Object.fromEntries(Object.entries(labelsOf(spec)).filter(([key]) => key !== weightKey(app))),
})

/** Throws AppError `engine.conflict` if the live service and the canary have different Traefik routing labels. */
export function assertSameRoute(app: string, live: RawSpec, next: RawSpec): void {
  const route = (spec: RawSpec): string =>
    JSON.stringify(getRoutingLabels(spec, app).toSorted(([a], [b]) => a.localeCompare(b)))
  if (route(live) !== route(next))
    throw new AppError(
      'engine.conflict',
      `${app} and ${canaryName(app)} have different Traefik labels, so Traefik routes to neither of them.`,
      { hint: 'Give both services the same Traefik labels, or discard the canary.' },
    )
}

/** Gives the live service the canary's task template and container port. */
export function promoteCanarySpec(live: RawSpec, next: RawSpec, app: string): RawSpec {
  const record = readAppRecord(labelsOf(live))
  const port = Number(labelsOf(next)[portKey(app)] ?? record?.port)
  const rerouted =
    record === null ? live : withRecord(withPort(live, app, record.port, port), { ...record, port })
  return adoptTaskTemplate(rerouted, withNodeConstraintsOf(live, withAddedMounts(live, next)))
}

/** Copies mounts that were added to the live service after the canary started. */
function withAddedMounts(live: RawSpec, next: RawSpec): RawSpec {
  const unmounted = labelsOf(next)[UNMOUNTED_LABEL]?.split('\n') ?? []
  const added = missingMounts(live, next).filter(({ Target }) => !unmounted.includes(Target ?? ''))
  return added.length === 0 ? next : withMounts(next, [...mountsOf(next), ...added])
}

const isNodeConstraint = (constraint: string): boolean => /^node\.(?:hostname|id)\s*==/i.test(constraint)

/** Copies the live service's node constraints, which may have been added after the canary started. */
function withNodeConstraintsOf(live: RawSpec, next: RawSpec): RawSpec {
  const nodeConstraints = constraintsOf(live).filter(isNodeConstraint)
  const constraints = constraintsOf(next)
  if (nodeConstraints.length === 0 || constraints.some(isNodeConstraint)) return next
  const Placement = { ...next.TaskTemplate.Placement, Constraints: [...constraints, ...nodeConstraints] }
  return { ...next, TaskTemplate: { ...next.TaskTemplate, Placement } }
}
