// Reads a build context and stores it until a build action uses it.
import { expandPath } from '#core/platform/paths.ts'
import {
  contextFromFiles,
  contextFromFolder,
  loadIntoMemory,
  withFile,
  type BuildContext,
} from './buildContext.ts'
import type { ExpiringStore } from './expiringStore.ts'
import type { Handlers } from '#shared/contract/index.ts'
import type { BuildOrigin } from '#shared/contract/builds.ts'
import { assertNever } from '#shared/errors.ts'
import { withClone } from '#core/git/cloneRepository.ts'
import type { GitDeps } from '#core/git/runGit.ts'

export interface BuildHandlerDeps {
  readonly contexts: ExpiringStore<BuildContext>
  readonly git: GitDeps
}

export function buildsHandlers({ contexts, git }: BuildHandlerDeps): Handlers['builds'] {
  const read = async (
    origin: BuildOrigin,
    dockerfile: string,
    signal: AbortSignal,
  ): Promise<BuildContext> => {
    switch (origin.kind) {
      case 'files':
        return contextFromFiles(origin.files)
      case 'folder':
        return contextFromFolder(expandPath(origin.path), signal, { dockerfile })
      case 'git':
        return withClone(
          { ...origin, withSubmodulesAndLfs: true },
          git,
          signal,
          async (path, _root, _git, index) => {
            const context = await contextFromFolder(path, signal, { dockerfile, index })
            return loadIntoMemory(withoutFolder('.git', context))
          },
        )
      default:
        return assertNever(origin)
    }
  }
  return {
    hold: async ({ origin, dockerfile, dockerfilePath = 'Dockerfile' }, { signal }) => {
      const found = await read(origin, dockerfilePath, signal)
      const context = dockerfile === undefined ? found : withFile(found, dockerfile)
      const { files, bytes, ignored, dockerfiles } = context
      return { id: contexts.add(context), files, bytes, ignored, dockerfiles: [...dockerfiles] }
    },
    forget: async ({ id }) => contexts.forget(id),
  }
}

function withoutFolder(folder: string, context: BuildContext): BuildContext {
  const entries = context.entries.filter(({ path }) => path !== folder && !path.startsWith(`${folder}/`))
  const sizes = entries.map(({ content }) => (content.kind === 'file' ? content.size : 0))
  return {
    ...context,
    entries,
    files: entries.filter(({ content }) => content.kind === 'file').length,
    bytes: sizes.reduce((sum, size) => sum + size, 0),
  }
}
