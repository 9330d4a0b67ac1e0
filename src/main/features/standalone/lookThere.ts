// Before an update, checks the host for previously sent files and for variables that are set there.
import { dirname, join } from 'node:path/posix'
import { shellQuote } from '../../../shared/text/shellQuote.ts'
import { folderLine } from './composeScript.ts'
import type { FoundCompose } from './findCompose.ts'
import type { Project } from './project.ts'

export interface Met {
  /** Previously sent files that the project still needs. */
  readonly stay: readonly string[]
  /** Previously sent files that will be removed, unless they were changed on the host. */
  readonly go: readonly string[]
  /** Variables that are not set anywhere. Compose substitutes an empty string. */
  readonly unset: readonly string[]
}

/** Reads only names. No variable value leaves the host. */
export async function lookThere(
  { shell, asRoot, preface }: Pick<FoundCompose, 'shell' | 'asRoot' | 'preface'>,
  name: string,
  project: Project,
  signal: AbortSignal,
): Promise<Met> {
  const paths = new Set(project.entries.map(({ path }) => path))
  // An uploaded .env replaces the one on the host.
  const dotEnvs = [...new Set(['.env', join(dirname(project.compose[0] ?? ''), '.env')])]
  const staying = dotEnvs.filter((path) => !paths.has(path)).map((path) => `"$d"/${shellQuote(path)}`)
  const script = [
    preface,
    folderLine(name),
    `for v in ${project.unset.map(shellQuote).join(' ')}; do`,
    '  if printenv "$v" >/dev/null ||',
    `    grep -Eqs "^[[:space:]]*(export[[:space:]]+)?$v[[:space:]]*[=:]" /dev/null ${staying.join(' ')}`,
    '  then echo "set $v"; fi',
    'done',
    '[ ! -f "$d/.swarmdeck.files" ] || awk \'',
    '  NR == FNR { now[$0]; next }',
    '  { path = substr($0, index($0, " ./") + 1) }',
    '  /^[0-9]/ && !(path in now) { now[path]; print "was " path }',
    '\' - "$d/.swarmdeck.files" | LC_ALL=C sort | head -n 2000',
  ].join('\n')
  const input = [...paths].map((path) => `./${path}\n`).join('')
  const lines = (await shell.must(script, { signal, asRoot, input })).split('\n')
  const before = lines.filter((line) => line.startsWith('was ./')).map((line) => line.slice(6))
  const isNeeded = (path: string): boolean =>
    project.stays.some((each) => each === '.' || `${path}/`.startsWith(`${each}/`))
  return {
    stay: before.filter(isNeeded),
    go: before.filter((path) => !isNeeded(path)),
    unset: project.unset.filter((each) => !lines.includes(`set ${each}`)),
  }
}
