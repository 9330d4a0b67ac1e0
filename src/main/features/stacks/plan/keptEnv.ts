// Translates a project with the variables and env files of the live revision, instead of its own.
import { isDeepStrictEqual } from 'node:util'
import { followsCompose, keepsEnv, readProjectRecord } from '#shared/compose/projectRecord.ts'
import type { Caller } from '#shared/contract/index.ts'
import { AppError } from '#shared/errors.ts'
import type { ComposeProblem, StackFile, StackSource } from '#shared/model/swarm/stack.ts'
import { getPath, recordOf, textOf } from '#shared/util/json.ts'
import { parseComposeRoot } from '#shared/yaml/parseComposeRoot.ts'
import { plainOf } from '#shared/yaml/yamlNodes.ts'
import type { AdaptResult } from '#core/compose/adaptToSwarm/adaptStack.ts'
import { toProjectPath } from '#core/compose/adaptToSwarm/referencedFiles.ts'
import { variablesOf } from '#core/compose/load/loadFiles.ts'
import { isLiteralEnvFile, LITERAL_HEADER } from '#shared/compose/parseEnvStatement.ts'
import { Files } from '#core/compose/load/stackFileLookup.ts'
import type { Lookup } from '#core/compose/load/variables.ts'
import { loadStack } from '#core/compose/loadStack.ts'
import { ProjectFiles } from '#core/compose/resolve/projectReader.ts'
import { resolveProject } from '#core/compose/resolve/resolveProject.ts'
import { withoutBuildNames } from '../files/builtImages.ts'
import { findVariableName } from '../revisions/envComments.ts'
import { findReferences } from '../files/referencedFiles.ts'
import { findUnsetVariables } from './planFromFiles.ts'
import type { RevisionStores } from '../revisions/inheritedVariables.ts'
import type { StoredRevision } from '../revisions/revisionTable.ts'
import { splitEnvFile } from '../revisions/stripSecretsFromFiles.ts'
import { getVisibleFiles } from '../revisions/viewerSource.ts'

const PROBLEMS = {
  noKeptValues: ['The swarm has no deployed variables for', 'Check the name, or deploy with env files.'],
  keptValueMissing: ['The swarm does not have the deployed value of', 'Set each one for this deploy.'],
  newVariableMissing: ['These variables are new, and have no default:', 'Set each one for this deploy.'],
  newVariableUnset: ['These variables are new, and stay unset:', 'If the project needs one, set it.'],
  keptFileSecret: ['These env files became secrets, which cannot be read:', 'Deploy with the env files.'],
  keptPathUnread: ['These paths depend on deployed variables:', 'Set those variables for this deploy.'],
  variableUnused: ['The project does not use', 'Check the name, or add it to a service’s environment.'],
} as const

interface KeepContext {
  readonly stack: string
  readonly stores: RevisionStores
  readonly caller: Caller
  /** Returns the source's own and inherited variables. The value of a hidden variable is `${NAME}`. */
  readonly readEnv: (source: StackSource) => StackSource['env']
  readonly translate: (source: StackSource, problems: readonly ComposeProblem[]) => AdaptResult
  /** If true, a variable in `source.env` that the files do not use is an error. */
  readonly isStrict: boolean
}

/** The values in `own.env` override the live ones. `missing` names the variables that still need a value. */
export function translateWithKeptEnv(
  own: StackSource,
  live: StoredRevision | undefined,
  { stack, stores, caller, readEnv, translate, isStrict }: KeepContext,
): AdaptResult & { readonly missing: string[] } {
  if (live === undefined || !followsCompose(readProjectRecord(live.document.source)))
    return { ...translate(own, report('noKeptValues', [stack])), missing: [] }
  const { document, revision } = live
  const inheritance = { variablesOf: revision.id, readsDotEnv: document.source.readsDotEnv }
  const deployed = { ...document.source, ...inheritance, files: getVisibleFiles(live, stores, caller) }
  const ownDotEnv = new Files({ ...own, readsDotEnv: true }, null).dotEnv
  const dotEnv = new Files(deployed, null).dotEnv
  const base = replaceFile({ ...own, ...inheritance }, ownDotEnv?.path ?? dotEnv?.path ?? '', dotEnv)
  const env = readEnv(base)
  const isHidden = (name: string): boolean => env[name] === `\${${name}}`
  const { lookup, substitute } = variablesOf({ ...base, env })
  const project = recordOf(plainOf(resolveProject(ProjectFiles.of(own), own.compose, lookup).root))

  let source = base
  const unset = new Set<string>()
  const envFiles = listEnvFiles(project, own, (text) => substitute(text, lookup).text)
  for (const [path, isOptional] of envFiles) {
    const local = own.files.find((file) => file.path === path)
    const kept = findEnvFile(deployed, path, document.variables)
    // A file that is new in the project provides its defaults.
    if (kept === undefined && !isOptional && path !== ownDotEnv?.path) continue
    const added = listNames(local).filter((name) => !listNames(kept).includes(name))
    for (const name of added) if (kept && !Object.hasOwn(own.env, name)) unset.add(name)
    source = replaceFile(source, path, kept && withOverrides(kept, added, own.env))
  }
  const translateKept = (problems: readonly ComposeProblem[]): AdaptResult => {
    const result = translate({ ...source, env }, problems)
    return { ...result, source: { ...result.source, env: own.env } }
  }
  const trial = translateKept([])

  const { check, problems: loaded } = loadStack({ ...trial.source, env })
  const before = { ...deployed, env: readEnv({ ...deployed, env: {} }), kept: document.secretFiles }
  const listUsed = (each: StackSource) => loadStack(each).check.variables.map(({ name }) => name)
  const [usedByServices, usedBefore] = [listUsed(before), listUsed(withoutBuildNames(before))]
  const objects = listObjectVariables(project, deployed)
  const { expanded = [], dropped = [] } = readProjectRecord(deployed) ?? {}
  // A record keeps only the name of a value that no service uses.
  const wereSet = [
    ...listNames(dotEnv).filter((name) => !usedByServices.includes(name)),
    ...expanded,
    ...document.variables.filter((name) => !own.withoutVariables?.includes(name)),
    ...Object.values(document.withheld ?? {}).flat(),
    ...objects.required,
    // A build would run without its secret.
    ...Object.values(readProjectRecord(trial.source)?.builds ?? {}).flatMap((build) =>
      (build.secrets ?? []).flatMap(({ environment }) => environment ?? []),
    ),
  ]
  const used = [
    ...check.variables.map(({ name }) => name),
    ...(trial.variables ?? []).filter((name) => !dropped.includes(name)),
    ...objects.sources,
  ]
  const isLost = (name: string): boolean =>
    (lookup(name) === undefined && wereSet.includes(name)) ||
    (isHidden(name) && [...objects.sources, ...objects.inlined].includes(name))
  const unavailable = [...new Set(used)].filter(isLost)
  const isNew = (name: string): boolean => !usedBefore.includes(name) && !unavailable.includes(name)
  const undefaulted = findUnsetVariables(loaded, check).filter(isNew)
  for (const { name, from } of check.variables)
    if (from === 'missing' && isNew(name) && !undefaulted.includes(name)) unset.add(name)

  const listPaths = (values: Lookup) => {
    const { files, mounts } = findReferences(project, (text) => substitute(text, values).text)
    return [...files, ...mounts].map((path) => toProjectPath({ stack: { source } }, path))
  }
  // The folder was read with its own variables.
  const read = [...listPaths(variablesOf(own).lookup), ...envFiles.keys()]
  const unread = listPaths(lookup).filter((path) => !read.includes(path))
  const secrets = document.secretFiles.filter((path) => envFiles.has(path) || /(^|\/)\.env$/.test(path))
  const problems = [
    ...report('keptValueMissing', unavailable),
    ...report('newVariableMissing', undefaulted),
    ...report('newVariableUnset', [...unset]),
    ...report('keptFileSecret', secrets),
    ...report('keptPathUnread', unread),
    ...report(
      'variableUnused',
      isStrict ? Object.keys(own.env).filter((name) => !used.includes(name) && !dropped.includes(name)) : [],
    ),
  ]
  const result = problems.length === 0 ? trial : translateKept(problems)
  return { ...result, missing: [...unavailable, ...undefaulted, ...unset] }
}

function report(code: keyof typeof PROBLEMS, names: string[]): ComposeProblem[] {
  if (names.length === 0) return []
  const severity = code === 'newVariableUnset' ? 'warning' : 'error'
  const [text, hint] = PROBLEMS[code]
  const message = `${text} ${names.join(', ')}.`
  return [{ severity, code: `compose.${code}`, message, hint, path: '', place: null }]
}

const replaceFile = (source: StackSource, path: string, file: StackFile | undefined): StackSource => ({
  ...source,
  files: [...source.files.filter((each) => each.path !== path), ...(file ? [{ ...file, path }] : [])],
})

/** Maps the path of each `env_file` to whether it is optional in all services. */
function listEnvFiles(project: unknown, source: StackSource, expand: (text: string) => string) {
  const files = new Map<string, boolean>()
  for (const service of Object.values(recordOf(getPath(project, 'services'))))
    for (const entry of [getPath(service, 'env_file') ?? []].flat()) {
      const path = toProjectPath({ stack: { source } }, expand(textOf(getPath(entry, 'path') ?? entry)))
      files.set(path, files.get(path) !== false && expand(String(getPath(entry, 'required'))) === 'false')
    }
  return files
}

/** The values of a file with `format: raw` are in the translation's copy. The original may have only their names. */
function findEnvFile({ files }: StackSource, path: string, saved: readonly string[]): StackFile | undefined {
  const file = files.find((each) => each.path === path)
  const copy = files.find(
    (each) => /^(.*)\.swarm\d*\.env$/.exec(each.path)?.[1] === path.replace(/\.env$/, ''),
  )
  if (file === undefined || copy === undefined) return file ?? copy
  const lines = new Map(
    split(copy).flatMap(({ name, text }) => (name && !saved.includes(name) ? [[name, text]] : [])),
  )
  return { ...file, text: file.text.replaceAll(/^\w+$/gm, (name) => lines.get(name) ?? name) }
}

const split = (file: StackFile) => splitEnvFile(file, isLiteralEnvFile(file, true))

const listNames = (file: StackFile | undefined): string[] =>
  file ? split(file).flatMap((each) => findVariableName(each) ?? []) : []

/** In an env file, a name without a value gets the value of the variable. */
function withOverrides(file: StackFile, added: readonly string[], env: StackSource['env']): StackFile {
  const lines = split(file)
    .filter(({ text }) => text !== LITERAL_HEADER)
    .map(({ name, text, isComment }) => (!isComment && Object.hasOwn(env, name) ? name : text))
  const text = [...lines, ...added.filter((name) => Object.hasOwn(env, name))].join('\n')
  return { ...file, encoding: 'utf8', text }
}

/** The variables that the translation writes into secrets and configs. A `required` one has filled a deployed file. */
function listObjectVariables(project: Record<string, unknown>, deployed: StackSource) {
  const root = parseComposeRoot(deployed.files.find(({ path }) => path === deployed.compose[0])?.text ?? '')
  const objects = ['secrets', 'configs'].flatMap((kind) =>
    Object.entries(recordOf(project[kind])).map(([key, object]) => ({
      variable: textOf(getPath(object, 'environment')),
      inlined: textOf(getPath(object, 'content')).match(/(?<=\$\{?)\w+/g) ?? [],
      wasFile: getPath(root, kind, key, 'file') !== undefined,
    })),
  )
  return {
    sources: objects.flatMap(({ variable }) => variable || []),
    required: objects.flatMap(({ variable, wasFile }) => (wasFile ? variable : [])),
    inlined: objects.flatMap(({ inlined }) => inlined),
  }
}

/** Throws AppError `stack.blocked` if a deploy that went first may have changed the values that `source` keeps. */
export function assertKeptEnvIsLive(source: StackSource, later: StoredRevision, stores: RevisionStores) {
  const [kept, current] = [source.variablesOf, later.revision.id].map((id) =>
    stores.variables.getKnown(id ?? ''),
  )
  if (!keepsEnv(source) || (keepsEnv(later.document.source) && isDeepStrictEqual(kept, current))) return
  const message = `Revision ${later.revision.number} was deployed first, and may have changed the variables.`
  throw new AppError('stack.blocked', message, { hint: 'Nothing was changed. Deploy the project again.' })
}
