// Loads a stack's files, creates a deploy plan from them, and keeps the plan in memory until it is deployed.
import { AppError } from '../../../../shared/errors.ts'
import type {
  ComposeProblem,
  PlanFinding,
  StackCheck,
  StackPlan,
  StackSource,
  StorageChoices,
} from '../../../../shared/model/swarm/stack.ts'
import { engineName } from '../../../core/compose/convert/conversionContext.ts'
import { loadInWorker } from '../../../core/compose/loadInWorker.ts'
import type { Engine } from '../../../core/docker/engine.ts'
import type { RegistryAuthProvider } from '../../../core/images/credentials.ts'
import type { ClusterState } from '../../../core/state/clusterState.ts'
import { findDeclaration } from '../fileSync/findDeclaration.ts'
import { createFindingLocator } from './locateFinding.ts'
import { maskItems, findSecretValues } from '../revisions/maskVariables.ts'
import {
  assertNoLostVariables,
  type LostVariables,
  getSavedVariables,
} from '../revisions/inheritedVariables.ts'
import type { PendingPlan } from './pendingPlans.ts'
import { stableStringify } from '../../../../shared/util/json.ts'
import { createDeployPlan } from './createDeployPlan.ts'
import { findRecreatedSecrets } from '../revisions/recreatedSecrets.ts'
import { findReplacedBuilds } from '../revisions/revisionImages.ts'
import type { StoredRevision } from '../revisions/revisionTable.ts'
import { toStoredSource } from '../revisions/stripSecretsFromFiles.ts'
import { createFingerprint, matchesFingerprint, toFileKey } from '../revisions/secretFingerprints.ts'
import { collectFingerprints, type StackTools } from '../stackTools.ts'
import { readLiveSwarm } from './readLiveSwarm.ts'
import { describeUnavailableFiles, type StackRevision } from '../../../../shared/model/swarm/stack.ts'
import type { Connection } from '../../../../shared/model/connection.ts'
import { isSecretValue } from './compareSecretValue.ts'
import { isSecretFileUnchanged } from './isSecretFileUnchanged.ts'
import { findBindMounts } from './planChecks.ts'
import {
  keepRotatedSecrets,
  listUsedSecrets,
  readSecretFile,
  withLatestRequest,
  type SecretBaseline,
} from './keepRotatedSecrets.ts'
import { versionConfigsAndSecrets } from './versionConfigsAndSecrets.ts'
import { lookUpImages, type LookedUpImage } from './lookUpImages.ts'
import type { NodeQuery } from './inspectNodes.ts'
import type { ProjectOnNode } from '../../../../shared/model/swarm/runningProject.ts'
import { pinStack } from '../storageNode/pinStack.ts'
import { checkReplacement, type Replacement } from './replacement.ts'

export interface PlanRequest {
  readonly connectionId: string
  readonly stack: string
  readonly source: StackSource
  /** Variables from an earlier revision whose saved values are no longer available. */
  readonly lost?: LostVariables | null
  /** If set, rotated secrets stay in use unless the files have changed them. */
  readonly secretBaseline?: SecretBaseline | undefined
  /** See the contract of `stacks.plan`. Requires `connection`. */
  readonly versionObjects?: boolean | undefined
  readonly connection?: Pick<Connection, 'name' | 'readOnly'>
  /** Whether the deploy may create missing host folders. */
  readonly createFolders?: boolean
  readonly prune: boolean
  readonly resolveImage: StackPlan['resolveImage']
  readonly keepImages?: boolean | undefined
  /**
   * The revision to roll back to, if this is a rollback. The plan then uses that revision's exact images and
   * does not warn about outdated files.
   */
  readonly rollbackTarget?: StoredRevision
  /** True for automatic deploys, which skip unchanged services. */
  readonly isUnattended?: boolean
  readonly renewCredentials?: boolean | undefined
  /** See the contract of `stacks.plan`. */
  readonly prepareStorage?: boolean | undefined
  readonly storageNodes?: StorageChoices | undefined
  readonly replacedProject?: ProjectOnNode | undefined
  readonly replacement?: Replacement | undefined
}

export interface PlanContext {
  readonly engine: Engine
  /** The cluster state, which must have finished loading. */
  readonly state: ClusterState
  readonly logins: RegistryAuthProvider
  readonly stacks: StackTools
}

/**
 * Throws AppError `compose.invalid` if the files have errors, and lists them in `details.problems`. Docker errors are
 * passed on.
 */
export async function planSource(
  { engine, state, logins, stacks }: PlanContext,
  request: PlanRequest,
  signal: AbortSignal,
): Promise<PendingPlan> {
  const original = await loadValidFiles(request, signal)
  const [live] = await Promise.all([
    readLiveSwarm(engine, signal, {
      configs: Object.entries(original.file.configs).map(([key, config]) =>
        engineName(request.stack, key, config),
      ),
    }),
    stacks.history.sync(request.connectionId, request.stack, signal),
  ])
  const allRevisions = stacks.revisions.listAll(state.info?.swarmId ?? '', request.stack)
  const history = allRevisions.filter(({ revision }) => !revision.filesUnavailable)
  const newest = allRevisions[0]?.revision
  const fingerprints = collectFingerprints(history, stacks.marks)
  const { stack, connection, secretBaseline } = request
  const access = { engine, isReadOnly: connection?.readOnly === true }
  const values = Object.keys(original.file.secrets).flatMap((key) => readSecretFile(original.file, key) ?? [])
  const kept =
    secretBaseline &&
    (await keepRotatedSecrets(request.source, {
      ...secretBaseline,
      stack,
      file: original.file,
      live,
      history,
      hasValue: (secret, data) => isSecretValue(access, fingerprints, secret, data, signal),
      hadValue: (version, data) =>
        isSecretFileUnchanged(version, data, { history, marks: stacks.marks, live, values }),
    }))
  const versioned =
    request.versionObjects && connection
      ? await versionConfigsAndSecrets(
          engine,
          connection,
          stack,
          kept?.source ?? request.source,
          live,
          signal,
        )
      : undefined
  const renamed = versioned?.source ?? kept?.source ?? request.source
  const previousSources = history.map(({ revision, document }) => ({
    ...document.source,
    kept: [...document.secretFiles],
    env: { ...stacks.variables.getKnown(revision.id) },
  }))
  const imageCache = new Map<string, LookedUpImage>()
  const inspect = (query: NodeQuery) =>
    stacks.nodes(request.connectionId, stack, { ...query, replacedProject: request.replacedProject }, signal)
  const pinned = request.prepareStorage
    ? await pinStack(
        {
          stack,
          source: renamed,
          file: original.file,
          live,
          lastSource: previousSources[0],
          choices: request.storageNodes ?? {},
        },
        {
          state,
          prunedStack: request.prune ? stack : undefined,
          readFreeDisk: () => stacks.freeDisk(request.connectionId, signal),
          inspect,
          lookUpImages: (images) =>
            lookUpImages(engine, request.resolveImage === 'never' ? [] : images, logins, signal, imageCache),
        },
      )
    : undefined
  const edited = pinned?.source ?? renamed
  const unpinned =
    renamed === request.source ? original : await loadValidFiles({ ...request, source: renamed }, signal)
  // The editor does not show the pins, so line numbers must refer to the files without them.
  const { problems, check } = unpinned
  const { file } =
    edited === renamed ? unpinned : await loadValidFiles({ ...request, source: edited }, signal)
  const requested = [...listUsedSecrets(file, stack)].map(([key, name]) => ({
    name: kept?.requested.get(key) ?? name,
    data: readSecretFile(original.file, key),
  }))
  const names = requested.map(({ name }) => name)
  const author = secretBaseline?.author
  // Strip secret values from the source files. They remain only in the plan's Docker requests.
  const source = toStoredSource(
    {
      ...(request.rollbackTarget ? withLatestRequest(edited, history) : edited),
      ...(author !== undefined && names.length > 0 && { requestedSecrets: { author, names } }),
    },
    file,
  )
  const secretsWithoutValue = new Set(
    Object.entries(file.secrets).flatMap(([key, secret]) =>
      secret.file !== undefined && secret.data === undefined ? [engineName(request.stack, key, secret)] : [],
    ),
  )
  const planned = await createDeployPlan(
    {
      engine,
      state,
      logins,
      history,
      live,
      imageCache,
      uses: () => stacks.images.list(state.info?.swarmId ?? ''),
      scaledByLoad: stacks.scaledByLoad(request.connectionId),
      lastLocation: (serviceId) => stacks.lastLocation(request.connectionId, serviceId),
      nodeHost: (nodeId, each) => stacks.nodeHost(request.connectionId, nodeId, each),
      nodes: inspect,
    },
    {
      ...request,
      source,
      files: edited.files,
      file,
      hasSecretValue: (name) => !secretsWithoutValue.has(name),
      isSameSecret: (id, data) =>
        versioned?.matchingIds.has(id) === true || matchesFingerprint(fingerprints, id, data),
      findings: [
        ...(kept?.findings ?? []),
        ...(pinned?.findings ?? []),
        ...findHistoryGaps(newest, source),
        ...(request.rollbackTarget !== undefined
          ? [
              ...findReplacedBuilds(request.rollbackTarget, history),
              ...findRecreatedSecrets(request.rollbackTarget, history),
            ]
          : findOutdatedFiles(source, history, stacks)),
        ...problems.flatMap((problem) => (problem.severity === 'warning' ? [toFinding(problem)] : [])),
      ],
    },
    signal,
  )
  const { replacement } = request
  const pending = await checkReplacement({ ...planned, replacement }, signal)
  const services = new Map(check.services.map(({ name, place }) => [`${request.stack}_${name}`, place]))
  const locate = (finding: PlanFinding): PlanFinding['place'] => {
    const { item, kind = 'service', place } = finding
    if (place !== null || item === null) return place
    return kind === 'service'
      ? (services.get(item) ?? null)
      : findDeclaration(file, renamed, request.stack, finding)
  }
  const result: PendingPlan = {
    ...pending,
    newestRevision: newest,
    ...(author !== undefined && {
      fileFingerprints: Object.fromEntries(
        requested.flatMap(({ name, data }) => (data ? [[toFileKey(name), createFingerprint(data)]] : [])),
      ),
    }),
    unsetVariables: findUnsetVariables(problems, check),
    plan: {
      ...pending.plan,
      commands: [...(replacement?.commands ?? []), ...pending.plan.commands],
      ...(pinned && { storage: pinned.storage }),
      // The plan also shows the services' current specs, so secrets from earlier deploys must be masked too.
      items: maskItems(findSecretValues([source, ...previousSources]), pending.plan.items),
      findings: [...pending.plan.findings, ...(author === undefined ? [] : findBindMounts(pending))]
        .map(createFindingLocator(renamed, request.stack))
        .map((each) => ({ ...each, place: locate(each) })),
    },
  }
  stacks.plans.add(result)
  return result
}

async function loadValidFiles(request: PlanRequest, signal: AbortSignal) {
  const { file, problems, check } = await loadInWorker(request.source, signal)
  const usedNames = file?.read.variables ?? new Set(check.variables.map(({ name }) => name))
  if (request.lost) assertNoLostVariables(request.lost, usedNames, check)
  const errors = problems.filter(({ severity }) => severity === 'error')
  if (file === null || errors.length > 0) throw invalidFilesError(problems, request.stack)
  return { file, problems, check }
}

/**
 * Lists the variables that the Compose loader warned about as unset. This excludes pass-through variables,
 * as in `environment: [DEBUG]`, because they are optional.
 */
function findUnsetVariables(problems: readonly ComposeProblem[], { variables }: StackCheck): string[] {
  const warningLocations = new Set(
    problems.flatMap(({ code, place }) => (code === 'compose.variableUnset' ? stableStringify(place) : [])),
  )
  return variables
    .filter(({ places }) => places.some((place) => warningLocations.has(stableStringify(place))))
    .map(({ name }) => name)
}

/** The message shows the first error. `details.problems` lists all problems. */
export function invalidFilesError(problems: readonly ComposeProblem[], stack: string): AppError {
  const errors = problems.filter(({ severity }) => severity === 'error')
  const [first] = errors
  const locationText = first?.place ? ` (${first.place.file}, line ${first.place.line})` : ''
  const more = errors.length > 1 ? ` And ${errors.length - 1} more.` : ''
  return new AppError(
    'compose.invalid',
    first === undefined ? `The files of ${stack} cannot be read.` : `${first.message}${locationText}${more}`,
    { ...(first?.hint ? { hint: first.hint } : {}), details: { problems } },
  )
}

/**
 * Converts a Compose loader warning for use in the plan. If Docker would reject the setting, the warning
 * becomes an error, so that the deploy does not fail halfway.
 */
const toFinding = ({ code, message, hint, place }: ComposeProblem): PlanFinding => ({
  severity: code === 'compose.engineRefuses' ? 'error' : 'warning',
  code,
  message,
  hint,
  item: null,
  place,
})

function findHistoryGaps(newest: StackRevision | undefined, source: StackSource): PlanFinding[] {
  const warning = { severity: 'warning', item: null, place: null } as const
  const findings: PlanFinding[] = []
  if (newest?.filesUnavailable)
    findings.push({
      ...warning,
      code: 'plan.filesUnavailable',
      message: describeUnavailableFiles(newest),
      hint: 'This deploy may revert the changes of that revision.',
    })
  if (newest?.git !== undefined && source.git === undefined)
    findings.push({
      ...warning,
      code: 'plan.gitUnlinked',
      message: `This deploy ends the link from ${newest.stack} to its Git repository, so new commits will not be deployed.`,
      hint: `To keep the link, commit the change instead. To restore it later, roll back to revision ${newest.number}.`,
    })
  return findings
}

/** Warns if the files were just rolled back, or if they match an older revision and would undo newer changes. */
function findOutdatedFiles(
  source: StackSource,
  history: readonly StoredRevision[],
  { variables }: StackTools,
): PlanFinding[] {
  const [newest, ...older] = history
  const key = (stackSource: StackSource): string =>
    stableStringify([
      stackSource.compose,
      stackSource.profiles,
      [...stackSource.files].sort((a, b) => (a.path < b.path ? -1 : 1)).map(({ path, text }) => [path, text]),
    ])
  if (newest === undefined) return []
  if (key(newest.document.source) === key(source)) {
    const { number, outcome, detail } = newest.revision
    const env = getSavedVariables(newest, variables)
    if (outcome !== 'rolledBack' || stableStringify(env) !== stableStringify(source.env)) return []
    const message = `These files were deployed as revision ${number}, which was rolled back.`
    return [{ severity: 'warning', code: 'plan.rolledBack', message, hint: detail, item: null, place: null }]
  }
  const matchingRevision = older.find(({ document }) => key(document.source) === key(source))
  if (matchingRevision === undefined) return []
  return [
    {
      severity: 'warning',
      code: 'plan.olderFile',
      message: `These files match an older revision (${matchingRevision.revision.number}). The latest revision is ${newest.revision.number}.`,
      hint: 'Deploy these files only if you want to roll back.',
      item: null,
      place: null,
    },
  ]
}
