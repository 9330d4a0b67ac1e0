// The schema for nested service settings: ports, mounts, secrets, configs, networks, health checks and logging.
import {
  duration,
  either,
  flag,
  recordOf,
  key,
  list,
  type ListShape,
  map,
  number,
  type Shape,
  text,
  texts,
  textNumberOrNull,
  textOrNumber,
  suggested,
  integer,
} from './schemaShapes.ts'

export const command: Shape = either(text, list(text))

export const ports: ListShape = list(
  either(number, text, {
    ...map([
      key('target', integer, 'The port inside the container.'),
      key('published', integer, 'The port on the nodes. If omitted, Swarm chooses one.'),
      key('protocol', suggested('tcp', 'udp', 'sctp'), 'The protocol. Defaults to tcp.'),
      key(
        'mode',
        suggested('ingress', 'host'),
        'Whether the port is open on every node (ingress) or only on nodes that run a task (host).',
      ),
    ]),
    since: 2,
  }),
  true,
)

const mountKeys = map(
  [
    key('type', suggested('volume', 'bind', 'tmpfs', 'npipe', 'cluster', 'image'), 'The mount type.'),
    key('source', text, 'A volume name, or a path on the node for a bind mount.'),
    key('target', text, 'The path in the container.'),
    key('read_only', flag, 'Whether the mount is read-only.'),
    key(
      'consistency',
      suggested('consistent', 'cached', 'delegated'),
      'How strictly the host and container are kept in sync. Applies to Docker Desktop on macOS.',
    ),
    key(
      'bind',
      map(
        [
          key(
            'propagation',
            suggested('rprivate', 'private', 'rshared', 'shared', 'rslave', 'slave'),
            'How nested mounts propagate between the host and the container.',
          ),
        ],
        { allowsUnknownSince: 0 },
      ),
      'Bind mount options.',
    ),
    key(
      'volume',
      map(
        [
          key('nocopy', flag, 'Leaves a new volume empty instead of filling it with files from the image.'),
          key('subpath', text, 'A subfolder to mount instead of the whole volume.'),
        ],
        { allowsUnknownSince: 0 },
      ),
      'Volume options.',
    ),
    key(
      'tmpfs',
      map([key('size', { ...integer, min: 0 }, 'The size in bytes.')], { allowsUnknownSince: 0 }),
      'Options for a tmpfs mount.',
      { since: 6 },
    ),
  ],
  { required: ['type'] },
)

export const mounts: ListShape = list(either(text, { ...mountKeys, since: 2 }))

export const objectReferences = (noun: string, folder: string): ListShape =>
  list(
    either(
      text,
      map(
        [
          key('source', text, `The name of a ${noun} declared in this file.`),
          key(
            'target',
            text,
            `The file path in the container. If you give only a file name, the file is placed in ${folder}.`,
          ),
          key('uid', text, 'The numeric ID of the user that owns the file, in quotes.'),
          key('gid', text, 'The numeric ID of the group that owns the file, in quotes.'),
          key('mode', number, 'The file’s permissions in octal, such as 0440.'),
        ],
        { allowsUnknownSince: 0 },
      ),
    ),
  )

const name = /^[a-zA-Z0-9._-]+$/

export const serviceNetworks: Shape = either(
  texts,
  map([], {
    names: {
      pattern: name,
      doc: 'A network for the service to join. It must be declared in this file.',
      strict: true,
      shape: either(
        map([
          key('aliases', texts, 'Additional hostnames for the service on this network.'),
          key('driver_opts', recordOf(textOrNumber), 'Network driver options for this service.', {
            since: 13,
          }),
          key('ipv4_address', text, 'A fixed address; Swarm ignores it.', {
            ignored: 'Swarm assigns task addresses automatically.',
          }),
          key('ipv6_address', text, 'A fixed address; Swarm ignores it.', {
            ignored: 'Swarm assigns task addresses automatically.',
          }),
        ]),
        { kind: 'scalar', types: ['nothing'] },
      ),
    },
  }),
)

export const healthcheck = map([
  key('test', command, 'The health check command. Exit code 0 means that the container is healthy.'),
  key('interval', duration, 'Time between health checks.'),
  key('timeout', duration, 'Timeout for each health check.'),
  key('retries', number, 'The number of consecutive failures before the container is unhealthy.'),
  key(
    'start_period',
    duration,
    'Time for the container to start. Failed checks do not count during this time.',
    { since: 4 },
  ),
  key('start_interval', duration, 'Time between health checks during the start period.', {
    since: 12,
  }),
  key('disable', flag, 'Disables the image’s health check.'),
])

export const logging = map([
  key(
    'driver',
    suggested('json-file', 'local', 'journald', 'syslog', 'gelf', 'fluentd', 'awslogs', 'splunk', 'none'),
    'Where the container’s output goes.',
  ),
  key('options', recordOf(textNumberOrNull), 'Options of the logging driver, such as max-size.'),
])

export const credentialSpec = map([
  key('config', text, 'The config that contains the credential spec. It must be declared in this file.', {
    since: 8,
  }),
  key('file', text, 'A file in Docker’s CredentialSpecs folder.'),
  key('registry', text, 'A value in the Windows registry of the node.'),
])

export const ulimits = map([], {
  names: {
    pattern: /^[a-z]+$/,
    doc: 'A limit’s name, such as nofile or nproc.',
    strict: false,
    shape: either(
      integer,
      map(
        [
          key('soft', integer, 'The soft limit, which applies when the process starts.'),
          key('hard', integer, 'The hard limit. The process can raise its soft limit up to this value.'),
        ],
        {
          required: ['soft', 'hard'],
        },
      ),
    ),
  },
})
