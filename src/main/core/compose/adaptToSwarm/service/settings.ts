// Adapts the remaining service settings: environment, labels, logging and platform.
import { isMap, isPair, isScalar, isSeq, type Pair, type Scalar } from 'yaml'
import { escapeDollars } from '#shared/compose/parseEnvStatement.ts'
import { Problems } from '../../load/problems.ts'
import { readAssignments } from '../../load/variables.ts'
import { SourceText } from '../../load/yamlTree.ts'
import { isNoNewPrivileges } from '../../securityOptions.ts'
import { readReferencedFile } from '../referencedFiles.ts'
import { expandVariables, type RuleContext } from '../ruleContext.ts'
import {
  dropKey,
  hasKey,
  list,
  quoted,
  setKey,
  textIn,
  textOf,
  textsOf,
  valueOf,
  ensureMap,
  mapIn,
  mapping,
  plainOf,
  plainScalar,
} from '#shared/yaml/yamlNodes.ts'
import { setAssignment, toAssignments } from './assignments.ts'
import { adaptBuild } from './build.ts'
import { adaptEnvFile } from './envFile.ts'
import { addConstraint } from './placement.ts'
import { adaptValues } from './values.ts'

export function adaptSettings(context: RuleContext): void {
  adaptBuild(context)
  adaptEnvFile(context)
  adaptValues(context)
  adaptLabels(context)
  adaptLegacyLogging(context)
  adaptPlatform(context)
  adaptSecurityOptions(context)
}

function adaptSecurityOptions(context: RuleContext): void {
  const { node } = context
  const options = textsOf(valueOf(node, 'security_opt'))
  const kept = options.filter((each) => isNoNewPrivileges(expandVariables(context, each)))
  if (kept.length === options.length) return
  const { on } = context.propose({
    key: 'security_opt',
    effect: 'refused',
    title: `security_opt is removed${kept.length === 0 ? '' : ', except for no-new-privileges'}`,
    reason: 'A stack can set only no-new-privileges.',
    hint: 'Set a seccomp profile in daemon.json on the nodes.',
    switchable: true,
  })
  if (on && kept.length === 0) dropKey(node, 'security_opt')
  else if (on) setKey(node, 'security_opt', list(kept.map(quoted)))
}

function adaptLegacyLogging(context: RuleContext): void {
  const { node } = context
  if (!hasKey(node, 'log_driver') && !hasKey(node, 'log_opt')) return
  const driver = textIn(node, 'log_driver')
  const options = mapIn(node, 'log_opt')
  context.propose({
    key: driver === null ? 'log_opt' : 'log_driver',
    effect: 'changed',
    title: 'log_driver and log_opt move to the logging section',
    reason: 'These keys are from version 1 of the Compose file format.',
    switchable: false,
  })
  dropKey(node, 'log_driver')
  dropKey(node, 'log_opt')
  if (hasKey(node, 'logging')) return
  setKey(
    node,
    'logging',
    mapping({
      ...(driver === null ? {} : { driver: plainScalar(driver) }),
      ...(options === null ? {} : { options }),
    }),
  )
}

function adaptPlatform(context: RuleContext): void {
  const { node } = context
  if (!hasKey(node, 'platform')) return
  const value = expandVariables(context, textIn(node, 'platform') ?? '')
  const [os = '', arch] = value.split('/', 2)
  const nodeArch =
    arch === undefined ? undefined : ({ amd64: 'x86_64', arm64: 'aarch64', '386': 'i686' }[arch] ?? arch)
  const isValidPlatform = /^[a-z0-9_]+$/.test(os) && (nodeArch === undefined || /^[a-z0-9_]+$/.test(nodeArch))
  const constraints = isValidPlatform
    ? [`node.platform.os == ${os}`, ...(nodeArch === undefined ? [] : [`node.platform.arch == ${nodeArch}`])]
    : []
  context.propose({
    key: 'platform',
    effect: isValidPlatform ? 'changed' : 'dropped',
    title: isValidPlatform ? `“platform: ${value}” becomes a placement constraint` : 'platform is dropped',
    reason: 'In Swarm, the platform depends on the node that runs the task.',
    switchable: false,
  })
  dropKey(node, 'platform')
  for (const constraint of constraints) addConstraint(node, constraint)
}

function adaptLabels(context: RuleContext): void {
  inlineLabelFile(context)
  // A running project's proxy reads container labels, and may serve other projects too.
  if (context.stack.conversion !== undefined || keepsContainerLabels(context)) return
  moveProxyLabels(context)
  adaptTraefikProvider(context)
}

/** True for a conversion that a project took over, until its proxy labels are moved to the services. */
const keepsContainerLabels = ({ stack: { deployed } }: RuleContext): boolean =>
  deployed?.isConverted === true &&
  ![...deployed.services.values()].flat().some((node) => {
    const labels = valueOf(mapIn(node, 'deploy'), 'labels')
    return (isSeq(labels) || isMap(labels)) && [...labels.items].some(isProxyLabel)
  })

function inlineLabelFile(context: RuleContext): void {
  const { node, stack } = context
  if (!hasKey(node, 'label_file')) return
  const paths = textsOf(valueOf(node, 'label_file')).map((path) => expandVariables(context, path))
  context.propose({
    key: 'label_file',
    effect: 'changed',
    title: 'The labels from label_file move to the labels section',
    reason: 'Stack files do not support this key.',
    switchable: false,
  })
  dropKey(node, 'label_file')
  const [labels, problems] = [new Map<string, string>(), new Problems()]
  for (const path of paths) {
    const text = readReferencedFile(context, path)
    if (text === null) {
      stack.problems.push({
        severity: 'warning',
        code: 'adapt.labelFileMissing',
        message: `The label file ${path} for ${context.service ?? ''} was not found, so its labels are omitted.`,
        hint: 'Add the label file to the project.',
        path: context.path,
        place: context.stack.locate(node),
      })
    } else readAssignments(new SourceText(path, text), () => undefined, problems, labels)
  }
  stack.problems.push(...problems.all)
  const own = new Map(toAssignments(plainOf(valueOf(node, 'labels'))))
  for (const [name, value] of labels)
    if (!own.has(name)) setAssignment(node, 'labels', name, escapeDollars(value))
}

/** In Swarm, Traefik and similar tools read service labels instead of container labels. */
function moveProxyLabels(context: RuleContext): void {
  const { node } = context
  const labels = valueOf(node, 'labels')
  if (!isSeq(labels) && !isMap(labels)) return
  if (![...labels.items].some(isProxyLabel)) return
  const { on } = context.propose({
    key: 'labels',
    effect: 'changed',
    title: 'Proxy labels move to deploy.labels',
    reason: 'In Swarm, the proxy reads service labels instead of container labels.',
    hint: 'Switch the proxy to its Swarm provider, and set the container port (traefik.http.services.NAME.loadbalancer.server.port).',
  })
  if (!on) return
  const deploy = ensureMap(node, 'deploy')
  const existing = valueOf(deploy, 'labels')
  if (isSeq(labels)) {
    const targetLabels = isSeq(existing)
      ? existing
      : list(isMap(existing) ? existing.items.map(toListEntry) : [])
    targetLabels.items.push(...labels.items.filter(isProxyLabel))
    setKey(deploy, 'labels', targetLabels)
    labels.items = labels.items.filter((item) => !isProxyLabel(item))
  } else {
    const moved = labels.items.filter(isProxyLabel)
    if (isSeq(existing)) existing.items.push(...moved.map(toListEntry))
    else ensureMap(deploy, 'labels').items.push(...moved)
    labels.items = labels.items.filter((pair) => !isProxyLabel(pair))
  }
  if (labels.items.length === 0) dropKey(node, 'labels')
}

/**
 * Switches Traefik from its Docker provider to Swarm. Traefik 3 has a separate Swarm provider. In Traefik 2,
 * Swarm support is an option of the Docker provider.
 */
function adaptTraefikProvider(context: RuleContext): void {
  const { node } = context
  const [, tag = '3'] =
    /(?:^|\/)traefik(?::v?(\d+))?(?:[.@-]|$)/.exec(expandVariables(context, textIn(node, 'image') ?? '')) ??
    []
  const command = valueOf(node, 'command')
  const environment = valueOf(node, 'environment')
  const scalars = [
    ...(isSeq(command) ? command.items : [command]),
    ...(isMap(environment)
      ? environment.items.map(({ key }) => key)
      : isSeq(environment)
        ? environment.items
        : []),
  ].filter((each) => isScalar(each))
  const texts = scalars.map((each) => textOf(each) ?? '')
  const dockerProviderPattern = /(--providers\.|^TRAEFIK_PROVIDERS_)docker(?=[._=\s]|$)/gi
  if (
    !texts.some((text) => text.search(dockerProviderPattern) !== -1) ||
    texts.some((text) => /swarm/i.test(text))
  )
    return
  const isBeforeV3 = Number(tag) < 3
  const { on } = context.propose({
    key: 'command',
    idSuffix: 'command.provider',
    effect: 'changed',
    title: isBeforeV3
      ? 'The proxy’s Docker provider gets the option swarmMode'
      : 'The proxy’s provider changes from “docker” to “swarm”',
    reason: 'The single-host Docker provider cannot discover Swarm services.',
    at: isScalar(command) || isSeq(command) ? command : undefined,
  })
  if (!on) return
  if (isBeforeV3) {
    if (isSeq(command)) command.items.push(quoted('--providers.docker.swarmMode=true'))
    else if (isScalar(command)) command.value = `${textOf(command) ?? ''} --providers.docker.swarmMode=true`
    // With an argument, Traefik would ignore all of its variables.
    else setAssignment(node, 'environment', 'TRAEFIK_PROVIDERS_DOCKER_SWARMMODE', 'true')
    return
  }
  for (const each of scalars) {
    each.value = (textOf(each) ?? '').replace(dockerProviderPattern, (_, prefix: string) =>
      prefix.startsWith('-') ? `${prefix}swarm` : `${prefix}SWARM`,
    )
  }
}

/** Accepts both label syntaxes: a `key: value` mapping entry and a `key=value` list item. */
function isProxyLabel(label: unknown): boolean {
  const name = isPair(label) ? textOf(label.key) : textOf(label)?.split('=', 1)[0]
  return /^(traefik|caddy|com\.dnsdock|shepherd|swarmpit|prometheus)([._]|$)/.test(name ?? '')
}

const toListEntry = ({ key, value }: Pair): Scalar => quoted(`${textOf(key) ?? ''}=${textOf(value) ?? ''}`)
