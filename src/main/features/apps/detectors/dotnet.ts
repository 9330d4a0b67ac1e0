// Detects .NET apps. The generated Dockerfile runs `dotnet publish` on the web project and copies the result
// into the runtime image.
import { posix } from 'node:path'
import { z } from 'zod'
import { AppError } from '#shared/errors.ts'
import { tryParseJsonc } from '#core/platform/tryParseJson.ts'
import {
  aptInstall,
  lines,
  outsideFolderError,
  runInstruction,
  cmdInstruction,
  type AppFolder,
  type Detect,
} from './detectorHelpers.ts'
import { addNodeRuntime } from './nodejs.ts'
import { nginxStage } from './staticSite.ts'

const LATEST_VERSION = '10.0'

interface Project {
  readonly path: string
  /** The project file, with XML comments removed. */
  readonly text: string
  /** The paths of the projects that this project references. */
  readonly references: readonly string[]
}

export const dotnet: Detect = async (folder, overrides) => {
  const { paths } = folder
  const hasRootProject = [...paths].some((path) => /^[^/]+\.(?:slnx?|[cf]sproj|vbproj)$/.test(path))
  // If the root folder has a Node.js or Python project but no .NET project, a .NET project in a subfolder is
  // probably a client library or a sample.
  const hasOtherLanguage = ['package.json', 'pyproject.toml', 'requirements.txt'].some((file) =>
    paths.has(file),
  )
  if (!hasRootProject && hasOtherLanguage && overrides.type === undefined) return null
  const projects = await readProjects(folder)
  const apps = findRunnableProjects(projects)
  const project = apps.find(({ path }) => overrides.build?.includes(path)) ?? apps[0]
  if (project === undefined || (!hasRootProject && !isWeb(project) && overrides.type === undefined))
    return null
  const requiredProjects = withReferences(project, projects)
  if (requiredProjects.some(({ references }) => references.some((path) => path.startsWith('../'))))
    throw outsideFolderError(project.path)

  const sharedFiles = [...paths].filter((path) => isSafePath(path) && sharedBuildFiles.test(path)).toSorted()
  const locks = requiredProjects
    .map(({ path }) => posix.join(path, '../packages.lock.json'))
    .filter((path) => paths.has(path))
  const inheritedFiles = sharedFiles.filter(
    (path) => !path.includes('/') || project.path.startsWith(`${posix.dirname(path)}/`),
  )
  const settings = [
    project.text,
    ...(await Promise.all(inheritedFiles.toReversed().map((path) => readXml(folder, path)))),
  ]
  const targets = findProperty(settings, 'TargetFrameworks?') ?? ''
  const releases = [...targets.matchAll(/net(?:coreapp)?(\d+\.\d+)/g)].map(([, release = '']) => release)
  if (releases.length === 0 && (/^net\d+$/.test(targets) || /<TargetFrameworkVersion>/.test(project.text)))
    throw new AppError(
      'input.invalid',
      `${project.path} is written for .NET Framework, which runs on Windows only.`,
      {
        field: 'type',
        hint: 'Migrate the project to .NET 8 or later, or enter the folder of another app.',
      },
    )
  const version = overrides.version ?? releases.toSorted((a, b) => Number(b) - Number(a))[0] ?? LATEST_VERSION
  const flags = [
    targets.includes(';') ? ` -f net${version}` : '',
    // Disable ahead-of-time compilation, because it needs a linker that the SDK image does not include.
    findProperty(settings, 'PublishAot') === 'true' ? ' -p:PublishAot=false' : '',
  ].join('')
  const build = overrides.build || `dotnet publish ${quoteIfNeeded(project.path)} -c Release -o /out${flags}`
  const sdk = await chooseSdkImage(folder, version)
  // Replace the SDK version in global.json with the version in the image. `dotnet --version` runs outside
  // /src, because it fails in a folder whose global.json requires a different SDK.
  const overrideSdkSteps =
    sdk.replaces === undefined
      ? []
      : [`RUN sed -i "s/${sdk.replaces}/$(cd / && dotnet --version)/" global.json`]
  const buildSteps = [
    `FROM mcr.microsoft.com/dotnet/sdk:${sdk.tag} AS build`,
    'WORKDIR /src',
    // If the project builds a frontend, add Node.js. It needs libatomic1, which the SDK image does not
    // include.
    ...(/\bnpm |\.esproj\b/.test(project.text)
      ? [aptInstall(['libatomic1']), ...(await addNodeRuntime(folder))]
      : []),
    ...copyInstructions([...sharedFiles, ...requiredProjects.map(({ path }) => path), ...locks]),
    ...overrideSdkSteps,
    runInstruction(`dotnet restore ${quoteIfNeeded(project.path)}`),
    'COPY . .',
    ...overrideSdkSteps,
    runInstruction(build),
  ]
  const because = apps.length === 1 ? project.path : `${project.path}, one of ${apps.length} apps`
  if (isBlazorWasm(project)) {
    const port = overrides.port ?? 80
    const dockerfile = lines(...buildSteps, ...nginxStage('--from=build /out/wwwroot', port, 'app'))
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
    /^[^$"`\\\r\n]+$/.exec(findProperty([project.text], 'AssemblyName') ?? '')?.[0] ??
    posix.parse(project.path).name
  const start = overrides.start || `dotnet ${quoteIfNeeded(`${assembly}.dll`)}`
  const port = overrides.port ?? 8080
  return {
    title: isWeb(project) ? 'ASP.NET Core' : '.NET',
    version,
    port,
    build,
    start,
    takes: ['version', 'build', 'start'],
    dockerfile: lines(
      ...buildSteps,
      `FROM mcr.microsoft.com/dotnet/aspnet:${version}`,
      'WORKDIR /app',
      'COPY --from=build /out/ ./',
      `ENV PORT=${port} ${Number.parseInt(version, 10) < 8 ? `ASPNETCORE_URLS=http://+:${port}` : `ASPNETCORE_HTTP_PORTS=${port}`}`,
      `EXPOSE ${port}`,
      cmdInstruction(start),
    ),
    because,
  }
}

/** Files that `dotnet restore` reads in addition to the project files. */
const sharedBuildFiles = /(?:^|\/)(?:global\.json|nuget\.config|[^/]+\.(?:props|targets))$/i

/** Returns false for build output, and for paths that would need escaping in a shell or a Dockerfile. */
const isSafePath = (path: string): boolean =>
  /^[\p{L}\w.][\p{L}\p{M}\w ./-]*$/u.test(path) && !/(?:^|\/)(?:bin|obj|node_modules)\//.test(path)
const quoteIfNeeded = (path: string): string => (/^[\w./-]+$/.test(path) ? path : `"${path}"`)

const readXml = async ({ read }: AppFolder, path: string): Promise<string> =>
  ((await read(path)) ?? '').replaceAll(/<!--[\s\S]*?-->/g, '')

/** Reads an MSBuild property from the first file in `texts` that defines it. */
const findProperty = (texts: readonly string[], name: string): string | undefined =>
  new RegExp(String.raw`<${name}(?:\s[^>]*)?>([^<]*)<`).exec(texts.join('\n'))?.[1]?.trim()

const readProjects = (folder: AppFolder): Promise<Project[]> =>
  Promise.all(
    [...folder.paths]
      .filter((path) => /\.(?:cs|fs|vb|es)proj$/.test(path) && isSafePath(path))
      .toSorted()
      .slice(0, 500)
      .map(async (path) => {
        const text = await readXml(folder, path)
        const references = [...text.matchAll(/<ProjectReference\s[^>]*?Include\s*=\s*["']([^"']+)/g)].map(
          ([, to = '']) => posix.join(posix.dirname(path), to.replaceAll('\\', '/')),
        )
        return { path, text, references }
      }),
  )

const isWeb = ({ text }: Project): boolean => /["']Microsoft\.NET\.Sdk\.Web["'/]/i.test(text)
const isBlazorWasm = ({ text }: Project): boolean =>
  /["']Microsoft\.NET\.Sdk\.BlazorWebAssembly["'/]/i.test(text)

/**
 * Returns runnable projects, most likely first. Prefers web projects, then Blazor WebAssembly, then
 * executables.
 */
function findRunnableProjects(projects: readonly Project[]): Project[] {
  const candidates = projects.filter(
    ({ path, text }) =>
      !/Microsoft\.NET\.Test\.Sdk|<IsTestProject>\s*true|"(?:xunit|nunit|mstest|tunit)|Aspire\.(?:Hosting\.)?AppHost/i.test(
        text,
      ) && !/(?:^|\/)(?:tests?|benchmarks?)\//i.test(path),
  )
  const isProgram = ({ text }: Project): boolean =>
    /<OutputType>\s*Exe|Microsoft\.NET\.Sdk\.Worker/i.test(text)
  const rank = ({ path }: Project): number =>
    (/(?:^|\/)(?:samples?|examples?)\//i.test(path) ? 0 : 4) +
    (candidates.some(({ references }) => references.includes(path)) ? 0 : 2) +
    Number(/web|server/i.test(posix.basename(path)))
  const kinds = [isWeb, isBlazorWasm, isProgram].map((isOfKind) => candidates.filter(isOfKind))
  return (kinds.find((apps) => apps.length > 0) ?? []).toSorted((a, b) => rank(b) - rank(a))
}

function withReferences(project: Project, projects: readonly Project[]): Project[] {
  const requiredProjects = new Set([project])
  for (const { references } of requiredProjects)
    for (const each of projects) if (references.includes(each.path)) requiredProjects.add(each)
  return [...requiredProjects]
}

/** Generates one COPY instruction per folder, so that the folder structure is preserved. */
const copyInstructions = (paths: readonly string[]): string[] =>
  [...Map.groupBy(paths, (path) => posix.dirname(path))].map(([folder, files]) => {
    const args = [...files, `${folder}/`]
    return `COPY ${args.some((word) => word.includes(' ')) ? JSON.stringify(args) : args.join(' ')}`
  })

const globalJson = z.object({
  sdk: z.object({ version: z.string(), rollForward: z.string().default('patch') }),
})

/**
 * Chooses the tag of the SDK image. If the image may lack the SDK version in global.json, that version is
 * returned as `replaces`, and the build must overwrite it in the file.
 */
async function chooseSdkImage(
  { read }: AppFolder,
  runtime: string,
): Promise<{ tag: string; replaces?: string }> {
  const sdk = globalJson.safeParse(tryParseJsonc((await read('global.json')) ?? '')).data?.sdk
  const [exact, release, patch] = /^(\d+\.\d+)\.\d(\d\d)(?:-[\w.]+)?$/.exec(sdk?.version ?? '') ?? []
  if (sdk === undefined || exact === undefined || release === undefined) return { tag: runtime }
  if (!/patch|disable/i.test(sdk.rollForward))
    return { tag: Number(release) > Number(runtime) ? release : runtime }
  // Only SDK versions that end in 00, such as 8.0.100, are guaranteed to have an image tag. Other versions
  // fall back to a tag such as `8.0`, if global.json allows roll-forward.
  return patch === '00' || /disable/i.test(sdk.rollForward)
    ? { tag: exact }
    : { tag: release, replaces: exact }
}
