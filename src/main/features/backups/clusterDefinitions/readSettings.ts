// Reads the parts of a cluster definition that are stored in Swarmdeck instead of the swarm.
import { getAffectedResources, type Action } from '#shared/actions/index.ts'
import { appsOf } from '#shared/apps/appStateLabels.ts'
import type { AutomationRule } from '#shared/state/automation.ts'
import type { ClusterDefinition } from '#shared/state/clusterDefinition.ts'
import type { DefinitionGap } from '#shared/storage/clusterDefinitionManifest.ts'
import { normalizeRegistry } from '#shared/model/containers/registry.ts'
import { imageOf } from '#shared/services/dockerSpec.ts'
import { formatList } from '#core/actions/previewText.ts'
import type { ActionTools } from '#core/actions/actionTools.ts'
import { parseImage } from '#core/docker/imageReference.ts'
import { gitServerOf } from '#core/git/gitAddress.ts'
import type { ClusterState } from '#core/state/clusterState.ts'
import { owners, type Secrets } from '#core/store/secrets.ts'
import { createBuildSecretStore } from '../../apps/index.ts'
import { readCleanMounts } from '../../services/index.ts'
import {
  exportRevision,
  hasAllValues,
  syncStacks,
  type SharedHistory,
  type StackStores,
} from '../../stacks/index.ts'
import { noteGap } from './missingDataWarnings.ts'
import type { SwarmSnapshot } from './readSwarm.ts'

export interface SettingsDeps extends Pick<ActionTools, 'connection' | 'savedCredentials'> {
  readonly stacks: StackStores & { readonly history: SharedHistory }
  readonly secrets: Secrets
  /** Includes disabled rules. */
  readonly allRules: (connectionId: string) => readonly AutomationRule[]
}

export interface SettingsRequest extends Pick<ClusterDefinition, 'swarmId' | 'stack'> {
  readonly swarm: SwarmSnapshot
  readonly state: ClusterState
  readonly secretValues: boolean
}

export type Settings = Pick<
  ClusterDefinition,
  'stacks' | 'rules' | 'registries' | 'gitServers' | 'buildSecrets' | 'gaps'
>

const MAX_REVISIONS = 10

export async function readSettings(
  request: SettingsRequest,
  deps: SettingsDeps,
  signal: AbortSignal,
): Promise<Settings> {
  const { stacks, gaps } = await readStacks(request, deps, signal)
  const rules = deps
    .allRules(deps.connection.id)
    .filter(({ fromLabels, actions }) => !fromLabels && actions.every((each) => isInScope(each, request)))
    // Clear the handled alerts, the API token and the last error. They mean nothing in another installation.
    .map((rule) => ({ ...rule, answered: undefined, tokenId: null, problem: null }))
  const credentials = readCredentials(request, stacks, deps)
  if (request.secretValues) return { stacks, rules, gaps, ...credentials }
  const omitted = [
    ...[...credentials.registries, ...credentials.gitServers].map(({ server }) => server),
    ...credentials.buildSecrets.map(({ app }) => `building ${app}`),
  ].map((name) =>
    noteGap(
      'credentials',
      name,
      `The credentials for ${name} are not included in the backup.`,
      'Enter the credentials again before you restore.',
    ),
  )
  return { stacks, rules, gaps: [...gaps, ...omitted], registries: [], gitServers: [], buildSecrets: [] }
}

async function readStacks(
  { swarmId, swarm }: SettingsRequest,
  { stacks: stores, connection }: SettingsDeps,
  signal: AbortSignal,
) {
  const gaps: DefinitionGap[] = []
  const names = [...new Set(swarm.services.flatMap(({ stack }) => stack ?? []))].sort()
  const unread = await syncStacks(stores.history, connection.id, names, signal)
  const stacks = names.map((name) => {
    const finished = stores.revisions
      .listAll(swarmId, name)
      .filter(({ revision }) => revision.outcome !== 'running')
    const history = finished.filter(({ revision }) => !revision.filesUnavailable)
    if (unread.includes(name) || history[0] !== finished[0])
      gaps.push(
        noteGap(
          'files',
          name,
          `The newest files of ${name} could not be read from the swarm.`,
          'The services will be restored from their saved settings. Check the files before the next deploy.',
        ),
      )
    const converged = history.find(({ revision }) => revision.outcome === 'converged')
    const [newest] = history
    if (newest !== undefined && !hasAllValues(newest, stores.variables))
      gaps.push(
        noteGap(
          'files',
          name,
          `The variables of ${name} are not stored in this Swarmdeck installation.`,
          'Restored services will keep their current values. Enter the variables again the next time you deploy the stack.',
        ),
      )
    const saved = history.filter((each, index) => index < MAX_REVISIONS || each === converged)
    return { name, revisions: saved.map((each) => exportRevision(each, stores)).toReversed() }
  })
  const withoutFiles = formatList(
    stacks.flatMap(({ name, revisions }) => (revisions.length === 0 ? name : [])),
  )
  if (stacks.some(({ revisions }) => revisions.length === 0))
    gaps.push(
      noteGap(
        'files',
        withoutFiles,
        `Swarmdeck has no stack files for ${withoutFiles}.`,
        'The services will be restored from their saved settings.',
      ),
    )
  return { stacks, gaps }
}

function isInScope(action: Action, { stack, swarm }: SettingsRequest): boolean {
  if (stack === null) return true
  const hasService = (reference: string): boolean =>
    swarm.services.some(({ id, name }) => reference === id || reference === name)
  const hasVolume = (volume: string): boolean =>
    swarm.volumes.some(({ name }) => name === volume) ||
    swarm.services.some(({ spec }) => readCleanMounts(spec).some(({ Source }) => Source === volume))
  if (action.kind === 'backup.test') return hasService(action.name) || hasVolume(action.name)
  if (action.kind === 'backup.create')
    return action.sources.length === 0
      ? action.stack === stack
      : action.sources.every((each) =>
          each.kind === 'volume' ? hasVolume(each.volume) : hasService(each.service),
        )
  if ('stack' in action) return action.stack === stack
  return getAffectedResources([action])?.every(({ id }) => hasService(id)) ?? false
}

/** Reads only the credentials that the backed-up services need. The store also holds those of other clusters. */
function readCredentials({ swarm, state }: SettingsRequest, stacks: Settings['stacks'], deps: SettingsDeps) {
  const apps = appsOf(
    swarm.services.flatMap(({ id }) => state.services.get(id) ?? []),
    state.nodes.values(),
  )
  const images = swarm.services.flatMap(({ spec }) => imageOf(spec) || [])
  const urls = [
    ...apps.map(({ source }) => source.url),
    ...stacks.flatMap(({ revisions }) => revisions.flatMap(({ revision }) => revision.git?.url ?? [])),
  ]
  const buildSecrets = createBuildSecretStore(deps.secrets, deps.connection.id)
  return {
    registries: [...new Set(images.map((image) => normalizeRegistry(parseImage(image).registry)))].flatMap(
      (server) => {
        const saved = deps.savedCredentials(server)
        if (saved === null) return []
        const { username = '', password, identitytoken = '' } = saved
        return { server, username, secret: password === undefined ? { identitytoken } : { password } }
      },
    ),
    gitServers: [...new Set(urls.flatMap((url) => gitServerOf(url) ?? []))].flatMap((server) => {
      const credentials = deps.secrets.get(owners.gitServer(server))
      return credentials === null ? [] : { server, credentials }
    }),
    buildSecrets: apps
      .map(({ name }) => ({ app: name, values: buildSecrets.get(name) }))
      .filter(({ values }) => Object.keys(values).length > 0),
  }
}
