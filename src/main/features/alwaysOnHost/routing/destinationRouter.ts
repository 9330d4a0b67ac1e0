// Decides whether this computer or the always-on host uses a backup destination.
import { z } from 'zod'
import type { Action } from '#shared/actions/index.ts'
import { AppError } from '#shared/errors.ts'
import {
  destinationState,
  isAvailable,
  type DestinationState,
  type NewestBackup,
} from '#shared/storage/backupOverview.ts'
import { stableStringify } from '#shared/util/json.ts'
import type { Core } from '#core/core.ts'
import { storedDocument } from '#core/store/database.ts'
import { addDestination, resolveDestinations } from '../grantHostAccess.ts'
import { matchDestinations } from '../matchDestinations.ts'
import type { MoveDeps } from '../moveCluster.ts'
import {
  buildDirectory,
  listDestinationNames,
  renameDestinations,
  toWindowName,
  type Directory,
} from './destinationDirectory.ts'
import type { HostLink } from './hostLink.ts'

const hostDestinations = z.object({ host: z.string(), destinations: z.array(destinationState) })
const namesOf = (directory: Directory): string =>
  JSON.stringify(directory.map(({ name, remote }) => [name, remote?.name]))

export type DestinationRouter = ReturnType<typeof createDestinationRouter>

export function createDestinationRouter(core: Core, link: HostLink, getMoveDeps: () => MoveDeps) {
  const document = storedDocument(core.store.database, 'destinations of the always-on host', hostDestinations)
  let lastSeen = document.read()
  let directory: Directory = []
  const lookedUp = new Set<string>()
  const listRemote = () => (lastSeen?.host === link.name ? lastSeen.destinations : [])
  const listLocal = () => resolveDestinations(getMoveDeps().localClient, core)

  function remember(destinations: DestinationState[]): void {
    const seen = { host: link.name ?? '', destinations }
    if (stableStringify(seen) !== stableStringify(lastSeen)) document.write((lastSeen = seen))
  }

  /** Uses the host's destinations as last seen. */
  async function readCached(): Promise<Directory> {
    const local = await listLocal()
    const before = namesOf(directory)
    directory = buildDirectory(local, listRemote(), link.name ?? '')
    // The host's rules and operations are shown with these names.
    if (namesOf(directory) !== before) link.notify()
    return directory
  }

  async function read(signal: AbortSignal): Promise<Directory> {
    // The link's status reports a failure.
    if (link.name !== null)
      await link.use(({ client }) => client.backups.destinations({}), { signal }).then(remember, () => {})
    return readCached()
  }

  /** Returns the destination's name on the host, or null if this computer uses it. */
  async function route(connectionId: string, name: string, signal: AbortSignal): Promise<string | null> {
    if (link.remoteId(connectionId) === null) return null
    const find = (all: Directory) => all.find((each) => each.name === name)
    if (find(await readCached())?.local?.place.kind === 'folder') return null
    const { local, remote } = find(await read(signal)) ?? {}
    if (remote === undefined || local === undefined) return remote?.name ?? null
    const worksOnlyHere = !isAvailable(remote.problem) && isAvailable(local.problem)
    return link.status(connectionId).state === 'connected' && !worksOnlyHere ? remote.name : null
  }

  /** The restore of a lost node names no destination. It runs on the side that has more of the newest backups. */
  async function restoresNodeOnHost(connectionId: string, signal: AbortSignal): Promise<boolean> {
    if (link.status(connectionId).state !== 'connected') return false
    const here = await getMoveDeps().localClient.backups.newest({ connectionId })
    const there = await link.call(connectionId, (client, id) => client.backups.newest({ connectionId: id }), {
      signal,
    })
    return there.length > 0 && countNewer(there, here) >= countNewer(here, there)
  }

  /** Adds the destinations that the host lacks. Adds none and returns false if one needs this computer. */
  async function copyToHost(names: readonly string[], signal: AbortSignal): Promise<boolean> {
    await read(signal)
    const matches = matchDestinations(await listLocal(), listRemote()).filter(({ destination }) =>
      names.includes(destination.name),
    )
    if (matches.some(({ state }) => state === 'local')) return false
    for (const match of matches)
      if (match.state === 'missing')
        await link.use((remote) => addDestination(match, remote, core, signal), { signal })
    await read(signal)
    return true
  }

  /** An unknown name means that the host has a new destination, as after a move. It is looked up once. */
  function nameInWindow(name: string): string {
    if (!lookedUp.has(name) && !directory.some(({ remote }) => remote?.name === name)) {
      lookedUp.add(name)
      read(core.work.signal).catch(() => lookedUp.delete(name))
    }
    return toWindowName(directory, name, link.name ?? '')
  }

  function toHostName(name: string): string {
    const remote = directory.find((each) => each.name === name)?.remote
    if (remote !== undefined) return remote.name
    throw new AppError('engine.notFound', `${link.name} does not have the backup destination ${name}.`, {
      hint: 'Choose another destination.',
    })
  }

  return {
    read,
    readCached,
    remember,
    route,
    copyToHost,
    /** Returns the action as the host must receive it, or null if it runs on this computer. */
    routeAction: async (
      connectionId: string,
      action: Action,
      signal: AbortSignal,
    ): Promise<Action | null> => {
      if (action.kind === 'cluster.rebuild' && action.scope.kind === 'node')
        return (await restoresNodeOnHost(connectionId, signal)) ? action : null
      const routes = await Promise.all(
        listDestinationNames(action).map((name) => route(connectionId, name, signal)),
      )
      return routes.every((name) => name === null) ? null : renameDestinations(action, toHostName)
    },
    /** Prepares a rule's actions for the host. Returns null if a destination needs this computer. */
    toHostActions: async (actions: readonly Action[], signal: AbortSignal): Promise<Action[] | null> => {
      const names = actions.flatMap(listDestinationNames)
      if (names.length > 0 && !(await copyToHost(names, signal))) return null
      return actions.map((action) => renameDestinations(action, toHostName))
    },
    toWindowAction: (action: Action): Action => renameDestinations(action, nameInWindow),
  }
}

function countNewer(backups: readonly NewestBackup[], others: readonly NewestBackup[]): number {
  const times = new Map(others.map(({ dataId, createdAt }) => [dataId, createdAt]))
  return backups.filter(({ dataId, createdAt }) => createdAt > (times.get(dataId) ?? '')).length
}
