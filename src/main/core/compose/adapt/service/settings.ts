// Adapts the remaining service settings: environment, file modes, labels, logging and platform.
import { isMap, isPair, isScalar, isSeq, type Pair, type Scalar } from 'yaml'
import { textAt } from '../namedFiles.ts'
import { filledIn, type Scene } from '../scene.ts'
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
  within,
  mapIn,
  mapping,
  seqIn,
  word,
} from '../yamlNodes.ts'
import { build } from './build.ts'
import { envFile } from './envFile.ts'
import { addConstraint } from './placement.ts'

export function adaptSettings(scene: Scene): void {
  build(scene)
  envFile(scene)
  asTexts(scene, 'environment')
  asTexts(scene, 'labels')
  modes(scene)
  adaptLabels(scene)
  oldLogging(scene)
  platform(scene)
}

/** YAML parses `DEBUG: true` as a boolean, but stack files require a string. */
function asTexts(scene: Scene, key: 'environment' | 'labels'): void {
  const values = mapIn(scene.node, key)
  if (values === null) return
  const odd = values.items.filter(
    ({ value }) =>
      isScalar(value) && value.type === 'PLAIN' && /^(true|false|yes|no|on|off)$/i.test(textOf(value) ?? ''),
  )
  if (odd.length === 0) return
  scene.tell({
    key,
    as: `${key}.booleans`,
    effect: 'changed',
    title: `Booleans in ${key} are quoted: ${[...new Set(odd.map(({ value }) => textOf(value) ?? ''))].join(', ')}`,
    reason: 'Stack files accept only strings and numbers here.',
    switchable: false,
  })
  for (const pair of odd) pair.value = quoted(textOf(pair.value) ?? '')
}

/** Stack files reject a quoted mode such as `mode: "0440"`. */
function modes(scene: Scene): void {
  for (const key of ['secrets', 'configs']) {
    for (const item of seqIn(scene.node, key)?.items ?? []) {
      const mode = isMap(item) ? valueOf(item, 'mode') : null
      if (!isMap(item) || !isScalar(mode) || mode.type === 'PLAIN') continue
      const text = textOf(mode) ?? ''
      if (!/^0?[0-7]+$/.test(text)) continue
      scene.tell({
        key,
        as: `${key}.${textIn(item, 'source') ?? ''}.mode`,
        effect: 'changed',
        title: `The mode ${text} is written as a number`,
        reason: 'Stack files require an unquoted number here.',
        switchable: false,
        at: mode,
      })
      setKey(item, 'mode', word(text.startsWith('0') ? text : `0${text}`))
    }
  }
}

function oldLogging(scene: Scene): void {
  const { node } = scene
  if (!hasKey(node, 'log_driver') && !hasKey(node, 'log_opt')) return
  const driver = textIn(node, 'log_driver')
  const options = mapIn(node, 'log_opt')
  scene.tell({
    key: driver === null ? 'log_opt' : 'log_driver',
    effect: 'changed',
    title: 'log_driver and log_opt become logging',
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
      ...(driver === null ? {} : { driver: word(driver) }),
      ...(options === null ? {} : { options }),
    }),
  )
}

function platform(scene: Scene): void {
  const { node } = scene
  if (!hasKey(node, 'platform')) return
  const given = textIn(node, 'platform') ?? ''
  const [os = '', arch] = given.split('/', 2)
  const machine =
    arch === undefined ? undefined : ({ amd64: 'x86_64', arm64: 'aarch64', '386': 'i686' }[arch] ?? arch)
  const isKnown = /^[a-z0-9_]+$/.test(os) && (machine === undefined || /^[a-z0-9_]+$/.test(machine))
  const constraints = isKnown
    ? [`node.platform.os == ${os}`, ...(machine === undefined ? [] : [`node.platform.arch == ${machine}`])]
    : []
  scene.tell({
    key: 'platform',
    effect: isKnown ? 'changed' : 'dropped',
    title: isKnown ? `platform ${given} becomes a placement constraint` : 'platform is dropped',
    reason: 'In Swarm, the platform depends on the node that runs the task.',
    switchable: false,
  })
  dropKey(node, 'platform')
  for (const constraint of constraints) addConstraint(node, constraint)
}

function adaptLabels(scene: Scene): void {
  labelFile(scene)
  proxyLabels(scene)
  proxyProvider(scene)
}

function labelFile(scene: Scene): void {
  const { node, stack } = scene
  if (!hasKey(node, 'label_file')) return
  const paths = textsOf(valueOf(node, 'label_file')).map((path) => filledIn(scene, path))
  scene.tell({
    key: 'label_file',
    effect: 'changed',
    title: 'label_file becomes labels',
    reason: 'Stack files do not support this key.',
    switchable: false,
  })
  dropKey(node, 'label_file')
  const found = paths.flatMap((path) => {
    const text = textAt(scene, path)
    if (text === null) {
      stack.problems.push({
        severity: 'warning',
        code: 'adapt.labelFileMissing',
        message: `The label file ${path} for ${scene.service ?? ''} was not found, so its labels are omitted.`,
        hint: 'Add it to the stack’s files and adapt again.',
        path: scene.path,
        place: scene.file.place(node),
      })
      return []
    }
    return text.split(/\r?\n/).filter((line) => line.includes('=') && !line.trim().startsWith('#'))
  })
  if (found.length === 0) return
  const labels = valueOf(node, 'labels')
  if (isSeq(labels)) labels.items.push(...found.map((line) => quoted(line)))
  else {
    const into = within(node, 'labels')
    for (const line of found) {
      const [key = '', value = ''] = line.split(/=(.*)/s)
      if (!hasKey(into, key.trim())) setKey(into, key.trim(), quoted(value))
    }
  }
}

/** In Swarm, Traefik and similar tools read service labels instead of container labels. */
function proxyLabels(scene: Scene): void {
  const { node } = scene
  const labels = valueOf(node, 'labels')
  if (!isSeq(labels) && !isMap(labels)) return
  if (![...labels.items].some(isProxys)) return
  const { on } = scene.tell({
    key: 'labels',
    effect: 'changed',
    title: 'Labels for the proxy become deploy.labels',
    reason: 'In Swarm, the proxy reads service labels instead of container labels.',
    hint: 'Switch the proxy to its Swarm provider, and set the container port (traefik.http.services.NAME.loadbalancer.server.port).',
  })
  if (!on) return
  const deploy = within(node, 'deploy')
  const known = valueOf(deploy, 'labels')
  if (isSeq(labels)) {
    const into = isSeq(known) ? known : list(isMap(known) ? known.items.map(lineOf) : [])
    into.items.push(...labels.items.filter(isProxys))
    setKey(deploy, 'labels', into)
    labels.items = labels.items.filter((item) => !isProxys(item))
  } else {
    const moved = labels.items.filter(isProxys)
    if (isSeq(known)) known.items.push(...moved.map(lineOf))
    else within(deploy, 'labels').items.push(...moved)
    labels.items = labels.items.filter((pair) => !isProxys(pair))
  }
  if (labels.items.length === 0) dropKey(node, 'labels')
}

/** Traefik 3 has a separate Swarm provider. Traefik 2 uses an option of the Docker provider. */
function proxyProvider(scene: Scene): void {
  const { node } = scene
  const [, tag = '3'] =
    /(?:^|\/)traefik(?::v?(\d+))?(?:[.@-]|$)/.exec(filledIn(scene, textIn(node, 'image') ?? '')) ?? []
  const command = valueOf(node, 'command')
  const environment = valueOf(node, 'environment')
  const words = [
    ...(isSeq(command) ? command.items : [command]),
    ...(isMap(environment)
      ? environment.items.map(({ key }) => key)
      : isSeq(environment)
        ? environment.items
        : []),
  ].filter((each) => isScalar(each))
  const said = words.map((each) => textOf(each) ?? '')
  const ofDocker = /(--providers\.|^TRAEFIK_PROVIDERS_)docker(?=[._=\s]|$)/gi
  if (!said.some((text) => text.search(ofDocker) !== -1) || said.some((text) => /swarm/i.test(text))) return
  const isOld = Number(tag) < 3
  const { on } = scene.tell({
    key: 'command',
    as: 'command.provider',
    effect: 'changed',
    title: isOld
      ? 'The proxy gets --providers.docker.swarmMode=true'
      : 'The proxy’s provider changes from docker to swarm',
    reason: 'The single-host Docker provider cannot discover Swarm services.',
    at: isScalar(command) || isSeq(command) ? command : undefined,
  })
  if (!on) return
  if (isOld) {
    if (isSeq(command)) command.items.push(quoted('--providers.docker.swarmMode=true'))
    else if (isScalar(command)) command.value = `${textOf(command) ?? ''} --providers.docker.swarmMode=true`
    else setKey(node, 'command', list([quoted('--providers.docker.swarmMode=true')]))
    return
  }
  for (const each of words) {
    each.value = (textOf(each) ?? '').replace(ofDocker, (_, begin: string) =>
      begin.startsWith('-') ? `${begin}swarm` : `${begin}SWARM`,
    )
  }
}

/** @param label a mapping entry or a list item */
function isProxys(label: unknown): boolean {
  const name = isPair(label) ? textOf(label.key) : textOf(label)?.split('=', 1)[0]
  return /^(traefik|caddy|com\.dnsdock|shepherd|swarmpit|prometheus)([._]|$)/.test(name ?? '')
}

const lineOf = ({ key, value }: Pair): Scalar => quoted(`${textOf(key) ?? ''}=${textOf(value) ?? ''}`)
