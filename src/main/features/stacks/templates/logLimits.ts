import { isMap, parseDocument } from 'yaml'
import { LOG_LIMIT } from '#shared/services/logLimit.ts'
import type { StackSource } from '#shared/model/swarm/stack.ts'

/** Limits the logs of each service that has no log settings. */
export function withLogLimits(source: StackSource): StackSource {
  const mayInheritSettings = source.files.some(({ text }) => text.includes('logging'))
  const files = source.files.map((file) => {
    // Later Compose files override the first.
    if (file.path !== source.compose[0]) return file
    const document = parseDocument(file.text)
    const services = document.get('services')
    if (document.errors.length > 0 || !isMap(services)) return file
    for (const { value: service } of services.items) {
      if (!isMap(service) || service.has('logging')) continue
      if (mayInheritSettings && (service.has('<<') || service.has('extends'))) continue
      service.set('logging', document.createNode(LOG_LIMIT, { flow: true }))
    }
    return { ...file, text: document.toString({ lineWidth: 0, flowCollectionPadding: false }) }
  })
  return { ...source, files }
}
