// A folder or file beside the Compose file, mounted by a service: what it may become where tasks run on any node.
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
 * Of several files the last one says what is mounted at a path. What lies beside them may become a config, which takes no
 * mount's place, so the earlier one goes.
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
      title: `${mountOf(item)?.source ?? 'What is'} at ${targetOf(item)} gives way to what ${over.file.path} mounts there`,
      reason: 'Of several files the last one says what is mounted at a path.',
      switchable: false,
      at: item,
    })
    return false
  })
  if (kept.length === 0) dropKey(node, 'volumes')
  else mounts.items = kept
}

const isBeside = (scene: Scene, item: unknown): boolean => /^[.~]/.test(meantMount(scene, item)?.source ?? '')

/** Settings by their ends: programs read them, and do not write there. */
const settings = /\.(conf|cfg|cnf|ini|ya?ml|json|toml|properties|sh|sql|env|xml|pem|crt|key|p12|pfx)$/
/** Folders that programs write into. What Swarm brings as configs is read-only. */
const data =
  /(^|\/)([^/]*(data|db)|var\/(lib|log|mail|cache)|cache|logs?|uploads?|media|files|storage|state|backups?|letsencrypt|acme|certs?|volumes?|repos(itories)?|www|workspace|root|home)(\/|$)/i
/** As `/config` of many images: settings that the program writes itself. */
const ownSettings = /^\/(config|settings|conf)(\/|$)/i
/** Traefik writes its certificates there. */
const written = /(^|\/)acme\.json$/
/** What no image brings, although it may lie in the folder that it is built from. */
const besideCode =
  /(^|\/)(etc|conf(ig)?(\.d)?|settings|[^/]*data|var\/lib|logs?|uploads?|media|storage|backups?|certs?|secrets?|acme\.json|[^/]*\.(db|sqlite3?))(\/|$)/i

/** The path as seen from the folder that the service’s image is built from; null for what lies elsewhere. */
function pathInBuild({ stack, service }: Scene, whole: string): string | null {
  const context = stack.contexts.get(service ?? '')
  if (whole === context) return ''
  if (context === '.') return /^\.\.(\/|$)/.test(whole) ? null : whole
  return whole.startsWith(`${context}/`) ? whole.slice(`${context}/`.length) : null
}

/** @param index of the mount in its list @returns what stands in its place, which may be nothing */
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
    ...(inBuild !== null ? [{ id: 'out', label: 'Leave the mount out: the image has it' }] : []),
    ...(canBe
      ? [{ id: 'configs', label: `${kept.charAt(0).toUpperCase()}${kept.slice(1)} that every task gets` }]
      : []),
    {
      id: 'local',
      label: inside.length > 0 ? 'A volume with these files' : 'A volume on each node, empty at first',
    },
    ...shareWays(scene),
    { id: 'bind', label: 'A folder that you put on the nodes' },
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
        ? 'The image is built from it. In a swarm a mount would hide what every later image brings.'
        : 'It lies beside the Compose file on one machine; tasks may run on any node.',
    hint: (made) => {
      const saved = savedShare(scene, made.way)
      return saved === null
        ? bindHint(made.way, kept)
        : `Copy there what the service needs. ${passwordHint(saved)}`.trim()
    },
    ways,
    way,
    text: '',
    textFor: ['nfs', 'cifs', 'bind'],
    at: item,
  })
  if (!choice.on) return [item]
  // Only for this service is it the source code.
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

/** The folder of the project shows its Compose files and `.env`, too: nobody means to serve those. */
function filesIn({ stack }: Scene, whole: string): readonly StackFile[] {
  const files = [...stack.files.values()]
  if (whole !== '.') return files.filter(({ path }) => path === whole || path.startsWith(`${whole}/`))
  return files.filter(({ path }) => !stack.compose.includes(path) && !path.endsWith('.env'))
}

function bindTitle(way: string | null, kept: string, text: string | null): string {
  if (way === 'out') return 'is left out: it is in the image'
  if (way === 'configs') return `becomes ${kept}`
  if (way === 'bind') return 'becomes a path of the node'
  if (way === 'local') return 'becomes a volume of each node'
  return `becomes ${way === 'nfs' ? 'an NFS' : 'a CIFS'} volume${text ? ` on ${text}` : ''}`
}

function bindHint(way: string | null, kept: string): string {
  if (way === 'out')
    return 'Choose another way where the program writes there, or the Dockerfile does not copy it.'
  if (way === 'configs')
    return kept.includes('secret')
      ? 'They are read-only, and hold what is in the files now. Only root reads a secret, or the user whose number the service names: for another one write its uid there.'
      : 'Configs are read-only, and hold what is in the files now.'
  if (way === 'bind') return 'Enter its whole path, and put it on every node that the service may run on.'
  if (way === 'local')
    return `Its files are copied there when the stack is first deployed, as far as they are among the files here.`
  return 'Enter the server and the path, and copy there what the service needs.'
}

const rewritten = (item: unknown, short: string, source: string): unknown => {
  if (isMap(item)) {
    setKey(item, 'source', word(source))
    dropKey(item, 'src')
    return item
  }
  return word(short)
}

// Files that a service mounts, as what a swarm keeps and brings to every task: configs, and secrets for private keys.

/** What a swarm keeps in one, bytes. */
const mostBytes = { configs: 1000 * 1024, secrets: 500 * 1024 }
const mostFiles = 20

/** By its content where that says so: a `.pem` may be a certificate, which is for everybody. */
function kindOf({ path, text }: StackFile): 'configs' | 'secrets' {
  const looksSecret = /(\.(key|pem|p12|pfx)|(^|\/)acme\.json)$/i.test(path) && !text.includes('-----BEGIN ')
  return looksSecret || mayBeSecret('', text) ? 'secrets' : 'configs'
}

const areSecrets = (files: readonly StackFile[]): boolean =>
  files.length > 0 && files.every((file) => kindOf(file) === 'secrets')

/** Whether a swarm takes them. A folder with Compose files in it is the project itself, with what .env says. */
const canBeKept = ({ stack }: Scene, files: readonly StackFile[]): boolean =>
  files.length > 0 &&
  files.length <= mostFiles &&
  files.every((file) => {
    const size = Buffer.byteLength(file.text, file.encoding)
    return size > 0 && size <= mostBytes[kindOf(file)] && !stack.compose.includes(file.path)
  })

/** `a config`, `3 configs and a secret` */
function keptInWords(files: readonly StackFile[]): string {
  const secrets = files.filter((file) => kindOf(file) === 'secrets').length
  const counted = (count: number, word: string): readonly string[] =>
    count === 0 ? [] : [count === 1 ? `a ${word}` : `${count} ${word}s`]
  return [...counted(files.length - secrets, 'config'), ...counted(secrets, 'secret')].join(' and ')
}

/** Brings the file to `target` in the service, as it would be mounted there. */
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

/** The user that the service runs as, where it names one by numbers: nobody else may read its keys. */
function ownerOf(scene: Scene): readonly string[] {
  const users = partsOf(scene).flatMap(({ node }) => textIn(node, 'user') ?? [])
  const user = filledIn(scene, users.at(-1) ?? '')
  return /^\d+(:\d+)?$/.test(user) ? user.split(':') : []
}

/** A config may be read only, unless its mode says that it may be run. */
const isScript = ({ text, encoding }: StackFile): boolean =>
  Buffer.from(text.slice(0, 4), encoding).toString().startsWith('#!')
