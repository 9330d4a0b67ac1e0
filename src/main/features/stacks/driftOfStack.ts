// Finds manual changes since a stack's last deploy, with the live and the deployed value of each field.
import type { ServiceDrift, StackSource } from '../../../shared/model/stack.ts'
import { canonical, digestsOf, serviceFields, type Fields } from '../services/index.ts'
import { askedFor } from './compareRevisions.ts'
import { fieldsWithout, secretValues } from './filledIn.ts'
import { networkNames, type LiveSwarm } from './liveStack.ts'
import type { KeptRevision } from './revisionTable.ts'
import type { StandingDeploys } from './standingDeploys.ts'

/** @param sourceOf returns a revision's files and variables, or null if the variables are lost */
export function driftOfStack(
  standing: StandingDeploys,
  sourceOf: (revision: KeptRevision) => StackSource | null,
  live: LiveSwarm,
  stack: string,
): ServiceDrift[] {
  const names = networkNames(live.networks)
  const sources = new Map(
    [...new Set([...standing.services.values()].map(({ by }) => by))].map((by) => {
      const source = sourceOf(by)
      return [by, source === null ? null : { source, asked: askedFor(source, stack) }]
    }),
  )
  const values = secretValues([...sources.values()].flatMap((each) => each?.source ?? []))
  return live.services.flatMap((service) => {
    const found = standing.services.get(service.name)
    if (found === undefined || found.drift.length === 0) return []
    const deployed = found.by.document.digests[service.name] ?? {}
    const now = serviceFields(canonical(service.spec, names))
    const spec = sources.get(found.by)?.asked?.services.find(({ name }) => name === service.name)?.spec
    const then: Fields = spec === undefined ? new Map() : serviceFields(canonical(spec, names))
    const digests = digestsOf(then)
    const fields = found.drift.map((name) => ({
      name,
      now: now.get(name)?.shown ?? null,
      // Values added at deploy time, such as an image digest, cannot be recovered from the file.
      after: digests[name] === deployed[name] ? (then.get(name)?.shown ?? null) : null,
      drift: true,
    }))
    return [{ service: service.name, fields: fieldsWithout(values, fields) }]
  })
}
