// A plan has three phases, and each passes a typed value to the next. `observeSwarm` reads the swarm, its nodes and
// the images. `compareStack` decides what changes, and `checkChanges` looks for problems with that. The later phases
// read only details that depend on the changes, such as a migration's last run. Planning changes nothing in the swarm.
import { randomUUID } from 'node:crypto'
import { sortWorstFirst } from '#shared/compose/planSummary.ts'
import { readProjectRecord } from '#shared/compose/projectRecord.ts'
import type { PlanFinding, StackSource } from '#shared/model/swarm/stack.ts'
import { shellLine } from '#shared/text/shellQuote.ts'
import type { ComposeFile } from '#core/compose/composeFile.ts'
import { portsConflict, publishedPorts } from '../../services/index.ts'
import type { ImageBuild } from '../build/nameBuilds.ts'
import { findLiveMarks } from '../revisions/liveMarks.ts'
import { secretFilesOf } from '../revisions/stripSecretsFromFiles.ts'
import { canRunBeside } from './canRunBeside.ts'
import { checkChanges } from './checkChanges.ts'
import { compareStack } from './compareStack.ts'
import { observeSwarm } from './observeSwarm.ts'
import type { PendingPlan } from './pendingPlans.ts'
import type { Planning, PlanRequest } from './planningPhases.ts'
import { collectDigests } from './planServices.ts'

export interface PlanOptions extends PlanRequest {
  /** The stack's files with secret values removed, as returned by `toStoredSource`. */
  readonly source: StackSource
  /** The original stack files, including any files that the deploy copies into volumes. */
  readonly files: StackSource['files']
  readonly listings?: StackSource['listings']
  readonly file: ComposeFile
  /**
   * Returns whether `data` matches the value that Swarmdeck last deployed, or null if that value is unknown.
   * Pass either a secret's ID and content, or a service's ID and registry credentials.
   */
  readonly isSameSecret: (id: string, data: string) => boolean | null
  /** The images that can be built if no node has them. */
  readonly builds?: readonly ImageBuild[]
  /** If true, Traefik's network need not exist yet. */
  readonly setsUpProxy?: boolean
  /** Additional warnings and errors to include in the plan, such as warnings from the Compose loader. */
  readonly findings: readonly PlanFinding[]
}

export type PlanDeps = Omit<Planning, 'request' | 'file'>

/** Throws AppError `compose.invalid` if the file cannot be converted to Docker specs. */
export async function createDeployPlan(deps: PlanDeps, options: PlanOptions): Promise<PendingPlan> {
  const observed = await observeSwarm(deps, options)
  const changes = await compareStack(observed, deps, options)
  const checked = await checkChanges(changes, observed, deps, options)

  const { connectionId, stack, file, source, prune } = options
  const { built, resolveImage, ports } = observed
  const { items, networks, services, removed } = changes
  const { folders, findings, dataRisks, outageRisks } = checked
  const portConflictServices = removed.filter((each) =>
    publishedPorts(each.name, each.spec).some((used) => ports.some((port) => portsConflict(used, port))),
  )
  const lastServices = removed.filter(
    (each) => readProjectRecord(source) && services.every((other) => canRunBeside(each, other, deps.state)),
  )
  const [live, mark] = [...findLiveMarks(deps.history, deps.state, deps.live)].at(-1) ?? []
  return {
    plan: {
      id: randomUUID(),
      connectionId,
      stack,
      items,
      ...(folders.length > 0 && {
        folders: folders.map(({ path, node }) => ({ path, node: node.hostname })),
      }),
      ...(built.builds.length > 0 && {
        builds: built.builds.map((each) => ({
          services: [...each.services],
          image: each.image,
          node: each.node.hostname,
        })),
      }),
      findings: sortWorstFirst(findings),
      blocked: findings.some(({ severity }) => severity === 'error'),
      // Do not offer to change the running service, because this deploy would overwrite that change.
      ...(dataRisks && {
        dataRisks: dataRisks.map(({ service, volumes, text, detail, fixes }) => ({
          service,
          volumes,
          text,
          detail,
          ...(fixes && { fixes: fixes.filter(({ kind }) => kind !== 'action') }),
        })),
      }),
      ...(outageRisks && { outageRisks }),
      prune,
      resolveImage: options.resolveImage,
      commands: listCommands({ ...options, resolveImage }),
      revision: (live ?? observed.liveRevisions.newest)?.revision.number ?? null,
      ...(mark && { live: mark }),
      asOf: new Date().toISOString(),
    },
    swarmId: deps.state.info?.swarmId ?? '',
    source,
    secretFiles: secretFilesOf(file, source),
    networks: networks.desired,
    listedNetworks: observed.requests.networks.filter((each) => !networks.desired.includes(each)),
    objects: changes.objects,
    services,
    images: { builds: built.builds, needsCopies: built.needsCopies, pulls: changes.pulls },
    folders,
    fills: changes.fills,
    folderUpdates: changes.folderUpdates,
    removed,
    removedFirst: new Set(portConflictServices.map(({ name }) => name)),
    removedLast: new Set(lastServices.map(({ name }) => name)),
    projectServices: checked.projectServices,
    skipsFiles: options.skipsFiles,
    digests: collectDigests(services),
  }
}

function listCommands({ source, stack, prune, resolveImage, rollbackTarget }: PlanOptions): string[] {
  const record = readProjectRecord(source)
  // Docker cannot deploy a project's own files, and `up` needs them in a folder.
  if (record !== null)
    return record.origin === 'folder' && !rollbackTarget
      ? [shellLine(['swarmdeck', 'up', '-p', stack, ...(prune ? ['--prune'] : [])])]
      : []
  return [
    shellLine([
      'docker',
      'stack',
      'deploy',
      ...source.compose.flatMap((path) => ['-c', path]),
      ...(prune ? ['--prune'] : []),
      ...(resolveImage === 'always' ? [] : ['--resolve-image', resolveImage]),
      stack,
    ]),
  ]
}
