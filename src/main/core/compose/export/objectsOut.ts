// Exports a service's secret and config references and their top-level declarations.
import { namespaceLabel } from '../convert/converting.ts'
import { type Exporting, filled, objectOf, type Tree, unless, without } from './exporting.ts'
import type { LiveContainer, LiveFileObject } from './liveRecords.ts'
import { unscoped } from './names.ts'

type Kind = 'secrets' | 'configs'

export function usesOut(
  exporting: Exporting,
  container: LiveContainer,
  kind: Kind,
): (string | Tree)[] | undefined {
  const uses =
    kind === 'secrets'
      ? container.Secrets.map((use) => ({ id: use.SecretID, name: use.SecretName, file: use.File }))
      : container.Configs.map((use) => ({ id: use.ConfigID, name: use.ConfigName, file: use.File }))
  return filled(
    uses.flatMap(({ id, name, file }) => {
      const key = declareObject(exporting, kind, id, name)
      // A reference without a file is a credential spec, which is exported separately.
      if (file === null || file === undefined) return []
      const detail = {
        target: unless(file.Name, key),
        uid: unless(file.UID, '0'),
        gid: unless(file.GID, '0'),
        mode: unless(file.Mode ?? 0o444, 0o444),
      }
      const isPlain = Object.values(detail).every((value) => value === undefined || value === '')
      return [isPlain ? key : { source: key, ...detail }]
    }),
  )
}

export function credentialOut(exporting: Exporting, container: LiveContainer): Tree | undefined {
  const spec = container.Privileges?.CredentialSpec
  if (spec === null || spec === undefined) return undefined
  const use = container.Configs.find(({ ConfigID }) => ConfigID === spec.Config)
  return {
    config:
      spec.Config === ''
        ? undefined
        : declareObject(exporting, 'configs', spec.Config, use?.ConfigName ?? spec.Config),
    file: unless(spec.File, ''),
    registry: unless(spec.Registry, ''),
  }
}

/** Returns the object's key in the file, and declares the object on first use. */
export function declareObject(exporting: Exporting, kind: Kind, id: string, name: string): string {
  const object = objectOf(exporting.live[kind], id, name)
  const realName = object?.Spec.Name ?? name
  const key = exporting.keys[kind].of(realName)
  if (!Object.hasOwn(exporting[kind], key))
    exporting[kind][key] = objectOut(exporting, kind, key, realName, object)
  return key
}

function objectOut(
  exporting: Exporting,
  kind: Kind,
  key: string,
  name: string,
  object: LiveFileObject | undefined,
): Tree {
  const { stack } = exporting.live
  const external = { external: true, name: key === name ? undefined : name }
  if (object === undefined || stack === null || object.Spec.Labels[namespaceLabel] !== stack) return external
  const { Driver, Templating, Labels, Data } = object.Spec
  const owned = {
    name: unscoped(stack, name) === key ? undefined : name,
    labels: filled(without(Labels, namespaceLabel)),
    template_driver: unless(Templating?.Name ?? '', ''),
  }
  if (Driver !== null && Driver !== undefined && Driver.Name !== '') {
    return { driver: Driver.Name, driver_opts: filled(Driver.Options), ...owned }
  }
  if (kind === 'secrets') {
    exporting.notes.push(
      `The value of the secret ${name} cannot be read back, so it is declared as external. Create it before you deploy if it does not exist.`,
    )
    return external
  }
  const path = `configs/${key}`
  exporting.files.set(path, Buffer.from(Data ?? '', 'base64'))
  return { file: `./${path}`, ...owned }
}
