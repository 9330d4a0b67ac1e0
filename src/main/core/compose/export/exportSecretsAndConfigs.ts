// Exports a service's secret and config references and their top-level declarations.
import { STACK_LABEL } from '#shared/util/dockerLabels.ts'
import {
  type ExportContext,
  omitEmpty,
  findFileObject,
  type Tree,
  omitDefault,
  omitKeys,
} from './exportContext.ts'
import type { LiveContainer, LiveFileObject } from './deployedObjectSchemas.ts'
import { stripStackPrefix } from './stackFileKeys.ts'

type Kind = 'secrets' | 'configs'

export function exportObjectReferences(
  context: ExportContext,
  container: LiveContainer,
  kind: Kind,
): (string | Tree)[] | undefined {
  const uses =
    kind === 'secrets'
      ? container.Secrets.map((use) => ({ id: use.SecretID, name: use.SecretName, file: use.File }))
      : container.Configs.map((use) => ({ id: use.ConfigID, name: use.ConfigName, file: use.File }))
  return omitEmpty(
    uses.flatMap(({ id, name, file }) => {
      const key = declareObject(context, kind, id, name)
      // A config that is not mounted as a file holds a credential spec, which `exportCredentialSpec` handles.
      if (file === null || file === undefined) return []
      const detail = {
        target: omitDefault(file.Name, key),
        uid: omitDefault(file.UID, '0'),
        gid: omitDefault(file.GID, '0'),
        mode: omitDefault(file.Mode ?? 0o444, 0o444),
      }
      const hasOnlyDefaults = Object.values(detail).every((value) => value === undefined || value === '')
      return [hasOnlyDefaults ? key : { source: key, ...detail }]
    }),
  )
}

export function exportCredentialSpec(context: ExportContext, container: LiveContainer): Tree | undefined {
  const spec = container.Privileges?.CredentialSpec
  if (spec === null || spec === undefined) return undefined
  const use = container.Configs.find(({ ConfigID }) => ConfigID === spec.Config)
  return {
    config:
      spec.Config === ''
        ? undefined
        : declareObject(context, 'configs', spec.Config, use?.ConfigName ?? spec.Config),
    file: omitDefault(spec.File, ''),
    registry: omitDefault(spec.Registry, ''),
  }
}

/** Adds the secret or config to the file's top-level section if it is not there yet, and returns its key. */
export function declareObject(context: ExportContext, kind: Kind, id: string, name: string): string {
  const object = findFileObject(context.live[kind], id, name)
  const realName = object?.Spec.Name ?? name
  const key = context.keys[kind].keyFor(realName)
  if (!Object.hasOwn(context[kind], key))
    context[kind][key] = exportObject(context, kind, key, realName, object)
  return key
}

function exportObject(
  context: ExportContext,
  kind: Kind,
  key: string,
  name: string,
  object: LiveFileObject | undefined,
): Tree {
  const { stack } = context.live
  const external = { external: true, name: key === name ? undefined : name }
  if (object === undefined || stack === null || object.Spec.Labels[STACK_LABEL] !== stack) return external
  const { Driver, Templating, Labels, Data } = object.Spec
  const commonFields = {
    name: stripStackPrefix(stack, name) === key ? undefined : name,
    labels: omitEmpty(omitKeys(Labels, STACK_LABEL)),
    template_driver: omitDefault(Templating?.Name ?? '', ''),
  }
  if (Driver !== null && Driver !== undefined && Driver.Name !== '') {
    return { driver: Driver.Name, driver_opts: omitEmpty(Driver.Options), ...commonFields }
  }
  if (kind === 'secrets') {
    context.notes.push(
      `Docker does not reveal secret values, so the secret ${name} is declared as external. If the secret does not exist, create it before you deploy.`,
    )
    return external
  }
  const path = `configs/${key}`
  context.files.set(path, Buffer.from(Data ?? '', 'base64'))
  return { file: `./${path}`, ...commonFields }
}
