// Detects .NET apps and publishes the solution's web project into the runtime image.
import { posix } from 'node:path'
import { z } from 'zod'
import { AppError } from '../../../../shared/errors.ts'
import { jsoncOf } from '../../../core/platform/jsonOf.ts'
import { install, lines, needsRoot, run, startWith, type AppFolder, type Detect } from './detect.ts'
import { nodeBeside } from './nodejs.ts'
import { served } from './staticSite.ts'

const latest = '10.0'

interface Project {
  readonly path: string
  /** The project file, with XML comments removed. */
  readonly text: string
  /** Paths from its ProjectReference elements. */
  readonly references: readonly string[]
}

export const dotnet: Detect = async (folder, wishes) => {
  const { paths } = folder
  const isAtTop = [...paths].some((path) => /^[^/]+\.(?:slnx?|[cf]sproj|vbproj)$/.test(path))
  // A project nested inside an app in another language is probably a client library or a sample.
  const isOther = ['package.json', 'pyproject.toml', 'requirements.txt'].some((file) => paths.has(file))
  if (!isAtTop && isOther && wishes.type === undefined) return null
  const projects = await projectsIn(folder)
  const apps = appsAmong(projects)
  const project = apps.find(({ path }) => wishes.build?.includes(path)) ?? apps[0]
  if (project === undefined || (!isAtTop && !isWeb(project) && wishes.type === undefined)) return null
  const needed = withReferences(project, projects)
  if (needed.some(({ references }) => references.some((path) => path.startsWith('../'))))
    throw needsRoot(project.path)

  const shared = [...paths].filter((path) => isPlain(path) && isShared.test(path)).toSorted()
  const locks = needed
    .map(({ path }) => posix.join(path, '../packages.lock.json'))
    .filter((path) => paths.has(path))
  const above = shared.filter(
    (path) => !path.includes('/') || project.path.startsWith(`${posix.dirname(path)}/`),
  )
  const settings = [
    project.text,
    ...(await Promise.all(above.toReversed().map((path) => textAt(folder, path)))),
  ]
  const targets = propertyIn(settings, 'TargetFrameworks?') ?? ''
  const releases = [...targets.matchAll(/net(?:coreapp)?(\d+\.\d+)/g)].map(([, release = '']) => release)
  if (releases.length === 0 && (/^net\d+$/.test(targets) || /<TargetFrameworkVersion>/.test(project.text)))
    throw new AppError(
      'input.invalid',
      `${project.path} is written for .NET Framework, which runs on Windows only.`,
      {
        field: 'type',
        hint: 'Migrate it to .NET 8 or later, or enter the folder of another app.',
      },
    )
  const version = wishes.version ?? releases.toSorted((a, b) => Number(b) - Number(a))[0] ?? latest
  const flags = [
    targets.includes(';') ? ` -f net${version}` : '',
    // The SDK image has no linker, which AOT publishing needs.
    propertyIn(settings, 'PublishAot') === 'true' ? ' -p:PublishAot=false' : '',
  ].join('')
  const build = wishes.build || `dotnet publish ${quoted(project.path)} -c Release -o /out${flags}`
  const sdk = await sdkOf(folder, version)
  // The image's own version is read outside of /src, where global.json does not apply.
  const relaxPin =
    sdk.replaces === undefined
      ? []
      : [`RUN sed -i "s/${sdk.replaces}/$(cd / && dotnet --version)/" global.json`]
  const built = [
    `FROM mcr.microsoft.com/dotnet/sdk:${sdk.tag} AS build`,
    'WORKDIR /src',
    // Node.js needs a library that the image lacks.
    ...(/\bnpm |\.esproj\b/.test(project.text)
      ? [install(['libatomic1']), ...(await nodeBeside(folder))]
      : []),
    ...copied([...shared, ...needed.map(({ path }) => path), ...locks]),
    ...relaxPin,
    run(`dotnet restore ${quoted(project.path)}`),
    'COPY . .',
    ...relaxPin,
    run(build),
  ]
  const because = apps.length === 1 ? project.path : `${project.path}, one of ${apps.length} apps`
  if (isInBrowser(project)) {
    const port = wishes.port ?? 80
    const dockerfile = lines(...built, ...served('--from=build /out/wwwroot', port, 'app'))
    return {
      title: 'Blazor',
      version,
      port,
      build,
      start: '',
      takes: ['version', 'build'],
      dockerfile,
      because,
    }
  }
  const assembly =
    /^[^$"`\\\r\n]+$/.exec(propertyIn([project.text], 'AssemblyName') ?? '')?.[0] ??
    posix.parse(project.path).name
  const start = wishes.start || `dotnet ${quoted(`${assembly}.dll`)}`
  const port = wishes.port ?? 8080
  return {
    title: isWeb(project) ? 'ASP.NET Core' : '.NET',
    version,
    port,
    build,
    start,
    takes: ['version', 'build', 'start'],
    dockerfile: lines(
      ...built,
      `FROM mcr.microsoft.com/dotnet/aspnet:${version}`,
      'WORKDIR /app',
      'COPY --from=build /out/ ./',
      `ENV PORT=${port} ${Number.parseInt(version, 10) < 8 ? `ASPNETCORE_URLS=http://+:${port}` : `ASPNETCORE_HTTP_PORTS=${port}`}`,
      `EXPOSE ${port}`,
      startWith(start),
    ),
    because,
  }
}

/** Files that `dotnet restore` reads in addition to the project files. */
const isShared = /(?:^|\/)(?:global\.json|nuget\.config|[^/]+\.(?:props|targets))$/i

/** Excludes build output and paths with characters that are special to a shell or a Dockerfile. */
const isPlain = (path: string): boolean =>
  /^[\p{L}\w.][\p{L}\p{M}\w ./-]*$/u.test(path) && !/(?:^|\/)(?:bin|obj|node_modules)\//.test(path)
const quoted = (path: string): string => (/^[\w./-]+$/.test(path) ? path : `"${path}"`)

const textAt = async ({ read }: AppFolder, path: string): Promise<string> =>
  ((await read(path)) ?? '').replaceAll(/<!--[\s\S]*?-->/g, '')

/** @param texts in order of precedence */
const propertyIn = (texts: readonly string[], name: string): string | undefined =>
  new RegExp(String.raw`<${name}(?:\s[^>]*)?>([^<]*)<`).exec(texts.join('\n'))?.[1]?.trim()

const projectsIn = (folder: AppFolder): Promise<Project[]> =>
  Promise.all(
    [...folder.paths]
      .filter((path) => /\.(?:cs|fs|vb|es)proj$/.test(path) && isPlain(path))
      .toSorted()
      .slice(0, 500)
      .map(async (path) => {
        const text = await textAt(folder, path)
        const references = [...text.matchAll(/<ProjectReference\s[^>]*?Include\s*=\s*["']([^"']+)/g)].map(
          ([, to = '']) => posix.join(posix.dirname(path), to.replaceAll('\\', '/')),
        )
        return { path, text, references }
      }),
  )

const isWeb = ({ text }: Project): boolean => /["']Microsoft\.NET\.Sdk\.Web["'/]/i.test(text)
const isInBrowser = ({ text }: Project): boolean =>
  /["']Microsoft\.NET\.Sdk\.BlazorWebAssembly["'/]/i.test(text)

/** Returns runnable projects, most likely first. Prefers web projects, then Blazor WebAssembly, then executables. */
function appsAmong(projects: readonly Project[]): Project[] {
  const own = projects.filter(
    ({ path, text }) =>
      !/Microsoft\.NET\.Test\.Sdk|<IsTestProject>\s*true|"(?:xunit|nunit|mstest|tunit)|Aspire\.(?:Hosting\.)?AppHost/i.test(
        text,
      ) && !/(?:^|\/)(?:tests?|benchmarks?)\//i.test(path),
  )
  const isProgram = ({ text }: Project): boolean =>
    /<OutputType>\s*Exe|Microsoft\.NET\.Sdk\.Worker/i.test(text)
  const rank = ({ path }: Project): number =>
    (/(?:^|\/)(?:samples?|examples?)\//i.test(path) ? 0 : 4) +
    (own.some(({ references }) => references.includes(path)) ? 0 : 2) +
    Number(/web|server/i.test(posix.basename(path)))
  const kinds = [isWeb, isInBrowser, isProgram].map((isOfKind) => own.filter(isOfKind))
  return (kinds.find((apps) => apps.length > 0) ?? []).toSorted((a, b) => rank(b) - rank(a))
}

function withReferences(project: Project, projects: readonly Project[]): Project[] {
  const needed = new Set([project])
  for (const { references } of needed)
    for (const each of projects) if (references.includes(each.path)) needed.add(each)
  return [...needed]
}

/** One COPY for each folder. */
const copied = (paths: readonly string[]): string[] =>
  [...Map.groupBy(paths, (path) => posix.dirname(path))].map(([folder, files]) => {
    const words = [...files, `${folder}/`]
    return `COPY ${words.some((word) => word.includes(' ')) ? JSON.stringify(words) : words.join(' ')}`
  })

const globalJson = z.object({
  sdk: z.object({ version: z.string(), rollForward: z.string().default('patch') }),
})

/** The runtime's tag, unless global.json requires another SDK. `replaces` is the version in global.json that the build overrides. */
async function sdkOf({ read }: AppFolder, runtime: string): Promise<{ tag: string; replaces?: string }> {
  const sdk = globalJson.safeParse(jsoncOf((await read('global.json')) ?? '')).data?.sdk
  const [exact, release, patch] = /^(\d+\.\d+)\.\d(\d\d)(?:-[\w.]+)?$/.exec(sdk?.version ?? '') ?? []
  if (sdk === undefined || exact === undefined || release === undefined) return { tag: runtime }
  if (!/patch|disable/i.test(sdk.rollForward))
    return { tag: Number(release) > Number(runtime) ? release : runtime }
  // Only the first SDK of a feature band is sure to have an image: its later patches get none once a newer band exists.
  return patch === '00' || /disable/i.test(sdk.rollForward)
    ? { tag: exact }
    : { tag: release, replaces: exact }
}
