// Imports stack files from a folder or from Git, and adapts them for Swarm.
import type { Handlers } from '#shared/contract/index.ts'
import { loadStack } from '#core/compose/loadStack.ts'
import { mayBeSecret } from '#shared/access/mayBeSecret.ts'
import type { ComposeProblem, StackRevision, StackSource } from '#shared/model/swarm/stack.ts'
import { readRepository } from './files/readRepository.ts'
import { readStackFolder, readComposeFiles } from './files/readStackFolder.ts'
import { readRevisions } from './revisions/describeRevisions.ts'
import { translateWithKeptEnv } from './plan/keptEnv.ts'
import type { StoredRevision } from './revisions/revisionTable.ts'
import { withVisibleVariables } from './revisions/viewerSource.ts'
import { applyServiceEdit } from './fileSync/applyServiceEdit.ts'
import {
  ENV_FILES_CHOICE,
  KEEP_ENV_CHOICE,
  keepsEnv,
  NAMED_OVERRIDE_CHOICE,
  OVERRIDE_CHOICE,
  readProjectRecord,
} from '#shared/compose/projectRecord.ts'
import { getCapabilities } from '#shared/swarm/capabilities.ts'
import type { Clusters } from '#core/state/clusters.ts'
import { withoutBuildNames } from './files/builtImages.ts'
import { mergeStackFiles } from './files/mergeStackFiles.ts'
import { readLatestCommands, translateProject } from './files/translateProject.ts'
import type { StackTools } from './plan/stackTools.ts'

export type StackFileHandlers = Pick<Handlers['stacks'], 'adapt' | 'editService' | 'readFolder' | 'readGit'>

export function stackFileHandlers(clusters: Clusters, stacks: StackTools): StackFileHandlers {
  const { git } = stacks
  return {
    adapt: async (
      { connectionId, source, stack, choices, project, edited, isShellEnv },
      { caller, signal },
    ) => {
      const { feed } = clusters.get(connectionId)
      const { info, nodes } = await feed.synced(signal)
      // `up` has just read the history.
      if (!feed.isOneShot) await stacks.history.sync(connectionId, stack, signal, { ifChanged: true })
      const history = stacks.revisions.listAll(info?.swarmId ?? '', stack)
      const [last, ...earlier] = history.filter(({ revision }) => !revision.filesUnavailable)
      const record = last && project === undefined ? readProjectRecord(last.document.source) : null
      const stored = last && record && { ...record.choices, ...readLatestCommands([last, ...earlier]) }
      const isUsersComputer = source.origin !== undefined || caller.via === 'desktop'
      const options = {
        stack,
        conversion: project,
        deployed: last?.document.source,
        earlier: earlier.map(({ document }) => document.source),
        shares: stacks.shares.list(),
        isLocal: getCapabilities(clusters.connection(connectionId), [...nodes.values()], isUsersComputer)
          .isLocal,
      }
      // A profile or an override file that is named now replaces the stored choice to exclude it.
      const named = Object.fromEntries(
        Object.keys(stored ?? {})
          .filter(
            (id) =>
              source.profiles.some((each) => id === `profiles.${each}`) ||
              (id === OVERRIDE_CHOICE && choices[NAMED_OVERRIDE_CHOICE]?.on),
          )
          .map((id) => [id, { way: 'in' }]),
      )
      const canKeepEnv = source.git === undefined && project === undefined
      // A rollback does not show that this folder has the env files.
      const lastDeploy = history.find(({ document }) => document.restores === undefined)?.document.source
      const isOn =
        canKeepEnv && (choices[KEEP_ENV_CHOICE]?.on ?? (lastDeploy !== undefined && keepsEnv(lastDeploy)))
      const live = isOn
        ? findLive(history, await readRevisions(clusters, connectionId, history, signal))
        : undefined
      const envFiles = live && readProjectRecord(live.document.source)?.choices[ENV_FILES_CHOICE]
      const all = {
        ...stored,
        ...named,
        ...choices,
        ...(live && { [ENV_FILES_CHOICE]: envFiles ?? {} }),
        [KEEP_ENV_CHOICE]: isOn ? { on: true } : {},
      }
      const readEnv = (each: StackSource) => {
        const { env } = withVisibleVariables(each, stacks, caller)
        // The command line runs in this process, so its values reach no page.
        return isShellEnv && caller.access === undefined ? env : redactEnv(env, each.env)
      }
      const translate = (each: StackSource, problems: readonly ComposeProblem[] = []) =>
        translateProject(each, { ...options, env: readEnv(each), choices: all, problems })
      const context = { stack, stores: stacks, caller, readEnv, translate, isStrict: isShellEnv === true }
      const adapted = isOn
        ? translateWithKeptEnv(source, live, context)
        : { ...translate(source), missing: [] }
      const { missing, variables: _, ...translated } = adapted
      const isOffered = isOn || (canKeepEnv && last !== undefined && record !== null && hasVariables(last))
      const result = { ...translated, ...(isOffered && { keptEnv: { isOn, missing } }) }
      if (isShellEnv) return { ...result, source: withUsedVariables(result.source, readEnv(result.source)) }
      if (edited === undefined) return result

      const { source: merged } = await mergeStackFiles(
        (path) => edited.base.files.find((file) => file.path === path),
        // The new choices may change what is built.
        withoutBuildNames(edited.source),
        result.source,
        { choices: 'theirs', variables: {}, git, signal },
      )
      return { ...result, source: { ...result.source, files: merged.files } }
    },
    editService: async ({ source, stack, service, edit }) => applyServiceEdit(source, stack, service, edit),
    readFolder: ({ path, compose }, { signal }) =>
      compose === undefined ? readStackFolder(path, signal) : readComposeFiles(path, compose, signal),
    readGit: async (location, { signal }) => (await readRepository(location, git, signal)).source,
  }
}

const hasVariables = ({ document: { variables, source } }: StoredRevision): boolean =>
  variables.length > 0 || source.files.some(({ path, text }) => path === '.env' || text.includes('env_file'))

/** After a failed deploy, the last successful one has the values to keep. A failed first deploy may have set passwords. */
function findLive(history: readonly StoredRevision[], revisions: readonly StackRevision[]) {
  const found =
    revisions.find(({ live }) => live === 'all') ??
    revisions.find(({ outcome }) => outcome === 'converged') ??
    revisions[0]
  return history.find(({ revision }) => revision.id === found?.id)
}

/** The variables are saved in the stack's history. */
function withUsedVariables(source: StackSource, env: StackSource['env']): StackSource {
  const { file } = loadStack({ ...source, env })
  // Invalid files are not deployed, and their errors need the variables.
  if (!file) return source
  const dotEnv = source.files.find(({ path }) => path === '.env')?.text ?? ''
  const inDotEnv = new Set([...dotEnv.matchAll(/\$\{?(\w+)/g)].map(([, name]) => name))
  const { expanded = [] } = readProjectRecord(source) ?? {}
  const used = Object.entries(source.env).filter(
    ([name, value]) =>
      file.read.variables.has(name) ||
      inDotEnv.has(name) ||
      (expanded.includes(name) && !mayBeSecret(name, value)),
  )
  return { ...source, env: Object.fromEntries(used) }
}

/**
 * Hides possible secrets from the renderer by replacing each such value with `${NAME}`. Values that the
 * renderer sent are left unchanged, because it already knows them.
 */
const redactEnv = (all: StackSource['env'], sent: StackSource['env']): StackSource['env'] =>
  Object.fromEntries(
    Object.entries(all).map(([name, value]) => [
      name,
      Object.hasOwn(sent, name) || !mayBeSecret(name, value) ? value : `\${${name}}`,
    ]),
  )
