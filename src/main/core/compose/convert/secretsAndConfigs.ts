// Converts secrets and configs, and the references to them in services.
import type { ComposeFileObject, ComposeObjectUse, ComposeService } from '../composeFile.ts'
import {
  type ConversionContext,
  engineName,
  type Json,
  nonEmpty,
  withStackLabel,
  type Path,
  scopedName,
  sortedBy,
  fieldIfNotEmpty,
} from './conversionContext.ts'
import type { ServiceSpec } from '#shared/services/dockerSpec.ts'

export type ObjectKind = 'secret' | 'config'
const getDeclared = (
  { file }: ConversionContext,
  kind: ObjectKind,
): Readonly<Record<string, ComposeFileObject>> => (kind === 'secret' ? file.secrets : file.configs)

/** Converts every secret or config that the file declares, even if no service uses it. */
export function convertFileObjects(
  context: ConversionContext,
  kind: ObjectKind,
): {
  readonly own: readonly { readonly name: string; readonly body: Json }[]
  readonly external: readonly string[]
} {
  const own: { name: string; body: Json }[] = []
  const external: string[] = []
  for (const [key, object] of Object.entries(getDeclared(context, kind))) {
    const name = engineName(context.stack, key, object)
    if (object.external === true) external.push(name)
    else own.push({ name, body: objectBody(context.stack, name, object) })
  }
  return { own, external }
}

function objectBody(stack: string, name: string, object: ComposeFileObject): Json {
  const driver = nonEmpty(object.driver)
  return {
    Name: name,
    Labels: withStackLabel(object.labels, stack),
    ...(driver === undefined
      ? fieldIfNotEmpty('Data', base64(object.data))
      : { Driver: { Name: driver, ...fieldIfNotEmpty('Options', object.driver_opts) } }),
    ...(nonEmpty(object.template_driver) === undefined
      ? {}
      : { Templating: { Name: object.template_driver } }),
  }
}

const base64 = (data: Uint8Array | undefined): string =>
  data === undefined ? '' : Buffer.from(data).toString('base64')

/**
 * Builds ContainerSpec.Secrets or ContainerSpec.Configs, sorted by name. `withObjectIds` adds the IDs later.
 */
export function convertObjectReferences(
  context: ConversionContext,
  service: ComposeService,
  kind: ObjectKind,
): Json[] {
  const uses = (kind === 'secret' ? service.secrets : service.configs) ?? []
  const references: { readonly name: string; readonly entry: Json }[] = uses.flatMap((use) => {
    const name = resolveObjectName(context, service, kind, use.source, [`${kind}s`])
    return name === null ? [] : [{ name, entry: { File: target(use), ...reference(kind, name) } }]
  })
  rejectDuplicateTargets(context, service, kind, uses)
  const credential = kind === 'config' ? credentialConfig(context, service) : null
  if (credential !== null) {
    references.push({ name: credential, entry: { Runtime: {}, ...reference('config', credential) } })
  }
  return sortedBy(references, ({ name }) => name).map(({ entry }) => entry)
}

const targetName = (use: ComposeObjectUse): string => nonEmpty(use.target) ?? use.source

function rejectDuplicateTargets(
  context: ConversionContext,
  service: ComposeService,
  kind: ObjectKind,
  uses: readonly ComposeObjectUse[],
): void {
  for (const [index, use] of uses.entries()) {
    const first = uses.findIndex((each) => targetName(each) === targetName(use))
    if (first === index) continue
    context.report(
      ['services', service.name, `${kind}s`, index],
      `The service ${service.name} has two ${kind}s with the same target (${targetName(use)}): ${uses[first]?.source ?? ''} and ${use.source}.`,
      'Change one of the targets, or remove one of the entries.',
    )
  }
}

const target = (use: ComposeObjectUse): Json => ({
  Name: targetName(use),
  UID: nonEmpty(use.uid) ?? '0',
  GID: nonEmpty(use.gid) ?? '0',
  Mode: use.mode ?? 0o444,
})

const reference = (kind: ObjectKind, name: string): Json =>
  kind === 'secret' ? { SecretID: '', SecretName: name } : { ConfigID: '', ConfigName: name }

/**
 * Resolves `credential_spec.config` to the name that the config has in the swarm. Returns null if that key is
 * not set or the config is not declared.
 */
function credentialConfig(context: ConversionContext, service: ComposeService): string | null {
  const key = nonEmpty(service.credential_spec?.config)
  if (key === undefined) return null
  const name = resolveObjectName(context, service, 'config', key, ['credential_spec', 'config'])
  // The Docker CLI looks up the config by its key in the Compose file. It ignores the config's `name` field.
  if (name !== null && name !== key && name !== scopedName(context.stack, key)) {
    context.report(
      ['services', service.name, 'credential_spec', 'config'],
      `The credential spec of ${service.name} needs a config whose key and name match. The key is “${key}”, but the name is “${name}”.`,
      `Use ${name} as the key in both credential_spec and configs.`,
    )
  }
  return name
}

/**
 * Builds Privileges.CredentialSpec. `Config` holds the config's name until `withObjectIds` replaces it with
 * the ID.
 */
export function credentialSpec(context: ConversionContext, service: ComposeService): Json | null {
  const spec = service.credential_spec ?? {}
  const sources = (['config', 'file', 'registry'] as const).filter(
    (source) => nonEmpty(spec[source]) !== undefined,
  )
  if (sources.length === 0) return null
  if (sources.length > 1) {
    context.report(
      ['services', service.name, 'credential_spec'],
      `The credential spec of ${service.name} sets ${sources.join(' and ')}, but only one source is allowed.`,
      `Set only one of these keys: config, file or registry.`,
    )
  }
  return {
    Config: credentialConfig(context, service) ?? '',
    File: spec.file ?? '',
    Registry: spec.registry ?? '',
  }
}

function resolveObjectName(
  context: ConversionContext,
  service: ComposeService,
  kind: ObjectKind,
  key: string,
  path: Path,
): string | null {
  const object = getDeclared(context, kind)[key]
  if (object !== undefined) return engineName(context.stack, key, object)
  context.report(
    ['services', service.name, ...path],
    `The service ${service.name} uses the ${kind} ${key}, which the file does not declare.`,
    `Declare ${key} under “${kind}s”, and set either “file” or “external: true”.`,
  )
  return null
}

/** Maps the name of each secret and config in the swarm to its ID. */
export interface ObjectIds {
  readonly secrets: Readonly<Record<string, string>>
  readonly configs: Readonly<Record<string, string>>
}

/**
 * Returns `spec` with its secret and config IDs filled in, ready to send. If a name is not in `ids`, its ID
 * stays empty, so check for missing objects first.
 */
export function withObjectIds(spec: ServiceSpec, ids: ObjectIds): ServiceSpec {
  if (!spec.TaskTemplate?.ContainerSpec) return spec
  const container = { ...spec.TaskTemplate.ContainerSpec }
  const { Secrets, Configs, Privileges } = container
  if (Secrets)
    container.Secrets = Secrets.map((each) => ({
      ...each,
      SecretID: ids.secrets[each.SecretName ?? ''] ?? '',
    }))
  if (Configs)
    container.Configs = Configs.map((each) => ({
      ...each,
      ConfigID: ids.configs[each.ConfigName ?? ''] ?? '',
    }))
  const credential = Privileges?.CredentialSpec
  if (credential && credential.Config !== '') {
    const Config = ids.configs[credential.Config ?? ''] ?? ''
    container.Privileges = { ...Privileges, CredentialSpec: { ...credential, Config } }
  }
  return { ...spec, TaskTemplate: { ...spec.TaskTemplate, ContainerSpec: container } }
}

/** Returns the full names, such as `shop_db_password`, of the secrets and configs that `spec` uses. */
export function usedObjects(spec: ServiceSpec): {
  readonly secrets: readonly string[]
  readonly configs: readonly string[]
} {
  const { Secrets, Configs } = spec.TaskTemplate?.ContainerSpec ?? {}
  return {
    secrets: [...new Set(Secrets?.map(({ SecretName }) => SecretName ?? ''))],
    configs: [...new Set(Configs?.map(({ ConfigName }) => ConfigName ?? ''))],
  }
}
