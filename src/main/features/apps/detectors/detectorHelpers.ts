// Types and Dockerfile helpers shared by the language detectors.
import { AppError } from '#shared/errors.ts'
import type { AppPlan, AppOverrides } from '#shared/model/apps/app.ts'
import { compareVersions } from '#shared/util/compareVersions.ts'

export interface AppFolder {
  /** Relative paths of all files, separated by `/`. */
  readonly paths: ReadonlySet<string>
  /** Returns null if the file does not exist. */
  readonly read: (path: string) => Promise<string | null>
  /** The monorepo that contains this folder, if any. Its root is then used as the build context. */
  readonly workspace?: Workspace
}

/** A monorepo whose packages are installed together. */
export interface Workspace extends AppFolder {
  /** The app's folder within the workspace, with a trailing `/`. */
  readonly appFolder: string
}

/** `prefix` is the path of the subfolder and must end with `/`. */
export const subfolderOf = ({ paths, read }: AppFolder, prefix: string): AppFolder => ({
  paths: new Set(
    [...paths].filter((path) => path.startsWith(prefix)).map((path) => path.slice(prefix.length)),
  ),
  read: (path) => read(`${prefix}${path}`),
})

export const envExampleFiles = ['.env.example', '.env.sample', '.env.template', '.env.dist', 'env.example']

export interface Detected extends Omit<AppPlan, 'type' | 'variables' | 'data'> {
  /** Variables that the app needs in order to start. */
  readonly needs?: readonly string[]
}

/** Returns null if the folder contains no app of this type. */
export type Detect = (folder: AppFolder, overrides: AppOverrides) => Promise<Detected | null>

export const parseError = (path: string, line?: number): AppError =>
  new AppError(
    'input.invalid',
    `${path} cannot be read${line === undefined ? '' : `: line ${line} has a syntax error`}.`,
    {
      field: 'type',
      hint: 'Fix the file in the repository, or add a Dockerfile.',
    },
  )

export const outsideFolderError = (path: string): AppError =>
  new AppError('input.invalid', `${path} needs files outside this folder.`, {
    field: 'type',
    hint: 'Enter the root folder of the workspace or solution instead. Then edit the build command so that it builds this app.',
  })

/** Reads a language version from a file such as `.ruby-version`, or from the asdf or mise configuration. */
export async function readPinnedVersion(
  { read }: AppFolder,
  tool: string,
  ...files: readonly string[]
): Promise<string | undefined> {
  const release = String.raw`(\d+\.\d+(?:\.\d+)?)`
  for (const file of [...files, '.tool-versions', 'mise.toml', '.mise.toml']) {
    const prefixPattern = files.includes(file) ? `(?:${tool}-|v)?` : String.raw`${tool}[ \t="']+`
    const found = new RegExp(String.raw`^\s*${prefixPattern}${release}`, 'm').exec(
      (await read(file)) ?? '',
    )?.[1]
    if (found !== undefined) return found
  }
  return undefined
}

/** Asset folders that compiled programs often read at runtime. They are copied next to the binary. */
const runtimeFolders =
  /^(templates?|views|static|public|assets|web|www|migrations|locales?|conf|configs?|configuration)\//

export const copyRuntimeFolders = ({ paths }: AppFolder): string[] =>
  [...new Set([...paths].flatMap((path) => runtimeFolders.exec(path)?.[1] ?? []))].map(
    (name) => `COPY ${name} ./${name}`,
  )

/** Joins Dockerfile lines, skipping false and empty ones. */
export const lines = (...all: ReadonlyArray<string | false>): string =>
  `${all.filter((line) => line !== false && line !== '').join('\n')}\n`

/**
 * Builds a RUN instruction for a shell command. If Docker could mistake part of the command for Dockerfile
 * syntax (a flag, a heredoc or a line continuation), the exec form is used.
 * @param caches the folders to mount as caches. They persist between builds and are not part of the image.
 */
export function runInstruction(command: string, ...caches: readonly string[]): string {
  const mounts = caches.map((target) => `--mount=type=cache,target=${target} `).join('')
  const isPlain = /^[\w./(]/.test(command) && !/<<|\\$/.test(command)
  return `RUN ${mounts}${isPlain ? command : execForm(['sh', '-c', command])}`
}

/** Uses the exec form so that the app receives the stop signal directly. */
export const cmdInstruction = (command: string): string =>
  `CMD ${execForm(/^[\w@%+:,./-]+(?: +[\w@%+:,./=-]+)*$/.test(command) ? command.split(/ +/) : ['sh', '-c', command])}`

const execForm = (args: readonly string[]): string =>
  `[${args.map((word) => JSON.stringify(word)).join(', ')}]`

export const aptInstall = (packages: readonly string[]): string =>
  (packages.length > 0 &&
    `RUN apt-get update && apt-get install -y --no-install-recommends ${[...new Set(packages)].join(' ')} && rm -rf /var/lib/apt/lists/*`) ||
  ''

/**
 * Finds the first version that satisfies a range such as `>=3.9,<3.13`, `^8.2 || ^8.3`, `20.x` or `3.12.4`.
 * If no known version matches, returns the version written in the range.
 * @param knownVersions the known versions, in order of preference. An empty range selects the first version.
 */
export function findNewestVersion(
  range: string | null | undefined,
  knownVersions: readonly [string, ...string[]],
): string {
  const depth = knownVersions[0].split('.').length
  const alternatives = (range ?? '').split('|').filter((part) => /\d/.test(part))
  if (alternatives.length === 0) return knownVersions[0]
  const satisfiesRange = (version: string): boolean =>
    alternatives.some((part) =>
      [...part.matchAll(/([<>=^~!]*)\s*v?(\d+(?:\.\d+)*)/g)].every(([, sign = '', bound = '']) => {
        const order = compareVersions(version, bound, Math.min(depth, bound.split('.').length))
        if (sign.startsWith('!')) return order !== 0
        if (sign.startsWith('>')) return order >= 0
        // `<3.13` and `<3.13.0` exclude 3.13, but `<3.13.5` does not.
        if (sign === '<')
          return order < 0 || (order === 0 && /[1-9]/.test(bound.split('.').slice(depth).join('')))
        if (sign === '<=') return order <= 0
        const allowsSameMajor = sign === '^' || (sign.startsWith('~') && bound.split('.').length <= depth)
        return allowsSameMajor ? order >= 0 && compareVersions(version, bound, 1) === 0 : order === 0
      }),
    )
  return (
    knownVersions.find(satisfiesRange) ??
    /\d+(?:\.\d+)*/
      .exec(alternatives.at(-1) ?? '')?.[0]
      .split('.')
      .slice(0, depth)
      .join('.') ??
    knownVersions[0]
  )
}

/** Finds a hard-coded listen port in source code. */
export function findListenPort(text: string | null): number | undefined {
  const found =
    /(?:\blisten\(\s*|\bListenAndServe\(\s*"[^":]*:|\.(?:Run|Listen|Start)\(\s*"[^":]*:|\bport\s*=\s*|\b(?:serve|listen)\(\s*\{[^}]*?\bport:\s*)(\d{2,5})\b/.exec(
      text ?? '',
    )?.[1]
  return Number(found) > 0 && Number(found) <= 65_535 ? Number(found) : undefined
}
