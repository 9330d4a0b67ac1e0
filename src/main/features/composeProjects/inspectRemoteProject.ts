// Inspects a project on its host before an update: which files were already uploaded, and which variables are
// set.
import { dirname, join } from 'node:path/posix'
import { shellQuote } from '#shared/text/shellQuote.ts'
import { projectFolderLine } from './composeScript.ts'
import type { ComposeCli } from './findCompose.ts'
import type { ProjectBundle } from './projectBundle.ts'

export interface RemoteProjectState {
  /** Files from an earlier upload that the project still needs, although they are not part of this upload. */
  readonly kept: readonly string[]
  /** Files from an earlier upload that the update will remove if they are unchanged on the host. */
  readonly removed: readonly string[]
  /** Variables that are not set anywhere. Compose substitutes an empty string. */
  readonly unset: readonly string[]
}

/** Reads only the names of files and variables. No variable value leaves the host. */
export async function inspectRemoteProject(
  { shell, asRoot, preamble }: Pick<ComposeCli, 'shell' | 'asRoot' | 'preamble'>,
  name: string,
  project: ProjectBundle,
  signal: AbortSignal,
): Promise<RemoteProjectState> {
  const paths = new Set(project.entries.map(({ path }) => path))
  // Look for the unset variables in the host's .env files, skipping any file that the upload will replace.
  const dotEnvs = [...new Set(['.env', join(dirname(project.compose[0] ?? ''), '.env')])]
  const remoteEnvFiles = dotEnvs.filter((path) => !paths.has(path)).map((path) => `"$d"/${shellQuote(path)}`)
  const script = [
    preamble,
    projectFolderLine(name),
    `for v in ${project.unset.map(shellQuote).join(' ')}; do`,
    '  if printenv "$v" >/dev/null ||',
    `    grep -Eqs "^[[:space:]]*(export[[:space:]]+)?$v[[:space:]]*[=:]" /dev/null ${remoteEnvFiles.join(' ')}`,
    '  then echo "set $v"; fi',
    'done',
    '[ ! -f "$d/.swarmdeck.files" ] || awk \'',
    '  NR == FNR { now[$0]; next }',
    '  { path = substr($0, index($0, " ./") + 1) }',
    '  /^[0-9]/ && !(path in now) { now[path]; print "was " path }',
    '\' - "$d/.swarmdeck.files" | LC_ALL=C sort | head -n 2000',
  ].join('\n')
  const input = [...paths].map((path) => `./${path}\n`).join('')
  const lines = (await shell.runOrThrow(script, { signal, asRoot, input })).split('\n')
  const previous = lines.filter((line) => line.startsWith('was ./')).map((line) => line.slice(6))
  const isNeeded = (path: string): boolean =>
    project.keptPaths.some((each) => each === '.' || `${path}/`.startsWith(`${each}/`))
  return {
    kept: previous.filter(isNeeded),
    removed: previous.filter((path) => !isNeeded(path)),
    unset: project.unset.filter((each) => !lines.includes(`set ${each}`)),
  }
}
