// Converts bind mounts of project files and folders into mounts that work on any node.
import { isMap } from 'yaml'
import { mayBeSecret } from '../../../../../shared/access/mayBeSecret.ts'
import type { StackFile } from '../../../../../shared/model/stack.ts'
import { fromTop } from '../namedFiles.ts'
import { folderLabel, namesFile, uniqueName, pathOnNodes } from '../names.ts'
import { foldersOf, led } from '../relativePaths.ts'
import { filledIn, partsOf, type Scene } from '../scene.ts'
import { passwordHint, savedShare, shareVolume, shareWays } from '../shares.ts'
import { list, mapping, quoted, seqIn, setKey, textIn, textOf, within, word, dropKey } from '../yamlNodes.ts'
import { meantMount, mountOf, targetOf, type Mount } from './mount.ts'

/**
 * When files are merged, the last mount for a target wins. A relative bind mount may become a config, which
 * does not take part in that merge, so the earlier mount is removed here.
 */
export function dropCovered(scene: Scene): void {
  const { node } = scene
  const mounts = seqIn(node, 'volumes')
  const parts = partsOf(scene)
  const later = parts.slice(parts.indexOf(scene) + 1)
  if (mounts === null || later.length === 0) return
  const kept = mounts.items.filter((item, index) => {
    const covers = (each: unknown): boolean =>
      targetOf(each) === targetOf(item) && (isBeside(scene, each) || isBeside(scene, item))
    const over = later.findLast((part) => seqIn(part.node, 'volumes')?.items.some(covers) === true)
    if (over === undefined) return true
    scene.tell({
      key: 'volumes',
      as: `volumes.${index}.covered`,
      effect: 'dropped',
      title: `${mountOf(item)?.source ?? 'The mount'} at ${targetOf(item)} is overridden by ${over.file.path}`,
      reason: 'If several files define a mount at the same path, the last file wins.',
      switchable: false,
      at: item,
    })
    return false
  })
  if (kept.length === 0) dropKey(node, 'volumes')
  else mounts.items = kept
}

const isBeside = (scene: Scene, item: unknown): boolean => /^[.~]/.test(meantMount(scene, item)?.source ?? '')

/** Extensions of files that applications usually only read. */
const settings = /\.(conf|cfg|cnf|ini|ya?ml|json|toml|properties|sh|sql|env|xml|pem|crt|key|p12|pfx)$/
/** Folders that applications write to. They cannot become configs, which are read-only. */
const data =
  /(^|\/)([^/]*(data|db)|var\/(lib|log|mail|cache)|cache|logs?|uploads?|media|files|storage|state|backups?|letsencrypt|acme|certs?|volumes?|repos(itories)?|www|workspace|root|home)(\/|$)/i
/** Many images write their own settings to a folder such as `/config`. */
const ownSettings = /^\/(config|settings|conf)(\/|$)/i
/** Traefik stores its certificates in acme.json. */
const written = /(^|\/)acme\.json$/
/** Paths that are usually not copied into the image, even if they are in the build context. */
const besideCode =
  /(^|\/)(etc|conf(ig)?(\.d)?|settings|[^/]*data|var\/lib|logs?|uploads?|media|storage|backups?|certs?|secrets?|acme\.json|[^/]*\.(db|sqlite3?))(\/|$)/i

/** Returns the path relative to the service's build context, or null if it is outside. */
function pathInBuild({ stack, service }: Scene, whole: string): string | null {
  const context = stack.contexts.get(service ?? '')
  if (whole === context) return ''
  if (context === '.') return /^\.\.(\/|$)/.test(whole) ? null : whole
  return whole.startsWith(`${context}/`) ? whole.slice(`${context}/`.length) : null
}

/** Returns the replacement for the mount, or an empty list if it is removed. */
export function relativeBind(scene: Scene, item: unknown, index: number, mount: Mount): readonly unknown[] {
  const { source, target } = mount
  const path = source.replace(/^(\.\/)+/, '').replace(/\/$/, '') || '.'
  const whole = fromTop(scene, path)
  const inside = filesIn(scene, whole)
  const isOneFile = inside.some((file) => file.path === whole)
  const inBuild = path.startsWith('~') ? null : pathInBuild(scene, whole)
  const isCode =
    inBuild !== null && ![inBuild, target].some((each) => besideCode.test(each)) && !settings.test(inBuild)
  const before = scene.stack.mounted.get(path)
  const isRead =
    mount.readOnly ||
    (!written.test(path) && (settings.test(path) || (isOneFile && areSecrets(inside)))) ||
    (!isOneFile &&
      ![path, target].some((each) => data.test(each) || ownSettings.test(each)) &&
      inside.every(({ encoding, text }) => encoding === 'utf8' && !/^services:/m.test(text)))
  const canBe = canBeKept(scene, inside)
  const kept = keptInWords(inside)
  const ways = [
    ...(inBuild !== null ? [{ id: 'out', label: 'Remove the mount (the files are in the image)' }] : []),
    ...(canBe
      ? [{ id: 'configs', label: `${kept.charAt(0).toUpperCase()}${kept.slice(1)} mounted in every task` }]
      : []),
    {
      id: 'local',
      label: inside.length > 0 ? 'A volume with these files' : 'An empty volume on each node',
    },
    ...shareWays(scene),
    { id: 'bind', label: 'A folder that you create on the nodes' },
  ]
  const byItself = canBe && isRead ? 'configs' : isOneFile || /\.[a-z]{1,5}$/.test(path) ? 'bind' : 'local'
  const way = isCode ? 'out' : (before?.way ?? byItself)
  const choice = scene.tell({
    key: 'volumes',
    as: `volumes.${index}`,
    effect: 'asked',
    title: (made) => {
      const saved = savedShare(scene, made.way)
      return `${source} ${saved === null ? bindTitle(made.way, kept, made.text) : `becomes a volume on the share ${saved.name}`}`
    },
    reason: (made) =>
      made.way === 'out'
        ? 'The image is built from these files. A mount would hide the updated files in future images.'
        : 'This path is relative to the Compose file and exists on only one host, but tasks can run on any node.',
    hint: (made) => {
      const saved = savedShare(scene, made.way)
      return saved === null
        ? bindHint(made.way, kept)
        : `Copy the files that the service needs to the share. ${passwordHint(saved)}`.trim()
    },
    ways,
    way,
    text: '',
    textFor: ['nfs', 'cifs', 'bind'],
    at: item,
  })
  if (!choice.on) return [item]
  // Do not remember this choice: the path is source code for this service only.
  if (choice.way === 'out') return []
  if (before === undefined) scene.stack.mounted.set(path, { way: choice.way, volume: null })
  const given = (choice.text ?? '').trim()
  const readOnly = mount.readOnly ? ':ro' : ''
  if (choice.way === 'configs') {
    for (const file of inside)
      keepFile(
        scene,
        file,
        isOneFile
          ? target
          : `${target.replace(/\/$/, '')}/${whole === '.' ? file.path : file.path.slice(whole.length + 1)}`,
      )
    return []
  }
  if (choice.way === 'bind') {
    const there = pathOnNodes(scene.stack.stack, path, given)
    return [
      rewritten(
        item,
        `${there}:${target}${mount.options.length > 0 ? `:${mount.options.join(',')}` : ''}`,
        there,
      ),
    ]
  }
  if (before?.way === choice.way && before?.volume) return [word(`${before.volume}:${target}${readOnly}`)]
  const name = uniqueName(scene.stack.main, 'volumes', namesFile(path))
  if (before === undefined) scene.stack.mounted.set(path, { way: choice.way, volume: name })
  if (choice.way === 'local') scene.stack.localVolumes.add(name)
  const share =
    choice.way === 'local'
      ? mapping({ driver: word('local'), labels: mapping({ [folderLabel]: word(whole) }) })
      : shareVolume(scene, choice.way, given)
  setKey(within(scene.stack.main, 'volumes'), name, share)
  return [word(`${name}:${target}${readOnly}`)]
}

/** Excludes Compose and env files if the whole project is mounted, so that they are not served by accident. */
function filesIn({ stack }: Scene, whole: string): readonly StackFile[] {
  const files = [...stack.files.values()]
  if (whole !== '.') return files.filter(({ path }) => path === whole || path.startsWith(`${whole}/`))
  return files.filter(({ path }) => !stack.compose.includes(path) && !path.endsWith('.env'))
}

function bindTitle(way: string | null, kept: string, text: string | null): string {
  if (way === 'out') return 'is no longer mounted: it is in the image'
  if (way === 'configs') return `becomes ${kept}`
  if (way === 'bind') return 'becomes a path on the node'
  if (way === 'local') return 'becomes a local volume on each node'
  return `becomes ${way === 'nfs' ? 'an NFS' : 'a CIFS'} volume${text ? ` on ${text}` : ''}`
}

function bindHint(way: string | null, kept: string): string {
  if (way === 'out')
    return 'Choose another option if the application writes to this path or the Dockerfile does not copy it.'
  if (way === 'configs')
    return kept.includes('secret')
      ? 'These are read-only copies of the current files. A secret is readable only by root or by the numeric user set on the service. For another user, set uid on the secret.'
      : 'Configs are read-only copies of the current files.'
  if (way === 'bind') return 'Enter an absolute path, and create it on every node that can run the service.'
  if (way === 'local')
    return 'Any of its files that were added to the stack are copied to the volume on the first deploy.'
  return 'Enter the server and path, and copy the files that the service needs to the share.'
}

const rewritten = (item: unknown, short: string, source: string): unknown => {
  if (isMap(item)) {
    setKey(item, 'source', word(source))
    dropKey(item, 'src')
    return item
  }
  return word(short)
}

// Stores mounted files in the swarm: private keys as secrets, and everything else as configs.

/** Swarm's size limits for one config or secret. */
const mostBytes = { configs: 1000 * 1024, secrets: 500 * 1024 }
const mostFiles = 20

/** The content takes precedence over the extension, because a `.pem` file may be a public certificate. */
function kindOf({ path, text }: StackFile): 'configs' | 'secrets' {
  const looksSecret = /(\.(key|pem|p12|pfx)|(^|\/)acme\.json)$/i.test(path) && !text.includes('-----BEGIN ')
  return looksSecret || mayBeSecret('', text) ? 'secrets' : 'configs'
}

const areSecrets = (files: readonly StackFile[]): boolean =>
  files.length > 0 && files.every((file) => kindOf(file) === 'secrets')

/** Rejects a folder that contains Compose files: it is the project itself and would expose `.env`. */
const canBeKept = ({ stack }: Scene, files: readonly StackFile[]): boolean =>
  files.length > 0 &&
  files.length <= mostFiles &&
  files.every((file) => {
    const size = Buffer.byteLength(file.text, file.encoding)
    return size > 0 && size <= mostBytes[kindOf(file)] && !stack.compose.includes(file.path)
  })

/** For example `a config` or `3 configs and a secret`. */
function keptInWords(files: readonly StackFile[]): string {
  const secrets = files.filter((file) => kindOf(file) === 'secrets').length
  const counted = (count: number, word: string): readonly string[] =>
    count === 0 ? [] : [count === 1 ? `a ${word}` : `${count} ${word}s`]
  return [...counted(files.length - secrets, 'config'), ...counted(secrets, 'secret')].join(' and ')
}

/** Declares the file as a config or secret and mounts it at `target`. */
function keepFile(scene: Scene, file: StackFile, target: string): void {
  const { main } = scene.stack
  const kind = kindOf(file)
  const all = within(main, kind)
  const base = file.path.slice(file.path.lastIndexOf('/') + 1)
  const known = all.items.find(({ value }) => {
    const path = isMap(value) ? (textIn(value, 'file') ?? '') : ''
    return path.endsWith(base) && fromTop(scene, path) === file.path
  })
  const path = led(file.path, '', foldersOf(scene)[1])
  const name = known === undefined ? uniqueName(main, kind, namesFile(path)) : (textOf(known.key) ?? '')
  if (known === undefined) setKey(all, name, mapping({ file: word(path) }))
  const use = mapping({ source: word(name), target: word(target) })
  if (kind === 'secrets') {
    const [uid, gid] = ownerOf(scene)
    if (uid !== undefined) setKey(use, 'uid', quoted(uid))
    if (gid !== undefined) setKey(use, 'gid', quoted(gid))
    setKey(use, 'mode', word('0400'))
  } else if (isScript(file)) setKey(use, 'mode', word('0555'))
  const uses = seqIn(scene.node, kind) ?? list([])
  uses.items.push(use)
  setKey(scene.node, kind, uses)
}

/** The service's UID and GID, if `user` is numeric. Only this user should be able to read its keys. */
function ownerOf(scene: Scene): readonly string[] {
  const users = partsOf(scene).flatMap(({ node }) => textIn(node, 'user') ?? [])
  const user = filledIn(scene, users.at(-1) ?? '')
  return /^\d+(:\d+)?$/.test(user) ? user.split(':') : []
}

/** Scripts need an explicit mode, because configs are not executable by default. */
const isScript = ({ text, encoding }: StackFile): boolean =>
  Buffer.from(text.slice(0, 4), encoding).toString().startsWith('#!')
