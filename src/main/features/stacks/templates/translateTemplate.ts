// Translates a catalog's template like any other project, and makes the choices that its form does not offer.
import type { AdaptChoices, StackSource } from '../../../../shared/model/swarm/stack.ts'
import { getPath } from '../../../../shared/util/json.ts'
import { parseComposeRoot } from '../files/referencedFiles.ts'
import { translateProject } from '../files/translateProject.ts'
import type { RenderedTemplate } from './template.ts'

/** @param previousCompose the file that the template last generated, if this is an update */
export function translateTemplate(
  { source, sites }: RenderedTemplate,
  stack: string,
  previousCompose: string | undefined,
): StackSource {
  const translate = (choices: AdaptChoices) =>
    translateProject(source, { stack, choices, keepsDatabasePorts: true })
  const previous = parseComposeRoot(previousCompose ?? '')['services']
  const choices: AdaptChoices = {}
  for (const { id, service, key, way } of translate({}).adaptations) {
    // A site gets its port or route only after the translation.
    const isSite = sites.some((site) => site.service === service)
    const before = getPath(previous, service ?? '')
    // Running clients may have cached a virtual IP.
    const needsVirtualIp =
      isSite || (before !== undefined && getPath(before, 'deploy', 'endpoint_mode') !== 'dnsrr')
    if (id.endsWith('.deploy.endpoint_mode') && needsVirtualIp) choices[id] = { on: false }
    if (id.endsWith('.deploy.restart_policy') && isSite) choices[id] = { way: 'keep' }
    // The plan warns about the loss. Without its shared network, a service could bypass a VPN.
    if (way === 'refuse' && key !== 'network_mode') choices[id] = { way: 'accept' }
  }
  return translate(choices).source
}
