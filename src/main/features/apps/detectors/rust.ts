// Detects Rust apps. The generated Dockerfile builds one binary from the package or workspace and copies it
// into a small image.
import { posix } from 'node:path'
import { parse as parseToml, TomlError } from 'smol-toml'
import { z } from 'zod'
import {
  copyRuntimeFolders,
  aptInstall,
  lines,
  outsideFolderError,
  readPinnedVersion,
  runInstruction,
  cmdInstruction,
  parseError,
  type AppFolder,
  type Detect,
} from './detectorHelpers.ts'

const frameworks = [
  ['rocket', 'Rocket'],
  ['actix-web', 'Actix Web'],
  ['axum', 'Axum'],
  ['warp', 'Warp'],
  ['poem', 'Poem'],
  ['salvo', 'Salvo'],
  ['tide', 'Tide'],
  ['hyper', 'Rust'],
  ['tiny_http', 'Rust'],
] as const

/**
 * Each entry has a pattern, the Debian packages for the build image and the Debian packages for the runtime
 * image. The packages are installed if the pattern matches the Cargo files.
 */
const systemPackages: ReadonlyArray<readonly [RegExp, build: readonly string[], run: readonly string[]]> = [
  [/\b(?:prost|tonic)-build\b/, ['protobuf-compiler'], []],
  [/"cmake"/, ['cmake'], []],
  [/"clang-sys"|linker\s*=\s*"?clang/, ['clang'], []],
  [/-fuse-ld=lld/, ['lld'], []],
  [/-fuse-ld=\S*mold/, ['mold'], []],
  [/\bpq-sys\b/, [], ['libpq5']],
  [/\bmysqlclient-sys\b/, [], ['libmariadb3']],
  [/\b(?:libsqlite3-sys|rusqlite)\b/, [], ['libsqlite3-0']],
]

export const rust: Detect = async (folder, overrides) => {
  const { paths, read } = folder
  if (!paths.has('Cargo.toml')) return null
  const programs = await findPrograms(folder)
  const program = programs.find(({ name }) => overrides.build?.split(/[\s=]+/).includes(name)) ?? programs[0]
  if (program === undefined) return null
  // A Node.js or Python project may include a helper tool written in Rust. In such a project, the Rust binary
  // counts as the app only if it uses a web framework or the user has set the app type.
  const isTool =
    program.framework === undefined &&
    ['package.json', 'pyproject.toml', 'requirements.txt'].some((file) => paths.has(file))
  if (isTool && overrides.type === undefined) return null

  const toolchain = (await read('rust-toolchain.toml')) ?? (await read('rust-toolchain'))
  const channel = /^\s*(?:channel\s*=\s*["'])?(\d+\.\d+(?:\.\d+)?|nightly|beta)/m.exec(toolchain ?? '')?.[1]
  // The nightly and beta toolchains do not affect the image tag, because rustup downloads them during the
  // build.
  const isUnstable = channel === 'nightly' || channel === 'beta'
  // `rust-version` in Cargo.toml is ignored, because it is only the minimum supported version.
  const version =
    overrides.version ??
    (isUnstable ? undefined : channel) ??
    (await readPinnedVersion(folder, 'rust')) ??
    '1'
  const locked = paths.has('Cargo.lock') ? ' --locked' : ''
  const build =
    overrides.build || `cargo install${locked} --path ${program.folder} --bin ${program.name} --root /out`
  const start = overrides.start || `/app/${program.name}`
  const isRocket = program.framework === 'Rocket'
  const port = overrides.port ?? (isRocket ? 8000 : await detectPort(folder, program))
  const files = [
    'Cargo.lock',
    posix.join(program.folder, 'Cargo.toml'),
    '.cargo/config.toml',
    '.cargo/config',
  ]
  const cargoText = (await Promise.all(files.map(read))).join('\n').replaceAll(/^\s*#.*$/gm, '')
  const aptPackages = systemPackages.filter(([test]) => test.test(cargoText))
  const settings = [
    'CARGO_TARGET_DIR=/target',
    ...(toolchain === null || isUnstable ? [] : ['RUSTUP_TOOLCHAIN=$RUST_VERSION']),
    ...([...paths].some((path) => /(?:^|\/)(?:\.sqlx\/|sqlx-data\.json$)/.test(path))
      ? ['SQLX_OFFLINE=true']
      : []),
  ]
  const debian = getDebianRelease(version)
  return {
    title: program.framework ?? 'Rust',
    version,
    port,
    build,
    start,
    takes: ['version', 'build', 'start'],
    dockerfile: lines(
      `FROM rust:${version}-${debian} AS build`,
      'WORKDIR /src',
      aptInstall(aptPackages.flatMap(([, packages]) => packages)),
      `ENV ${settings.join(' ')}`,
      'COPY . .',
      '# Compiled dependencies stay in /target. Cargo goes by dates, so the sources are marked as new.',
      runInstruction(
        `find . -type f -exec touch {} + && ${build}`,
        '/usr/local/cargo/registry',
        '/target,sharing=locked',
      ),
      `FROM debian:${debian}-slim`,
      'WORKDIR /app',
      aptInstall(['ca-certificates', ...aptPackages.flatMap(([, , packages]) => packages)]),
      ...copyRuntimeFolders(folder),
      paths.has('Rocket.toml') && 'COPY Rocket.toml ./',
      'COPY --from=build /out/bin/ ./',
      `ENV HOST=0.0.0.0 PORT=${port}${isRocket ? ` ROCKET_ADDRESS=0.0.0.0 ROCKET_PORT=${port}` : ''}`,
      `EXPOSE ${port}`,
      cmdInstruction(start),
    ),
    because:
      programs.length === 1
        ? 'Cargo.toml'
        : `Cargo.toml with ${programs.length} binaries (using ${program.name})`,
  }
}

/** Returns the Debian release that a Rust image is based on. The runtime image must use the same release. */
function getDebianRelease(version: string): string {
  const minor = Number(/^1\.(\d+)/.exec(version)?.[1] ?? Infinity)
  return minor >= 90 ? 'trixie' : minor >= 72 ? 'bookworm' : 'bullseye'
}

const crateName = z.string().regex(/^[\p{L}\w-]+$/u)
const manifest = z.object({
  package: z.object({ name: crateName, 'default-run': z.string().optional() }).optional(),
  workspace: z
    .object({ members: z.array(z.string()).default([]), 'default-members': z.array(z.string()).default([]) })
    .optional(),
  bin: z
    .array(z.object({ name: z.string().regex(/^[\p{L}\w.-]+$/u), path: z.string().optional() }))
    .default([]),
  dependencies: z.record(z.string(), z.unknown()).default({}),
})

/** Throws AppError `input.invalid` if the manifest is invalid. */
async function readManifest({ read }: AppFolder, folder: string): Promise<z.infer<typeof manifest>> {
  const path = posix.join(folder, 'Cargo.toml')
  try {
    return manifest.parse(parseToml((await read(path)) ?? ''))
  } catch (error) {
    throw parseError(path, error instanceof TomlError ? error.line : undefined)
  }
}

interface Program {
  readonly name: string
  /** The package folder, or `.` for the root. */
  readonly folder: string
  /** Display name of the web framework. */
  readonly framework: string | undefined
}

/** Lists the binaries of the package and its workspace members, with the most likely server first. */
async function findPrograms(root: AppFolder): Promise<Program[]> {
  const { workspace } = await readManifest(root, '.')
  if (
    workspace === undefined &&
    /^[^#\n]*\bworkspace\s*=\s*true|^[^#\n]*\bpath\s*=\s*"\.\.\//m.test((await root.read('Cargo.toml')) ?? '')
  )
    throw outsideFolderError('Cargo.toml')
  const matchesAny = (patterns: readonly string[] | undefined, folder: string): boolean =>
    patterns?.some((pattern) => posix.matchesGlob(folder, posix.join(pattern, '.').replace(/\/$/, ''))) ??
    false
  const members = [...root.paths]
    .filter((path) => /^[\w./-]+\/Cargo\.toml$/.test(path))
    .map((path) => posix.dirname(path))
    .filter((folder) => matchesAny(workspace?.members, folder))
  const found: Array<Program & { readonly rank: number }> = []
  for (const folder of ['.', ...members.toSorted()]) {
    const { package: crate, bin, dependencies } = await readManifest(root, folder)
    // Skip Tauri, which builds desktop apps.
    if (crate === undefined || 'tauri' in dependencies) continue
    const framework = frameworks.find(([name]) => name in dependencies)?.[1]
    const sources = `${posix.join(folder, 'src')}/`
    const inSources = [...root.paths].flatMap((path) =>
      path.startsWith(sources) ? [path.slice(sources.length)] : [],
    )
    const main = bin.find(({ path = '' }) => posix.normalize(path) === 'src/main.rs')?.name ?? crate.name
    const names = new Set([
      ...(inSources.includes('main.rs') ? [main] : []),
      ...bin.map(({ name }) => name),
      ...inSources
        .filter((path) => !bin.some((each) => each.path?.endsWith(`src/${path}`)))
        .flatMap((path) => /^bin\/([\w-]+)(?:\/main)?\.rs$/.exec(path)?.[1] ?? []),
    ])
    for (const name of names) {
      const criteria = [
        !/(?:^|\/)(?:examples?|xtask|tools?|tests?|benches)(?:\/|$)/.test(folder),
        framework !== undefined,
        name === crate['default-run'],
        matchesAny(workspace?.['default-members'], folder),
        /server|web|api|http/.test(name),
      ]
      found.push({ name, folder, framework, rank: criteria.reduce((sum, sign) => sum * 2 + Number(sign), 0) })
    }
  }
  return found.toSorted((a, b) => b.rank - a.rank)
}

/** Matches `"0.0.0.0:3000"`, `("0.0.0.0", 8080)` and `([0, 0, 0, 0], 3030)`. */
const bindAddressPattern =
  /(?:"0\.0\.0\.0:|"\[::\]:|(?:"0\.0\.0\.0"|\[0, ?0, ?0, ?0\]|UNSPECIFIED(?:\.into\(\))?),\s*)(\d{2,5})\b/

async function detectPort({ paths, read }: AppFolder, { folder }: Program): Promise<number> {
  const sources = `${posix.join(folder, 'src')}/`
  const files = [...paths]
    .filter(
      (path) => path.startsWith(sources) && path.endsWith('.rs') && !/test/.test(path.slice(sources.length)),
    )
    .toSorted(
      (a, b) => Number(b.endsWith('/main.rs')) - Number(a.endsWith('/main.rs')) || a.length - b.length,
    )
  for (const file of files.slice(0, 200)) {
    const port = Number(bindAddressPattern.exec((await read(file)) ?? '')?.[1])
    if (port > 0 && port <= 65_535) return port
  }
  return 8080
}
