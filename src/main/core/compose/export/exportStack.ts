// Converts deployed services, networks, secrets and configs to a stack file that reproduces them.
import type { StackFile, StackSource } from '../../../../shared/model/stack.ts'
import { namespaceLabel } from '../convert/converting.ts'
import { exporting, filled, type Tree } from './exporting.ts'
import type { LiveStack } from './liveRecords.ts'
import { Keys } from './names.ts'
import { declareObject } from './objectsOut.ts'
import { serviceOut } from './serviceOut.ts'
import { writtenFile } from './written.ts'

export const exportedFile = 'docker-compose.yml'

/**
 * Returns the stack file and the files it refers to. The notes list settings that a stack file cannot express.
 * Omits defaults and stack prefixes, and uses the lowest sufficient version, starting at 3.8.
 */
export function exportStack(live: LiveStack): {
  readonly source: StackSource
  readonly notes: readonly string[]
} {
  const one = exporting(live)
  const names = new Keys(live.stack)
  const services: Tree = {}
  for (const service of live.services.toSorted((a, b) => (a.Spec.Name < b.Spec.Name ? -1 : 1))) {
    const key = names.of(service.Spec.Name)
    const tree = serviceOut(one, service, key)
    if (tree !== null) services[key] = tree
  }
  // Unused secrets and configs still belong to the stack.
  for (const kind of ['secrets', 'configs'] as const) {
    for (const { ID, Spec } of live[kind]) {
      if (live.stack !== null && Spec.Labels[namespaceLabel] === live.stack) {
        declareObject(one, kind, ID, Spec.Name)
      }
    }
  }
  // The default network needs no declaration unless it has custom settings.
  if (one.networks['default'] === null) delete one.networks['default']
  const text = writtenFile({
    version: one.version(),
    services,
    networks: filled(one.networks),
    volumes: filled(one.volumes),
    secrets: filled(one.secrets),
    configs: filled(one.configs),
  })
  return {
    source: {
      files: [
        { path: exportedFile, text, encoding: 'utf8' },
        ...[...one.files].map(([path, data]) => fileOut(path, data)),
      ],
      compose: [exportedFile],
      env: {},
      profiles: [],
    },
    notes: one.notes,
  }
}

function fileOut(path: string, data: Uint8Array): StackFile {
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
