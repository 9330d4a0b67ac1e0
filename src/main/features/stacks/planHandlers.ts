// Handlers for stack plans and revision history.
import type { Handlers } from '../../../shared/contract/index.ts'
import type { StackSource } from '../../../shared/model/stack.ts'
import type { Clusters } from '../../core/state/clusters.ts'
import { readLiveStack } from '../../core/compose/export/readLive.ts'
import { writtenAlike } from '../../core/compose/export/writtenAlike.ts'
import { checkApart, loadApart } from '../../core/compose/loadApart.ts'
import { stackRequests } from '../../core/compose/stackRequests.ts'
import { askedFor, compareRequests } from './compareRevisions.ts'
import { driftOfStack } from './driftOfStack.ts'
import { itemsWithout, secretValues, textWithout } from './filledIn.ts'
import { readLiveSwarm } from './liveStack.ts'
import { refuseLost, withEarlierVariables, withOrigin } from './earlierVariables.ts'
import { keptRevision, planRevision, sourceThen } from './planRevision.ts'
import { invalidFiles, planSource, type PlanSurroundings } from './planSource.ts'
import type { BranchChanges } from './branchChanges.ts'
import { followedLocation, fromGit, newestSource, withFreeNames } from './planNewest.ts'
import type { StackTools } from './stackTools.ts'
import { standingDeploys } from './standingDeploys.ts'
import { isNewer, newestOfTemplate } from './templates/newerTemplate.ts'
import type { Shelf } from './templates/shelf.ts'
import type { RegistryLogins } from '../../core/images/credentials.ts'

interface Parts {
  readonly clusters: Clusters
  readonly logins: RegistryLogins
  readonly stacks: StackTools
  readonly branches: BranchChanges
  readonly shelf: Shelf
}

export type StackPlanHandlers = Pick<
  Handlers['stacks'],
  | 'check'
  | 'plan'
  | 'planRevision'
  | 'compare'
  | 'drift'
  | 'newCommits'
  | 'newTemplate'
  | 'newestFiles'
  | 'written'
  | 'removed'
  | 'revisions'
  | 'revision'
>

export function stackPlanHandlers({ clusters, logins, stacks, branches, shelf }: Parts): StackPlanHandlers {
  const swarmOf = async (connectionId: string, signal: AbortSignal): Promise<string> =>
    (await clusters.get(connectionId).feed.synced(signal)).info?.swarmId ?? ''
  const around = async (connectionId: string, signal: AbortSignal): Promise<PlanSurroundings> => ({
    engine: await clusters.engine(connectionId, signal),
    state: await clusters.get(connectionId).feed.synced(signal),
    logins,
    stacks,
  })
  const lastDeployed = async (
    connectionId: string,
    stack: string,
    signal: AbortSignal,
  ): Promise<StackSource | null> => {
    const [newest] = stacks.revisions.list(await swarmOf(connectionId, signal), stack)
    if (newest === undefined) return null
    const { document, revision } = newest
    return { ...document.source, kept: [...document.secretFiles], variablesOf: revision.id }
  }
  return {
    check: async ({ source }, { signal }) =>
      withOrigin(await checkApart(withEarlierVariables(source, stacks).source, signal), source),
    plan: async (ask, { signal }) => {
      const whole = withEarlierVariables(ask.source, stacks)
      return (await planSource(await around(ask.connectionId, signal), { ...ask, ...whole }, signal)).plan
    },
    planRevision: async (ask, { signal }) =>
      (await planRevision(await around(ask.connectionId, signal), ask, signal)).held.plan,
    compare: async ({ stack, left, right }) => {
      const both = [left, right].map((id) => {
        const kept = keptRevision(stacks, id, stack)
        const source = sourceThen(kept, stacks)
        return {
          number: kept.revision.number,
          source,
          asked: source === null ? null : askedFor(source, stack),
        }
      })
      const [a, b] = both
      const unread = both.flatMap(({ number, asked }) => (asked === null ? [number] : []))
      const values = secretValues(both.flatMap(({ source }) => source ?? []))
      const items = a?.asked && b?.asked ? compareRequests(a.asked, b.asked) : []
      return { items: itemsWithout(values, items), unread }
    },
    drift: async ({ connectionId, stack }, { signal }) => {
      const history = stacks.revisions.list(await swarmOf(connectionId, signal), stack)
      if (history.length === 0) return { revision: null, services: [] }
      const live = await readLiveSwarm(await clusters.engine(connectionId, signal), signal)
      const standing = standingDeploys(history, live, stack, stacks.scaledByLoad(connectionId))
      return {
        revision: standing.newest?.revision.number ?? null,
        services: driftOfStack(standing, (by) => sourceThen(by, stacks), live, stack),
      }
    },
    written: async ({ connectionId, stack, source }, { signal }) => {
      const whole = withEarlierVariables(source, stacks).source
      const { file, problems } = await loadApart(whole, signal)
      if (file === null) throw invalidFiles(problems, stack)
      const engine = await clusters.engine(connectionId, signal)
      const live = await readLiveStack(engine, { stack }, signal)
      const both = writtenAlike(live, stackRequests(file, stack, engine.apiVersion))
      // The renderer may see values that it sent. All other secret values stay in the main process.
      const typed = new Set(Object.values(source.env))
      const values = secretValues([whole]).filter((value) => !typed.has(value))
      return { live: textWithout(values, both.live), files: textWithout(values, both.files) }
    },
    newCommits: async ({ connectionId, stack }, { signal }) => {
      const history = stacks.revisions.list(await swarmOf(connectionId, signal), stack)
      if (history[0]?.document.source.git === undefined) return null
      const place = followedLocation(history, { stack })
      const { commits } = await branches.compare({ ...fromGit(history, stack).git, ...place }, signal)
      return { place, commits: [...commits] }
    },
    newTemplate: async ({ connectionId, stack }, { signal }) => {
      const made = (await lastDeployed(connectionId, stack, signal))?.template
      // The template's catalog may have been removed.
      const template = made === undefined ? null : await shelf.find(made).catch(() => null)
      if (made === undefined || template === null || !isNewer(template, made)) return null
      return { name: template.entry.name, from: made.version, to: template.entry.version }
    },
    newestFiles: async (ask, { signal }) => {
      const surroundings = await around(ask.connectionId, signal)
      const before = await lastDeployed(ask.connectionId, ask.stack, signal)
      if (before?.template === undefined) return { source: await newestSource(surroundings, ask, signal) }
      const { template } = before
      const earlier = withEarlierVariables(before, stacks)
      // The template would generate a new password in place of a lost one, which the stack's database does not know.
      if (earlier.lost !== null && earlier.lost.revision !== null)
        refuseLost(earlier.lost, new Set(earlier.lost.names), { variables: [] })
      const source = await newestOfTemplate(
        await shelf.find(template),
        { ...before, template },
        ask.stack,
        earlier.source.env,
        await shelf.ground(ask.connectionId, ask.stack, template.answers.domain, signal),
        stacks.git,
        signal,
      )
      return { source: await withFreeNames(surroundings, ask, source, signal) }
    },
    removed: async ({ connectionId }, { signal }) => {
      const { info, services, networks } = await clusters.get(connectionId).feed.synced(signal)
      const live = new Set([...services.values(), ...networks.values()].map(({ stack }) => stack))
      return stacks.revisions
        .newest(info?.swarmId ?? '')
        .filter(({ stack }) => !live.has(stack))
        .toSorted((a, b) => b.at.localeCompare(a.at))
    },
    revisions: async ({ connectionId, stack }, { signal }) =>
      stacks.revisions.list(await swarmOf(connectionId, signal), stack).map(({ revision }) => revision),
    revision: async ({ stack, revision: id }) => {
      const { revision, document } = keptRevision(stacks, id, stack)
      const source = { ...document.source, kept: document.secretFiles, variablesOf: revision.id }
      return { revision, source, plan: document.plan }
    },
  }
}
