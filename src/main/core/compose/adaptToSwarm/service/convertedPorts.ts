// Finds the ports that a conversion kept in host mode or behind the relay, for a project that takes it over.
import { isMap } from 'yaml'
import { isWildcardAddress, readRelayedPorts } from '#shared/network/portRelay.ts'
import { mapIn, plainOf, seqIn, textIn } from '#shared/yaml/yamlNodes.ts'
import type { ComposePort } from '../../composeFile.ts'
import { expandVariables, type RuleContext } from '../ruleContext.ts'
import { convertedDefinitionsOf } from './runningProject.ts'

/** `address` is empty for a port in host mode. */
export function listConvertedPorts(context: RuleContext) {
  const definitions = convertedDefinitionsOf(context)
  const all = definitions.length === 0 ? [] : [...(context.stack.deployed?.services.values() ?? [])].flat()
  const relayed = all
    .flatMap((node) => readRelayedPorts(plainOf(mapIn(node, 'deploy', 'labels'))))
    .filter(({ service }) => service === context.service)
    .map((port) => ({ ...port, protocol: 'tcp' }))
  const inHostMode = definitions
    .flatMap((node) => seqIn(node, 'ports')?.items ?? [])
    .flatMap((port) => {
      const read = (key: string) => expandVariables(context, (isMap(port) && textIn(port, key)) || '')
      const [published, target] = [Number(read('published')), Number(read('target'))]
      return read('mode') === 'host'
        ? { address: '', published, target, protocol: read('protocol') || 'tcp' }
        : []
    })
  return [...relayed, ...inHostMode]
}

export const isConvertedPort = (
  context: RuleContext,
  binding: { readonly address: string; readonly ports: readonly ComposePort[] } | null,
): boolean =>
  binding !== null &&
  listConvertedPorts(context).some(
    ({ address, target, protocol }) =>
      address === (isWildcardAddress(binding.address) ? '' : binding.address) &&
      binding.ports.some((port) => port.target === target && port.protocol === protocol),
  )
