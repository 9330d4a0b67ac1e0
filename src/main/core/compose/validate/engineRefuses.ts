// What the docker CLI passes on and every engine then refuses, when half of the stack is made. Each was tried with Engine 20.10
// and 28.5. Only warnings: it is a stack file, and `docker stack deploy` says nothing of it either.
import { orWords } from '../../../../shared/compose/shape.ts'
import { constraint } from '../../../../shared/model/serviceSpec.ts'
import { isImageId } from '../../docker/imageReference.ts'
import type { ComposeFile, ComposeService } from '../composeFile.ts'
import { nanoCpus } from '../convert/deploy.ts'
import { isAbsolute } from '../load/mountSpec.ts'
import type { Path, Problems } from '../load/problems.ts'
import type { Span } from '../load/tree.ts'

/** Where in the service or network, what is wrong, and what to do. */
type Refused = readonly [path: Path, message: string, hint: string]

/** @param spanAt where a path stands, or the nearest above it that can be told */
export function warnOfRefused(
  file: ComposeFile,
  spanAt: (path: Path) => Span | null,
  problems: Problems,
): void {
  const say = (top: Path, all: readonly Refused[]): void => {
    for (const [path, message, hint] of all) {
      const whole = [...top, ...path]
      problems.warning('engineRefuses', whole, spanAt(whole), message, hint)
    }
  }
  for (const service of file.services) {
    const parts = [
      ofName(service),
      ofImage(service),
      ofDeploy(service),
      ofMounts(service),
      ofTemplates(service),
    ]
    say(
      ['services', service.name],
      parts.flatMap((part) => [...part]),
    )
  }
  for (const [name, { driver = '', external }] of Object.entries(file.networks)) {
    if (external === true || !localDrivers.includes(driver) || !file.services.some(isOn(name))) continue
    say(
      ['networks', name],
      [
        [
          ['driver'],
          `The network ${name} is on one machine only, as its driver is ${driver}: the swarm refuses services on it.`,
          'Write overlay, or leave the driver out.',
        ],
      ],
    )
  }
}

const localDrivers = ['bridge', 'macvlan', 'ipvlan']

/** A service that names no network is on the default one. */
const isOn =
  (network: string) =>
  ({ networks = {} }: ComposeService): boolean =>
    Object.hasOwn(networks, network) || (network === 'default' && Object.keys(networks).length === 0)

function* ofName({ name }: ComposeService): Generator<Refused> {
  if (/^[\w-]*[a-z\d]$/i.test(name)) return
  yield [
    [],
    `The swarm refuses the name ${name}, since services are found by it in DNS.`,
    'Use letters, digits, - and _, and a letter or digit at its end.',
  ]
}

/** Seen in the sources of swarmkit only (validateImage). */
function* ofImage({ name, image }: ComposeService): Generator<Refused> {
  if (!isImageId(image)) return
  yield [
    ['image'],
    `The swarm refuses ${name}: 64 hexadecimal digits are the id of an image, not its name.`,
    'Write it as in registry/name:tag.',
  ]
}

function* ofDeploy({ name, deploy = {}, ports = [] }: ComposeService): Generator<Refused> {
  const { update_config: update, rollback_config: rollback, restart_policy: restart, resources } = deploy
  const actions = ['pause', 'continue', 'rollback']
  const words = [
    [['endpoint_mode'], deploy.endpoint_mode, ['vip', 'dnsrr']],
    [['restart_policy', 'condition'], restart?.condition, ['any', 'on-failure', 'none']],
    [['update_config', 'failure_action'], update?.failure_action, actions],
    [['rollback_config', 'failure_action'], rollback?.failure_action, actions],
  ] as const
  for (const [path, word = '', known] of words) {
    if (word === '' || known.some((each) => each === word)) continue
    yield [
      ['deploy', ...path],
      `The swarm refuses ${name}: ${path.at(-1) ?? ''} cannot be ${word}.`,
      `Write ${orWords(known)}.`,
    ]
  }
  if (deploy.endpoint_mode === 'dnsrr' && ports.some(({ mode }) => mode !== 'host')) {
    yield [
      ['deploy', 'endpoint_mode'],
      `The swarm refuses ${name}: with dnsrr it can only publish ports of its nodes.`,
      'Write the ports in the long form with mode: host, or leave endpoint_mode out.',
    ]
  }
  if (update !== undefined && deploy.mode?.endsWith('-job') === true) {
    yield [
      ['deploy', 'update_config'],
      `The swarm refuses ${name}: a job has no update_config.`,
      'Leave it out.',
    ]
  }
  for (const key of ['update_config', 'rollback_config'] as const) {
    const ratio = deploy[key]?.max_failure_ratio ?? 0
    if (ratio >= 0 && ratio <= 1) continue
    yield [
      ['deploy', key, 'max_failure_ratio'],
      `The swarm refuses ${name}: max_failure_ratio is a share of its tasks.`,
      'Write a number from 0 to 1.',
    ]
  }
  for (const key of ['limits', 'reservations'] as const) {
    const { cpus = '', memory = 0 } = resources?.[key] ?? {}
    const nano = nanoCpus(cpus)
    if (typeof nano === 'number' && nano !== 0 && nano < 1e6) {
      yield [
        ['deploy', 'resources', key, 'cpus'],
        `The swarm refuses ${name}: ${cpus} is too little of a CPU.`,
        'Write 0.001 or more.',
      ]
    }
    if (memory !== 0 && memory < 4 * 2 ** 20) {
      yield [
        ['deploy', 'resources', key, 'memory'],
        `The swarm refuses ${name}: ${memory} bytes are too little memory.`,
        'Write 4M or more; a number without a unit counts bytes.',
      ]
    }
  }
  for (const [index, text] of (deploy.placement?.constraints ?? []).entries()) {
    if (constraint.safeParse(text).success) continue
    yield [
      ['deploy', 'placement', 'constraints', index],
      `“${text}” is no constraint that the swarm knows.`,
      'Write one as in node.labels.disk == ssd, without quotes around the value.',
    ]
  }
}

function* ofMounts({ name, volumes = [] }: ComposeService): Generator<Refused> {
  const targets = new Set<string>()
  for (const [index, { type, target = '' }] of volumes.entries()) {
    if (targets.has(target)) {
      yield [['volumes', index], `The swarm refuses ${name}: it mounts ${target} twice.`, 'Keep one of them.']
    } else if (type !== 'npipe' && !isAbsolute(target)) {
      yield [
        ['volumes', index],
        `No task of ${name} can start: “${target}” is no absolute path to mount at.`,
        'Begin it with /, as in /var/lib/data.',
      ]
    }
    targets.add(target)
  }
}

/** `{{.Node.Hostname}}` and its like, which the engine fills in for each task. */
function* ofTemplates({ name, hostname = '', environment = {} }: ComposeService): Generator<Refused> {
  const texts = [
    [['hostname'], hostname],
    ...Object.entries(environment).map(([key, value]) => [['environment', key], value ?? ''] as const),
  ] as const
  for (const [path, text] of texts) {
    for (const [written, field = ''] of text.matchAll(/\{\{ ?\.([\w.]+) ?\}\}/g)) {
      if (templateFields.test(field)) continue
      yield [
        path,
        `The swarm refuses ${name}: it has nothing to fill in for ${written}.`,
        'It knows .Service.Name, .Node.Hostname, .Node.ID, .Task.Name, .Task.Slot and a few more.',
      ]
    }
  }
}

const templateFields =
  /^(?:Service(?:\.(?:ID|Name|Labels(?:\.\w+)?))?|Node(?:\.(?:ID|Hostname|Platform(?:\.(?:Architecture|OS))?))?|Task(?:\.(?:ID|Name|Slot))?)$/
