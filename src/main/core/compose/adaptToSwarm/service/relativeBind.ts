// Converts bind mounts of project files and folders into mounts that work on any node.
import { isMap } from 'yaml'
import { mayBeSecret } from '../../../../../shared/access/mayBeSecret.ts'
import type { StackFile } from '../../../../../shared/model/swarm/stack.ts'
import { capitalize } from '../../../../../shared/text/strings.ts'
import { escapeDollars } from '../../load/parseEnvStatement.ts'
import { hasDriveLetter, resolveInFolder } from '../../load/paths.ts'
import { toProjectPath } from '../referencedFiles.ts'
import { digestFiles, folderLabel, nameFromPath, uniqueName, pathOnNodes } from '../generatedNames.ts'
import { foldersOf, rebasePath } from '../relativePaths.ts'
import { expandVariables, definitionsOf, type Choice, type RuleContext } from '../ruleContext.ts'
import { passwordHint, findSavedShare, shareVolume, shareChoices } from '../shares.ts'
import {
  list,
  mapping,
  quoted,
  seqIn,
  setKey,
  textIn,
  textOf,
  ensureMap,
  plainScalar,
  dropKey,
} from '../../../../../shared/yaml/yamlNodes.ts'
import { buildContextOf, readStages } from './builtImage.ts'
import { resolveMount, parseMount, targetOf, type Mount } from './parseMount.ts'

/**
 * Removes mounts that a later Compose file overrides. The merge normally does this, but it compares only
 * entries under `volumes`. A mount that was converted to a config would be missed, leaving two mounts at one
 * target.
 */
export function dropOverriddenMounts(context: RuleContext): void {
  const { node } = context
  const mounts = seqIn(node, 'volumes')
  const definitions = definitionsOf(context)
  const laterDefinitions = definitions.slice(definitions.indexOf(context) + 1)
  if (mounts === null || laterDefinitions.length === 0) return
  const remainingMounts = mounts.items.filter((item) => {
    const overrides = (each: unknown): boolean =>
      targetOf(each) === targetOf(item) && (isRelativeBind(context, each) || isRelativeBind(context, item))
    const override = laterDefinitions.findLast(
      (definition) => seqIn(definition.node, 'volumes')?.items.some(overrides) === true,
    )
    if (override === undefined) return true
    context.propose({
      key: 'volumes',
      idSuffix: `volumes.${targetOf(item)}.covered`,
      effect: 'dropped',
      title: `${parseMount(context, item)?.source ?? 'The mount'} at ${targetOf(item)} is overridden by ${override.file.path}`,
      reason: 'If several files define a mount at the same path, the last file wins.',
      switchable: false,
      at: item,
    })
    return false
  })
  if (remainingMounts.length === 0) dropKey(node, 'volumes')
  else mounts.items = remainingMounts
}

export function recordWritablePaths(context: RuleContext): void {
  for (const item of seqIn(context.node, 'volumes')?.items ?? []) {
    const mount = resolveMount(context, item)
    if (mount?.readOnly === false) context.stack.writablePaths.add(toProjectPath(context, mount.source))
  }
}

const isRelativeBind = (context: RuleContext, item: unknown): boolean =>
  /^[.~]/.test(resolveMount(context, item)?.source ?? '')

/** Extensions of files that applications usually only read. */
const configFilePattern =
  /\.(conf|cfg|cnf|ini|ya?ml|json|toml|properties|sh|sql|env|xml|pem|crt|key|p12|pfx)$/
/** Folders that applications write to. They cannot become configs, which are read-only. */
const dataFolderPattern =
  /(^|\/)([^/]*(data|db)|var\/(lib|log|mail|cache)|cache|logs?|uploads?|media|files|storage|state|backups?|letsencrypt|acme|certs?|volumes?|repos(itories)?|www|workspace|root|home)(\/|$)/i
/** Folders such as `/config` are treated as writable, because many images save their own settings there. */
const writableConfigPattern = /^\/(config|settings|conf)(\/|$)/i
/** acme.json must be writable, because Traefik stores its certificates there. */
const writableFilePattern = /(^|\/)acme\.json$/
/** Paths that are usually not copied into the image, even if they are in the build context. */
const nonCodePattern =
  /(^|\/)(etc|conf(ig)?(\.d)?|settings|[^/]*data|var\/lib|logs?|uploads?|media|storage|backups?|certs?|secrets?|acme\.json|[^/]*\.(db|sqlite3?))(\/|$)/i

/**
 * Makes the path relative to the service's build context. Returns null if the path is outside the context.
 */
function pathInBuild(rule: RuleContext, projectPath: string): string | null {
  const context = buildContextOf(rule)
  if (projectPath === context) return ''
  if (context === '.') return /^\.\.(\/|$)/.test(projectPath) ? null : projectPath
  return projectPath.startsWith(`${context}/`) ? projectPath.slice(`${context}/`.length) : null
}

interface RelativeBind extends Mount {
  /** The source without `./` and a trailing slash. */
  readonly path: string
  readonly projectPath: string
  readonly files: readonly StackFile[]
  readonly isOneFile: boolean
  /** The path in the service's build context, or null. */
  readonly inBuild: string | null
  /** The absolute path, if the Engine runs on the computer that has the project's folder. */
  readonly localPath: string | null
}

/** Returns the mount's replacement. An empty list removes the mount. */
export function adaptRelativeBind(context: RuleContext, item: unknown, mount: Mount): readonly unknown[] {
  const bind = inspectBind(context, mount)
  const choice = proposeReplacement(context, item, bind)
  return choice.on ? replaceBind(context, item, bind, choice) : [item]
}

function inspectBind(context: RuleContext, mount: Mount): RelativeBind {
  const path = mount.source.replace(/^(\.\/)+/, '').replace(/\/$/, '') || '.'
  const projectPath = toProjectPath(context, path)
  const files = filesIn(context, projectPath)
  const isOneFile = files.some((file) => file.path === projectPath)
  const inBuild = path.startsWith('~') || hasDriveLetter(path) ? null : pathInBuild(context, projectPath)
  return {
    ...mount,
    path,
    projectPath,
    files,
    isOneFile,
    inBuild,
    localPath: findLocalPath(context, path, projectPath),
  }
}

function findLocalPath({ stack }: RuleContext, path: string, projectPath: string): string | null {
  const { origin } = stack.source
  if (!stack.asProject?.isLocal || stack.asProject.origin !== 'folder' || origin === undefined) return null
  if (hasDriveLetter(path)) return path
  const [base, relative] = path.startsWith('~')
    ? [origin.home, `.${path.slice(1)}`]
    : [origin.folder, projectPath]
  return resolveInFolder(hasDriveLetter(base) ? base.replaceAll('\\', '/') : base, relative)
}

const isCode = ({ inBuild, target }: RelativeBind): boolean =>
  inBuild !== null &&
  ![inBuild, target].some((each) => nonCodePattern.test(each)) &&
  !configFilePattern.test(inBuild)

const mayCopyIntoImage = (context: RuleContext, path: string): boolean =>
  readStages(context)
    ?.copies.flatMap(({ sources }) => sources)
    .map((source) => source.replaceAll(/^\.?\/|^\.$|\/\.?$|[*?$].*/g, ''))
    .some((source) => path.startsWith(source) || source.startsWith(path)) ?? true

const isOnlyRead = ({ readOnly, path, target, files, isOneFile }: RelativeBind): boolean =>
  readOnly ||
  (!writableFilePattern.test(path) && (configFilePattern.test(path) || (isOneFile && areSecrets(files)))) ||
  (!isOneFile &&
    ![path, target].some((each) => dataFolderPattern.test(each) || writableConfigPattern.test(each)) &&
    files.every(({ encoding, text }) => encoding === 'utf8' && !/^services:/m.test(text)))

function chooseDefaultWay(context: RuleContext, bind: RelativeBind): string {
  const { asProject, mounted } = context.stack
  const canUseConfigs = canStoreInSwarm(context, bind.files)
  if (bind.localPath !== null)
    return canUseConfigs && bind.isOneFile && !isCode(bind) && isOnlyRead(bind) ? 'configs' : 'bind'
  if (isCode(bind) && mayCopyIntoImage(context, bind.inBuild ?? '')) return 'out'
  const previous = mounted.get(bind.path)?.way
  if (previous) return previous
  // No node has a project's file, so a read-only copy is better than none.
  const isTextFile =
    bind.isOneFile && bind.files[0]?.encoding === 'utf8' && !writableFilePattern.test(bind.path)
  if (canUseConfigs && (isOnlyRead(bind) || (asProject && isTextFile))) return 'configs'
  return bind.isOneFile || /\.[a-z]{1,5}$/.test(bind.path) ? 'bind' : 'local'
}

function proposeReplacement(context: RuleContext, item: unknown, bind: RelativeBind): Choice {
  const { source, files, inBuild } = bind
  const objectsLabel = describeFileObjects(files)
  const way = chooseDefaultWay(context, bind)
  return context.propose({
    key: 'volumes',
    idSuffix: `volumes.${targetOf(item)}`,
    effect:
      way === 'out'
        ? 'dropped'
        : (way === 'configs' && isOnlyRead(bind)) || bind.localPath !== null
          ? 'changed'
          : 'asked',
    title: (selected) => {
      const savedShare = findSavedShare(context, selected.way)
      return `${source} ${savedShare === null ? bindTitle(selected.way, objectsLabel, selected.text) : `becomes a volume on the share ${savedShare.name}`}`
    },
    reason: (selected) =>
      selected.way === 'out'
        ? 'The image is built from these files. Mounting them would hide the newer files in a rebuilt image.'
        : hasDriveLetter(source)
          ? 'Linux nodes do not have this Windows path.'
          : 'This path is relative to the Compose file and exists on only one host, but tasks can run on any node.',
    hint: (selected) => {
      const savedShare = findSavedShare(context, selected.way)
      return savedShare === null
        ? bindHint(selected.way, objectsLabel)
        : `Copy the service’s files to the share. ${passwordHint(savedShare)}`.trim()
    },
    ways: [
      ...(inBuild !== null ? [{ id: 'out', label: 'Remove the mount (the files are in the image)' }] : []),
      ...(canStoreInSwarm(context, files)
        ? [{ id: 'configs', label: `${capitalize(objectsLabel)} mounted in every task` }]
        : []),
      { id: 'local', label: files.length > 0 ? 'A volume with these files' : 'An empty volume on each node' },
      ...shareChoices(context),
      { id: 'bind', label: 'A folder on the node' },
    ],
    way,
    text: bind.localPath ?? '',
    report: (choice) => {
      if (choice.way === 'out') return ['note', 'mountLeftOut']
      const mayBeWritten = !bind.readOnly && !(bind.isOneFile && isOnlyRead(bind))
      return choice.way === 'configs' && mayBeWritten ? ['note', 'mountReadOnly'] : undefined
    },
    textFor: ['nfs', 'cifs', 'bind'],
    at: item,
  })
}

function replaceBind(
  context: RuleContext,
  item: unknown,
  bind: RelativeBind,
  { way, text }: Choice,
): readonly unknown[] {
  const { path, projectPath, target, options } = bind
  const { mounted, stack } = context.stack
  // The mount is removed because this service's image contains the files. Do not save this choice for other
  // services that mount the path, because their images may lack the files.
  if (way === 'out') return []
  if (!mounted.has(path)) mounted.set(path, { way, volume: null })
  const enteredText = (text ?? '').trim()
  if (way === 'configs') {
    for (const file of bind.files) {
      const inFolder = projectPath === '.' ? file.path : file.path.slice(projectPath.length + 1)
      mountAsFileObject(context, file, bind.isOneFile ? target : `${target.replace(/\/$/, '')}/${inFolder}`)
    }
    return []
  }
  if (way === 'bind') {
    const nodePath =
      enteredText === bind.localPath ? escapeDollars(enteredText) : pathOnNodes(stack, path, enteredText)
    return [withSource(item, `${nodePath}:${target}${formatOptions(options)}`, nodePath)]
  }
  // A bind mount never receives the image's files, and Docker cannot copy them to an export with root_squash.
  const isNfs = (findSavedShare(context, way)?.share.kind ?? way) === 'nfs'
  const flags = [...(bind.readOnly ? ['ro'] : []), ...(isNfs ? ['nocopy'] : [])]
  return [plainScalar(`${declareVolume(context, bind, way, enteredText)}:${target}${formatOptions(flags)}`)]
}

const formatOptions = (options: readonly string[]): string =>
  options.length > 0 ? `:${options.join(',')}` : ''

/** Returns the volume's name. Services that mount the same path in the same way share the volume. */
function declareVolume(context: RuleContext, bind: RelativeBind, way: string | null, text: string): string {
  const { mounted, main, asProject, writablePaths } = context.stack
  const previous = mounted.get(bind.path)
  if (previous?.way === way && previous.volume) return previous.volume
  // A volume is filled only once, so changed files need a new one. That loses nothing if no service writes to it.
  const isVersioned =
    asProject && way === 'local' && bind.files.length > 0 && !writablePaths.has(bind.projectPath)
  const name = uniqueName(
    main,
    'volumes',
    `${nameFromPath(bind.path)}${isVersioned ? `_${digestFiles(bind.files)}` : ''}`,
  )
  if (previous?.way === way) mounted.set(bind.path, { way, volume: name })
  const labels = mapping({ [folderLabel]: plainScalar(bind.projectPath) })
  const definition =
    way === 'local' ? mapping({ driver: plainScalar('local'), labels }) : shareVolume(context, way, text)
  setKey(ensureMap(main, 'volumes'), name, definition)
  return name
}

/**
 * Lists the stack's files at or under `projectPath`. If the project root is mounted, Compose files and env
 * files are left out, so that their contents are not exposed to the container.
 */
function filesIn({ stack }: RuleContext, projectPath: string): readonly StackFile[] {
  const files = [...stack.files.values()]
  if (projectPath !== '.')
    return files.filter(({ path }) => path === projectPath || path.startsWith(`${projectPath}/`))
  return files.filter(
    ({ path }) => ![...stack.source.compose, ...stack.compose].includes(path) && !path.endsWith('.env'),
  )
}

function bindTitle(option: string | null, objectsLabel: string, text: string | null): string {
  if (option === 'out') return 'is no longer mounted because its content is in the image'
  if (option === 'configs') return `becomes ${objectsLabel}`
  if (option === 'bind') return 'becomes a path on the node'
  if (option === 'local') return 'becomes a local volume on each node'
  return `becomes ${option === 'nfs' ? 'an NFS' : 'a CIFS'} volume${text ? ` on ${text}` : ''}`
}

function bindHint(option: string | null, objectsLabel: string): string {
  if (option === 'out')
    return 'Choose another option if the application writes to this path, or if the Dockerfile does not copy these files into the image.'
  if (option === 'configs')
    return objectsLabel.includes('secret')
      ? 'Configs and secrets are read-only copies of the current files. Only root and the service’s “user” (if it is a numeric ID) can read a secret. For a different user, set “uid” in the service’s “secrets” section.'
      : 'Configs are read-only copies of the current files.'
  if (option === 'bind') return 'Enter an absolute path. The plan checks whether the path exists.'
  if (option === 'local')
    return 'If you added files from this folder to the stack, they are copied to the volume on the first deploy. If the data is already on a node, choose “A folder on the node”.'
  return 'Enter the server and path, then copy the service’s files to the share.'
}

const withSource = (item: unknown, short: string, source: string): unknown => {
  if (isMap(item)) {
    setKey(item, 'source', plainScalar(source))
    dropKey(item, 'src')
    return item
  }
  return plainScalar(short)
}

// Stores mounted files in the swarm: private keys as secrets, and everything else as configs.

/** Swarm's size limits for one config or secret. */
const MAX_BYTES = { configs: 1000 * 1024, secrets: 500 * 1024 }
const MAX_FILES = 20
/** For the stack's name and the key together. Docker allows 64, and the rest is for suffixes such as `_2_v12`. */
const MAX_NAME_CHARS = 55

/**
 * A PEM file can hold a private key (a secret) or a certificate (a config), so its content must be checked.
 */
function kindOf({ path, text }: StackFile): 'configs' | 'secrets' {
  const looksSecret = /(\.(key|pem|p12|pfx)|(^|\/)acme\.json)$/i.test(path) && !text.includes('-----BEGIN ')
  return looksSecret || mayBeSecret('', text) ? 'secrets' : 'configs'
}

const areSecrets = (files: readonly StackFile[]): boolean =>
  files.length > 0 && files.every((file) => kindOf(file) === 'secrets')

/**
 * Whether the mounted files can be stored as configs and secrets. False if they include one of the stack's
 * Compose files: the mount is then the whole project folder, and storing it would expose `.env`.
 */
const canStoreInSwarm = ({ stack }: RuleContext, files: readonly StackFile[]): boolean =>
  files.length > 0 &&
  files.length <= MAX_FILES &&
  files.every((file) => {
    const size = Buffer.byteLength(file.text, file.encoding)
    return size > 0 && size <= MAX_BYTES[kindOf(file)] && !stack.compose.includes(file.path)
  })

/** Returns a phrase such as "a config" or "3 configs and a secret". */
function describeFileObjects(files: readonly StackFile[]): string {
  const secrets = files.filter((file) => kindOf(file) === 'secrets').length
  const formatCount = (count: number, word: string): readonly string[] =>
    count === 0 ? [] : [count === 1 ? `a ${word}` : `${count} ${word}s`]
  return [...formatCount(files.length - secrets, 'config'), ...formatCount(secrets, 'secret')].join(' and ')
}

/** Declares the file as a config or secret and mounts it at `target`. */
function mountAsFileObject(context: RuleContext, file: StackFile, target: string): void {
  const { main, stack, asProject } = context.stack
  const kind = kindOf(file)
  const declarations = ensureMap(main, kind)
  const fileName = file.path.slice(file.path.lastIndexOf('/') + 1)
  const existing = declarations.items.find(({ value }) => {
    const path = isMap(value) ? (textIn(value, 'file') ?? '') : ''
    return path.endsWith(fileName) && toProjectPath(context, path) === file.path
  })
  const path = rebasePath(file.path, '', foldersOf(context)[1])
  const key = nameFromPath(path).slice(asProject ? -Math.max(1, MAX_NAME_CHARS - stack.length) : 0)
  const name = existing === undefined ? uniqueName(main, kind, key) : (textOf(existing.key) ?? '')
  if (existing === undefined) setKey(declarations, name, mapping({ file: plainScalar(path) }))
  const reference = mapping({ source: plainScalar(name), target: plainScalar(target) })
  if (kind === 'secrets') {
    const [uid, gid] = ownerOf(context)
    if (uid !== undefined) setKey(reference, 'uid', quoted(uid))
    if (gid !== undefined) setKey(reference, 'gid', quoted(gid))
    setKey(reference, 'mode', plainScalar('0400'))
  } else if (isScript(file)) setKey(reference, 'mode', plainScalar('0555'))
  const references = seqIn(context.node, kind) ?? list([])
  references.items.push(reference)
  setKey(context.node, kind, references)
}

/** The service's UID and GID, if `user` is numeric. Mounted private keys should be readable only by this user. */
function ownerOf(context: RuleContext): readonly string[] {
  const users = definitionsOf(context).flatMap(({ node }) => textIn(node, 'user') ?? [])
  const user = expandVariables(context, users.at(-1) ?? '')
  return /^\d+(:\d+)?$/.test(user) ? user.split(':') : []
}

/** Scripts need an explicit mode, because configs are not executable by default. */
const isScript = ({ text, encoding }: StackFile): boolean =>
  Buffer.from(text.slice(0, 4), encoding).toString().startsWith('#!')
