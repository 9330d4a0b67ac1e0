// Imports stack files from a folder or from Git, and adapts them for Swarm.
import type { Handlers } from '../../../shared/contract/index.ts'
import { mayBeSecret } from '../../../shared/access/mayBeSecret.ts'
import type { StackSource } from '../../../shared/model/swarm/stack.ts'
import { adaptStack } from '../../core/compose/adaptToSwarm/adaptStack.ts'
import type { GitDeps } from '../../core/git/runGit.ts'
import { readRepository } from './files/readRepository.ts'
import { readStackFolder } from './files/readStackFolder.ts'
import type { RevisionStores } from './revisions/inheritedVariables.ts'
import { withVisibleVariables } from './revisions/viewerSource.ts'
import type { ShareProfiles } from '../storage/index.ts'
import { applyServiceEdit } from './fileSync/applyServiceEdit.ts'

export type StackFileHandlers = Pick<Handlers['stacks'], 'adapt' | 'editService' | 'readFolder' | 'readGit'>

export function stackFileHandlers(
  git: GitDeps,
  stacks: RevisionStores,
  shares: Pick<ShareProfiles, 'list'>,
): StackFileHandlers {
  return {
    adapt: async ({ source, stack, choices, project }, { caller }) => {
      const env = redactEnv(withVisibleVariables(source, stacks, caller).env, source.env)
      return adaptStack(source, stack, choices, env, shares.list(), { project })
    },
    editService: async ({ source, stack, service, edit }) => applyServiceEdit(source, stack, service, edit),
    readFolder: ({ path }, { signal }) => readStackFolder(path, signal),
    readGit: async (location, { signal }) => (await readRepository(location, git, signal)).source,
  }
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
