// Finds settings that the Docker CLI accepts but that make the daemon fail halfway through a deploy (verified
// on Engine 20.10 and 28.5). They produce only warnings, because the file is valid and `docker stack deploy`
// does not check these settings.
import { joinWithOr } from '#shared/compose/schemaShapes.ts'
import { constraint } from '#shared/services/serviceSpec.ts'
import { isImageId } from '../../docker/imageReference.ts'
import type { ComposeFile, ComposeService } from '../composeFile.ts'
import { parseNanoCpus } from '../convert/deploySettings.ts'
import { isAbsolute } from '../load/mountSpec.ts'
import type { Path, Problems } from '../load/problems.ts'
import type { Span } from '../load/yamlTree.ts'
import { findInvalidAction, mapTemplates } from '../swarmTemplates.ts'

/** `path` is the key path of the rejected setting within its service or network. */
type Rejection = readonly [path: Path, message: string, hint: string]

/** `spanAt` returns the source position of a key path, or of the closest parent key that exists. */
export function warnAboutDaemonRejections(
  file: ComposeFile,
  spanAt: (path: Path) => Span | null,
  problems: Problems,
): void {
  const report = (basePath: Path, rejections: readonly Rejection[]): void => {
    for (const [path, message, hint] of rejections) {
      const fullPath = [...basePath, ...path]
      problems.warning('engineRefuses', fullPath, spanAt(fullPath), message, hint)
    }
  }
  for (const service of file.services) {
    const checks = [
      checkName(service),
      checkImage(service),
      checkDeploy(service),
      checkHostNetwork(service, file),
      checkMounts(service),
    ]
    report(
      ['services', service.name],
      checks.flatMap((check) => [...check]),
    )
  }
  mapTemplates(file, (text, path) => {
    report(path, checkTemplate(text, path))
    return text
  })
  for (const [name, { driver = '', external }] of Object.entries(file.networks)) {
    if (external === true || !localDrivers.includes(driver) || !file.services.some(usesNetwork(name)))
      continue
    report(
      ['networks', name],
      [
        [
          ['driver'],
          `The network ${name} uses the single-host ${driver} driver, so Swarm will reject services that use it.`,
          'Set “driver” to “overlay”, or remove the key.',
        ],
      ],
    )
  }
}

const localDrivers = ['bridge', 'macvlan', 'ipvlan']

/** A service that lists no networks uses the default network. */
const usesNetwork =
  (network: string) =>
  ({ networks = {} }: ComposeService): boolean =>
    Object.hasOwn(networks, network) || (network === 'default' && Object.keys(networks).length === 0)

function* checkHostNetwork(
  { name, networks = {}, ports = [] }: ComposeService,
  file: ComposeFile,
): Generator<Rejection> {
  const isOnHost = Object.keys(networks).some(
    (key) => file.networks[key]?.external === true && (file.networks[key].name ?? key) === 'host',
  )
  if (!isOnHost || ports.every(({ mode }) => mode === 'host')) return
  yield [
    ['ports'],
    `${name} cannot start: the routing mesh cannot publish ports on the host network.`,
    'Remove “ports”. The container listens directly on the node’s ports.',
  ]
}

function* checkName({ name }: ComposeService): Generator<Rejection> {
  if (/^[\w-]*[a-z\d]$/i.test(name)) return
  yield [
    [],
    `Swarm will reject the name ${name} because it is not a valid DNS name.`,
    'Use only letters, digits, - and _, and end with a letter or digit.',
  ]
}

/** Based on validateImage in the SwarmKit source. Not verified against a daemon. */
function* checkImage({ name, image }: ComposeService): Generator<Rejection> {
  if (!isImageId(image)) return
  yield [
    ['image'],
    `Swarm will reject ${name}: the image is an ID (64 hexadecimal digits) instead of a name.`,
    'Use the format registry/name:tag.',
  ]
}

function* checkDeploy({ name, deploy = {}, ports = [] }: ComposeService): Generator<Rejection> {
  const { update_config: update, rollback_config: rollback, restart_policy: restart, resources } = deploy
  const actions = ['pause', 'continue', 'rollback']
  const enumSettings = [
    [['endpoint_mode'], deploy.endpoint_mode, ['vip', 'dnsrr']],
    [['restart_policy', 'condition'], restart?.condition, ['any', 'on-failure', 'none']],
    [['update_config', 'failure_action'], update?.failure_action, actions],
    [['rollback_config', 'failure_action'], rollback?.failure_action, actions],
  ] as const
  for (const [path, value = '', allowed] of enumSettings) {
    if (value === '' || allowed.some((each) => each === value)) continue
    yield [
      ['deploy', ...path],
      `Swarm will reject ${name}: ${path.at(-1) ?? ''} cannot be ${value}.`,
      `Use ${joinWithOr(allowed)}.`,
    ]
  }
  if (deploy.endpoint_mode === 'dnsrr' && ports.some(({ mode }) => mode !== 'host')) {
    yield [
      ['deploy', 'endpoint_mode'],
      `Swarm will reject ${name}: with “endpoint_mode: dnsrr”, ports can be published only in host mode.`,
      'Use the long port syntax with “mode: host”, or remove endpoint_mode.',
    ]
  }
  if (update !== undefined && deploy.mode?.endsWith('-job') === true) {
    yield [
      ['deploy', 'update_config'],
      `Swarm will reject ${name}: a job cannot have update_config.`,
      'Remove update_config.',
    ]
  }
  for (const key of ['update_config', 'rollback_config'] as const) {
    const ratio = deploy[key]?.max_failure_ratio ?? 0
    if (ratio >= 0 && ratio <= 1) continue
    yield [
      ['deploy', key, 'max_failure_ratio'],
      `Swarm will reject ${name}: max_failure_ratio must be between 0 and 1.`,
      'Use a number from 0 to 1.',
    ]
  }
  for (const key of ['limits', 'reservations'] as const) {
    const { cpus = '', memory = 0 } = resources?.[key] ?? {}
    const nano = parseNanoCpus(cpus)
    if (typeof nano === 'number' && nano !== 0 && nano < 1e6) {
      yield [
        ['deploy', 'resources', key, 'cpus'],
        `Swarm will reject ${name}: ${cpus} CPUs is below the minimum.`,
        'Use 0.001 or more.',
      ]
    }
    if (memory !== 0 && memory < 4 * 2 ** 20) {
      yield [
        ['deploy', 'resources', key, 'memory'],
        `Swarm will reject ${name}: ${memory} bytes of memory is below the minimum.`,
        'Use 4M or more. A number without a unit is in bytes.',
      ]
    }
  }
  for (const [index, text] of (deploy.placement?.constraints ?? []).entries()) {
    if (constraint.safeParse(text).success) continue
    yield [
      ['deploy', 'placement', 'constraints', index],
      `“${text}” is not a valid placement constraint.`,
      'Use a format such as “node.labels.disk == ssd”, without quotes around the value.',
    ]
  }
}

function* checkMounts({ name, volumes = [] }: ComposeService): Generator<Rejection> {
  const targets = new Set<string>()
  for (const [index, { type, target = '' }] of volumes.entries()) {
    if (targets.has(target)) {
      yield [
        ['volumes', index],
        `Swarm will reject ${name}: it mounts ${target} twice.`,
        'Remove one of the two mounts.',
      ]
    } else if (type !== 'npipe' && !isAbsolute(target)) {
      yield [
        ['volumes', index],
        `No task of ${name} can start: the mount target “${target}” is not an absolute path.`,
        'Start the path with /, as in /var/lib/data.',
      ]
    }
    targets.add(target)
  }
}

function checkTemplate(text: string, [, owner, ...keys]: Path): Rejection[] {
  const action = findInvalidAction(text)
  if (action === undefined) return []
  // Other text after the braces may be part of a password.
  const shown = /^\{\{ ?\.[\w.]+ ?\}\}$/.test(action) ? action : `the {{ in ${keys.at(-1)}`
  const hint = `Write {{ as {{"{{"}} to keep it. Valid placeholders include .Service.Name, .Node.Hostname, .Node.ID, .Task.Name and .Task.Slot.`
  return [[[], `Swarm will reject ${owner}: ${shown} is not a valid placeholder.`, hint]]
}
