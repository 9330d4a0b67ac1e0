// Reads a project's Compose files from its node, together with the files that they reference.
import { posix } from 'node:path'
import { AppError } from '#shared/errors.ts'
import type { StackFile, StackSource } from '#shared/model/swarm/stack.ts'
import { shellQuote } from '#shared/text/shellQuote.ts'
import type { Host } from '#core/hosts/host.ts'
import { runAsRootIfPossible } from '#core/hosts/runAsRootIfPossible.ts'
import { readReferencedFiles, stackFileOf } from '../../stacks/index.ts'
import type { InspectedProject } from './inspectProject.ts'

/** In base64, a file of this size fits a script's output. */
const MAX_FILE_BYTES = 700 * 1024
const MAX_FILES = 100

/** A Compose file that cannot be read is empty. `unread` lists it, and any file that is too large. */
export async function readProjectFiles(
  host: Host,
  { folder, files: paths, envFiles }: Pick<InspectedProject, 'folder' | 'files' | 'envFiles'>,
  signal: AbortSignal,
): Promise<{ source: StackSource; unread: string[] }> {
  const files = new Map<string, StackFile>()
  const unread = new Map<string, string>()
  const read = async (path: string) => {
    const bytes = await readFile(host, posix.resolve('/', folder, path), signal)
    if (bytes === null || bytes.length <= MAX_FILE_BYTES) return bytes
    unread.set(path, `${path} (over the limit of ${MAX_FILE_BYTES / 1024} KiB)`)
    return null
  }
  for (const path of paths.length > 0 ? paths : ['compose.yaml']) {
    const bytes = await read(path)
    if (bytes === null && !unread.has(path)) unread.set(path, path)
    // Relative paths in all of these files start at the project's folder.
    const name = posix.basename(path)
    const key = files.has(name) ? `${files.size}-${name}` : name
    files.set(key, stackFileOf(key, bytes ?? Buffer.of()))
  }
  const compose = [...files.keys()]
  if (envFiles.length > 0) {
    const parts = await Promise.all(envFiles.map(read))
    files.set('.env', stackFileOf('.env', Buffer.from(parts.join('\n'))))
  }
  await readReferencedFiles(compose, {
    get: (path) => files.get(path),
    readOptional: async (path, role) => {
      // Mounted files stay on the node, and the stack keeps the running images.
      const bytes =
        role === 'mount' || role === 'build' || files.has(path) || files.size >= MAX_FILES
          ? null
          : await read(path)
      if (bytes !== null) files.set(path, stackFileOf(path, bytes))
    },
  })
  return {
    source: { files: [...files.values()], compose, env: {}, profiles: [] },
    unread: [...unread.values()],
  }
}

async function readFile(host: Host, path: string, signal: AbortSignal): Promise<Buffer | null> {
  const MISSING = 3
  const script = `f=${shellQuote(path)}
[ -e "$f" ] || [ ! -x "\${f%/*}/" ] || exit ${MISSING}
[ -f "$f" ] && [ -r "$f" ] && head -c ${MAX_FILE_BYTES + 1} "$f" | base64`
  try {
    const own = await (await host.shell(signal)).run(script, { signal })
    const result =
      own.code === 0 || own.code === MISSING ? own : await runAsRootIfPossible(host, script, signal)
    return result?.code === 0 ? Buffer.from(result.stdout, 'base64') : null
  } catch (error) {
    if (error instanceof AppError && error.code === 'host.noShell') return null
    throw error
  }
}
