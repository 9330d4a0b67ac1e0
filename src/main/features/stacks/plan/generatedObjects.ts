// Marks the configs and secrets that Swarmdeck generates, and finds those that nothing needs anymore.
import { readProjectRecord } from '#shared/compose/projectRecord.ts'
import type { StackSource } from '#shared/model/swarm/stack.ts'
import { isLaterVersion, versionOf } from '#shared/swarm/secretAndConfigVersions.ts'
import { withPath } from '#shared/util/json.ts'
import { versionOfLabel } from '../../secrets/index.ts'
import type { PendingPlan } from './pendingPlans.ts'
import type { DesiredObject } from '../model/desiredObjects.ts'
import type { LiveObject } from '../model/readLiveSwarm.ts'
import type { StoredRevision } from '../revisions/revisionTable.ts'

/** Its value is the name that the stack file declares, or `true` in a project. */
export const GENERATED_LABEL = 'swarmdeck.generated'

/** Such a project's configs and secrets are copies of its files, which Compose would only mount. */
const hasOriginalFiles = (source: StackSource): boolean =>
  ['folder', 'git'].includes(readProjectRecord(source)?.origin ?? '')

/** Only a new object gets the label, because an existing one may be the user's. */
export function markGenerated({ objects, source, renamedObjects }: PendingPlan): DesiredObject[] {
  const isProject = objects.some(({ verb }) => verb === 'create') && hasOriginalFiles(source)
  return objects.map((object) => {
    const value = isProject ? 'true' : renamedObjects?.get(object.name)
    return object.verb !== 'create' || value === undefined
      ? object
      : { ...object, body: withPath(object.body, ['Labels', GENERATED_LABEL], value) }
  })
}

/**
 * @param all the swarm's secrets, or the stack's configs
 * @param needed the names that services and kept revisions use
 */
export function findUnusedObjects(
  kind: DesiredObject['kind'],
  all: readonly LiveObject[],
  {
    stack,
    needed,
    history,
  }: { stack: string; needed: ReadonlySet<string>; history: readonly StoredRevision[] },
): LiveObject[] {
  // Release 0.3 set no label.
  const wasCreatedByProject = (name: string): boolean =>
    history.some(
      ({ document: { plan, source } }) =>
        plan?.items.some((item) => item.kind === kind && item.name === name && item.verb === 'create') &&
        hasOriginalFiles(source),
    )
  return all.filter(({ name, labels, stack: owner }) => {
    if (owner !== stack || needed.has(name)) return false
    const versions = all.filter((each) => versionOf(each.name).base === versionOf(name).base)
    // A deploy compares its files with the earlier versions, so that outdated files do not undo a rotation.
    const isRotated = versions.some((each) => versionOfLabel in each.labels)
    const isDeclared = versions.some((each) => each.labels[GENERATED_LABEL] === name)
    // Keep the highest version. Otherwise, a deploy would reuse its name, and a rollback would get the wrong content.
    const isHighest =
      versions.some((each) => needed.has(each.name)) &&
      !versions.some((each) => isLaterVersion(each.name, name))
    return !isRotated && !isDeclared && !isHighest && (GENERATED_LABEL in labels || wasCreatedByProject(name))
  })
}
