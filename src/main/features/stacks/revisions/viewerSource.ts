// Hides a stack's saved values from viewers. A viewer can send any file, and so choose where a value appears.
// Masking the response is therefore not enough: the values are replaced before the files are loaded.
// Operators get the real values, because they could deploy a service that prints them.
import { isAlias, isPair, isScalar, stringify, visit } from 'yaml'
import { maskForViewer } from '#shared/access/maskForViewer.ts'
import { mayBeSecret } from '#shared/access/mayBeSecret.ts'
import type { Caller } from '#shared/contract/index.ts'
import type { StackSource } from '#shared/model/swarm/stack.ts'
import { extractPasswords, maskOptions } from '#shared/storage/volumeOptions.ts'
import { parseYamlDocument } from '#shared/yaml/yamlDocument.ts'
import { bytesOf } from '#core/compose/load/decodeText.ts'
import { dotEnvOf } from '#core/compose/load/loadFiles.ts'
import { followsCompose, readProjectRecord } from '#shared/compose/projectRecord.ts'
import { isLiteralEnvFile } from '#shared/compose/parseEnvStatement.ts'
import { cleanPath } from '#core/compose/load/paths.ts'
import { Files } from '#core/compose/load/stackFileLookup.ts'
import { loadStack } from '#core/compose/loadStack.ts'
import { maskSharePasswords } from '#core/state/maskSharePasswords.ts'
import { toStackRequests } from './compareRevisions.ts'
import { withInheritedVariables, type RevisionStores } from './inheritedVariables.ts'
import { findSecretValues } from './maskVariables.ts'
import type { StoredRevision } from './revisionTable.ts'
import { formatDotEnvValue, listAssignments, toViewerEnvFile } from './viewerEnvFile.ts'

/** Valid in names and image tags, so that it causes no validation errors there. */
export const HIDDEN_VALUE = 'hidden-from-viewers'

/** Flags, modes, counts, sizes and durations. Docker stores them in another form, and a placeholder would be invalid. */
export const SETTING_PATTERN =
  /^(?:true|false|yes|no|on|off|r[ow]|(?:replicated|global)(?:-job)?|\d{1,5}(?:\.\d{1,3})?(?:[kmg]i?b?|ms|[sh])?|(?:\d{1,3}(?:ms|[smh])){2,3})?$/i

const isViewer = ({ access }: Caller): boolean => access?.role === 'viewer'

/** `isHidden` is true for values that look secret, or that a viewer cannot read in the revision's services. */
function loadRevision({ revision, document }: StoredRevision, { variables }: RevisionStores) {
  const env = { ...variables.getKnown(revision.id) }
  const source = { ...document.source, env, kept: document.secretFiles }
  const secrets = findSecretValues([source])
  const { file } = loadStack(source)
  const specs = file && toStackRequests(file, revision.stack).services.map(({ spec }) => spec)
  const visibleText = JSON.stringify(maskForViewer(maskSharePasswords(specs ?? []), { role: 'viewer' }))
  const isHidden = (name: string, value: string): boolean =>
    secrets.includes(value) ||
    (!SETTING_PATTERN.test(value) &&
      (mayBeSecret(name, value) || !visibleText.includes(JSON.stringify(value).slice(1, -1))))
  return { file, env, isHidden }
}

/** Adds the inherited variables to the files that a caller sent. */
export function withVisibleVariables(
  source: StackSource,
  stores: RevisionStores,
  caller: Caller,
): StackSource {
  const resolved = withInheritedVariables(source, stores).source
  const stored = isViewer(caller) ? stores.revisions.get(source.variablesOf ?? '') : null
  if (stored === null) return resolved
  const { isHidden } = loadRevision(stored, stores)
  const inherited = Object.entries(resolved.env).map(
    ([name, value]) => [name, isHidden(name, value) ? HIDDEN_VALUE : value] as const,
  )
  return { ...resolved, env: { ...Object.fromEntries(inherited), ...source.env } }
}

/** Returns a revision's files. For viewers, hides values in env files and share passwords in the Compose files. */
export function getVisibleFiles(
  stored: StoredRevision,
  stores: RevisionStores,
  caller: Caller,
): StackSource['files'] {
  const { source } = stored.document
  if (!isViewer(caller)) return source.files
  const { dotEnv } = new Files(source, null)
  const { file: loaded, env, isHidden } = loadRevision(stored, stores)
  const values = dotEnvOf({ ...source, env })
  const configs = Object.values(loaded?.configs ?? {}).flatMap(({ data }) =>
    data ? [Buffer.from(data)] : [],
  )
  const environment = listAssignments(loaded?.services ?? [])
  const isCompose = followsCompose(readProjectRecord(source))
  return source.files.map((file) => {
    if (source.compose.map(cleanPath).includes(cleanPath(file.path)))
      return { ...file, text: hideSharePasswords(file.text) }
    if (file !== dotEnv && configs.some((data) => data.equals(bytesOf(file)))) return file
    const isLiteral = isLiteralEnvFile(file, isCompose)
    const showIfInService = (name: string, text: string, value: string): string | null => {
      if (
        mayBeSecret(name, isLiteral ? text : value) ||
        !environment.has(`${name}=${isLiteral ? text : value}`)
      )
        return null
      return isLiteral ? text : formatDotEnvValue(value)
    }
    if (file !== dotEnv)
      return toViewerEnvFile(file, { isLiteral, show: showIfInService, hide: () => `=${HIDDEN_VALUE}` })
    const show: typeof showIfInService = (name, ...written) => {
      const value = values.get(name)
      if (value === undefined || isHidden(name, value)) return null
      const isUsed = loaded?.read.variables.has(name) && (env[name] ?? value) === value
      return showIfInService(name, ...written) ?? (isUsed ? formatDotEnvValue(value) : null)
    }
    // In `.env`, a placeholder would count as an edit, and replace the saved variable.
    const hide = (name: string) => (Object.hasOwn(env, name) ? '' : `=${HIDDEN_VALUE}`)
    return toViewerEnvFile(file, { isLiteral: false, show, hide })
  })
}

function hideSharePasswords(text: string): string {
  const { document } = parseYamlDocument(text, { typed: true })
  let isChanged = false
  visit(document, {
    Pair(_, { key, value }, path) {
      const scalar = isAlias(value) ? value.resolve(document) : value
      if (!isScalar(scalar)) return
      const name = String(key)
      // An `o` option can also be defined elsewhere, under an anchor.
      if (name !== 'o' && !path.some((node) => isPair(node) && String(node.key) === 'driver_opts')) return
      const option = { [name]: String(scalar.value) }
      if (extractPasswords(option).every((password) => /^(?:\w+=)?\$\{?\w+\}?$/.test(password))) return
      scalar.value = maskOptions(option, HIDDEN_VALUE)[name]
      isChanged = true
    },
  })
  return isChanged ? stringify(document.contents, { lineWidth: 0 }) : text
}
