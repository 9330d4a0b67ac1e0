// Gathers the facts about a bind mount of a project's file or folder.
import { posix } from 'node:path'
import { isMap } from 'yaml'
import { isDatabaseFile } from '#shared/databases/databaseFiles.ts'
import type { MountListing, StackFile } from '#shared/model/swarm/stack.ts'
import { seqIn, textIn } from '#shared/yaml/yamlNodes.ts'
import { isCopiedBy } from '../../dockerfileStages.ts'
import { cleanPath, hasDriveLetter, resolveInFolder } from '../../load/paths.ts'
import { isAtOrBelow, isPlaceholder, pathInFolder, readMountedFiles } from '../../mountedFiles.ts'
import { toProjectPath } from '../referencedFiles.ts'
import { expandVariables, type RuleContext } from '../ruleContext.ts'
import { buildContextOf, readIgnoreRules, readStages } from './builtImage.ts'
import { areSecrets } from './fileObjects.ts'
import type { Mount } from './parseMount.ts'

export interface RelativeBind extends Mount {
  readonly context: RuleContext
  /** The source without `./` and a trailing slash. */
  readonly path: string
  readonly projectPath: string
  /** The target without a trailing slash. */
  readonly cleanTarget: string
  readonly files: readonly StackFile[]
  readonly listing: MountListing
  readonly isOneFile: boolean
  readonly hasTrackedContent: boolean
  /** The path in the service's build context, or null. */
  readonly inBuild: string | null
  /** False if the names suggest data or settings. */
  readonly hasCodeName: boolean
  /** True if the names suggest code, and the build copies tracked files from this path. */
  readonly isInImage: boolean
  /** True if the mount is read-only, or if its names and files suggest that the service does not write to it. */
  readonly isOnlyRead: boolean
  /** True for a single file that the service only reads, or that the last deploy sent. Such a file is sent at any size. */
  readonly isSentFile: boolean
  /** False if the mount has an empty file that the service probably fills, or that only keeps a folder in Git. */
  readonly mayBeEmpty: boolean
  /** The absolute path, if the Engine runs on the computer that has the project's folder. */
  readonly localPath: string | null
}

/** Extensions of files that applications usually only read. */
const configFilePattern =
  /\.(conf|cfg|cnf|ini|ya?ml|json|toml|properties|sh|sql|env|xml|pem|crt|key|p12|pfx)$/
/** Folders that applications write to. They cannot become configs, which are read-only. */
const dataFolderPattern =
  /(^|\/)([^/]*(data|db)|var\/(lib|log|mail|cache)|cache|logs?|uploads?|media|files|storage|state|backups?|letsencrypt|acme|certs?|volumes?|repos(itories)?|www|workspace|root|home)(\/|$)/i
/** Folders such as `/config` are treated as writable, because many images save their own settings there. */
const writableConfigPattern = /^\/(config|settings|conf)(\/|$)/i
/** acme.json must be writable, because Traefik stores its certificates there. */
export const writableFilePattern = /(^|\/)acme\.json$/
/** Paths that are usually not copied into the image, even if they are in the build context. */
const nonCodePattern =
  /(^|\/)(etc|conf(ig)?(\.d)?|settings|[^/]*data|var\/lib|logs?|uploads?|media|storage|backups?|certs?|secrets?|acme\.json|[^/]*\.(db|sqlite3?))(\/|$)/i
/** Folders that receive users' files, although they can also have tracked ones. */
export const userFilesPattern =
  /(^|\/)(instance|mediafiles|files|attachments|avatars|photos|downloads|output|sessions)$/i
/** Git does not track these folders, but a build creates them. A volume would keep those of the first build. */
const buildOutputPattern = /(^|\/)(node_modules|vendor|\.?venv|dist|build|target|\.next|\.nuxt)$/
/** An image for development copies only these files, and gets its code from the mount. */
const setupFilePattern =
  /(^|\/)(requirements[^/]*|package[^/]*\.json|[^/]*[.-]lock[^/]*|go\.(mod|sum|\*)|(Gem|Pip)file[^/]*|(pyproject|Cargo)\.toml|composer\.(json|\*)|pom\.xml|[^/]*entrypoint[^/]*)$/
/** A database file in these folders is not the application's data. */
const foreignFolderPattern = /(^|\/)(\.[^/]*(cache|venv|tox)|\.vs|node_modules|venv|vendor|tests?|fixtures)\//

export function inspectBind(context: RuleContext, mount: Mount): RelativeBind {
  const { target, readOnly } = mount
  const { stack } = context
  const path = mount.source.replace(/^(\.\/)+/, '').replace(/\/$/, '') || '.'
  const projectPath = toProjectPath(context, path)
  const { files, listing } = readMountedFiles(
    {
      ...stack.source,
      files: [...stack.files.values()],
      compose: stack.compose,
    },
    projectPath,
  )
  const isOneFile = [...listing.tracked, ...listing.untracked].includes(projectPath)
  const buildContext = path.startsWith('~') || hasDriveLetter(path) ? undefined : buildContextOf(context)
  const inBuild =
    buildContext === undefined || !isAtOrBelow(`${projectPath}/`, buildContext)
      ? null
      : projectPath === buildContext
        ? ''
        : pathInFolder(projectPath, buildContext)
  const hasCodeName =
    inBuild !== null &&
    ![inBuild, target].some((each) => nonCodePattern.test(each)) &&
    !configFilePattern.test(inBuild)
  const content = listing.tracked.filter((each) => !isPlaceholder(each))
  const isOnlyRead =
    readOnly ||
    (!writableFilePattern.test(path) && (configFilePattern.test(path) || (isOneFile && areSecrets(files)))) ||
    (!isOneFile &&
      ![path, target].some((each) => dataFolderPattern.test(each) || writableConfigPattern.test(each)) &&
      files.every(({ encoding, text }) => encoding === 'utf8' && !/^services:/m.test(text)))
  const localPath = findLocalPath(context, path, projectPath)
  const isSentFile = isOneFile && localPath === null && (isOnlyRead || wasSent(context, target))
  return {
    ...mount,
    context,
    path,
    projectPath,
    cleanTarget: target.replace(/(.)\/+$/, '$1'),
    files,
    listing,
    isOneFile,
    hasTrackedContent: content.length > 0,
    inBuild,
    hasCodeName,
    isInImage:
      hasCodeName &&
      !userFilesPattern.test(inBuild) &&
      mayCopyTo(context, inBuild, cleanPath(expandVariables(context, target))) &&
      copiesCode(
        context,
        inBuild,
        content.map((each) => pathInFolder(each, buildContext ?? '.')),
      ),
    isOnlyRead,
    isSentFile,
    mayBeEmpty:
      isSentFile ||
      files.every(
        (file) =>
          file.text !== '' || wasSent(context, posix.join(target, pathInFolder(file.path, projectPath))),
      ),
    localPath,
  }
}

/** Whether the last deploy mounted a config, a secret or a volume's file at the target. */
const wasSent = ({ stack, service }: RuleContext, target: string): boolean =>
  (stack.deployed?.services.get(service ?? '') ?? [])
    .flatMap((node) => ['configs', 'secrets', 'volumes'].flatMap((key) => seqIn(node, key)?.items ?? []))
    .some((item) => isMap(item) && textIn(item, 'target') === target && textIn(item, 'type') !== 'bind')

/** The path and the files are relative to the build context. */
function copiesCode(context: RuleContext, path: string, files: readonly string[]): boolean {
  const sources = listSources(context)
  if (buildOutputPattern.test(path)) return sources.length > 0
  if (path === '') return sources.some((source) => !setupFilePattern.test(source))
  return copiesAny(
    context,
    files.filter((file) => file === path || !setupFilePattern.test(file)),
  )
}

/** Whether a `COPY` puts the files of `path` at the mount's `target`. An unknown destination counts as a match. */
function mayCopyTo(context: RuleContext, path: string, target: string): boolean {
  if (path === '' || buildOutputPattern.test(path)) return true
  return (readStages(context)?.copies ?? []).some(({ sources, destination, isUsed }) =>
    sources.some((written) => {
      const source = cleanPath(`./${written}`)
      if (!isUsed || !(isCopiedBy(source, path) || isAtOrBelow(source, path))) return false
      if (destination === null || /[*?[]/.test(source)) return true
      if (!isAtOrBelow(path, source)) return isAtOrBelow(destination, target)
      const inside = source === path ? ['', posix.basename(path)] : [pathInFolder(path, source)]
      return inside.some((each) => posix.join(destination, each) === target)
    }),
  )
}

const listSources = (context: RuleContext): string[] =>
  readStages(context)?.copies.flatMap((copy) => (copy.isUsed ? copy.sources : [])) ?? []

function copiesAny(context: RuleContext, files: readonly string[]): boolean {
  const [sources, isIgnored] = [listSources(context), readIgnoreRules(context)]
  return files.some((file) => sources.some((source) => isCopiedBy(source, file)) && !isIgnored(file))
}

/** Whether the image gets files from the folder that exist only on the user's computer. */
export const copiesLocalFiles = ({ context, inBuild, listing }: RelativeBind): boolean =>
  inBuild !== null &&
  copiesAny(
    context,
    listing.untracked.map((each) => pathInFolder(each, buildContextOf(context) ?? '.')),
  )

function findLocalPath({ stack }: RuleContext, path: string, projectPath: string): string | null {
  const { origin } = stack.source
  if (!stack.isLocal || stack.origin !== 'folder' || origin === undefined) return null
  if (hasDriveLetter(path)) return path
  const [base, relative] = path.startsWith('~')
    ? [origin.home, `.${path.slice(1)}`]
    : [origin.folder, projectPath]
  return resolveInFolder(hasDriveLetter(base) ? base.replaceAll('\\', '/') : base, relative)
}

/** The path of one of the mount's files in the container. */
export const targetOfFile = ({ isOneFile, target, projectPath }: RelativeBind, path: string): string =>
  isOneFile ? target : `${target.replace(/\/$/, '')}/${pathInFolder(path, projectPath)}`

/** Whether another mount of the service covers one of this mount's files. */
export const isHiddenByMount = (bind: RelativeBind, path: string): boolean =>
  (bind.context.stack.targets.get(bind.context.service ?? '') ?? []).some(
    (other) => other.length > bind.cleanTarget.length && isAtOrBelow(targetOfFile(bind, path), other),
  )

export const hasDatabaseFile = (bind: RelativeBind): boolean =>
  [...bind.listing.tracked, ...bind.listing.untracked].some(
    (path) =>
      isDatabaseFile(path) &&
      !foreignFolderPattern.test(pathInFolder(path, bind.projectPath)) &&
      !isHiddenByMount(bind, path),
  )
