// Writes the files for a copy of a stack. They come from the running services, because variables, anchors and
// overrides in the stack's own files could hide a volume or a domain. The copy has no Git or template origin.
import { isUtf8 } from 'node:buffer'
import { AFTER_LABEL } from '#shared/compose/startOrder.ts'
import { RUN_ONCE_LABEL } from '#shared/model/swarm/service.ts'
import type { StackSource } from '#shared/model/swarm/stack.ts'
import { RELAY_LABEL, RELAY_PORTS_LABEL } from '#shared/network/portRelay.ts'
import { STACK_IMAGE_LABEL, STACK_LABEL } from '#shared/util/dockerLabels.ts'
import type { LiveStack } from '#core/compose/export/deployedObjectSchemas.ts'
import { omitKeys } from '#core/compose/export/exportContext.ts'
import { exportedFile, exportStack } from '#core/compose/export/exportStack.ts'
import { extractVariables } from '#core/compose/export/extractVariables.ts'
import { findMigrations } from '../model/readStartOrder.ts'
import { containersOf, type CopyContext, type CopyOptions, createRenamer } from './copyContext.ts'
import { separateMounts } from './separateMounts.ts'
import { omitPortRelay, releasePorts, separateNetworks } from './separateNetworks.ts'
import { createLabelRewriter, mapDomains, withoutProjectRoutes } from './separateRoutes.ts'

/** Swarmdeck's other labels describe the original: its URLs, its shared folders or its auto-deploy. */
const COPIED_LABELS = new Set([
  AFTER_LABEL,
  RUN_ONCE_LABEL,
  RELAY_LABEL,
  RELAY_PORTS_LABEL,
  'swarmdeck.backup',
  'swarmdeck.data.disposable',
])

/** `notes` lists what the user must check. The Compose file starts with the notes and the changes. */
export function duplicateStack(
  live: LiveStack,
  options: CopyOptions,
): { source: StackSource; notes: string[] } {
  const warnings = new Set<string>()
  const original = withoutProjectRoutes(live, warnings)
  const context: CopyContext = { ...options, original, changes: new Set(), warnings }
  const services = omitPortRelay(context).filter((each) => !(options.fill && omitJob(context, each)))
  const copy: LiveStack = structuredClone({ ...original, services, stack: options.name, secrets: [] })
  runMigrations(copy)
  separateMounts(context, copy)
  if (options.isOtherCluster) removeNodeConstraints(context, copy)
  else releasePorts(context, copy)
  const rewrite = renameServices(context, copy, separateNetworks(context, copy))
  renameSecrets(context, copy)
  const configs = copyConfigs(context, copy, rewrite)
  options.fill?.(copy)
  const env = extractVariables(copy, 'COPY_')

  const { source, notes: exportNotes } = exportStack({ ...copy, configs })
  const notes = [...context.warnings, ...exportNotes]
  const header = [
    `A copy of ${original.stack}, ${options.fill ? 'with' : 'without'} its data.`,
    ...context.changes,
    '',
    'Check before you deploy:',
    ...[...notes, 'Addresses outside the stack, such as an external database, are unchanged.'].map(
      (note) => `- ${note}`,
    ),
  ].flatMap(toCommentLines)
  const files = source.files.map((file) =>
    file.path === exportedFile ? { ...file, text: `${header.join('\n')}\n\n${file.text}` } : file,
  )
  return { source: { ...source, files, env }, notes }
}

const toCommentLines = (text: string): string[] =>
  text.match(/\S.{0,68}(?=\s|$)|\S+/g)?.map((line) => `# ${line}`) ?? ['#']

/** Also updates references to the services, networks and domains. Returns the function that does so. */
function renameServices(context: CopyContext, copy: LiveStack, networks: ReadonlyMap<string, string>) {
  const rename = createRenamer(context, [])
  const services = new Map(copy.services.map(({ Spec }) => [Spec.Name, rename(Spec.Name)]))
  const domains = mapDomains(context)
  for (const [from, to] of domains) context.changes.add(`${to} replaces ${from}.`)
  // A domain after @ belongs to an email address, and mounted secrets keep their file names.
  const rewrite = (text: string): string =>
    text
      .replace(/(?<![\w.@-])[\w-]+(\.[\w-]+)+/g, (word) => domains.get(word) ?? word)
      .replace(
        /(?<![\w-]|\/run\/secrets\/)(tasks\.)?([\w.-]+)/g,
        (_, tasks: string | undefined, word: string) => {
          const renamed = services.get(word) ?? word.replace(/^[\w-]+/, (host) => services.get(host) ?? host)
          return `${tasks ?? ''}${renamed}`
        },
      )
  const rewriteLabels = createLabelRewriter(context, rewrite)
  for (const { Spec } of copy.services) {
    Spec.Name = rename(Spec.Name)
    const omitted = Object.keys(Spec.Labels).filter(
      (key) =>
        key.startsWith('swarmdeck.') &&
        (!COPIED_LABELS.has(key) || (key === AFTER_LABEL && context.fill !== undefined)) &&
        Spec.Labels[key] !== 'false',
    )
    const labels = rewriteLabels(omitKeys(Spec.Labels, ...omitted))
    for (const [key, value] of Object.entries(Spec.Labels)) {
      if (key === STACK_IMAGE_LABEL) labels[key] = value
      if (/^traefik\.\w+\.network$/.test(key)) labels[key] = networks.get(value) ?? value
    }
    Spec.Labels = labels
  }
  for (const container of containersOf(copy)) {
    container.Labels = rewriteLabels(container.Labels)
    container.Hostname = rewrite(container.Hostname)
    for (const key of ['Env', 'Command', 'Args'] as const) container[key] = container[key].map(rewrite)
    if (container.Healthcheck) container.Healthcheck.Test = container.Healthcheck.Test.map(rewrite)
  }
  return rewrite
}

/** A job cannot be stopped, and would run on real data. */
function omitJob({ warnings }: CopyContext, { Spec }: LiveStack['services'][number]): boolean {
  const isJob = RUN_ONCE_LABEL in Spec.Labels || !(Spec.Mode?.Replicated ?? Spec.Mode?.Global)
  if (isJob) warnings.add(`The copy does not get the job ${Spec.Name}.`)
  return isJob
}

/** A rollback can leave a migration with 0 replicas, but the copy's new database needs it. */
function runMigrations({ services }: LiveStack): void {
  const migrations = findMigrations(services.map(({ Spec }) => Spec))
  for (const { Spec } of services)
    if (migrations.has(Spec.Name) && Spec.Mode?.Replicated) Spec.Mode.Replicated.Replicas ||= 1
}

function removeNodeConstraints({ changes }: CopyContext, copy: LiveStack): void {
  for (const { Placement: placement } of copy.services.map(({ Spec }) => Spec.TaskTemplate)) {
    if (!placement) continue
    const removed = placement.Constraints.filter((each) => /^\s*node\.(id|hostname|ip)\b/i.test(each))
    for (const each of removed) changes.add(`The constraint ${each} is removed.`)
    placement.Constraints = placement.Constraints.filter((each) => !removed.includes(each))
  }
}

/** The plan asks for each missing secret. An existing secret could hold the address of the original's database. */
function renameSecrets(context: CopyContext, copy: LiveStack): void {
  const uses = containersOf(copy).flatMap(({ Secrets }) => Secrets)
  const rename = createRenamer(
    context,
    uses.map(({ SecretName }) => SecretName),
  )
  for (const use of uses) {
    use.SecretName = rename(use.SecretName)
    if (!context.fill) context.changes.add(`The plan asks for the value of the secret ${use.SecretName}.`)
  }
}

/** Copies the stack's own configs. Other configs stay external, as in an export. */
function copyConfigs(context: CopyContext, copy: LiveStack, rewrite: (text: string) => string) {
  const uses = containersOf(copy).flatMap(({ Configs }) => Configs)
  const rename = createRenamer(
    context,
    uses.map(({ ConfigName }) => ConfigName),
  )
  return copy.configs.flatMap(({ ID, Spec }) => {
    const ownUses = uses.filter(({ ConfigID, ConfigName }) => ConfigID === ID || ConfigName === Spec.Name)
    if (ownUses.length === 0) return []
    if (Spec.Labels[STACK_LABEL] !== context.original.stack) {
      context.warnings.add(`The copy also uses the external config ${Spec.Name}.`)
      return []
    }
    const Name = rename(Spec.Name)
    for (const use of ownUses) use.ConfigName = Name
    const data = Buffer.from(Spec.Data ?? '', 'base64')
    const Data = isUtf8(data) ? Buffer.from(rewrite(data.toString())).toString('base64') : Spec.Data
    return { ID, Spec: { ...Spec, Name, Data, Labels: { [STACK_LABEL]: context.name } } }
  })
}
