// Converts deployed services, networks, secrets and configs to a stack file that reproduces them.
import type { StackFile, StackSource } from '#shared/model/swarm/stack.ts'
import { STACK_LABEL } from '#shared/util/dockerLabels.ts'
import { createExportContext, omitEmpty, type Tree } from './exportContext.ts'
import type { LiveStack } from './deployedObjectSchemas.ts'
import { KeyAllocator } from './stackFileKeys.ts'
import { declareObject } from './exportSecretsAndConfigs.ts'
import { exportService } from './exportService.ts'
import { formatStackFile } from './formatStackFile.ts'

export const exportedFile = 'docker-compose.yml'

/**
 * Returns the stack file and the files it refers to. `notes` lists the settings that a stack file cannot
 * express.
 *
 * Default values and stack name prefixes are omitted. The file uses format version 3.8, unless a key requires
 * a newer version.
 */
export function exportStack(live: LiveStack): {
  readonly source: StackSource
  readonly notes: readonly string[]
} {
  const context = createExportContext(live)
  const names = new KeyAllocator(live.stack)
  const services: Tree = {}
  for (const service of live.services.toSorted((a, b) => (a.Spec.Name < b.Spec.Name ? -1 : 1))) {
    const key = names.keyFor(service.Spec.Name)
    const tree = exportService(context, service, key)
    if (tree !== null) services[key] = tree
  }
  // Also export the stack's unused secrets and configs.
  for (const kind of ['secrets', 'configs'] as const) {
    for (const { ID, Spec } of live[kind]) {
      if (live.stack !== null && Spec.Labels[STACK_LABEL] === live.stack) {
        declareObject(context, kind, ID, Spec.Name)
      }
    }
  }
  // Declare the default network only if it has custom settings.
  if (context.networks['default'] === null) delete context.networks['default']
  const text = formatStackFile({
    version: context.version(),
    services,
    networks: omitEmpty(context.networks),
    volumes: omitEmpty(context.volumes),
    secrets: omitEmpty(context.secrets),
    configs: omitEmpty(context.configs),
  })
  return {
    source: {
      files: [
        { path: exportedFile, text, encoding: 'utf8' },
        ...[...context.files].map(([path, data]) => toStackFile(path, data)),
      ],
      compose: [exportedFile],
      env: {},
      profiles: [],
    },
    notes: context.notes,
  }
}

function toStackFile(path: string, data: Uint8Array): StackFile {
  try {
    return {
      path,
      text: new TextDecoder('utf-8', { fatal: true, ignoreBOM: true }).decode(data),
      encoding: 'utf8',
    }
  } catch {
    return { path, text: Buffer.from(data).toString('base64'), encoding: 'base64' }
  }
}
