// Finds drift: manual changes to a stack's services since the last deploy. For each changed field, the
// result includes the current value and the deployed value.
import { isBuiltImage } from '#shared/apps/localImages.ts'
import { withCommits, type Release } from '#shared/compose/builtImages.ts'
import type { ServiceDrift, StackSource } from '#shared/model/swarm/stack.ts'
import { canonicalizeSpec, digestsOf, serviceFields, type Fields } from '../../services/index.ts'
import { toStartedSpec } from '#core/state/read/stoppedSpec.ts'
import { loadStackRequests } from '../revisions/compareRevisions.ts'
import { maskFields, findSecretValues } from '../revisions/maskVariables.ts'
import { networkNames, type LiveSwarm } from '../model/readLiveSwarm.ts'
import type { StoredRevision } from '../revisions/revisionTable.ts'
import type { LiveRevisions } from '../revisions/runningRevisions.ts'

/** @param sourceOf returns a revision's files and variables, or null if the variables are lost */
export function findStackDrift(
  liveRevisions: LiveRevisions,
  sourceOf: (revision: StoredRevision) => StackSource | null,
  live: LiveSwarm,
  stack: string,
  releases: readonly Release[],
): ServiceDrift[] {
  const names = networkNames(live.networks)
  const sources = new Map(
    [...new Set([...liveRevisions.services.values()].map(({ deployedBy }) => deployedBy))].map((revision) => {
      const source = sourceOf(revision)
      return [revision, source === null ? null : { source, requests: loadStackRequests(source, stack) }]
    }),
  )
  const secretValues = findSecretValues([...sources.values()].flatMap((each) => each?.source ?? []))
  return live.services.flatMap((service) => {
    const serviceRevision = liveRevisions.services.get(service.name)
    if (serviceRevision === undefined || serviceRevision.drift.length === 0) return []
    const deployed = serviceRevision.deployedBy.document.digests[service.name] ?? {}
    const liveFields = serviceFields(canonicalizeSpec(toStartedSpec(service.spec), names))
    const spec = sources
      .get(serviceRevision.deployedBy)
      ?.requests?.services.find(({ name }) => name === service.name)?.spec
    const deployedFields: Fields =
      spec === undefined ? new Map() : serviceFields(canonicalizeSpec(spec, names))
    const digests = digestsOf(deployedFields)
    const image = serviceRevision.deployedBy.document.images[service.name] ?? ''
    // The deploy added a built image's digest and constraint, so their hashes never match the files.
    const built: Record<string, string | undefined> = isBuiltImage(image)
      ? { image, 'placement.constraints': deployedFields.get('placement.constraints')?.shown }
      : {}
    const fields = serviceRevision.drift.map((name) => ({
      name,
      now: liveFields.get(name)?.shown ?? null,
      // Revisions store only a hash of each value, so the value is rebuilt from the files and checked against
      // that hash. On a mismatch, report it as unknown. For example, the deploy may have added a digest to
      // the image.
      after:
        digests[name] === deployed[name] ? (deployedFields.get(name)?.shown ?? null) : (built[name] ?? null),
      drift: true,
    }))
    return [{ service: service.name, fields: maskFields(secretValues, withCommits(fields, releases)) }]
  })
}
