// The state of a stopped stack is stored on its services, so that any installation of Swarmdeck can start it.
import { runsToCompletion, STOPPED_LABEL, type Service } from './service.ts'

/** Stops a global service, which has no replica count. No node has this label. */
export const STOPPED_CONSTRAINT = 'node.labels.swarmdeck.stopped==true'
/** Keeps a service stopped while a deploy copies its containers' files. */
export const HOLD_CONSTRAINT = 'node.labels.swarmdeck.copying-files==true'

/** The label alone is not enough, because `docker service scale` starts a service without removing it. */
export const isStopped = ({
  labels,
  mode,
  constraints,
}: Pick<Service, 'labels' | 'mode' | 'constraints'>): boolean =>
  mode.kind === 'replicated'
    ? mode.replicas === 0 && labels[STOPPED_LABEL] !== undefined
    : mode.kind === 'global' && constraints.includes(STOPPED_CONSTRAINT)

/** The replica count that a start restores. */
export function getSavedReplicas(labels: Readonly<Record<string, unknown>>): number {
  const count = Number(labels[STOPPED_LABEL])
  return Number.isSafeInteger(count) && count > 0 ? count : 0
}

/** For a service of a stopped stack: true unless someone has started it separately. Jobs have no label. */
export const isCoveredByStop = (service: Service): boolean =>
  isStopped(service) || runsToCompletion(service) || service.health === 'complete'

/** False if the stack is only partly stopped. */
export const isStackStopped = (services: readonly Service[]): boolean =>
  services.some(isStopped) && services.every(isCoveredByStop)

/** The names of the stacks that have a stopped service. */
export function findStoppedStacks(services: Iterable<Service>): ReadonlySet<string> {
  const stacks = new Set<string>()
  for (const service of services) if (service.stack !== null && isStopped(service)) stacks.add(service.stack)
  return stacks
}
