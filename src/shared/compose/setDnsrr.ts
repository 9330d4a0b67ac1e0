// Sets `deploy.endpoint_mode: dnsrr` for services in a stack's files.
import { isMap, parseDocument } from 'yaml'
import type { StackSource } from '../model/swarm/stack.ts'
import { setYamlValue } from './setYamlValue.ts'

/**
 * Returns null if the files cannot be edited automatically, for example if services share settings through a
 * YAML anchor.
 */
export const setDnsrr = (source: StackSource, services: readonly string[]): StackSource | null =>
  services.reduce<StackSource | null>((edited, key) => edited && editService(edited, key), source)

function editService(source: StackSource, key: string): StackSource | null {
  for (const path of source.compose.toReversed()) {
    const text = source.files.find((file) => file.path === path)?.text ?? ''
    const document = parseDocument(text, { schema: 'failsafe' })
    const service = document.getIn(['services', key], true)
    if (service === undefined) continue
    const edited = /^3\.[01]$/.test(String(document.get('version'))) ? null : editText(text, service)
    if (edited === null) return null
    return {
      ...source,
      files: source.files.map((file) => (file.path === path ? { ...file, text: edited } : file)),
    }
  }
  return null
}

function editText(text: string, service: unknown): string | null {
  if (!isMap(service) || service.anchor !== undefined) return null
  const deploy: unknown = service.get('deploy', true)
  if (isMap(deploy) && deploy.anchor === undefined)
    return setYamlValue(text, deploy, 'endpoint_mode', 'dnsrr')
  // If the service inherits `deploy` through a YAML merge key (`<<`), adding a `deploy` key would discard the
  // inherited settings.
  if (deploy !== undefined || service.has('<<')) return null
  return setYamlValue(text, service, 'deploy', '{ endpoint_mode: dnsrr }')
}
