// What somebody changed of a stack since it was deployed from here: the live value beside the one that was deployed.
import type { ServiceDrift, StackSource } from '../../../shared/model/stack.ts'
import { canonical, digestsOf, serviceFields, type Fields } from '../services/index.ts'
import { askedFor } from './compareRevisions.ts'
import { fieldsWithout, secretValues } from './filledIn.ts'
import { networkNames, type LiveSwarm } from './liveStack.ts'
import type { KeptRevision } from './revisionTable.ts'
import type { StandingDeploys } from './standingDeploys.ts'

/** @param sourceOf a revision's files with their variables; null where those are gone. Pure. */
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
      // What was filled in on deploying, as an image's digest, is not what the file says.
      after: digests[name] === deployed[name] ? (then.get(name)?.shown ?? null) : null,
      drift: true,
    }))
    return [{ service: service.name, fields: fieldsWithout(values, fields) }]
  })
}
