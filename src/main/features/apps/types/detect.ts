// What the types of apps share: what they see of a folder, and the lines of their Dockerfiles.
import { AppError } from '../../../../shared/errors.ts'
import type { AppPlan, AppWishes } from '../../../../shared/model/app.ts'

export interface AppFolder {
  /** All files, relative, with `/` between their parts. */
  readonly paths: ReadonlySet<string>
  /** Null where there is no such file. */
  readonly read: (path: string) => Promise<string | null>
  /** What is built from then; left out: the folder itself. */
  readonly workspace?: Workspace
}

/** Folders of a repository that install their packages together. */
export interface Workspace extends AppFolder {
  /** Where the app lies in it, with `/` at its end. */
  readonly place: string
}

/** @param place with `/` at its end */
export const within = ({ paths, read }: AppFolder, place: string): AppFolder => ({
  paths: new Set([...paths].filter((path) => path.startsWith(place)).map((path) => path.slice(place.length))),
  read: (path) => read(`${place}${path}`),
})

/** Files that name an app's variables for those who set it up. */
export const exampleNames = ['.env.example', '.env.sample', '.env.template', '.env.dist', 'env.example']

export interface Detected extends Omit<AppPlan, 'type' | 'variables' | 'data'> {
  /** Variables without which it does not start. */
  readonly needs?: readonly string[]
}

/** Null where the folder holds no app of this type. */
export type Detect = (folder: AppFolder, wishes: AppWishes) => Promise<Detected | null>

export const unreadable = (path: string, line?: number): AppError =>
  new AppError(
    'input.invalid',
    `${path} cannot be read${line === undefined ? '' : `: line ${line} has a mistake`}.`,
    {
      field: 'type',
      hint: 'Correct the file in the repository, or add a Dockerfile.',
    },
  )

export const needsRoot = (path: string): AppError =>
  new AppError('input.invalid', `${path} needs files outside this folder.`, {
    field: 'type',
    hint: 'Name the folder of the whole workspace or solution. The build command then says which app is built.',
  })

/** The release that version managers take: from a file of the language's own, else from that of asdf or mise. */
export async function pinnedIn(
  { read }: AppFolder,
  tool: string,
  ...files: readonly string[]
): Promise<string | undefined> {
  const release = String.raw`(\d+\.\d+(?:\.\d+)?)`
  for (const file of [...files, '.tool-versions', 'mise.toml', '.mise.toml']) {
    const before = files.includes(file) ? `(?:${tool}-|v)?` : String.raw`${tool}[ \t="']+`
    const found = new RegExp(String.raw`^\s*${before}${release}`, 'm').exec((await read(file)) ?? '')?.[1]
    if (found !== undefined) return found
  }
  return undefined
}

/** Folders that compiled programs read while they run; what is embedded does no harm there. */
const atRunTime =
  /^(templates?|views|static|public|assets|web|www|migrations|locales?|conf|configs?|configuration)\//

/** COPY for each of those. */
export const besideProgram = ({ paths }: AppFolder): string[] =>
  [...new Set([...paths].flatMap((path) => atRunTime.exec(path)?.[1] ?? []))].map(
    (name) => `COPY ${name} ./${name}`,
  )

/** The lines of a Dockerfile; those that are false or empty are left out. */
export const lines = (...all: ReadonlyArray<string | false>): string =>
  `${all.filter((line) => line !== false && line !== '').join('\n')}\n`

/**
 * RUN with a command of the user or the repository. What Docker would read as its own syntax (flags, a heredoc, a line that goes on)
 * stays the shell's.
 * @param caches folders that stay on the node from build to build and are not part of the image
 */
export function run(command: string, ...caches: readonly string[]): string {
  const mounts = caches.map((target) => `--mount=type=cache,target=${target} `).join('')
  const isPlain = /^[\w./(]/.test(command) && !/<<|\\$/.test(command)
  return `RUN ${mounts}${isPlain ? command : execForm(['sh', '-c', command])}`
}

/** CMD in its exec form, so that the app itself gets the signal to stop. */
export const startWith = (command: string): string =>
  `CMD ${execForm(/^[\w@%+:,./-]+(?: +[\w@%+:,./=-]+)*$/.test(command) ? command.split(/ +/) : ['sh', '-c', command])}`

const execForm = (words: readonly string[]): string =>
  `[${words.map((word) => JSON.stringify(word)).join(', ')}]`

/** Debian packages that an image lacks. */
export const install = (packages: readonly string[]): string =>
  (packages.length > 0 &&
    `RUN apt-get update && apt-get install -y --no-install-recommends ${[...new Set(packages)].join(' ')} && rm -rf /var/lib/apt/lists/*`) ||
  ''

/**
 * The newest version that a range allows, as `>=3.9,<3.13`, `^8.2 || ^8.3`, `20.x` or `3.12.4`.
 * @param known newest first; the first is taken where the range says nothing
 * @returns what the range names itself where none that is known fits
 */
export function newestIn(range: string | null | undefined, known: readonly [string, ...string[]]): string {
  const depth = known[0].split('.').length
  const alternatives = (range ?? '').split('|').filter((part) => /\d/.test(part))
  if (alternatives.length === 0) return known[0]
  const fits = (version: string): boolean =>
    alternatives.some((part) =>
      [...part.matchAll(/([<>=^~!]*)\s*v?(\d+(?:\.\d+)*)/g)].every(([, sign = '', bound = '']) => {
        const order = compare(version, bound, depth)
        if (sign.startsWith('!')) return order !== 0
        if (sign.startsWith('>')) return order >= 0
        // `<3.13` and `<3.13.0` leave out 3.13; `<3.13.5` does not.
        if (sign === '<')
          return order < 0 || (order === 0 && /[1-9]/.test(bound.split('.').slice(depth).join('')))
        if (sign === '<=') return order <= 0
        const isWide = sign === '^' || (sign.startsWith('~') && bound.split('.').length <= depth)
        return isWide ? order >= 0 && compare(version, bound, 1) === 0 : order === 0
      }),
    )
  return (
    known.find(fits) ??
    /\d+(?:\.\d+)*/
      .exec(alternatives.at(-1) ?? '')?.[0]
      .split('.')
      .slice(0, depth)
      .join('.') ??
    known[0]
  )
}

/** By their first `depth` numbers, as far as both have them. */
function compare(one: string, other: string, depth: number): number {
  const others = other.split('.').slice(0, depth)
  const difference = one.split('.').map((part, index) => Number(part) - Number(others[index] ?? part))
  return difference.find((each) => each !== 0) ?? 0
}

/** The port that a source text listens on by itself, where it says so. */
export function portIn(text: string | null): number | undefined {
  const found =
    /(?:\blisten\(\s*|\bListenAndServe\(\s*"[^":]*:|\.(?:Run|Listen|Start)\(\s*"[^":]*:|\bport\s*=\s*|\b(?:serve|listen)\(\s*\{[^}]*?\bport:\s*)(\d{2,5})\b/.exec(
      text ?? '',
    )?.[1]
  return Number(found) > 0 && Number(found) <= 65_535 ? Number(found) : undefined
}
