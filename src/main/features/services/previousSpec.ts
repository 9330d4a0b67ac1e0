// Finds the version that a rollback restores. Removing a temporary placement constraint is an update, so it
// overwrites Docker's previous spec. Such a constraint therefore includes the ID of a task that ran before.
import { getPath, recordOf, stableStringify } from '#shared/util/json.ts'
import { withoutDigest } from '#shared/text/strings.ts'
import { STACK_IMAGE_LABEL } from '#shared/util/dockerLabels.ts'
import { findPreviousTaskId, splitUpdatePin } from '#shared/swarm/temporaryPin.ts'
import { constraintsOf, imageOf } from '#shared/services/dockerSpec.ts'
import type { Engine } from '#core/docker/engine.ts'
import { inspectTask } from '#core/docker/api/services.ts'
import { orNull } from '#core/docker/notFound.ts'
import { rawSpec, type RawService, type RawSpec } from '#core/state/read/rawService.ts'
import { canonicalizeSpec } from '#core/compose/canonicalizeSpec.ts'

const findTaskId = (spec: RawSpec): string | undefined => findPreviousTaskId(constraintsOf(spec))

export function withoutUpdatePin(spec: RawSpec): RawSpec {
  const { TaskTemplate: template } = spec
  const [Constraints, pin] = splitUpdatePin(template.Placement?.Constraints ?? [])
  if (pin.length === 0) return spec
  return { ...spec, TaskTemplate: { ...template, Placement: { ...template.Placement, Constraints } } }
}

/** Ignores Docker's defaults and temporary constraints. */
export const serializeVersion = (spec: RawSpec): string =>
  stableStringify(canonicalizeSpec(withoutUpdatePin(spec), new Map()))

export const isSameVersion = (one: RawSpec, other: RawSpec): boolean =>
  serializeVersion(one) === serializeVersion(other)

/** Returns `service.PreviousSpec` itself if Docker's own rollback restores the right version. */
export async function readPreviousSpec(
  engine: Engine,
  { Spec: spec, PreviousSpec: previous }: RawService,
  signal: AbortSignal,
): Promise<RawSpec | null> {
  if (!previous) return null
  // `docker service rollback` swaps the two specs, so either can have the constraint.
  const taskId = findTaskId(previous) ?? findTaskId(spec)
  if (taskId === undefined || !isSameVersion(spec, previous))
    return findTaskId(spec) === undefined ? withoutUpdatePin(previous) : previous
  const task = await orNull(inspectTask(engine, taskId, signal, { about: 'a task', noTimeout: true }))
  if (task === null) return null
  const template = recordOf(getPath(task, 'Spec'))
  const Placement = {
    ...recordOf(template['Placement']),
    Constraints: withoutUpdatePin(spec).TaskTemplate.Placement?.Constraints,
  }
  const restored = rawSpec.parse({ ...spec, TaskTemplate: { ...template, Placement } })
  const labels = recordOf(spec['Labels'])
  if (!(STACK_IMAGE_LABEL in labels) || imageOf(restored) === imageOf(spec)) return restored
  return { ...restored, Labels: { ...labels, [STACK_IMAGE_LABEL]: withoutDigest(imageOf(restored)) } }
}
