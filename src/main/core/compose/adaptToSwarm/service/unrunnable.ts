// Refuses a service that would not work as written, unless the user leaves it out or accepts the loss.
import { joinNames } from '#shared/text/strings.ts'
import { hasKey, mapIn, pairOf, plainOf } from '#shared/yaml/yamlNodes.ts'
import { isRepositoryUrl } from '../../resolve/relativePaths.ts'
import { dropPath, expandVariables, type RuleContext } from '../ruleContext.ts'
import { buildSectionOf } from './build.ts'
import { networksOf, warnIfAddressUsed } from './networking.ts'
import { listUnsupportedStepKeys } from './preStart.ts'

const ANY = /./
const OTHER_CONTAINER = /^(service|container):/
const REMOTE_CONTEXT = 'a remote build context'

/** Key paths, and the values that Swarm cannot provide. `*` stands for each of the service's networks. */
const REQUIREMENTS: readonly (readonly [path: string, value: RegExp])[] = [
  ['network_mode', OTHER_CONTAINER],
  ['devices', ANY],
  ['gpus', ANY],
  ['deploy.resources.reservations.devices', ANY],
  ['privileged', /^(true|yes|y|on)$/i],
  ['net', OTHER_CONTAINER],
  ['pid', OTHER_CONTAINER],
  ['ipc', OTHER_CONTAINER],
  ['networks.*.ipv4_address', ANY],
  ['networks.*.ipv6_address', ANY],
  ['runtime', /^(?!runc$)./],
  ['pre_start', ANY],
  ['build.ssh', ANY],
  ['build.additional_contexts', ANY],
]

/** Returns true if the service is left out. */
export function adaptUnrunnable(context: RuleContext): boolean {
  const found = findRequirements(context)
  const { context: folder } = buildSectionOf(context) ?? {}
  const isRemote =
    !context.stack.conversion &&
    typeof folder === 'string' &&
    isRepositoryUrl(expandVariables(context, folder))
  if (found.length === 0 && !isRemote) return staysOmitted(context)
  const needs = joinNames([
    ...new Set(found.map(({ label }) => label)),
    ...(isRemote ? [REMOTE_CONTEXT] : []),
  ])
  const name = context.service ?? ''
  const id = `services.${name}`
  limitConsent(
    context,
    id,
    found.map(({ path }) => path.join('.')),
  )
  const gateway = found.find(({ path }) => path[0] === 'network_mode')?.text.replace(OTHER_CONTAINER, '')
  const bypass =
    gateway &&
    `Its traffic will not go through ${gateway}. If that is a VPN, the node’s own address is exposed.`
  const titles: Record<string, string> = {
    refuse: `${name} cannot be deployed, because it needs ${needs}`,
    omit: `${name} is left out, because it needs ${needs}`,
    accept: `${name} runs without ${needs}`,
  }
  const { way } = context.propose({
    id,
    textFor: [],
    key: found[0]?.path[0] ?? 'build',
    effect: 'refused',
    title: (choice) => titles[choice.way ?? ''] ?? '',
    reason: `${isRemote || /^build|pre_start/.test(found[0]?.path[0] ?? '') ? 'Swarmdeck' : 'Swarm'} does not support ${needs}.`,
    hint: (choice) =>
      choice.way !== 'refuse'
        ? (choice.way === 'accept' && bypass) || ''
        : context.stack.conversion
          ? 'The project can stay on Compose.'
          : found.some(({ path }) => path.join('.') === 'build.ssh')
            ? 'Build the image elsewhere and use “image”, or pass a token with “build.secrets”.'
            : `Leave ${name} out and run it with Compose, or ${isRemote ? 'clone the repository into the project' : `deploy it without ${needs}`}.`,
    switchable: false,
    ways: [
      { id: 'refuse', label: 'Not decided (blocks the deploy)' },
      // A conversion takes the whole project down, so it must replace all of it.
      ...(context.stack.conversion ? [] : [{ id: 'omit', label: `Leave ${name} out` }]),
      ...(isRemote || context.stack.conversion ? [] : [{ id: 'accept', label: `Run it without ${needs}` }]),
    ],
    report: (choice) => [
      choice.way === 'refuse' ? 'error' : choice.way === 'omit' ? 'note' : 'warning',
      'cannotRun',
    ],
    at: found[0]?.at,
  })
  for (const { path, text, at } of found) {
    if (way === 'accept' && path[0] === 'networks') warnIfAddressUsed(context, text, at)
    dropPath(context, ...path)
  }
  return way === 'omit'
}

/** Earlier versions refused build secrets and `pre_start`. A service that the user left out for that reason must not start unasked. */
function staysOmitted(context: RuleContext): boolean {
  const id = `services.${context.service}`
  const secrets = buildSectionOf(context)?.['secrets']
  const hasSecrets = Array.isArray(secrets) && secrets.length > 0
  if (context.stack.choices[id] === undefined || !(hasSecrets || hasKey(context.node, 'pre_start')))
    return false
  const { way } = context.propose({
    id,
    key: hasSecrets ? 'build' : 'pre_start',
    effect: 'asked',
    title: (choice) => `${context.service} is ${choice.way === 'omit' ? 'left out' : 'deployed'}`,
    reason: `Its ${hasSecrets ? 'build secrets' : 'pre_start steps'} are supported now.`,
    switchable: false,
    textFor: [],
    ways: [
      { id: 'accept', label: 'Deploy it' },
      { id: 'omit', label: 'Leave it out' },
    ],
  })
  return way === 'omit'
}

/** Records which losses the user accepted, so that the stored choice does not cover a device that is added later. */
function limitConsent({ stack: { choices } }: RuleContext, id: string, keys: readonly string[]): void {
  const { way, text = keys.join() } = choices[id] ?? {}
  if (way !== 'accept') return
  choices[id] = keys.every((key) => text.split(',').includes(key)) ? { way, text } : { way: 'refuse' }
}

/** Keys with a harmless value, such as `privileged: false`, are removed without a warning. */
function findRequirements(context: RuleContext) {
  const { node } = context
  const networks = networksOf(node)
  return REQUIREMENTS.flatMap(([pattern, unsupported]) => {
    // A conversion keeps the image that is running.
    if (context.stack.conversion && pattern.startsWith('build')) return []
    return (pattern.includes('*') ? networks : ['']).flatMap((network) => {
      const path = pattern.split('.').map((key) => (key === '*' ? network : key))
      const pair = pairOf(mapIn(node, ...path.slice(0, -1)), path.at(-1) ?? '')
      if (pair === undefined) return []
      const value = plainOf(pair.value)
      const text =
        typeof value === 'string' ? expandVariables(context, value) : Object.keys(value ?? {}).join()
      if (pattern === 'pre_start') {
        const keys = context.stack.conversion ? [] : [...new Set(listUnsupportedStepKeys(context))]
        const label = `“pre_start” with ${joinNames(keys.map((key) => `“${key}”`))}`
        return keys.length === 0 ? [] : [{ path, text, label, at: pair.key }]
      }
      if (!unsupported.test(text)) {
        if (unsupported !== OTHER_CONTAINER) dropPath(context, ...path)
        return []
      }
      const label = `“${unsupported === OTHER_CONTAINER ? `${pattern}: ${text}` : pattern.replace('networks.*.', '')}”`
      return [{ path, text, label, at: pair.key }]
    })
  })
}
