// Detects Go apps. The generated Dockerfile builds a single binary and copies it into a small image.
import { pinnedVersion } from '#shared/imageTags.ts'
import {
  copyRuntimeFolders,
  lines,
  findNewestVersion,
  findListenPort,
  runInstruction,
  cmdInstruction,
  type AppFolder,
  type Detect,
} from './detectorHelpers.ts'

const LATEST_VERSION = pinnedVersion('golang')

const cgoPackages = /\b(?:mattn\/go-sqlite3|confluent-kafka-go|h2non\/bimg|gorm\.io\/driver\/sqlite)\b/

export const go: Detect = async (folder, overrides) => {
  const { paths, read } = folder
  const module = await read('go.mod')
  const workspace = await read('go.work')
  if (module === null && workspace === null) return null
  const declaredVersion = /^go (\d+\.\d+)/m.exec(module ?? workspace ?? '')?.[1]
  // Build projects for Go 1.20 or older with the latest toolchain. This is safe, because toolchains since
  // Go 1.21 preserve the behavior of the version declared in go.mod.
  const version =
    overrides.version ??
    (declaredVersion === undefined || findNewestVersion(`>=${declaredVersion}`, ['1.20']) === '1.20'
      ? LATEST_VERSION
      : declaredVersion)
  const mainPackage = await findMainPackage(folder)
  if (mainPackage === null) return null
  const needsCgo = cgoPackages.test(module ?? '')
  const build =
    overrides.build ||
    (needsCgo
      ? `CGO_ENABLED=1 go build -tags timetzdata,netgo,osusergo -ldflags '-s -w -extldflags "-static"' -o /out/app ${mainPackage.path}`
      : `CGO_ENABLED=0 go build -tags timetzdata -ldflags '-s -w' -o /out/app ${mainPackage.path}`)
  const port = overrides.port ?? findListenPort(mainPackage.text) ?? 8080
  const start = overrides.start || '/app/app'
  const needsAllFiles = module === null || workspace !== null || /=>\s*\.\.?\//.test(module)
  const isVendored = [...paths].some((path) => path.startsWith('vendor/'))
  return {
    title: 'Go',
    version,
    port,
    build,
    start,
    takes: ['version', 'build', 'start'],
    dockerfile: lines(
      `FROM golang:${version} AS build`,
      'WORKDIR /src',
      !needsAllFiles && !isVendored && `COPY go.mod ${paths.has('go.sum') ? 'go.sum ' : ''}./`,
      !needsAllFiles && !isVendored && runInstruction('go mod download', '/go/pkg/mod'),
      'COPY . .',
      runInstruction(build, '/go/pkg/mod', '/root/.cache/go-build'),
      'FROM alpine:3',
      'WORKDIR /app',
      ...copyRuntimeFolders(folder),
      'COPY --from=build /out/ ./',
      `ENV HOST=0.0.0.0 PORT=${port}`,
      `EXPOSE ${port}`,
      cmdInstruction(start),
    ),
    because: mainPackage.path === '.' ? 'go.mod' : `go.mod and ${mainPackage.path.slice(2)}`,
  }
}

/**
 * Finds the `package main` that is closest to the root folder. Folder names that suggest a server are
 * preferred. Returns null if there is no main package, which can happen if go.mod exists only for tooling.
 */
async function findMainPackage({
  paths,
  read,
}: AppFolder): Promise<{ readonly path: string; readonly text: string } | null> {
  const depth = (path: string): number => path.split('/').length
  const isServer = (path: string): boolean => /(?:^|[/-])(?:server|web|api|app|http|serve)\w*\//.test(path)
  const files = [...paths]
    .filter(
      (path) =>
        /^[\w./-]+\.go$/.test(path) &&
        !/_test\.go$|(?:^|\/)(?:vendor|tools?|scripts?|examples?|testdata|internal)\//.test(path),
    )
    .toSorted((a, b) => depth(a) - depth(b) || Number(isServer(b)) - Number(isServer(a)) || (a < b ? -1 : 1))
  for (const file of files.slice(0, 500)) {
    const text = (await read(file)) ?? ''
    if (!/^package main\b/m.test(text) || !/^func main\(\)/m.test(text) || /^\/\/go:build ignore/m.test(text))
      continue
    return { path: file.includes('/') ? `./${file.slice(0, file.lastIndexOf('/'))}` : '.', text }
  }
  return null
}
