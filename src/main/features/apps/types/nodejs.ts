// Node.js apps: with a server of their own, or a build that results in static pages.
import { jsonOf } from '../../../core/platform/jsonOf.ts'
import {
  install,
  lines,
  newestIn,
  portIn,
  run,
  startWith,
  within,
  type AppFolder,
  type Detect,
  type Workspace,
} from './detect.ts'
import { served } from './staticSite.ts'

interface Manifest {
  readonly name?: string
  readonly main?: string
  readonly packageManager?: string
  readonly engines?: { readonly node?: string }
  readonly scripts?: Readonly<Record<string, string>>
  readonly workspaces?: unknown
  readonly pnpm?: unknown
  readonly dependencies?: Readonly<Record<string, string>>
  readonly devDependencies?: Readonly<Record<string, string>>
}

const isManifest = (value: unknown): value is Manifest =>
  typeof value === 'object' && value !== null && !Array.isArray(value)

const manifestIn = (text: string | null): Manifest => {
  const parsed = jsonOf(text ?? '')
  return isManifest(parsed) ? parsed : {}
}

/** With long-term support, newest first. */
const releases = ['26', '24', '22', '20', '18'] as const

interface Framework {
  /** The package that tells it. */
  readonly name: string
  readonly title: string
  /** Its server, where no script starts one. */
  readonly start?: string
  /** Where its build puts static pages. */
  readonly pages?: string
}

/** The first that is installed counts: frameworks bring bundlers and servers along. */
const frameworks: readonly Framework[] = [
  { name: 'next', title: 'Next.js', start: 'npx next start' },
  { name: 'nuxt', title: 'Nuxt', start: 'node .output/server/index.mjs' },
  { name: '@sveltejs/adapter-static', title: 'SvelteKit', pages: 'build' },
  { name: '@sveltejs/kit', title: 'SvelteKit', start: 'node build' },
  { name: '@remix-run/serve', title: 'Remix', start: 'npx remix-serve build/server/index.js' },
  {
    name: '@react-router/serve',
    title: 'React Router',
    start: 'npx react-router-serve build/server/index.js',
  },
  { name: '@nestjs/core', title: 'NestJS', start: 'node dist/main' },
  { name: '@astrojs/node', title: 'Astro', start: 'node dist/server/entry.mjs' },
  { name: 'astro', title: 'Astro', pages: 'dist' },
  { name: '@angular/core', title: 'Angular', pages: 'dist' },
  { name: 'gatsby', title: 'Gatsby', pages: 'public' },
  { name: '@docusaurus/core', title: 'Docusaurus', pages: 'build' },
  { name: 'vitepress', title: 'VitePress', pages: '.vitepress/dist' },
  { name: '@11ty/eleventy', title: 'Eleventy', pages: '_site' },
  { name: 'react-scripts', title: 'React', pages: 'build' },
  { name: '@vue/cli-service', title: 'Vue', pages: 'dist' },
  { name: 'express', title: 'Express' },
  { name: 'fastify', title: 'Fastify' },
  { name: 'koa', title: 'Koa' },
  { name: 'hono', title: 'Hono' },
  { name: 'vite', title: 'Vite', pages: 'dist' },
  { name: 'parcel', title: 'Parcel', pages: 'dist' },
]

/** Commands that serve pages while they are written, and are no server for others. */
const forDevelopers =
  /\b(?:next dev|nuxt dev|nuxi dev|react-scripts start|ng serve|vue-cli-service serve|gatsby develop|astro dev|docusaurus start|webpack(?:-dev-server| serve)|eleventy --serve|vitepress dev)\b|\bvite(?! (?:build|preview))\b|\bparcel(?! build)\b/

const runsFile = /\b(?:node|nodemon|tsx|ts-node|bun|pm2(?:-runtime)?(?: start)?) (?!-)\S/

/** Debian packages that others need, which the slim image lacks. */
const systemPackages: Readonly<Record<string, readonly string[]>> = {
  '@prisma/client': ['openssl'],
  prisma: ['openssl'],
  puppeteer: ['chromium'],
}

export const nodejs: Detect = async (folder, wishes) => {
  const { workspace } = folder
  const text = await folder.read('package.json')
  if (text === null) return null
  const asked = manifestIn(text)
  const { scripts = {} } = asked
  const buildScript = ['build', 'docs:build'].find((name) => scripts[name] !== undefined)
  const top = workspace ?? folder
  const place = workspace?.place ?? (await memberOf(folder, scripts[buildScript ?? 'start']))
  const member = place === '' ? top : within(top, place)
  const manifest = workspace === undefined ? asked : manifestIn(await top.read('package.json'))
  const own = place === '' ? manifest : manifestIn(await member.read('package.json'))
  const packages = {
    ...(workspace === undefined ? { ...manifest.devDependencies, ...manifest.dependencies } : {}),
    ...own.devDependencies,
    ...own.dependencies,
  }
  const framework = frameworks.find(({ name }) => name in packages)
  const { version, from } = wishes.version
    ? { version: wishes.version, from: '' }
    : await releaseOf([member, top], own.engines?.node ?? manifest.engines?.node)
  const manager = await managerOf(top, manifest, Number.parseInt(version, 10) < 26)
  const scriptOf = (name: string): string => `${manager.name} run ${name}`
  const build = wishes.build ?? (buildScript === undefined ? '' : scriptOf(buildScript))

  // Scripts that run while installing, and workspaces, need the other files.
  const needsAll =
    manifest.workspaces !== undefined ||
    top.paths.has('pnpm-workspace.yaml') ||
    'prisma' in packages ||
    Object.values(packages).some((from) => /^(?:file|link|portal|patch):/.test(from)) ||
    ['preinstall', 'install', 'postinstall', 'prepare'].some((name) => scripts[name] !== undefined)
  const settings = ['.npmrc', '.yarnrc', '.yarnrc.yml'].filter((file) => top.paths.has(file))
  const lacking = [
    ...Object.keys(systemPackages).flatMap((name) => (name in packages ? (systemPackages[name] ?? []) : [])),
    ...(Object.values(packages).some((from) => /^(?:git|github:)/.test(from))
      ? ['git', 'ca-certificates']
      : []),
  ]
  const hasReleases = [...top.paths].some((path) => path.startsWith('.yarn/'))
  const isPart = workspace !== undefined && own.name !== undefined && /^[\w@./-]+$/.test(own.name)
  const builtBefore = workspace === undefined ? [] : await membersBefore(workspace)
  const installed = [
    'WORKDIR /app',
    install(lacking),
    manager.get !== '' && `RUN ${manager.get}`,
    needsAll
      ? 'COPY . .'
      : `COPY ${['package.json', ...(manager.lock === '' ? [] : [manager.lock]), ...settings].join(' ')} ./`,
    !needsAll && hasReleases && 'COPY .yarn ./.yarn',
    run(isPart ? manager.installOne(own.name, place) : manager.install, ...manager.caches),
    !needsAll && 'COPY . .',
    ...builtBefore.map((each) => run(`cd ${each} && ${scriptOf('build')}`)),
    workspace !== undefined && `WORKDIR /app/${place.slice(0, -1)}`,
    // SvelteKit's automatic adapter then takes the one for Node.js.
    '@sveltejs/adapter-auto' in packages && 'ENV GCP_BUILDPACKS=1',
    build !== '' && run(build, ...(framework?.name === 'next' ? [`/app/${place}.next/cache`] : [])),
  ]

  const server = await serverOf(member, own, framework, manager.name)
  const pages =
    wishes.start || server !== null || build === ''
      ? null
      : await pagesOf(member, own.scripts ?? {}, framework)
  const title = framework?.title ?? 'Node.js'
  const where = [
    workspace === undefined ? '' : ` in a workspace of ${manager.name}`,
    from && `, ${from}`,
  ].join('')
  const common = { title, version, build, takes: ['version', 'build', 'start'] as const }
  if (pages !== null) {
    const port = wishes.port ?? 80
    return {
      ...common,
      takes: [...common.takes],
      port,
      start: '',
      dockerfile: lines(
        `FROM node:${version}-slim AS build`,
        ...installed,
        ...served(`--from=build /app/${place}${pages}`, port, 'app'),
      ),
      because: `package.json that builds static pages into ${place}${pages}${where}`,
    }
  }
  const fallback = server ?? { start: `${manager.name} start`, because: 'package.json' }
  const start = wishes.start || fallback.start
  const entry = /^node ([\w./-]+)$/.exec(start)?.[1]
  const port = wishes.port ?? (entry === undefined ? undefined : portIn(await member.read(entry))) ?? 3000
  return {
    ...common,
    takes: [...common.takes],
    port,
    start,
    dockerfile: lines(
      `FROM node:${version}-slim`,
      ...installed,
      workspace === undefined && place !== '' && `WORKDIR /app/${place.slice(0, -1)}`,
      `ENV NODE_ENV=production HOST=0.0.0.0 HOSTNAME=0.0.0.0 PORT=${port}`,
      `EXPOSE ${port}`,
      startWith(start),
    ),
    because: `${fallback.because}${where}`,
  }
}

/** Node.js and its package manager in the image of another language, whose build makes its assets with them. */
export async function nodeBeside(folder: AppFolder): Promise<string[]> {
  const manifest = manifestIn(await folder.read('package.json'))
  const { version } = await releaseOf([folder], manifest.engines?.node)
  const { get } = await managerOf(folder, manifest, false)
  return [
    `COPY --from=node:${version}-slim /usr/local/ /usr/local/`,
    // The image's yarn is a link to another folder.
    get === '' ? '' : `RUN rm -f /usr/local/bin/yarn* && ${get}`,
  ]
}

/** Installs what the package.json of such an app names. */
export async function packagesBeside(folder: AppFolder): Promise<string[]> {
  const text = await folder.read('package.json')
  const manager = await managerOf(folder, manifestIn(text), false)
  return text === null ? [] : [run(manager.install, ...manager.caches)]
}

/** The file that names the very release its developers use comes first, as long as `engines` allows it. */
async function releaseOf(
  folders: readonly AppFolder[],
  engines: string | undefined,
): Promise<{ readonly version: string; readonly from: string }> {
  for (const { read } of folders)
    for (const from of ['.nvmrc', '.node-version']) {
      const version = /^\s*v?(\d+)/.exec((await read(from)) ?? '')?.[1]
      if (version !== undefined && (engines === undefined || newestIn(engines, [version]) === version))
        return { version, from }
    }
  return { version: newestIn(engines, releases), from: '' }
}

/** Folders of those that an app needs from its workspace and that have to be built, each after what it needs itself. */
async function membersBefore({ paths, read, place }: Workspace): Promise<string[]> {
  const files = [...paths].filter((path) => /^[\w@./-]+\/package\.json$/.test(path))
  const members = await Promise.all(
    files.map(async (path) => ({
      folder: path.slice(0, -'/package.json'.length),
      manifest: manifestIn(await read(path)),
    })),
  )
  const seen = new Set([place.slice(0, -1)])
  const needed = ({ manifest }: (typeof members)[number]): string[] =>
    Object.keys({ ...manifest.devDependencies, ...manifest.dependencies }).flatMap((name) => {
      const found = members.find((each) => each.manifest.name === name)
      if (found === undefined || seen.has(found.folder)) return []
      seen.add(found.folder)
      return [...needed(found), ...(found.manifest.scripts?.['build'] === undefined ? [] : [found.folder])]
    })
  return members.filter(({ folder }) => `${folder}/` === place).flatMap(needed)
}

/** The folder of the workspace that a script leads to, as `yarn --cwd apps/web build`, with a `/` at its end; else empty. */
async function memberOf({ paths, read }: AppFolder, script = ''): Promise<string> {
  const place = /(?:--cwd|--prefix|--dir|-C)[ =](?:\.\/)?([\w./-]+)/.exec(script)?.[1]
  if (place !== undefined) return paths.has(`${place}/package.json`) ? `${place}/` : ''
  const name = /(?:-w|--workspace|--filter|-F|yarn workspace)[ =](?:\.\/)?([\w@./-]+)/.exec(script)?.[1]
  if (name === undefined) return ''
  for (const path of [...paths].filter((each) => /^[\w./-]+\/package\.json$/.test(each))) {
    const folder = path.slice(0, -'package.json'.length)
    if (folder === `${name}/` || manifestIn(await read(path)).name === name) return folder
  }
  return ''
}

interface Manager {
  readonly name: 'npm' | 'pnpm' | 'yarn' | 'bun'
  /** Empty where there is none. */
  readonly lock: string
  /** Installs itself; empty where the image has it. */
  readonly get: string
  readonly install: string
  /** Installs what one member of a workspace needs, and the root, which has tools for all. */
  readonly installOne: (name: string, place: string) => string
  readonly caches: readonly string[]
}

/** By its lock file. Corepack is not used: Node 25 came without it, and old ones refuse today's signatures. */
async function managerOf(
  { paths, read }: AppFolder,
  { packageManager = '', pnpm, name = '' }: Manifest,
  hasYarn: boolean,
): Promise<Manager> {
  const wanted = /^(\w+)@([\w.-]+)/.exec(packageManager)
  const versionOf = (manager: string): string | undefined => (wanted?.[1] === manager ? wanted[2] : undefined)
  const pnpmLock = await read('pnpm-lock.yaml')
  if (pnpmLock !== null || wanted?.[1] === 'pnpm') {
    const format = /^lockfileVersion: '?(\d+)/m.exec(pnpmLock ?? '')?.[1]
    const version = versionOf('pnpm') ?? (format === '5' ? '7' : format === '6' ? '8' : '10')
    // Since version 10, packages run their install scripts only if somebody allowed them; older ones write the same lock file.
    const isChosen = /BuiltDependencies|allowBuilds/i.test(
      `${JSON.stringify(pnpm)}${await read('pnpm-workspace.yaml')}`,
    )
    const builds =
      versionOf('pnpm') === undefined && version === '10' && !isChosen
        ? ' --config.dangerouslyAllowAllBuilds=true'
        : ''
    const install = `pnpm install${pnpmLock === null ? '' : ' --frozen-lockfile'}${builds}`
    return {
      name: 'pnpm',
      lock: pnpmLock === null ? '' : 'pnpm-lock.yaml',
      get: `npm install -g pnpm@${version}`,
      install,
      installOne: (member) => `${install} --filter ${member}... --filter .`,
      caches: ['/root/.local/share/pnpm/store'],
    }
  }
  const yarnLock = await read('yarn.lock')
  if (yarnLock !== null || wanted?.[1] === 'yarn') {
    const isClassic = versionOf('yarn')?.startsWith('1.') ?? !/^__metadata:/m.test(yarnLock ?? '')
    const hasOwn = [...paths].some((path) => path.startsWith('.yarn/releases/'))
    const install =
      yarnLock === null
        ? 'yarn install'
        : isClassic
          ? 'yarn install --frozen-lockfile'
          : 'yarn install --immutable'
    // Releases before 4 can do it with a plugin only.
    const canFocus = !isClassic && Number.parseInt(versionOf('yarn') ?? (hasOwn ? '' : '4'), 10) >= 4
    // The image has it up to Node.js 25; it also starts the release that a repository brings.
    const classic = hasYarn ? '' : 'npm install -g yarn@1'
    return {
      name: 'yarn',
      lock: yarnLock === null ? '' : 'yarn.lock',
      get:
        isClassic || hasOwn
          ? classic
          : `npm install -g --force @yarnpkg/cli-dist@${versionOf('yarn') ?? '4'}`,
      install,
      installOne: (member) => (canFocus ? `yarn workspaces focus ${member} ${name}`.trimEnd() : install),
      // Later versions may run packages out of their cache.
      caches: isClassic ? ['/usr/local/share/.cache/yarn'] : [],
    }
  }
  const bunLock = ['bun.lock', 'bun.lockb'].find((file) => paths.has(file))
  if (bunLock !== undefined) {
    const install = 'bun install --frozen-lockfile'
    return {
      name: 'bun',
      lock: bunLock,
      get: `npm install -g bun@${versionOf('bun') ?? '1'}`,
      install,
      installOne: () => install,
      caches: ['/root/.bun/install/cache'],
    }
  }
  const lock = ['package-lock.json', 'npm-shrinkwrap.json'].find((file) => paths.has(file)) ?? ''
  const install = lock === '' ? 'npm install' : 'npm ci'
  return {
    name: 'npm',
    lock,
    get: '',
    install,
    installOne: (_, place) => `${install} -w ${place.slice(0, -1)} --include-workspace-root`,
    caches: ['/root/.npm'],
  }
}

/** What starts its server; null where it seems to have none. */
async function serverOf(
  { paths, read }: AppFolder,
  { scripts = {}, main }: Manifest,
  framework: Framework | undefined,
  manager: string,
): Promise<{ readonly start: string; readonly because: string } | null> {
  const script = ['start:prod', 'start:production', 'start'].find(
    (name) =>
      scripts[name] !== undefined &&
      !forDevelopers.test(scripts[name]) &&
      // Where a build makes pages, other scripts only show them.
      (framework?.pages === undefined || runsFile.test(scripts[name])),
  )
  if (script !== undefined) {
    const command = scripts[script] ?? ''
    // Without the package manager in between, the app itself gets the signal to stop.
    const isDirect = /^node(?: [\w./=-]+)+$/.test(command) && scripts[`pre${script}`] === undefined
    return {
      start: isDirect ? command : script === 'start' ? `${manager} start` : `${manager} run ${script}`,
      because: `package.json with the script "${script}"`,
    }
  }
  const isExported =
    (framework?.name === 'next' &&
      /output:\s*['"]export['"]/.test((await configOf('next', { paths, read })) ?? '')) ||
    (framework?.name === 'nuxt' && /\bgenerate\b/.test(scripts['build'] ?? ''))
  if (framework?.start !== undefined && !isExported)
    return { start: framework.start, because: `package.json with ${framework.title}` }
  if (framework?.pages !== undefined || isExported) return null
  const entry = [
    main?.replace(/^\.\//, ''),
    'server.js',
    'index.js',
    'app.js',
    'server.mjs',
    'index.mjs',
  ].find((file) => file !== undefined && /^[\w./-]+$/.test(file) && paths.has(file))
  return entry === undefined ? null : { start: `node ${entry}`, because: `package.json with ${entry}` }
}

const configOf = async (name: string, { paths, read }: AppFolder): Promise<string | null> => {
  const file = ['js', 'mjs', 'ts', 'mts', 'cjs']
    .map((end) => `${name}.config.${end}`)
    .find((each) => paths.has(each))
  return file === undefined ? null : read(file)
}

/** Where a build without a server puts its pages; null where none is known. */
async function pagesOf(
  folder: AppFolder,
  scripts: Readonly<Record<string, string>>,
  framework: Framework | undefined,
): Promise<string | null> {
  if (framework?.name === 'next') return 'out'
  if (framework?.name === 'nuxt') return '.output/public'
  if (framework?.name === '@angular/core') return angularPages(await folder.read('angular.json'))
  const own = /outDir:\s*['"]\.?\/?([\w./-]+)['"]/.exec(
    (await configOf(framework?.name === 'astro' ? 'astro' : 'vite', folder)) ?? '',
  )?.[1]
  const docs = /vitepress build ([\w./-]+)/.exec(`${scripts['build']}\n${scripts['docs:build']}`)?.[1]
  if (docs !== undefined) return `${docs}/.vitepress/dist`
  return framework?.pages === 'dist' ? (own ?? 'dist') : (framework?.pages ?? null)
}

function angularPages(text: string | null): string {
  const name = /"projects"\s*:\s*\{\s*"([\w@/.-]+)"/.exec(text ?? '')?.[1] ?? 'app'
  const [, plain, parts = ''] = /"outputPath"\s*:\s*(?:"([\w./-]+)"|\{([^}]*)\})/.exec(text ?? '') ?? []
  const path = plain ?? /"base"\s*:\s*"([\w./-]+)"/.exec(parts)?.[1] ?? `dist/${name}`
  const browser = /"browser"\s*:\s*"([\w./-]*)"/.exec(parts)?.[1] ?? 'browser'
  // This builder puts pages beside those of a server. Other settings may be named like it.
  const hasBoth = /"builder"\s*:\s*"[^"]*:application"/.test(text ?? '')
  return hasBoth && browser !== '' ? `${path}/${browser}` : path
}
