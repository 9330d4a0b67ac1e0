// The always-on host reads stacks from the swarm. This copies what its rules need and the swarm's records lack: Git and
// registry credentials, and the original revisions with their private values.
import { appsOf } from '#shared/apps/appStateLabels.ts'
import { AppError } from '#shared/errors.ts'
import type { TransferredRevision } from '#shared/state/alwaysOn.ts'
import type { AutomationState } from '#shared/state/automation.ts'
import type { Connection } from '#shared/model/connection.ts'
import { normalizeRegistry } from '#shared/model/containers/registry.ts'
import { lastReadFromGit } from '#shared/model/swarm/stack.ts'
import { MAX_CLIENT_FRAME_LENGTH } from '#shared/rpc/frames.ts'
import { shellQuote } from '#shared/text/shellQuote.ts'
import type { ActionTools } from '#core/actions/actionTools.ts'
import { parseImage } from '#core/docker/imageReference.ts'
import type { Core } from '#core/core.ts'
import { exportRevision, type SharedHistory, type StoredRevision, type StackStores } from '../stacks/index.ts'
import { gitServerOf, isLocalRepository, redactUrl } from '#core/git/gitAddress.ts'
import { forEachConcurrent } from '#core/jobs/forEachConcurrent.ts'
import { owners } from '#core/store/secrets.ts'
import { isInterruption, type RemoteHost } from './remoteHost.ts'
import type { App } from '#shared/model/apps/app.ts'

export interface StackDeps extends Pick<Core, 'store' | 'clusters'>, Pick<ActionTools, 'savedCredentials'> {
  readonly stacks: StackStores & { readonly history: SharedHistory }
  /** Set for an uninstall: the source cannot publish its history, and nobody else has its private values. */
  readonly copiesAllStacks?: boolean
  /** Limits the credentials to these apps and the given rules. A move copies them for the whole cluster. */
  readonly onlyForApps?: readonly App[]
}

export interface PlannedStacks {
  readonly swarmId: string
  /** The newest local revision of each stack. */
  readonly newest: ReadonlyMap<string, StoredRevision>
  /**
   * The URL of the Git repository that each stack tracks. After a rollback, the newest revision may refer to
   * a different repository, so the URL cannot be read from that revision.
   */
  readonly repositories: ReadonlyMap<string, string>
  /** For each stack to copy, the start time of the host's newest original revision. */
  readonly outdatedOnHost: ReadonlyMap<string, string>
  /** Git servers whose credentials are stored locally but not on the always-on host. */
  readonly gitLogins: readonly string[]
  readonly registryLogins: readonly string[]
}

/**
 * Determines which revisions and credentials to copy.
 * @param rules the automation rules, including those that are already on the always-on host
 */
export async function planStacks(
  { id, swarmId = '' }: Connection,
  rules: ReadonlyArray<Pick<AutomationState, 'actions'>>,
  { client }: RemoteHost,
  { store, clusters, stacks, savedCredentials, copiesAllStacks = false, onlyForApps }: StackDeps,
): Promise<PlannedStacks> {
  const [remoteRevisions, remoteGitCredentials, remoteRegistries] = await Promise.all([
    client.alwaysOn.newestRevisions({ swarmId }),
    client.apps.logins(),
    client.registries.list(),
  ])
  const state = clusters.snapshot(id)
  const services = [...(state?.services.values() ?? [])]
  const usedByRules = new Set(
    rules
      .flatMap(({ actions }) => actions)
      .map((action) => {
        if (action.kind === 'stack.deployNewest' || action.kind === 'stack.restore') return action.stack
        if (!('stackFile' in action && action.stackFile && 'service' in action)) return null
        return services.find((each) => each.id === action.service || each.name === action.service)?.stack
      }),
  )
  const newest = new Map<string, StoredRevision>()
  const repositories = new Map<string, string>()
  const outdatedOnHost = new Map<string, string>()
  for (const { stack } of stacks.revisions.newest(swarmId)) {
    if (onlyForApps !== undefined && !usedByRules.has(stack)) continue
    const history = stacks.revisions.list(swarmId, stack)
    const since = remoteRevisions.find((each) => each.stack === stack)?.at ?? ''
    if (history[0] !== undefined) newest.set(stack, history[0])
    const origin = lastReadFromGit(history.map(({ document }) => document.source))
    if (origin !== undefined) repositories.set(stack, origin.url)
    const isOutdated = finishedSince(history, since).some(({ isImported }) => !isImported || since === '')
    if (isOutdated && (copiesAllStacks || usedByRules.has(stack))) outdatedOnHost.set(stack, since)
  }
  const documents = [...newest.values()].map(({ document }) => document)
  const apps = onlyForApps ?? appsOf(services, state?.nodes.values() ?? [])
  const urls = [...repositories.values(), ...apps.map(({ source }) => source.url)]
  const images = [
    ...documents.flatMap((document) => Object.values(document.images)),
    ...apps.flatMap(({ name, registry }) => (registry === '' ? [] : `${registry}/${name}`)),
    ...rules.flatMap(({ actions }) => actions.flatMap((each) => ('image' in each ? (each.image ?? []) : []))),
  ]
  return {
    swarmId,
    newest,
    repositories,
    outdatedOnHost,
    gitLogins: [...new Set(urls.flatMap((url) => gitServerOf(url) ?? []))].filter(
      (server) =>
        store.secrets.get(owners.gitServer(server)) !== null &&
        !remoteGitCredentials.some((each) => each.server === server),
    ),
    registryLogins: [...new Set(images.map((image) => normalizeRegistry(parseImage(image).registry)))].filter(
      (server) =>
        savedCredentials(server) !== null &&
        !remoteRegistries.some((each) => each.server === server && each.kept !== 'missing'),
    ),
  }
}

/**
 * Returns the finished revisions, oldest first. Running deploys are skipped, because the always-on host
 * would never learn their outcome.
 */
const finishedSince = (history: readonly StoredRevision[], since: string): StoredRevision[] =>
  history.filter(({ revision }) => revision.at > since && revision.outcome !== 'running').toReversed()

/**
 * If the always-on host cannot track this stack's Git branch, returns the reason and a fix. Otherwise returns
 * null.
 */
export function findBranchTrackingProblem(
  stack: string,
  { newest, repositories }: PlannedStacks,
): string | null {
  const stored = newest.get(stack)
  const url = repositories.get(stack)
  if (url === undefined) return `${stack} was not deployed from a repository. Deploy it from Git first.`
  if (isLocalRepository(url))
    return `${url} is a folder on this computer. Push it to a Git server, deploy ${stack} from there, and try again.`
  return stored?.revision.outcome === 'running'
    ? `${stack} is being deployed. Try again when the deploy has finished.`
    : null
}

/**
 * Copies credentials and stack revisions to the always-on host, and returns errors by stack name. Credentials
 * are copied first, because a rule on the host may deploy a revision as soon as it arrives.
 */
export async function moveStacks(
  { swarmId, outdatedOnHost, gitLogins, registryLogins }: PlannedStacks,
  connectionId: string,
  { client }: RemoteHost,
  { store, stacks, savedCredentials }: StackDeps,
): Promise<Map<string, string>> {
  for (const server of gitLogins) {
    const [username = '', ...token] = store.secrets.get(owners.gitServer(server))?.split(':') ?? []
    await client.apps.saveLogin({ url: server, username, token: token.join(':') })
  }
  for (const server of registryLogins) {
    const { username = '', password, identitytoken = '' } = savedCredentials(server) ?? {}
    const secret = password === undefined ? { identitytoken } : { password }
    await client.alwaysOn.takeRegistryLogin({ server, username, secret })
  }
  const failed = new Map<string, string>()
  for (const [stack, since] of outdatedOnHost) {
    const all = finishedSince(stacks.revisions.list(swarmId, stack), since).map((each) =>
      exportRevision(each, stacks),
    )
    try {
      for (const revisions of splitIntoBatches(all))
        await client.alwaysOn.takeRevisions({ connectionId, swarmId, revisions })
    } catch (error) {
      if (!(error instanceof AppError) || isInterruption(error)) throw error
      failed.set(stack, [error.message, error.hint].filter(Boolean).join(' '))
    }
  }
  return failed
}

const MAX_PARALLEL_STACKS = 4

/** Writes the local history of the running stacks to the swarm. The history repeats a failed write later. */
export async function publishStacks(
  { newest }: PlannedStacks,
  connectionId: string,
  { clusters, stacks }: StackDeps,
  signal: AbortSignal,
): Promise<void> {
  const services = [...(clusters.snapshot(connectionId)?.services.values() ?? [])]
  const running = new Set(services.flatMap(({ stack }) => stack ?? []))
  await forEachConcurrent([...running], MAX_PARALLEL_STACKS, async (stack) => {
    signal.throwIfAborted()
    if (newest.has(stack)) await stacks.history.publish(connectionId, stack)
  })
}

/** Each batch must fit in one RPC message, with 4 KB left for the message's other fields. */
const MAX_BATCH_BYTES = MAX_CLIENT_FRAME_LENGTH - 4096

/** Splits revisions into batches, because the host closes the connection if an RPC message is too large. */
function splitIntoBatches(all: readonly TransferredRevision[]): TransferredRevision[][] {
  const batches: TransferredRevision[][] = []
  let remainingBytes = 0
  for (const each of all) {
    const bytes = Buffer.byteLength(JSON.stringify(each))
    if (bytes > MAX_BATCH_BYTES)
      throw new AppError('input.invalid', `Revision ${each.revision.number} is larger than 16 MB.`, {
        hint: 'Deploy the stack from the always-on host instead.',
      })
    if (bytes > remainingBytes) {
      batches.push([])
      remainingBytes = MAX_BATCH_BYTES
    }
    batches.at(-1)?.push(each)
    remainingBytes -= bytes
  }
  return batches
}

/**
 * Tests whether the always-on host can read a repository. Returns the error and a suggested fix, or
 * null on success.
 */
export async function checkRepositoryAccess(
  url: string,
  { client, name, account, key }: RemoteHost,
): Promise<string | null> {
  try {
    await client.apps.refs({ url })
    return null
  } catch (error) {
    if (!(error instanceof AppError) || !error.code.startsWith('git.')) throw error
    if (error.code === 'git.missing') return `Git is not installed on ${name}. Install it, then try again.`
    const reason = `${name} cannot read the repository: ${error.message}`
    if (error.code === 'git.loginNeeded')
      return `${reason} Open ${name} from Settings ▸ Always-on host, enter the repository’s credentials on its Deploy page, then try again.`
    const test = `sudo -Hu ${shellQuote(account)} git ls-remote ${shellQuote(redactUrl(url))}`
    return /^(?:https?|git):/i.test(url.trim())
      ? `${reason} Try again once this command works on ${name}:\n${test}`
      : `${reason}\nGive ${name}’s SSH key read access to the repository${key === null ? '.' : `:\n${key}`}\nRun this on ${name} once to accept the Git server’s host key, then try again:\n${test}`
  }
}
