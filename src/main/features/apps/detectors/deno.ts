// Detects Deno servers and static sites.
import { pinnedVersion } from '#shared/imageTags.ts'
import { z } from 'zod'
import { AppError } from '#shared/errors.ts'
import { tryParseJsonc } from '#core/platform/tryParseJson.ts'
import {
  lines,
  readPinnedVersion,
  findListenPort,
  runInstruction,
  cmdInstruction,
  parseError,
  type AppFolder,
  type Detect,
  type Detected,
} from './detectorHelpers.ts'
import { nginxStage } from './staticSite.ts'

/** This must be a full version, because Deno images have no tags such as `2` or `2.8`. */
const LATEST_VERSION = pinnedVersion('denoland/deno')

/** Expands a version such as `2.1` to `2.1.0`, because Deno images are tagged only with full versions. */
function fullVersion(version: string): string {
  if (!/^\d+(?:\.\d+)?$/.test(version)) return version
  if (LATEST_VERSION.startsWith(`${version}.`)) return LATEST_VERSION
  if (version.includes('.')) return `${version}.0`
  throw new AppError('input.invalid', `There is no Deno image for version ${version}.`, {
    field: 'version',
    hint: `Enter a full version number, such as ${LATEST_VERSION}.`,
  })
}

const task = z.union([
  z.string(),
  z.object({ command: z.string().default('') }).transform(({ command }) => command),
])
const config = z.object({
  tasks: z.record(z.string(), task).default({}),
  /** Deno also runs package.json scripts as tasks. */
  scripts: z.record(z.string(), z.string()).default({}),
  importMap: z.string().optional(),
})

const LUME = /"lume\//
const frameworks = [
  [/\$fresh\/|@fresh\/core/, 'Fresh'],
  [LUME, 'Lume'],
  [/@oak\/oak|\/x\/oak\b/, 'Oak'],
  [/\bhono\b/, 'Hono'],
] as const

const devServerCommands = /--watch|\bdev\b|\bvite\b|\blume\b|\btask build\b/
const entryFilePattern = /^(?:(?:src|api|server)\/)?(?:main|server|app|index|mod)\.[jt]sx?$/
const startsServer = /\bDeno\.(?:serve|listen)\b|\.listen\(|\bserve\(|\bstart\(manifest/

export const deno: Detect = async (folder, overrides) => {
  const { paths, read } = folder
  const file = ['deno.json', 'deno.jsonc'].find((name) => paths.has(name))
  const text = file === undefined ? '{}' : ((await read(file)) ?? '')
  const denoConfig = config.safeParse(tryParseJsonc(text.trim() || '{}')).data
  const packageText = (await read('package.json')) ?? ''
  const tasks = { ...config.safeParse(tryParseJsonc(packageText)).data?.scripts, ...denoConfig?.tasks }
  const entry = await findEntry(folder)
  // A Node.js project can also contain Deno files, for example to publish to JSR or to define edge functions.
  // An app with a Node.js lockfile therefore counts as a Deno app only if its start command runs Deno.
  const isDeno = [...paths].some((path) =>
    /^(?:package-lock\.json|pnpm-lock\.yaml|yarn\.lock|bun\.lockb?)$/.test(path),
  )
    ? /\bdeno (?:run|serve)\b/.test(tasks['start'] ?? '')
    : file !== undefined ||
      paths.has('deno.lock') ||
      (packageText === '' && /\bDeno\./.test(entry?.text ?? ''))
  if (!isDeno && overrides.type === undefined) return null
  if (denoConfig === undefined) throw parseError(file ?? 'deno.json')

  const importMap = denoConfig.importMap?.replace(/^\.\//, '') ?? ''
  const dependencyText = [text, packageText, await read(importMap), entry?.text].join('\n')
  const [pattern, title = 'Deno'] = frameworks.find(([test]) => test.test(dependencyText)) ?? []
  const isLume = pattern === LUME
  const version = fullVersion(
    overrides.version ??
      (await readPinnedVersion(folder, 'deno', '.dvmrc', '.deno-version')) ??
      LATEST_VERSION,
  )
  const build = overrides.build ?? (tasks['build'] === undefined ? '' : 'deno task build')
  // In a workspace, copy all files before `deno install`, because the command needs every member package.
  // Deno 1 gets no install step, because it downloads modules when they are imported.
  const needsAllFiles = /"(?:workspaces?|links|patch)"\s*:|"vendor"\s*:\s*true/.test(`${text}${packageText}`)
  const manifestFiles = [file ?? '', 'deno.lock', 'package.json', '.npmrc', importMap].filter((name) =>
    paths.has(name),
  )
  const shouldInstall = manifestFiles.length > 0 && !version.startsWith('1.')
  const installsBeforeCopy =
    shouldInstall && !needsAllFiles && manifestFiles.every((name) => /^[\w.-]+$/.test(name))
  const buildSteps = [
    'WORKDIR /app',
    installsBeforeCopy ? `COPY ${manifestFiles.join(' ')} ./` : 'COPY . .',
    shouldInstall && `RUN deno install${packageText === '' ? '' : ' --allow-scripts'}`,
    installsBeforeCopy && 'COPY . .',
    build !== '' && runInstruction(build),
  ]
  const source = file ?? (paths.has('deno.lock') ? 'deno.lock' : '')
  const server = isLume ? null : await findStartCommand(folder, tasks, entry)
  const pages = isLume ? '_site' : /\bvite build\b/.test(tasks['build'] ?? '') ? 'dist' : null
  const takes: Detected['takes'] = ['version', 'build', 'start']
  const common = { title, version, build, takes }
  if (server === null && !overrides.start) {
    if (pages === null) return null
    const port = overrides.port ?? 80
    return {
      ...common,
      port,
      start: '',
      dockerfile: lines(
        `FROM denoland/deno:${version} AS build`,
        ...buildSteps,
        ...nginxStage(`--from=build /app/${pages}`, port, isLume ? 'pages' : 'app'),
      ),
      because: `${source || 'package.json'} that builds static pages into ${pages}`,
    }
  }
  const start = overrides.start || (server?.start ?? '')
  const command = tasks[/^deno task (\S+)$/.exec(start)?.[1] ?? ''] ?? start
  const main = command
    .split(' ')
    .map((word) => word.replace(/^\.\//, ''))
    .find((word) => /^\w[\w./-]*\.[jt]sx?$/.test(word) && paths.has(word))
  const port =
    overrides.port ??
    findListenPort(command.replace(/--port[ =]/, 'port=')) ??
    findListenPort(await read(main ?? '')) ??
    8000
  return {
    ...common,
    port,
    start,
    dockerfile: lines(
      `FROM denoland/deno:${version}`,
      ...buildSteps,
      // Cache URL imports at build time, so that they are not downloaded on every start.
      main !== undefined && `RUN deno cache ${main}`,
      `ENV HOST=0.0.0.0 PORT=${port}`,
      `EXPOSE ${port}`,
      cmdInstruction(start),
    ),
    because: [source, server?.because].filter(Boolean).join(' with '),
  }
}

interface Entry {
  readonly path: string
  readonly text: string
}

const needsDenoServe = (text: string): boolean => /^export default\b/m.test(text) && !startsServer.test(text)

/** Finds the file that starts a server, preferring top-level files. */
async function findEntry({ paths, read }: AppFolder): Promise<Entry | undefined> {
  const files = [...paths]
    .filter((path) => entryFilePattern.test(path))
    .toSorted((a, b) => Number(a.includes('/')) - Number(b.includes('/')) || (a < b ? -1 : 1))
  const all = await Promise.all(files.map(async (path) => ({ path, text: (await read(path)) ?? '' })))
  return (
    all.find(({ text }) => startsServer.test(text)) ??
    all.find(
      ({ text }) =>
        needsDenoServe(text) && /\bfetch\s*[(:]|\bHono\b/.test(text) && !/from ['"]p?react/.test(text),
    )
  )
}

/** Returns null if the app does not appear to have a server. */
async function findStartCommand(
  folder: AppFolder,
  tasks: Readonly<Record<string, string>>,
  entry: Entry | undefined,
): Promise<{ readonly start: string; readonly because: string } | null> {
  const name = ['start:prod', 'prod', 'start', 'serve', 'preview'].find(
    (each) => tasks[each] && !devServerCommands.test(tasks[each]),
  )
  if (name !== undefined) {
    const command = tasks[name] ?? ''
    // If the start command is simple, run it directly instead of through `deno task`. The app then receives
    // the stop signal itself.
    const isDirect = /^deno (?:run|serve)(?: [\w./=:,-]+)+$/.test(command)
    return { start: isDirect ? command : `deno task ${name}`, because: `the task "${name}"` }
  }
  if (entry === undefined) return null
  const flags = /\bDeno\.openKv\b/.test(await readDenoSources(folder)) ? '-A --unstable-kv' : '-A'
  return {
    start: needsDenoServe(entry.text)
      ? `exec deno serve ${flags} --port $PORT ${entry.path}`
      : `deno run ${flags} ${entry.path}`,
    because: entry.path,
  }
}

/** Concatenates the source files in the top three folder levels. */
export async function readDenoSources({ paths, read }: AppFolder): Promise<string> {
  const files = [...paths].filter(
    (path) =>
      /^(?:[\w-]+\/){0,2}[\w.-]+\.[jt]sx?$/.test(path) && !/test|^(?:static|public|vendor)\//.test(path),
  )
  return (await Promise.all(files.slice(0, 300).map(read))).join('\n')
}
