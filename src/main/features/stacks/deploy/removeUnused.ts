// Removes the generated configs, secrets and folder copies that no kept revision and no service needs.
import { AppError } from '#shared/errors.ts'
import { mountsOf, type ServiceSpec } from '#shared/services/dockerSpec.ts'
import { STACK_LABEL } from '#shared/util/dockerLabels.ts'
import { errorMessage } from '#shared/util/errorMessage.ts'
import { getPath, recordOf } from '#shared/util/json.ts'
import type { StepTools } from '#core/actions/acceptedAction.ts'
import { findCopyDigest, folderDigestLabel } from '#core/compose/adaptToSwarm/generatedNames.ts'
import { folderCopyLabel, listFolderVersions } from '#shared/compose/folderVolumes.ts'
import type { StackRequests } from '#core/compose/buildDeployRequests.ts'
import { usedObjects } from '#core/compose/convert/secretsAndConfigs.ts'
import { loadInWorker } from '#core/compose/loadInWorker.ts'
import { listRawObjects } from '#core/docker/api/objects.ts'
import { listServices } from '#core/docker/api/services.ts'
import { inspectVolume, removeVolume } from '../../storage/index.ts'
import { removeObject } from './applyObjects.ts'
import { toSnapshot } from '../folders/folderHelper.ts'
import type { PendingPlan } from '../plan/pendingPlans.ts'
import { parseLiveObject } from '../model/readLiveSwarm.ts'
import { toStackRequests } from '../revisions/compareRevisions.ts'
import { selectKeptRevisions } from '../revisions/keptRevisions.ts'
import type { StoredRevision } from '../revisions/revisionTable.ts'
import type { StackActionTools } from '../plan/stackActionTools.ts'
import { findUnusedObjects } from '../plan/generatedObjects.ts'

/** Returns lines for the deploy's log. */
export async function removeUnused(
  { plan: { stack, items }, swarmId }: PendingPlan,
  { stacks, connection, ...tools }: StackActionTools,
  steps: StepTools,
  signal: AbortSignal,
): Promise<string[]> {
  const log: string[] = []
  if (items.every(({ verb }) => verb === 'leave')) return log
  const copies = items.filter(({ volume, name }) => volume?.asked === null && findCopyDigest(name))
  const known = stacks.revisions.listAll(swarmId, stack)
  const hasObjects = known.some(({ document }) =>
    document.plan?.items.some(({ kind }) => kind === 'secret' || kind === 'config'),
  )
  // A shorter history may be incomplete, as in a pipeline if the shared history is turned off.
  if ((!hasObjects && copies.length === 0) || known.length === selectKeptRevisions(known).length) return log

  // A concurrent deploy records its revision before it creates anything, so the objects are read first.
  const engine = await steps.engine(signal)
  const secrets = (await listRawObjects(engine, 'secret', signal)).map(parseLiveObject)
  const configs = (
    await listRawObjects(engine, 'config', signal, { filters: { label: [`${STACK_LABEL}=${stack}`] } })
  ).map(parseLiveObject)
  await stacks.history.sync(connection.id, stack, signal)
  const history = stacks.revisions.listAll(swarmId, stack)
  const load = async ({ revision, document }: StoredRevision): Promise<StackRequests> => {
    const source = {
      ...document.source,
      env: stacks.variables.getKnown(revision.id),
      kept: document.secretFiles,
    }
    const { file } = await loadInWorker(source, signal)
    if (file !== null && !revision.filesUnavailable) return toStackRequests(file, stack)
    throw new AppError('stack.revisionNotFound', `The files of revision ${revision.number} cannot be read.`)
  }
  const needed = new Set<string>()
  const findUnused = () => [
    ...findUnusedObjects('secret', secrets, { stack, needed, history }).map((each) => ({
      kind: 'secret' as const,
      ...each,
    })),
    ...findUnusedObjects('config', configs, { stack, needed, history }).map((each) => ({
      kind: 'config' as const,
      ...each,
    })),
  ]
  if (findUnused().length + copies.length === 0) return log
  const specs = (await listServices(engine, signal)).flatMap((raw) =>
    ['Spec', 'PreviousSpec'].map((key): ServiceSpec => recordOf(getPath(raw, key))),
  )
  for (const stored of selectKeptRevisions(history)) {
    const requests = await load(stored)
    specs.push(...requests.services.map(({ spec }) => spec))
    // A rollback also needs the secrets that its files only declare.
    for (const { name } of [...requests.secrets, ...requests.configs]) needed.add(name)
    // The next deploy of outdated files compares them with the version that they requested.
    for (const name of stored.document.source.requestedSecrets?.names ?? []) needed.add(name)
  }
  for (const spec of specs)
    for (const name of [
      ...listFolderVersions(spec).map(({ folder, digest }) => toSnapshot(stack, folder, digest).name),
      ...Object.values(usedObjects(spec)).flat(),
      ...mountsOf(spec).map(({ Source }) => Source ?? ''),
    ])
      needed.add(name)

  const attempt = (subject: string, remove: () => Promise<boolean>) =>
    remove().then(
      (isRemoved) => isRemoved && log.push(`Removed the unused ${subject}`),
      (error: unknown) => log.push(`The unused ${subject} was not removed: ${errorMessage(error)}`),
    )
  for (const { kind, id, name } of findUnused())
    await attempt(`${kind} ${name}`, () => removeObject(engine, kind, id, name, signal).then(() => true))
  for (const { name, volume } of copies.filter((each) => !needed.has(each.name))) {
    const { isWritten, isComplete } = await readMountHistory(name, history, load)
    const nodes = [...steps.state().nodes.values()].filter(({ hostname }) =>
      volume?.nodes.some((each) => each.hostname === hostname && each.state === 'there'),
    )
    const removeFrom = async (nodeId: string): Promise<boolean> => {
      const node = await (await tools.nodeHost(nodeId, signal)).engine(signal)
      const labels = (await inspectVolume(node, name, signal))?.Labels ?? {}
      // Release 0.3 did not label its copies, so only the history shows that no service could write to one.
      const isCopy = labels[folderCopyLabel] === 'true' || (folderDigestLabel in labels && isComplete)
      return (
        isCopy && labels[STACK_LABEL] === stack && removeVolume(node, name, true, signal, async () => engine)
      )
    }
    if (!isWritten)
      await Promise.all(
        nodes.map(({ id, hostname }) => attempt(`volume ${name} on ${hostname}`, () => removeFrom(id))),
      )
  }
  return log
}

/** `isComplete` means that every revision since the volume's creation is known. */
async function readMountHistory(
  volume: string,
  history: readonly StoredRevision[],
  load: (revision: StoredRevision) => Promise<StackRequests>,
): Promise<{ readonly isWritten: boolean; readonly isComplete: boolean }> {
  const digest = findCopyDigest(volume) ?? ''
  const users = history.filter(({ document }) =>
    document.source.files.some(({ text }) => text.includes(digest)),
  )
  const mounts = (await Promise.all(users.map(load))).flatMap(({ services }) =>
    services.flatMap(({ spec }) => mountsOf(spec)),
  )
  const first = history.findLastIndex(({ document }) =>
    document.plan?.items.some(({ name, verb }) => name === volume && verb === 'create'),
  )
  const since = history.slice(0, first + 1).map(({ revision }) => revision)
  return {
    isWritten: mounts.some(({ Source, ReadOnly }) => Source === volume && ReadOnly !== true),
    isComplete:
      first !== -1 &&
      since.every(
        ({ number, filesUnavailable }, index) => !filesUnavailable && number + index === since[0]?.number,
      ),
  }
}
