// Detects Node.js servers and static sites.
import { tryParseJson } from '#core/platform/tryParseJson.ts'
import {
  aptInstall,
  lines,
  findNewestVersion,
  findListenPort,
  runInstruction,
  cmdInstruction,
  subfolderOf,
  type AppFolder,
  type Detect,
  type Workspace,
} from './detectorHelpers.ts'
import { nginxStage } from './staticSite.ts'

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

const parseManifest = (text: string | null): Manifest => {
  const parsed = tryParseJson(text ?? '')
  return isManifest(parsed) ? parsed : {}
}

/** LTS releases, in order of preference. Node.js 26 lacks `SlowBuffer`, which older dependencies need. */
const releases = ['24', '26', '22', '20', '18'] as const

interface Framework {
  /** The dependency that identifies the framework. */
  readonly name: string
  readonly title: string
  /** The default start command if there is no start script. */
  readonly start?: string
  /** The output folder of a static build. */
  readonly pages?: string
}

/** The first match wins. Frameworks are listed before the bundlers and servers that they depend on. */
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

/** Commands that start a development server, which is not suitable for production. */
const devServerCommands =
  /\b(?:next dev|nuxt dev|nuxi dev|react-scripts start|ng serve|vue-cli-service serve|gatsby develop|astro dev|docusaurus start|webpack(?:-dev-server| serve)|eleventy --serve|vitepress dev)\b|\bvite(?! (?:build|preview))\b|\bparcel(?! build)\b/

const runsFile = /\b(?:node|nodemon|tsx|ts-node|bun|pm2(?:-runtime)?(?: start)?) (?!-)\S/

/** Maps npm packages to the Debian packages they need in the slim image. */
const systemPackages: Readonly<Record<string, readonly string[]>> = {
  '@prisma/client': ['openssl'],
  prisma: ['openssl'],
  puppeteer: ['chromium'],
}

export const nodejs: Detect = async (folder, overrides) => {
  const { workspace } = folder
  const text = await folder.read('package.json')
  if (text === null) return null
  const folderManifest = parseManifest(text)
  const { scripts = {} } = folderManifest
  const buildScript = ['build', 'docs:build'].find((name) => scripts[name] !== undefined)
  const root = workspace ?? folder
  const memberPath = workspace?.appFolder ?? (await findScriptTarget(folder, scripts[buildScript ?? 'start']))
  const member = memberPath === '' ? root : subfolderOf(root, memberPath)
  const manifest = workspace === undefined ? folderManifest : parseManifest(await root.read('package.json'))
  const own = memberPath === '' ? manifest : parseManifest(await member.read('package.json'))
  const packages = {
    ...(workspace === undefined ? { ...manifest.devDependencies, ...manifest.dependencies } : {}),
    ...own.devDependencies,
    ...own.dependencies,
  }
  const framework = frameworks.find(({ name }) => name in packages)
  const { version, from } = overrides.version
    ? { version: overrides.version, from: '' }
    : await detectVersion([member, root], own.engines?.node ?? manifest.engines?.node)
  const manager = await detectPackageManager(root, manifest, Number.parseInt(version, 10) < 26)
  const scriptOf = (name: string): string => `${manager.name} run ${name}`
  const build = overrides.build ?? (buildScript === undefined ? '' : scriptOf(buildScript))

  // Normally, only the package files are copied before the install, so that the layer stays cached. Install
  // scripts, workspaces and local packages need all source files to be copied first.
  const needsAllFiles =
    manifest.workspaces !== undefined ||
    root.paths.has('pnpm-workspace.yaml') ||
    'prisma' in packages ||
    Object.values(packages).some((from) => /^(?:file|link|portal|patch):/.test(from)) ||
    ['preinstall', 'install', 'postinstall', 'prepare'].some((name) => scripts[name] !== undefined)
  const settings = ['.npmrc', '.yarnrc', '.yarnrc.yml'].filter((file) => root.paths.has(file))
  const aptPackages = [
    ...Object.keys(systemPackages).flatMap((name) => (name in packages ? (systemPackages[name] ?? []) : [])),
    ...(Object.values(packages).some((from) => /^(?:git|github:)/.test(from))
      ? ['git', 'ca-certificates']
      : []),
  ]
  const hasYarnFolder = [...root.paths].some((path) => path.startsWith('.yarn/'))
  const isWorkspaceMember = workspace !== undefined && own.name !== undefined && /^[\w@./-]+$/.test(own.name)
  const dependencyFolders = workspace === undefined ? [] : await findWorkspaceDependencies(workspace)
  const buildSteps = [
    'WORKDIR /app',
    aptInstall(aptPackages),
    manager.setup !== '' && `RUN ${manager.setup}`,
    needsAllFiles
      ? 'COPY . .'
      : `COPY ${['package.json', ...(manager.lock === '' ? [] : [manager.lock]), ...settings].join(' ')} ./`,
    !needsAllFiles && hasYarnFolder && 'COPY .yarn ./.yarn',
    runInstruction(
      isWorkspaceMember ? manager.installOne(own.name, memberPath) : manager.install,
      ...manager.caches,
    ),
    !needsAllFiles && 'COPY . .',
    ...dependencyFolders.map((each) => runInstruction(`cd ${each} && ${scriptOf('build')}`)),
    workspace !== undefined && `WORKDIR /app/${memberPath.slice(0, -1)}`,
    // SvelteKit's adapter-auto builds a Node.js server when it detects Google Cloud, so pretend to run there.
    '@sveltejs/adapter-auto' in packages && 'ENV GCP_BUILDPACKS=1',
    build !== '' &&
      runInstruction(build, ...(framework?.name === 'next' ? [`/app/${memberPath}.next/cache`] : [])),
  ]

  const server = await findStartCommand(member, own, framework, manager.name)
  const pages =
    overrides.start || server !== null || build === ''
      ? null
      : await findOutputFolder(member, own.scripts ?? {}, framework)
  const title = framework?.title ?? 'Node.js'
  const reasonSuffix = [
    workspace === undefined ? '' : ` in a workspace (${manager.name})`,
    from && `, ${from}`,
  ].join('')
  const common = { title, version, build, takes: ['version', 'build', 'start'] as const }
  if (pages !== null) {
    const port = overrides.port ?? 80
    return {
      ...common,
      takes: [...common.takes],
      port,
      start: '',
      dockerfile: lines(
        `FROM node:${version}-slim AS build`,
        ...buildSteps,
        ...nginxStage(`--from=build /app/${memberPath}${pages}`, port, 'app'),
      ),
      because: `package.json that builds static pages into ${memberPath}${pages}${reasonSuffix}`,
    }
  }
  const fallback = server ?? { start: `${manager.name} start`, because: 'package.json' }
  const start = overrides.start || fallback.start
  const entry = /^node ([\w./-]+)$/.exec(start)?.[1]
  const port =
    overrides.port ?? (entry === undefined ? undefined : findListenPort(await member.read(entry))) ?? 3000
  return {
    ...common,
    takes: [...common.takes],
    port,
    start,
    dockerfile: lines(
      `FROM node:${version}-slim`,
      ...buildSteps,
      workspace === undefined && memberPath !== '' && `WORKDIR /app/${memberPath.slice(0, -1)}`,
      `ENV NODE_ENV=production HOST=0.0.0.0 HOSTNAME=0.0.0.0 PORT=${port}`,
      `EXPOSE ${port}`,
      cmdInstruction(start),
    ),
    because: `${fallback.because}${reasonSuffix}`,
  }
}

/**
 * Returns Dockerfile steps that add Node.js and its package manager. Apps in other languages need them to
 * build frontend assets.
 */
export async function addNodeRuntime(folder: AppFolder): Promise<string[]> {
  const manifest = parseManifest(await folder.read('package.json'))
  const { version } = await detectVersion([folder], manifest.engines?.node)
  const { setup } = await detectPackageManager(folder, manifest, false)
  return [
    `COPY --from=node:${version}-slim /usr/local/ /usr/local/`,
    // Remove the copied yarn symlinks, whose target does not exist in this image.
    setup === '' ? '' : `RUN rm -f /usr/local/bin/yarn* && ${setup}`,
  ]
}

/** Installs the package.json dependencies in an image prepared by `addNodeRuntime`. */
export async function installNodePackages(folder: AppFolder): Promise<string[]> {
  const text = await folder.read('package.json')
  const manager = await detectPackageManager(folder, parseManifest(text), false)
  return text === null ? [] : [runInstruction(manager.install, ...manager.caches)]
}

/** Prefers the version in .nvmrc or .node-version, if `engines` in package.json allows it. */
async function detectVersion(
  folders: readonly AppFolder[],
  engines: string | undefined,
): Promise<{ readonly version: string; readonly from: string }> {
  for (const { read } of folders)
    for (const from of ['.nvmrc', '.node-version']) {
      const version = /^\s*v?(\d+)/.exec((await read(from)) ?? '')?.[1]
      if (
        version !== undefined &&
        (engines === undefined || findNewestVersion(engines, [version]) === version)
      )
        return { version, from }
    }
  return { version: findNewestVersion(engines, releases), from: '' }
}

/** Returns the folders of the app's workspace dependencies that have a build script, in dependency order. */
async function findWorkspaceDependencies({
  paths,
  read,
  appFolder: memberPath,
}: Workspace): Promise<string[]> {
  const files = [...paths].filter((path) => /^[\w@./-]+\/package\.json$/.test(path))
  const members = await Promise.all(
    files.map(async (path) => ({
      folder: path.slice(0, -'/package.json'.length),
      manifest: parseManifest(await read(path)),
    })),
  )
  const seen = new Set([memberPath.slice(0, -1)])
  const collectDependencies = ({ manifest }: (typeof members)[number]): string[] =>
    Object.keys({ ...manifest.devDependencies, ...manifest.dependencies }).flatMap((name) => {
      const found = members.find((each) => each.manifest.name === name)
      if (found === undefined || seen.has(found.folder)) return []
      seen.add(found.folder)
      return [
        ...collectDependencies(found),
        ...(found.manifest.scripts?.['build'] === undefined ? [] : [found.folder]),
      ]
    })
  return members.filter(({ folder }) => `${folder}/` === memberPath).flatMap(collectDependencies)
}

/**
 * Finds the workspace folder in which a script runs, such as `apps/web/` for `yarn --cwd apps/web build`.
 * The result has a trailing `/`. Returns an empty string if no folder is found.
 */
async function findScriptTarget({ paths, read }: AppFolder, script = ''): Promise<string> {
  const memberPath = /(?:--cwd|--prefix|--dir|-C)[ =](?:\.\/)?([\w./-]+)/.exec(script)?.[1]
  if (memberPath !== undefined) return paths.has(`${memberPath}/package.json`) ? `${memberPath}/` : ''
  const name = /(?:-w|--workspace|--filter|-F|yarn workspace)[ =](?:\.\/)?([\w@./-]+)/.exec(script)?.[1]
  if (name === undefined) return ''
  for (const path of [...paths].filter((each) => /^[\w./-]+\/package\.json$/.test(each))) {
    const folder = path.slice(0, -'package.json'.length)
    if (folder === `${name}/` || parseManifest(await read(path)).name === name) return folder
  }
  return ''
}

interface PackageManager {
  readonly name: 'npm' | 'pnpm' | 'yarn' | 'bun'
  /** The lock file's name, or empty if there is none. */
  readonly lock: string
  /** The command that installs the package manager. Empty if the image includes it. */
  readonly setup: string
  readonly install: string
  /**
   * Returns the command that installs the dependencies of one workspace member. The command also installs the
   * root dependencies, because they include shared tools.
   */
  readonly installOne: (name: string, memberPath: string) => string
  readonly caches: readonly string[]
}

/**
 * Detects the package manager from the lock file. The package manager is installed with npm instead of
 * Corepack, because Node.js 25 no longer includes Corepack and old Corepack versions reject current
 * signatures.
 */
async function detectPackageManager(
  { paths, read }: AppFolder,
  { packageManager = '', pnpm, name = '' }: Manifest,
  hasYarn: boolean,
): Promise<PackageManager> {
  const declaredManager = /^(\w+)@([\w.-]+)/.exec(packageManager)
  const versionOf = (manager: string): string | undefined =>
    declaredManager?.[1] === manager ? declaredManager[2] : undefined
  const pnpmLock = await read('pnpm-lock.yaml')
  if (pnpmLock !== null || declaredManager?.[1] === 'pnpm') {
    const format = /^lockfileVersion: '?(\d+)/m.exec(pnpmLock ?? '')?.[1]
    const version = versionOf('pnpm') ?? (format === '5' ? '7' : format === '6' ? '8' : '10')
    // Unlike pnpm 9, pnpm 10 runs install scripts only for approved packages. Their lock files look the same.
    // If there is no approval list, assume that the project was written for pnpm 9 and allow all install
    // scripts.
    const hasApprovalList = /BuiltDependencies|allowBuilds/i.test(
      `${JSON.stringify(pnpm)}${await read('pnpm-workspace.yaml')}`,
    )
    const builds =
      versionOf('pnpm') === undefined && version === '10' && !hasApprovalList
        ? ' --config.dangerouslyAllowAllBuilds=true'
        : ''
    const install = `pnpm install${pnpmLock === null ? '' : ' --frozen-lockfile'}${builds}`
    return {
      name: 'pnpm',
      lock: pnpmLock === null ? '' : 'pnpm-lock.yaml',
      setup: `npm install -g pnpm@${version}`,
      install,
      installOne: (member) => `${install} --filter ${member}... --filter .`,
      caches: ['/root/.local/share/pnpm/store'],
    }
  }
  const yarnLock = await read('yarn.lock')
  if (yarnLock !== null || declaredManager?.[1] === 'yarn') {
    const isClassic = versionOf('yarn')?.startsWith('1.') ?? !/^__metadata:/m.test(yarnLock ?? '')
    const hasBundledYarn = [...paths].some((path) => path.startsWith('.yarn/releases/'))
    const install =
      yarnLock === null
        ? 'yarn install'
        : isClassic
          ? 'yarn install --frozen-lockfile'
          : 'yarn install --immutable'
    // Before Yarn 4, `workspaces focus` needs a plugin.
    const canFocus = !isClassic && Number.parseInt(versionOf('yarn') ?? (hasBundledYarn ? '' : '4'), 10) >= 4
    // Yarn 1 is enough even if the repository bundles a newer Yarn release, because Yarn 1 delegates to the
    // bundled release. Images up to Node.js 25 already include Yarn 1.
    const classicYarnSetup = hasYarn ? '' : 'npm install -g yarn@1'
    return {
      name: 'yarn',
      lock: yarnLock === null ? '' : 'yarn.lock',
      setup:
        isClassic || hasBundledYarn
          ? classicYarnSetup
          : `npm install -g --force @yarnpkg/cli-dist@${versionOf('yarn') ?? '4'}`,
      install,
      installOne: (member) => (canFocus ? `yarn workspaces focus ${member} ${name}`.trimEnd() : install),
      // Yarn 2 and later may load packages from the Yarn cache at runtime. That cache must be part of the
      // image, so it is not listed as a build cache.
      caches: isClassic ? ['/usr/local/share/.cache/yarn'] : [],
    }
  }
  const bunLock = ['bun.lock', 'bun.lockb'].find((file) => paths.has(file))
  if (bunLock !== undefined) {
    const install = 'bun install --frozen-lockfile'
    return {
      name: 'bun',
      lock: bunLock,
      setup: `npm install -g bun@${versionOf('bun') ?? '1'}`,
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
    setup: '',
    install,
    installOne: (_, memberPath) => `${install} -w ${memberPath.slice(0, -1)} --include-workspace-root`,
    caches: ['/root/.npm'],
  }
}

/** Returns null if the app does not appear to have a server. */
async function findStartCommand(
  { paths, read }: AppFolder,
  { scripts = {}, main }: Manifest,
  framework: Framework | undefined,
  manager: string,
): Promise<{ readonly start: string; readonly because: string } | null> {
  const script = ['start:prod', 'start:production', 'start'].find(
    (name) =>
      scripts[name] !== undefined &&
      !devServerCommands.test(scripts[name]) &&
      // In a static site, the start script is usually just a preview server. Use the script only if it runs a
      // server file.
      (framework?.pages === undefined || runsFile.test(scripts[name])),
  )
  if (script !== undefined) {
    const command = scripts[script] ?? ''
    // If the script is a plain `node …` command, run it without the package manager, so that the app receives
    // the stop signal directly.
    const isDirect = /^node(?: [\w./=-]+)+$/.test(command) && scripts[`pre${script}`] === undefined
    return {
      start: isDirect ? command : script === 'start' ? `${manager} start` : `${manager} run ${script}`,
      because: `package.json with the script "${script}"`,
    }
  }
  const isExported =
    (framework?.name === 'next' &&
      /output:\s*['"]export['"]/.test((await readConfigFile('next', { paths, read })) ?? '')) ||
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

const readConfigFile = async (name: string, { paths, read }: AppFolder): Promise<string | null> => {
  const file = ['js', 'mjs', 'ts', 'mts', 'cjs']
    .map((end) => `${name}.config.${end}`)
    .find((each) => paths.has(each))
  return file === undefined ? null : read(file)
}

/** Returns the output folder of a static build, or null if it is unknown. */
async function findOutputFolder(
  folder: AppFolder,
  scripts: Readonly<Record<string, string>>,
  framework: Framework | undefined,
): Promise<string | null> {
  if (framework?.name === 'next') return 'out'
  if (framework?.name === 'nuxt') return '.output/public'
  if (framework?.name === '@angular/core') return findAngularOutputFolder(await folder.read('angular.json'))
  const own = /outDir:\s*['"]\.?\/?([\w./-]+)['"]/.exec(
    (await readConfigFile(framework?.name === 'astro' ? 'astro' : 'vite', folder)) ?? '',
  )?.[1]
  const docs = /vitepress build ([\w./-]+)/.exec(`${scripts['build']}\n${scripts['docs:build']}`)?.[1]
  if (docs !== undefined) return `${docs}/.vitepress/dist`
  return framework?.pages === 'dist' ? (own ?? 'dist') : (framework?.pages ?? null)
}

function findAngularOutputFolder(text: string | null): string {
  const name = /"projects"\s*:\s*\{\s*"([\w@/.-]+)"/.exec(text ?? '')?.[1] ?? 'app'
  const [, plain, outputOptions = ''] =
    /"outputPath"\s*:\s*(?:"([\w./-]+)"|\{([^}]*)\})/.exec(text ?? '') ?? []
  const path = plain ?? /"base"\s*:\s*"([\w./-]+)"/.exec(outputOptions)?.[1] ?? `dist/${name}`
  const browser = /"browser"\s*:\s*"([\w./-]*)"/.exec(outputOptions)?.[1] ?? 'browser'
  // Angular's "application" builder writes the static files to a subfolder. The pattern includes the
  // "builder" key, because other values in angular.json also end in ":application".
  const isApplicationBuilder = /"builder"\s*:\s*"[^"]*:application"/.test(text ?? '')
  return isApplicationBuilder && browser !== '' ? `${path}/${browser}` : path
}
