// Records a deploy as a revision, and saves its outcome when it finishes.
import { hasQueueVolume, hostnameOf } from '#shared/databases/rabbitMq.ts'
import { hasRestoredFiles } from '../revisions/restoredFiles.ts'
import type { Action } from '#shared/actions/index.ts'
import type { BuildLine } from '#shared/model/apps/app.ts'
import type { OperationState } from '#shared/state/operation.ts'
import { lastReadFromGit, type StackRevision, type StackSource } from '#shared/model/swarm/stack.ts'
import type { AcceptedAction } from '#core/actions/acceptedAction.ts'
import type { PendingPlan } from '../plan/pendingPlans.ts'
import type { DesiredObject } from '../model/desiredObjects.ts'
import { stableStringify, textOf } from '#shared/util/json.ts'
import type { LiveSwarm } from '../model/readLiveSwarm.ts'
import type { StoredRevision, NewRevision, Outcome } from '../revisions/revisionTable.ts'
import { describeDeploy } from '../revisions/describeChanges.ts'
import { withoutSecrets } from '../revisions/stripSecretsFromFiles.ts'
import { createFingerprint } from '../model/secretFingerprints.ts'
import type { StackTools } from '../plan/stackTools.ts'
import { collectFingerprints } from '../revisions/variableStore.ts'
import { findLiveRevisions } from '../revisions/runningRevisions.ts'
import type { StackActionTools } from '../plan/stackActionTools.ts'
import { hostname } from 'node:os'
import type { Caller } from '#shared/contract/index.ts'
import { imageOf } from '#shared/services/dockerSpec.ts'
import { haveOtherAddresses } from '../domains/changeAddresses.ts'
import { isDeployStuck } from '../revisions/isDeployStuck.ts'
import type { ClusterState } from '#core/state/clusterState.ts'

export interface DeployRecorder {
  /**
   * The action that undoes this deploy. It rolls back to the previous revision, or removes the stack if the
   * stack is new.
   */
  readonly undo: Action | null
  /** Call this before the deploy's last update, so that a plan made right afterward has them. */
  readonly saveFingerprints: () => Promise<void>
  /** Records the operation's outcome, which includes the removal of temporary constraints after the last step. */
  readonly onEnd: Required<AcceptedAction>['onEnd']
  readonly version: Required<AcceptedAction>['version']
  readonly isStuck: (state: ClusterState) => boolean
  readonly saveLog: (lines: readonly BuildLine[]) => void
  /**
   * Call this for each secret or config that Docker accepts. It records a fingerprint of a secret's value, so
   * that later plans can detect a change.
   */
  readonly onObject: (object: DesiredObject, id: string) => void
  /**
   * Call with a service's new registry credentials. Pass an empty string if the service has no credentials
   * or was rolled back.
   */
  readonly onCredentialsChange: (id: string, credentials: string) => void
  /** Call this for each service that Docker accepts. */
  readonly onService: (name: string) => void
  /** Call this if the deploy has failed, and the volumes of its folders are as it found them. */
  readonly onFilesReverted?: () => void
}

export async function recordDeploy(
  pending: PendingPlan,
  { stacks, caller }: Pick<StackActionTools, 'stacks' | 'caller'>,
  live: LiveSwarm,
  state: ClusterState,
  requestedAtMs: number,
): Promise<DeployRecorder> {
  const { plan, swarmId, source } = pending
  const { stack } = plan
  const history = stacks.revisions.list(swarmId, stack)
  const previousRevision = findLiveRevisions(history, live, stack).lastComplete
  const isPreviousRunning =
    previousRevision !== null &&
    (previousRevision.revision.outcome === 'converged' || !isFailing(previousRevision, state))
  const document = {
    ...toRevisionDocument(pending),
    requestedAtMs,
    replaces: isPreviousRunning ? previousRevision.revision.id : null,
  }
  // Copy the existing secret fingerprints to the new revision. Otherwise, they would be lost when old
  // revisions are pruned.
  const liveIds = new Set([...live.services, ...live.secrets].map(({ id }) => id))
  const fingerprints = Object.fromEntries(
    Object.entries(collectFingerprints(history, stacks.marks)).filter(([id]) => liveIds.has(id)),
  )
  // The services do not show whether Docker refused a secret or config.
  const unapplied = new Set(pending.objects.filter(({ verb }) => verb !== 'leave'))
  const versionOf =
    ({ id }: StackRevision) =>
    () =>
      unapplied.size === 0 ? id : undefined
  const onObject: DeployRecorder['onObject'] = (object, id) => {
    const { kind, body } = object
    unapplied.delete(object)
    const data = textOf(body['Data'])
    if (kind === 'secret' && data !== '') fingerprints[id] = createFingerprint(data)
  }
  const onCredentialsChange: DeployRecorder['onCredentialsChange'] = (id, credentials) => {
    fingerprints[id] = createFingerprint(credentials)
  }
  const notCreated = new Set(pending.services.flatMap(({ name, live: current }) => (current ? [] : name)))
  const onService = (name: string) => void notCreated.delete(name)
  // Saving fails if Swarmdeck is shutting down. Later plans then report that a value cannot be compared.
  const saveFingerprintsTo = (revisionId: string) => () =>
    stacks.marks
      .save(revisionId, { ...fingerprints, ...(unapplied.size === 0 && pending.fileFingerprints) })
      .catch(() => {})
  // Redeploying the same files without changes does not create a revision.
  const hasChanges = document.created + document.updated + document.removed > 0
  const [newest] = stacks.revisions.listAll(swarmId, stack)
  if (
    !hasChanges &&
    newest !== undefined &&
    newest.revision.id === previousRevision?.revision.id &&
    newest.revision.outcome === 'converged' &&
    // A pipeline has only the record, which omits the comments and unused values of env files.
    isSameSource(history, document.source, pending.isUnreviewed === true && newest.isImported === true)
  ) {
    // A rule that repeats its deploy must not cancel every build that takes longer than its interval.
    if (caller.ruleId === undefined || hasRestoredFiles(history))
      stacks.revisions.stamp(newest.revision.id, 'repeatedAtMs', requestedAtMs)
    // If the stored variables were lost, save the values that the user just reentered.
    if (stacks.variables.get(newest.revision.id, newest.document.variables) === null)
      await stacks.variables.save(newest.revision.id, source.env)
    return {
      undo: null,
      saveFingerprints: saveFingerprintsTo(newest.revision.id),
      onEnd: () => {},
      saveLog: () => {},
      isStuck: () => false,
      version: versionOf(newest.revision),
      onObject,
      onCredentialsChange,
      onService,
    }
  }
  // A pipeline's commit is not the code that its rollback deploys.
  const { commit } = pending.rollbackTarget ?? caller
  const revision = await addRevision(stacks, swarmId, { stack, document }, { ...caller, commit }, source.env)
  const isNew =
    !live.services.some((each) => each.stack === stack) && !live.networks.some((each) => each.stack === stack)
  return {
    undo: undoOf(),
    version: versionOf(revision),
    saveFingerprints: saveFingerprintsTo(revision.id),
    onEnd: (end, detail) =>
      settleRevision(
        stacks,
        plan.connectionId,
        revision,
        end,
        detail,
        end === 'converged' ? undefined : [...notCreated],
      ),
    onFilesReverted: () => stacks.revisions.stamp(revision.id, 'revertedAtMs', requestedAtMs),
    saveLog: (lines) => stacks.revisions.saveLog(revision.id, lines),
    isStuck: (current) => isDeployStuck({ revision, document }, current, Date.now()),
    onObject,
    onCredentialsChange,
    onService,
  }

  function undoOf(): Action | null {
    if (!hasChanges) return null
    if (isNew) return { kind: 'stack.remove', stack, volumes: [] }
    if (previousRevision === null) return null
    const restoresAddresses = haveOtherAddresses(stack, previousRevision.document.source, source)
    return {
      kind: 'stack.restore',
      stack,
      revision: previousRevision.revision.id,
      ...(restoresAddresses && { restoresAddresses }),
    }
  }
}

export function toRevisionDocument(pending: PendingPlan): NewRevision['document'] {
  const { plan, source } = pending
  const count = (...verbs: readonly string[]): number =>
    plan.items.filter(({ verb }) => verbs.includes(verb)).length
  const hostnames = pending.services.flatMap(({ name, spec }) => {
    const hostname = hasQueueVolume(spec) && hostnameOf(spec)
    return hostname ? [[name, hostname] as const] : []
  })
  return {
    source: withoutSecrets(source, pending.secretFiles),
    secretFiles: [...pending.secretFiles],
    variables: Object.keys(source.env),
    plan,
    digests: Object.fromEntries(
      Object.entries(pending.digests).map(([name, fields]) => [name, { ...fields }]),
    ),
    images: Object.fromEntries(pending.services.map(({ name, spec }) => [name, imageOf(spec)])),
    ...(hostnames.length > 0 && { hostnames: Object.fromEntries(hostnames) }),
    created: count('create'),
    updated: count('update', 'replace'),
    removed: count('remove'),
    summary: describeDeploy(pending),
    restores: pending.rollbackTarget?.id,
  }
}

const isFailing = ({ revision, document }: StoredRevision, cluster: ClusterState): boolean =>
  [...cluster.services.values()].some(
    ({ stack, update }) => stack === revision.stack && update?.state === 'paused',
  ) || isDeployStuck({ revision: { ...revision, outcome: 'running' }, document }, cluster, Date.now())

/**
 * Whether `source` matches the files of the last deploy. The time of the Git fetch is ignored, except after a
 * rollback.
 */
function isSameSource(
  history: readonly StoredRevision[],
  source: StackSource,
  isComposeOnly: boolean,
): boolean {
  const sources = history.map(({ document }) => document.source)
  const [newest] = sources
  const ignoresReadAt = lastReadFromGit(sources) === newest?.git
  // A pipeline's folder differs between runs, and a record lists the env files last.
  const describe = ({ git, files, ...rest }: StackSource): string =>
    stableStringify({
      ...rest,
      origin: null,
      files: Object.fromEntries(
        files.map(({ path, text }) => [path, isComposeOnly && !rest.compose.includes(path) ? '' : text]),
      ),
      git: git && ignoresReadAt ? { ...git, readAt: null } : git,
    })
  return newest !== undefined && describe(newest) === describe(source)
}

/**
 * Stores a revision and its variables. Adding a revision can evict the oldest revisions, whose variables are
 * then deleted too.
 */
export async function addRevision(
  { revisions, variables }: Pick<StackTools, 'revisions' | 'variables'>,
  swarmId: string,
  newRevision: Pick<NewRevision, 'stack' | 'document'>,
  caller: Caller,
  env: Readonly<Record<string, string>>,
): Promise<StackRevision> {
  const { user: who, via, commit } = caller
  const history = revisions.listAll(swarmId, newRevision.stack)
  const revision = revisions.add(swarmId, {
    ...newRevision,
    who,
    via,
    commit,
    author: describeAuthor(caller),
  })
  await variables.save(revision.id, env)
  for (const { revision: old } of history) if (revisions.get(old.id) === null) variables.forget(old.id)
  return revision
}

export const describeAuthor = ({ author, access, user }: Caller): string =>
  author ?? (access === undefined ? `${user}@${hostname()}` : user)

export function settleRevision(
  { revisions, history }: StackTools,
  connectionId: string,
  { id, stack }: StackRevision,
  state: OperationState,
  detail: string,
  notCreated?: readonly string[],
): void {
  revisions.settle(id, outcomeOf(state), detail, notCreated)
  void history.publish(connectionId, stack)
}

function outcomeOf(state: OperationState): Outcome {
  switch (state) {
    case 'converged':
    case 'rolledBack':
    case 'stopped':
    case 'detached':
      return state
    case 'superseded':
      return 'detached'
    default:
      return 'failed'
  }
}
