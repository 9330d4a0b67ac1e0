// Prevents outdated files from undoing the rotation of a secret.
import { AppError } from '#shared/errors.ts'
import type { PlanFinding, StackSource } from '#shared/model/swarm/stack.ts'
import {
  byVersion,
  isLaterVersion,
  nextVersionName,
  versionOf,
} from '#shared/swarm/secretAndConfigVersions.ts'
import type { ComposeFile } from '#core/compose/composeFile.ts'
import { engineName, scopedName } from '#core/compose/convert/conversionContext.ts'
import { versionOfLabel } from '../../secrets/index.ts'
import { declareExternalSecret } from '../files/declareExternalSecret.ts'
import type { StoredRevision } from '../revisions/revisionTable.ts'
import type { LiveObject, LiveSwarm } from '../model/readLiveSwarm.ts'
import { withNameSupport } from './versionConfigsAndSecrets.ts'

/** Determines whether the files themselves have changed a secret. */
export interface SecretBaseline {
  /** The files are compared with this author's previous deploy. */
  readonly author?: string
  /** The keys of the secrets that changed since the deployed commit, if Git can tell. */
  readonly changedKeys?: readonly string[] | undefined
  readonly isRollback?: boolean
}

interface RotationContext extends SecretBaseline {
  readonly stack: string
  readonly file: ComposeFile
  readonly live: LiveSwarm
  /** Newest first. */
  readonly history: readonly StoredRevision[]
  /** Returns null if the value cannot be compared. */
  readonly hasValue: (secret: LiveObject, data: string) => Promise<boolean | null>
  /** Whether the history shows that the version had this value. */
  readonly hadValue: (version: string, data: string) => boolean
}

/** Declares each kept version in the files. `requested` has the versions that the files asked for, by key. */
export async function keepRotatedSecrets(original: StackSource, context: RotationContext) {
  const findings: PlanFinding[] = []
  const requested = new Map<string, string>()
  let source = original
  for (const [key, declared] of listUsedSecrets(context.file, context.stack)) {
    const current = findNewerInUse(key, declared, context)
    if (current === undefined || context.changedKeys?.includes(key)) continue
    const version = context.changedKeys
      ? { name: declared }
      : await findRequestedVersion(key, declared, current, context)
    if (version === null) continue
    const isOlder = isLaterVersion(current.name, version.name)
    // A file that has caught up with a rotation needs no further version.
    const isCaughtUp = version.name === current.name && isRotated(current)
    if (isOlder ? isDeliberate(version.name, current, context) : !isCaughtUp) continue
    const edited = declareExternalSecret(withNameSupport(source), key, current.name)
    const hint = `Set “external: true” and “name: ${current.name}” for the secret ${key} in the stack file.`
    if (edited === null)
      throw new AppError('stack.blocked', `This deploy would replace ${current.name} with an older secret.`, {
        hint,
      })
    source = edited
    requested.set(key, version.name)
    if (!isOlder) continue
    const nextName = nextVersionName(
      current.name,
      context.live.secrets.map(({ name }) => name),
    )
    findings.push({
      ...(version.isAssumed
        ? {
            // If the version exists, the connection is read-only and deploys nothing.
            severity: context.live.secrets.some(({ name }) => name === version.name) ? 'warning' : 'error',
            code: 'plan.secretUnknown',
            message: `The file of the secret ${key} may be older than the rotated secret ${current.name}, and cannot be compared with ${version.name}.`,
            hint: `${hint} If the file has a new value, set only “name: ${nextName}”.`,
          }
        : {
            severity: 'warning',
            code: 'plan.secretKept',
            message: `This deploy keeps the rotated secret ${current.name} instead of going back to ${version.name}.`,
            hint: `${hint} To go back instead, rotate the secret to the older version.`,
          }),
      item: null,
      place: null,
    })
  }
  return { source, findings, requested }
}

/** Returns the Docker names of the secrets that the services use, by key. */
export const listUsedSecrets = ({ secrets, services }: ComposeFile, stack: string): Map<string, string> =>
  new Map(
    Object.entries(secrets)
      .filter(([key]) => services.some((service) => service.secrets?.some(({ source }) => source === key)))
      .map(([key, secret]) => [key, engineName(stack, key, secret)]),
  )

/** Returns the content in base64, as it is sent to Docker. */
export function readSecretFile({ secrets }: ComposeFile, key: string): string | undefined {
  const data = secrets[key]?.data
  return data === undefined ? undefined : Buffer.from(data).toString('base64')
}

const isRotated = ({ labels }: LiveObject): boolean => versionOfLabel in labels

function findNewerInUse(
  key: string,
  declared: string,
  { file, live, stack }: RotationContext,
): LiveObject | undefined {
  const mounts = live.services
    .filter((service) => service.stack === stack)
    .flatMap(({ name, spec }) => {
      const uses = file.services.find((each) => scopedName(stack, each.name) === name)?.secrets ?? []
      return (spec.TaskTemplate?.ContainerSpec?.Secrets ?? []).map((mount) => ({
        id: mount.SecretID,
        isReplaced: uses.some(({ source, target }) => source === key && (target || key) === mount.File?.Name),
      }))
    })
  const namesInFile = new Set(listUsedSecrets(file, stack).values())
  // A similar name is not enough, because api_v1 and api_v2 may be unrelated.
  const isSuccessor = (secret: LiveObject, isReplaced: boolean): boolean =>
    namesInFile.has(secret.name) ? isReplaced && isRotated(secret) : isReplaced || isRotated(secret)
  return live.secrets
    .filter(({ name }) => isLaterVersion(name, declared))
    .toSorted(byVersion)
    .find((secret) =>
      mounts.some(({ id, isReplaced }) => id === secret.id && isSuccessor(secret, isReplaced)),
    )
}

/** Returns the version that the files refer to by name or by value, or null if they have a new value. */
async function findRequestedVersion(
  key: string,
  declared: string,
  current: LiveObject,
  context: RotationContext,
): Promise<{ readonly name: string; readonly isAssumed?: boolean } | null> {
  const { file, live, stack, author, hasValue, hadValue } = context
  const data = readSecretFile(file, key)
  if (data === undefined) return { name: declared }
  const isVersion = (name: string): boolean => name === declared || isLaterVersion(name, declared)
  const origin = current.labels[versionOfLabel]
  const others = live.secrets.filter(
    (each) => each !== current && isVersion(each.name) && (each.stack === stack || isRotated(each)),
  )
  const differing = new Set<string>()
  for (const secret of [current, ...others.toSorted(byVersion)]) {
    const isSame = await hasValue(secret, data)
    if (isSame) return { name: secret.name }
    if (isSame === false) differing.add(secret.name)
  }
  // The value of a deleted version looks like a new value. It may have leaked, so without proof the user must decide.
  const previous =
    listRequests(context)
      .find((each) => each.author === author)
      ?.names.find(isVersion) ?? origin
  return previous !== undefined && isVersion(previous) && !differing.has(previous)
    ? { name: previous, isAssumed: !hadValue(previous, data) }
    : null
}

/** Whether the files have changed to the older version, rather than never left it. */
function isDeliberate(name: string, current: LiveObject, context: RotationContext): boolean {
  if (context.changedKeys) return false
  // A rollback reverts a version that a deploy created.
  if (context.isRollback && current.stack === context.stack && !isRotated(current)) return true
  const requests = listRequests(context).filter(({ names }) =>
    names.some((each) => versionOf(each).base === versionOf(name).base),
  )
  const ownIndex = requests.findIndex(({ author }) => author === context.author)
  // If another author has deployed that version since, these files have only caught up with it.
  if (ownIndex !== -1) return requests.slice(0, ownIndex + 1).every(({ names }) => !names.includes(name))
  // Without a previous deploy to compare with, a version that came from files can be reverted by files.
  return (
    !isRotated(current) &&
    (context.history.length === 0 || requests.some(({ names }) => names.includes(current.name)))
  )
}

/** Omits failed deploys, so that a retry makes the same decision. */
const listDeployedSources = (history: readonly StoredRevision[]): StackSource[] =>
  history.flatMap(({ revision, document }) =>
    ['failed', 'rolledBack'].includes(revision.outcome) ? [] : document.source,
  )

const listRequests = ({ history }: RotationContext) =>
  listDeployedSources(history).flatMap(({ requestedSecrets }) => requestedSecrets ?? [])

/** If a rollback restored a pipeline's earlier request, the pipeline's unchanged files would look changed. */
export const withLatestRequest = (source: StackSource, history: readonly StoredRevision[]): StackSource => ({
  ...source,
  requestedSecrets: listDeployedSources(history)[0]?.requestedSecrets,
})
