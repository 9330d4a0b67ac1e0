// Translates a template like any other project, and makes the choices that its form does not offer.
import { PROJECT_KEY } from '#shared/compose/projectRecord.ts'
import { parseComposeRoot } from '#shared/yaml/parseComposeRoot.ts'
import type { AdaptChoices, StackSource } from '#shared/model/swarm/stack.ts'
import { getPath } from '#shared/util/json.ts'
import { translateProject } from '../files/translateProject.ts'
import type { RenderedTemplate } from './template.ts'

interface TranslateOptions {
  readonly stack: string
  /** A built-in template is written for Swarm, so it needs no record. */
  readonly isBuiltIn: boolean
  /** The file that the template last generated, if this is an update. */
  readonly previousCompose?: string | undefined
}

export function translateTemplate(
  { source, sites }: RenderedTemplate,
  { stack, isBuiltIn, previousCompose = '' }: TranslateOptions,
): StackSource {
  const translate = (choices: AdaptChoices) =>
    translateProject(source, { stack, choices, keepsDatabasePorts: true })
  const previous = parseComposeRoot(previousCompose)
  const choices: AdaptChoices = {}
  for (const { id, service, key, way } of translate({}).adaptations) {
    // A site gets its port or route only after the translation.
    const isSite = sites.some((site) => site.service === service)
    const before = getPath(previous, ...id.split('.', 2))
    const hadVirtualIp = before !== undefined && getPath(before, 'deploy', 'endpoint_mode') === undefined
    // Running clients may have cached a virtual IP.
    if (id.endsWith('.endpoint_mode') && (isSite || hadVirtualIp)) choices[id] = { on: false }
    // The form cannot warn that a worker would stay stopped after a reboot.
    if (id.endsWith('.restart_policy')) choices[id] = { way: 'keep' }
    if (key === 'environment' && getPath(before, 'external')) choices[id] = { way: 'external' }
    // The plan warns about the loss. Without its shared network, a service could bypass a VPN.
    if (way === 'refuse' && key !== 'network_mode') choices[id] = { way: 'accept' }
  }
  const translated = translate(choices).source
  const files = translated.files.map((file) =>
    isBuiltIn && file.path === source.compose[0]
      ? { ...file, text: file.text.split(`\n${PROJECT_KEY}:`)[0] ?? '' }
      : file,
  )
  return { ...translated, files }
}
