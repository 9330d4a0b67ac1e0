// Files that the docker CLI deploys and an engine then refuses, as Engine 20.10 and 28.5 answered to each of them.
import { describe, expect, it } from 'vitest'
import { outcomeOf, textSource } from '../../../../testing/compose/corpus/corpusSource.ts'
import { loadStack } from '../loadStack.ts'

/** What is told of a service with these keys, with its line: the first of them stands on line 5. */
function told(keys: string, more = '', name = 'web'): readonly string[] {
  const text = `version: "3.13"\nservices:\n  ${name}:\n    image: app:1\n    ${keys}\n${more}`
  const { file, problems } = loadStack({
    files: [{ path: 'stack.yml', text, encoding: 'utf8' }],
    compose: ['stack.yml'],
    env: {},
    profiles: [],
  })
  expect(file).not.toBeNull()
  return problems
    .filter(({ severity, code }) => severity === 'error' || code === 'compose.engineRefuses')
    .map(({ severity, place, message }) => `${severity} ${place?.line}: ${message}`)
}

describe('a service that every engine refuses', () => {
  it.each([
    ['deploy: {restart_policy: {condition: unless-stopped}}', 'condition cannot be unless-stopped.'],
    ['deploy: {update_config: {failure_action: stop}}', 'failure_action cannot be stop.'],
    ['deploy: {endpoint_mode: dns}', 'endpoint_mode cannot be dns.'],
    ['deploy: {mode: replicated-job, update_config: {delay: 1s}}', 'a job has no update_config.'],
    ['deploy: {update_config: {max_failure_ratio: 25}}', 'max_failure_ratio is a share of its tasks.'],
    ['deploy: {resources: {limits: {cpus: "0.0005"}}}', '0.0005 is too little of a CPU.'],
    ['deploy: {resources: {limits: {memory: "512"}}}', '512 bytes are too little memory.'],
    ['volumes: ["/a:/data", "/b:/data"]', 'it mounts /data twice.'],
    ['environment: ["NODE={{.Node.HOSTNAME}}"]', 'it has nothing to fill in for {{.Node.HOSTNAME}}.'],
    ['hostname: "{{.Name}}"', 'it has nothing to fill in for {{.Name}}.'],
    [
      'deploy: {endpoint_mode: dnsrr}\n    ports: ["80:80"]',
      'with dnsrr it can only publish ports of its nodes.',
    ],
  ])('is warned of at its place: %s', (keys, clause) => {
    expect(told(keys)).toEqual([`warning 5: The swarm refuses web: ${clause}`])
  })

  it('is warned of where its image is an id, which goes to the engine as it is', () => {
    const id = '0a'.repeat(32)
    const source = textSource({ 's.yml': `services:\n  web:\n    image: "${id}"\n` }, 's.yml')
    expect(loadStack(source).problems.map(({ message }) => message)).toEqual([
      'The swarm refuses web: 64 hexadecimal digits are the id of an image, not its name.',
    ])
    expect(outcomeOf(source, '1.51').requests.at(-1)?.body).toMatchObject({
      TaskTemplate: { ContainerSpec: { Image: id } },
    })
  })

  it.each(['front.web', 'web-'])('is warned of for its name: %s', (name) => {
    expect(told('tty: true', '', name)).toEqual([
      `warning 4: The swarm refuses the name ${name}, since services are found by it in DNS.`,
    ])
  })
})

describe('a constraint', () => {
  const of = (text: string): readonly string[] =>
    told(`deploy: {placement: {constraints: ["${text}"]}}`.replaceAll('\n', ' '))

  it.each(['node=foo', 'node.hostname ==', "node.labels.disk == 'ssd'", 'node.role == manager, worker'])(
    'that the swarm cannot read is warned of: %s',
    (text) => {
      expect(of(text)).toEqual([`warning 5: “${text}” is no constraint that the swarm knows.`])
    },
  )

  it.each(['node.role!=manager', 'NODE.ROLE == Manager', 'node.ip == 10.0.0.0/8', 'engine.labels.a.b==c d'])(
    'that it can read is not: %s',
    (text) => {
      expect(of(text)).toEqual([])
    },
  )
})

describe('a network of one machine', () => {
  it('is warned of where a service is on it, be it as the default one', () => {
    expect(told('networks: [front]', 'networks:\n  front: {driver: bridge}\n')).toEqual([
      'warning 7: The network front is on one machine only, as its driver is bridge: the swarm refuses services on it.',
    ])
    expect(told('tty: true', 'networks:\n  default: {driver: bridge}\n')).toHaveLength(1)
  })

  it('is not where no service is on it', () => {
    expect(told('networks: [back]', 'networks:\n  front: {driver: bridge}\n  back:\n')).toEqual([])
  })
})

it('a mount at no absolute path is warned of, as no task starts with it', () => {
  expect(told('volumes: ["/run/docker.sock:run/docker.sock"]')).toEqual([
    'warning 5: No task of web can start: “run/docker.sock” is no absolute path to mount at.',
  ])
})

it('nothing is said of what engines take', () => {
  expect(
    told(
      'hostname: "{{.Node.Hostname}}-{{.Task.Slot}}"\n    environment: {A: "{{ .Service.Labels.x }}"}\n    ports: [{target: 80, published: 80, mode: host}]\n    deploy: {endpoint_mode: dnsrr, rollback_config: {failure_action: rollback}, restart_policy: {condition: any}}',
    ),
  ).toEqual([])
})
