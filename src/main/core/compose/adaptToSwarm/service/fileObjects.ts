// Stores mounted files in the swarm: files with credentials as secrets, and everything else as configs.
import { isMap } from 'yaml'
import { mayBeSecret } from '#shared/access/mayBeSecret.ts'
import type { MountListing, StackFile } from '#shared/model/swarm/stack.ts'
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
} from '#shared/yaml/yamlNodes.ts'
import { nameFromPath, uniqueName } from '../generatedNames.ts'
import { fromProjectPath, toProjectPath } from '../referencedFiles.ts'
import { expandVariables, type RuleContext } from '../ruleContext.ts'

/** Swarm's size limits for one config or secret. */
const MAX_BYTES = { configs: 1000 * 1024, secrets: 500 * 1024 }
const MAX_FILES = 20
/** Swarm rejects an empty config, but not a template that results in no text. */
const EMPTY_TEMPLATE: StackFile = { path: 'swarmdeck-empty-file', text: '{{""}}', encoding: 'utf8' }
/** For the stack's name and the key together. Docker allows 64, and the rest is for suffixes such as `_2_v12`. */
const MAX_NAME_CHARS = 55

/**
 * A PEM file can hold a private key (a secret) or a certificate (a config), so its content must be checked.
 */
function kindOf({ path, text }: StackFile): 'configs' | 'secrets' {
  const looksSecret = /(\.(key|pem|p12|pfx)|(^|\/)acme\.json)$/i.test(path) && !text.includes('-----BEGIN ')
  const variables = text.startsWith('#!') ? [] : [...text.matchAll(/^(?:export )?([A-Z_][A-Z\d_]*)=(.*)/gm)]
  const hasSecretVariable = variables.some(([, name = '', value]) => mayBeSecret(name, value))
  return looksSecret || hasSecretVariable || mayBeSecret('', text) ? 'secrets' : 'configs'
}

export const areSecrets = (files: readonly StackFile[]): boolean =>
  files.length > 0 && files.every((file) => kindOf(file) === 'secrets')

/**
 * Whether the mounted files can be stored as configs and secrets. False if they include one of the stack's
 * Compose files: the mount is then the whole project folder, and storing it would expose `.env`.
 */
export const canStoreInSwarm = (
  { stack }: RuleContext,
  files: readonly StackFile[],
  mayBeEmpty = false,
): boolean =>
  files.length > 0 &&
  files.length <= MAX_FILES &&
  files.every((file) => {
    const size = Buffer.byteLength(file.text, file.encoding)
    return (size > 0 || mayBeEmpty) && size <= MAX_BYTES[kindOf(file)] && !stack.compose.includes(file.path)
  })

/** Returns a phrase such as "a config" or "3 configs and a secret". */
export function describeFileObjects(files: readonly StackFile[]): string {
  const secrets = files.filter((file) => kindOf(file) === 'secrets').length
  const formatCount = (count: number, word: string): readonly string[] =>
    count === 0 ? [] : [count === 1 ? `a ${word}` : `${count} ${word}s`]
  return [...formatCount(files.length - secrets, 'config'), ...formatCount(secrets, 'secret')].join(' and ')
}

/** Declares the file as a config or secret and mounts it at `target`. */
export function mountAsFileObject(
  context: RuleContext,
  mounted: StackFile,
  target: string,
  { modes }: MountListing,
): void {
  const { root, name: stack, files } = context.stack
  const file = mounted.text === '' ? EMPTY_TEMPLATE : mounted
  files.set(file.path, file)
  const kind = kindOf(file)
  const declarations = ensureMap(root, kind)
  const fileName = file.path.slice(file.path.lastIndexOf('/') + 1)
  const existing = declarations.items.find(({ value }) => {
    const path = isMap(value) ? (textIn(value, 'file') ?? '') : ''
    return path.endsWith(fileName) && toProjectPath(context, path) === file.path
  })
  const path = fromProjectPath(context, file.path)
  const key = nameFromPath(path).slice(-Math.max(1, MAX_NAME_CHARS - stack.length))
  const name = existing === undefined ? uniqueName(root, kind, key) : (textOf(existing.key) ?? '')
  const template = file === EMPTY_TEMPLATE && { template_driver: plainScalar('golang') }
  if (existing === undefined) setKey(declarations, name, mapping({ file: plainScalar(path), ...template }))
  const reference = mapping({ source: plainScalar(name), target: plainScalar(target) })
  const isExecutable =
    isScript(file) || modes?.some(({ path: each, link }) => each === file.path && !link) === true
  const {
    uid,
    gid,
    mode = isExecutable ? '0555' : undefined,
  } = kind === 'secrets' ? chooseAccess(context, file, target, isExecutable) : {}
  if (uid !== undefined) setKey(reference, 'uid', quoted(uid))
  if (gid !== undefined) setKey(reference, 'gid', quoted(gid))
  if (mode !== undefined) setKey(reference, 'mode', plainScalar(mode))
  const references = seqIn(context.node, kind) ?? list([])
  references.items.push(reference)
  setKey(context.node, kind, references)
}

/** Programs ignore or refuse these files if other users can read them. */
const OWNER_ONLY_FILE = /\/(acme\.json|\.pgpass|\.netrc)$/
const NOBODY = '65534'

/** An image can switch to any user, so a secret is readable by all unless the service has a numeric user. */
function chooseAccess(
  context: RuleContext,
  file: StackFile,
  target: string,
  isExecutable: boolean,
): { uid?: string | undefined; gid?: string | undefined; mode?: string } {
  const user = expandVariables(context, textIn(context.node, 'user') ?? '')
  const [uid, gid] = /^[1-9]\d*(:\d+)?$/.test(user) ? user.split(':') : []
  if (uid !== undefined || OWNER_ONLY_FILE.test(target))
    return { uid, gid, mode: isExecutable ? '0500' : '0400' }
  // OpenSSH refuses a readable key only if the key belongs to the current user.
  return /ssh|\/id_[^/]*$/.test(target) || file.text.includes('OPENSSH PRIVATE KEY') ? { uid: NOBODY } : {}
}

/** Scripts need an explicit mode, because configs are not executable by default. */
const isScript = ({ text, encoding }: StackFile): boolean =>
  Buffer.from(text.slice(0, 4), encoding).toString().startsWith('#!')
