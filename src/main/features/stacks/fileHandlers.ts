// Imports stack files from a folder or from Git, and adapts them for Swarm.
import type { Handlers } from '../../../shared/contract/index.ts'
import { loadStack } from '../../core/compose/loadStack.ts'
import { mayBeSecret } from '../../../shared/access/mayBeSecret.ts'
import type { StackSource } from '../../../shared/model/swarm/stack.ts'
import { readRepository } from './files/readRepository.ts'
import { readStackFolder, readComposeFiles } from './files/readStackFolder.ts'
import { withVisibleVariables } from './revisions/viewerSource.ts'
import { applyServiceEdit } from './fileSync/applyServiceEdit.ts'
import {
  NAMED_OVERRIDE_CHOICE,
  OVERRIDE_CHOICE,
  readProjectRecord,
} from '../../../shared/compose/projectRecord.ts'
import { getCapabilities } from '../../../shared/swarm/capabilities.ts'
import type { Clusters } from '../../core/state/clusters.ts'
import { withoutBuildNames } from './build/nameBuilds.ts'
import { mergeStackFiles } from './files/mergeStackFiles.ts'
import { readLatestCommands, translateProject } from './files/translateProject.ts'
import type { StackTools } from './stackTools.ts'

export type StackFileHandlers = Pick<Handlers['stacks'], 'adapt' | 'editService' | 'readFolder' | 'readGit'>

export function stackFileHandlers(clusters: Clusters, stacks: StackTools): StackFileHandlers {
  const { git } = stacks
  return {
    adapt: async (
      { connectionId, source, stack, choices, project, edited, isShellEnv },
      { caller, signal },
    ) => {
      const { info, nodes } = await clusters.get(connectionId).feed.synced(signal)
      await stacks.history.sync(connectionId, stack, signal, { ifChanged: true })
      const [last, ...earlier] = stacks.revisions.list(info?.swarmId ?? '', stack)
      const record = last && project === undefined ? readProjectRecord(last.document.source) : null
      const stored = last && record && { ...record.choices, ...readLatestCommands([last, ...earlier]) }
      const isUsersComputer = source.origin !== undefined || caller.via === 'desktop'
      const options = {
        stack,
        conversion: project,
        deployed: last?.document.source,
        earlier: earlier.map(({ document }) => document.source),
        env: redactEnv(withVisibleVariables(source, stacks, caller).env, source.env),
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
      const result = translateProject(source, { ...options, choices: { ...stored, ...named, ...choices } })
      if (isShellEnv) return { ...result, source: withUsedVariables(result.source) }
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

/** The variables are saved in the stack's history. */
function withUsedVariables(source: StackSource): StackSource {
  const { file } = loadStack(source)
  // Invalid files are not deployed, and their errors need the variables.
  if (!file) return source
  const dotEnv = source.files.find(({ path }) => path === '.env')?.text ?? ''
  const inDotEnv = new Set([...dotEnv.matchAll(/\$\{?(\w+)/g)].map(([, name]) => name))
  const used = Object.entries(source.env).filter(
    ([name]) => file.read.variables.has(name) || inDotEnv.has(name),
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
