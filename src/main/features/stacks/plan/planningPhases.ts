// The phases of a plan that read the deployed stack and edit its files, before the two are compared.
import type {
  FileChoices,
  PlanFinding,
  StorageNode,
  StackPlan,
  StackSource,
  StorageChoices,
} from '#shared/model/swarm/stack.ts'
import { engineName } from '#core/compose/convert/conversionContext.ts'
import type { StackLoader } from '#core/compose/loadInWorker.ts'
import type { Engine } from '#core/docker/engine.ts'
import type { RegistryAuthProvider } from '#core/images/credentials.ts'
import type { ClusterState } from '#core/state/clusterState.ts'
import { readNodeImages } from '../build/locateImages.ts'
import type { LostVariables } from '../revisions/inheritedVariables.ts'
import type { StoredRevision } from '../revisions/revisionTable.ts'
import { toStoredSource } from '../revisions/stripSecretsFromFiles.ts'
import { createFingerprint, toFileKey } from '../model/secretFingerprints.ts'
import type { StackTools } from './stackTools.ts'
import { collectFingerprints } from '../revisions/variableStore.ts'
import { readLiveSwarm } from '../model/readLiveSwarm.ts'
import type { Connection } from '#shared/model/connection.ts'
import { isSecretValue } from './compareSecretValue.ts'
import { isSecretFileUnchanged } from './isSecretFileUnchanged.ts'
import {
  keepRotatedSecrets,
  listUsedSecrets,
  readSecretFile,
  withLatestRequest,
  type SecretBaseline,
} from './keepRotatedSecrets.ts'
import { versionConfigsAndSecrets } from './versionConfigsAndSecrets.ts'
import { lookUpImages, type LookedUpImage } from '../model/lookUpImages.ts'
import type { NodeQuery } from '../model/inspectNodes.ts'
import type { ProjectOnNode } from '#shared/model/swarm/runningProject.ts'
import { keepPins, pinStack } from '../storageNode/pinStack.ts'
import type { Replacement } from './replacement.ts'
import type { ComposeFile } from '#core/compose/composeFile.ts'
import type { DomainOptions } from '#shared/compose/projectDomains.ts'
import { parseBuiltImage } from '#shared/apps/localImages.ts'

export interface PlanRequest extends DomainOptions {
  readonly connectionId: string
  readonly stack: string
  readonly source: StackSource
  /** Variables from an earlier revision whose saved values are no longer available. */
  readonly lost?: LostVariables | null
  /** If set, rotated secrets stay in use unless the files have changed them. */
  readonly secretBaseline?: SecretBaseline | undefined
  /** See the contract of `stacks.plan`. Requires `connection`. */
  readonly versionObjects?: boolean | undefined
  readonly connection?: Pick<Connection, 'name' | 'readOnly'> | undefined
  /** Whether the deploy may create missing host folders. */
  readonly createFolders?: boolean
  readonly prune: boolean
  /** The services to remove even without `prune`, if they are not in the files. */
  readonly prunedNames?: ReadonlySet<string> | undefined
  readonly resolveImage: StackPlan['resolveImage']
  readonly keepImages?: boolean | undefined
  /** See the contract of `stacks.plan`. */
  readonly pull?: boolean | undefined
  /**
   * The revision to roll back to, if this is a rollback. The plan then uses that revision's exact images and
   * does not warn about outdated files.
   */
  readonly rollbackTarget?: StoredRevision
  /** See the action `stack.restore`. */
  readonly restoresAddresses?: boolean | undefined
  /** True for automatic deploys, which skip unchanged services. */
  readonly isUnattended?: boolean
  readonly renewCredentials?: boolean | undefined
  /** See the contract of `stacks.plan`. */
  readonly prepareStorage?: boolean | undefined
  readonly pinStorage?: boolean | undefined
  /** True for an automatic rollback. */
  readonly skipsFiles?: boolean | undefined
  readonly rebuild?: boolean | undefined
  /** True once the deploy has tried to build and pull its images. */
  readonly isPrepared?: boolean | undefined
  /** Whether builds may read the project's folder on this computer. */
  readonly mayReadFolder?: boolean
  readonly storageNodes?: StorageChoices | undefined
  readonly fileChoices?: FileChoices | undefined
  readonly replacedProject?: ProjectOnNode | undefined
  readonly replacement?: Replacement | undefined
  /** Pass the same loader to repeat a plan without loading its files again. */
  readonly loader?: StackLoader
}

export interface PlanContext {
  readonly engine: Engine
  /** The cluster state, which must have finished loading. */
  readonly state: ClusterState
  readonly logins: RegistryAuthProvider
  readonly stacks: StackTools
}

export type Planning = Awaited<ReturnType<typeof startPlanning>>

/** Reads the swarm and the stack's history once, for all phases. */
export async function startPlanning(
  context: PlanContext,
  request: PlanRequest,
  file: ComposeFile,
  signal: AbortSignal,
) {
  const { engine, state, stacks } = context
  const { connectionId, stack, replacedProject } = request
  const configs = Object.entries(file.configs).map(([key, config]) => engineName(stack, key, config))
  const nodeHost = (nodeId: string, each: AbortSignal) => stacks.nodeHost(connectionId, nodeId, each)
  const hasBuilds = file.services.some(({ image }) => parseBuiltImage(image) !== null)
  const nodeImages = hasBuilds ? readNodeImages([...state.nodes.values()], { nodeHost }, signal) : undefined
  nodeImages?.catch(() => {})
  const [live] = await Promise.all([
    readLiveSwarm(engine, signal, { configs }),
    stacks.history.sync(connectionId, stack, signal),
  ])
  const allRevisions = stacks.revisions.listAll(state.info?.swarmId ?? '', stack)
  const history = allRevisions.filter(({ revision }) => !revision.filesUnavailable)
  return {
    ...context,
    request,
    signal,
    /** The files as they were requested, with the values of their secrets. */
    file,
    live,
    /** Newest first. */
    history,
    newest: allRevisions[0]?.revision,
    fingerprints: collectFingerprints(history, stacks.marks),
    previousSources: history.map(({ revision, document }) => ({
      ...document.source,
      kept: [...document.secretFiles],
      env: { ...stacks.variables.getKnown(revision.id) },
    })),
    /** Returns the image history of the swarm's services. */
    uses: () => stacks.images.list(state.info?.swarmId ?? ''),
    scaledByLoad: stacks.scaledByLoad(connectionId),
    lastLocation: (serviceId: string) => stacks.lastLocation(connectionId, serviceId),
    nodeHost,
    nodeImages,
    imageCache: new Map<string, LookedUpImage>(),
    inspect: (query: NodeQuery) => stacks.nodes(connectionId, stack, { ...query, replacedProject }, signal),
  }
}

/** Keeps rotated secrets in use, and gives changed secrets and configs a new name. */
export async function chooseObjectVersions(planning: Planning, source: StackSource, load: StackLoader) {
  const { engine, stacks, request, file, live, history, fingerprints, signal } = planning
  const { stack, connection, secretBaseline } = request
  const access = { engine, isReadOnly: connection?.readOnly === true }
  const values = Object.keys(file.secrets).flatMap((key) => readSecretFile(file, key) ?? [])
  const kept =
    secretBaseline &&
    (await keepRotatedSecrets(source, {
      ...secretBaseline,
      stack,
      file,
      live,
      history,
      hasValue: (secret, data) => isSecretValue(access, fingerprints, secret, data, signal),
      hadValue: (version, data) =>
        isSecretFileUnchanged(version, data, { history, marks: stacks.marks, live, values }),
    }))
  const current = kept?.source ?? source
  const versioned =
    request.versionObjects && connection
      ? await versionConfigsAndSecrets(planning, connection, current, await load(current, signal))
      : undefined
  return {
    source: versioned?.source ?? current,
    findings: kept?.findings ?? [],
    requested: kept?.requested,
    matchingIds: versioned?.matchingIds,
    renamed: versioned?.renamed,
  }
}

/** Adds the storage nodes to the files. The window and projects also pin a running service that gets a volume. */
export async function pinData(
  planning: Planning,
  source: StackSource,
  isProject: boolean,
): Promise<{ source: StackSource; findings: PlanFinding[]; storage?: StorageNode[] }> {
  const { engine, state, logins, stacks, request, file, live, imageCache, inspect, signal } = planning
  const { connectionId, stack, storageNodes: choices = {} } = request
  if (request.pinStorage === false && !isProject) return keepPins({ stack, source, file, live }, state)
  const isScript = !request.prepareStorage && !isProject
  const pinned = await pinStack(
    { stack, source, file, live, lastSource: planning.previousSources[0], choices },
    {
      state,
      isScript,
      prunedStack: request.prune ? stack : undefined,
      readFreeDisk: () => stacks.freeDisk(connectionId, signal),
      inspect,
      lookUpImages: (images) =>
        lookUpImages(
          engine,
          images.filter((image) => request.resolveImage !== 'never' && parseBuiltImage(image) === null),
          logins,
          signal,
          imageCache,
        ),
    },
  )
  if (!isScript) return pinned
  const kept = keepPins({ stack, source: pinned.source, file, live }, state)
  return { source: kept.source, findings: [...pinned.findings, ...kept.findings] }
}

/**
 * Returns the files to store. Secret values remain only in the plan's Docker requests.
 * @param requestedNames the names that the files gave their secrets, by key, if rotated versions replaced them
 */
export function removeSecretValues(
  { request, history, file: original }: Planning,
  edited: StackSource,
  file: ComposeFile,
  requestedNames: ReadonlyMap<string, string> | undefined,
) {
  const requested = [...listUsedSecrets(file, request.stack)].map(([key, name]) => ({
    name: requestedNames?.get(key) ?? name,
    data: readSecretFile(original, key),
  }))
  const names = requested.map(({ name }) => name)
  const author = request.secretBaseline?.author
  const source = {
    ...(request.rollbackTarget ? withLatestRequest(edited, history) : edited),
    ...(author !== undefined && names.length > 0 && { requestedSecrets: { author, names } }),
  }
  const fingerprints = requested.flatMap(({ name, data }) =>
    data ? [[toFileKey(name), createFingerprint(data)] as const] : [],
  )
  return {
    source: toStoredSource(source, file),
    fileFingerprints: author === undefined ? undefined : Object.fromEntries(fingerprints),
  }
}
